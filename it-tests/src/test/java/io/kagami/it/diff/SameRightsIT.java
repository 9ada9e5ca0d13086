package io.kagami.it.diff;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.SecuredKagami;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclBinding;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** The differential test with an authorizer: every API gives Kafka's response to users with no right, a wrong right and the exact right. */
class SameRightsIT {
    private static final String SASL = "SASL_PLAINTEXT";

    private final RightsComparison comparison = new RightsComparison();

    @Test
    void everyApiHasACase() {
        assertThat(comparison.untriedApis()).isEmpty();
    }

    @TestFactory
    @FullTier
    Stream<DynamicTest> theResponsesAreTheSame() throws Exception {
        Map<String, String> passwords =
                comparison.allUsers().keySet().stream().collect(Collectors.toMap(user -> "user_" + user, user -> user));
        Map<String, String> listener =
                Map.of("sasl.enabled.mechanisms", "PLAIN", "plain.sasl.jaas.config", Jaas.of(Jaas.PLAIN, passwords));
        List<AclBinding> acls =
                comparison.allUsers().values().stream().flatMap(List::stream).toList();
        try (SecuredKafka kafka = new SecuredKafka("same-rights", "4.4.0");
                SecuredKagami kagami = new SecuredKagami("same-rights", kafka.ca())) {
            kafka.listener(SASL, SASL, listener);
            kafka.configure(Map.of(
                    "auto.create.topics.enable",
                    "true",
                    "offsets.topic.num.partitions",
                    "4",
                    "transaction.state.log.num.partitions",
                    "4"));
            kafka.start();
            kagami.listener(SASL, SASL, listener).start();
            Fill.get(kafka.admin().createAcls(acls).all());
            Fill.get(kagami.admin().createAcls(acls).all());
            kafka.awaitMetadata();
            return comparison
                    .run(
                            new RightsComparison.Endpoint(kafka.process().port(1), kafka.port(SASL)),
                            new RightsComparison.Endpoint(kagami.process().port(), kagami.port(SASL)))
                    .stream()
                    .map(outcome -> DynamicTest.dynamicTest(outcome.name(), () -> assertThat(outcome.differences())
                            .as("Kafka | Kagami")
                            .isEmpty()));
        }
    }
}
