package io.kagami.it.security;

import static io.kagami.it.support.security.SecuredClients.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.SecuredKagami;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.status.StatusCode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.junit.jupiter.api.Test;

/** Quotas come from Kafka, with the rights that this needs on both clusters. */
@FullTier
class QuotaSyncIT {
    private static final String RATE = "producer_byte_rate";
    private static final ClientQuotaEntity APP = new ClientQuotaEntity(Map.of("user", "CN=a b", "client-id", "job"));
    private static final ClientQuotaEntity ANY_USER = new ClientQuotaEntity(Collections.singletonMap("user", null));

    @Test
    void quotasFollowKafka() throws Exception {
        try (SecuredKafka source = new SecuredKafka("quota-sync", "4.4.0")) {
            source.scramListener("SASL_SSL");
            source.start();
            Fill.create(source.plaintext(), "orders", 1, Map.of());
            TestAcls.create(
                    source.admin(),
                    "ALLOW mirror READ TOPIC *",
                    "ALLOW mirror DESCRIBE_CONFIGS TOPIC *",
                    "ALLOW mirror DESCRIBE GROUP *",
                    "ALLOW mirror DESCRIBE CLUSTER kafka-cluster");
            set(source, APP, RATE, 2e6);
            set(source, ANY_USER, RATE, 3e6);
            set(source, new ClientQuotaEntity(Map.of("ip", "localhost")), "connection_creation_rate", 50.0);
            try (SecuredKagami kagami = new SecuredKagami("quota-sync", source.ca()).scramListener()) {
                kagami.start();
                follow(source, kagami);
            }
        }
    }

    private static void follow(SecuredKafka source, SecuredKagami kagami) throws Exception {
        Path config = source.scramClient("SASL_SSL", "mirror").write(source.dir());
        Files.writeString(config, "\nquotas.sync=true\n", StandardOpenOption.APPEND);
        source.awaitMetadata();
        assertThat(mirrors(kagami, "--plan", "--mirror-config", config.toString(), "--topics", "orders", "--json"))
                .contains(StatusCode.QUOTAS_DENIED.name());

        TestAcls.create(source.admin(), "ALLOW mirror DESCRIBE_CONFIGS CLUSTER kafka-cluster");
        mirrors(kagami, "--create", "--mirror-config", config.toString());
        mirrors(kagami, "--start", "--topics", "orders");
        Eventually.succeeds(
                SOON,
                () -> assertThat(quotas(kagami))
                        .isEqualTo(Map.of(APP, Map.of(RATE, 2e6), ANY_USER, Map.of(RATE, 3e6))));

        set(source, APP, RATE, 1.0);
        set(source, ANY_USER, RATE, null);
        source.awaitMetadata();
        assertThat(mirrors(kagami, "--verify", "--json"))
                .contains(StatusCode.QUOTAS_UNSUPPORTED.name(), StatusCode.QUOTA_FENCES.name());
        assertThat(quotas(kagami)).isEqualTo(Map.of(APP, Map.of(RATE, 2e6)));
        assertThat(kagami.audit("quota.altered")).hasSize(3).allMatch(line -> line.contains("\"Mirror:m\""));
    }

    private static String mirrors(SecuredKagami kagami, String... arguments) throws Exception {
        var result = kagami.process()
                .mirrors(Stream.concat(Stream.of(arguments), Stream.of("--mirror", "m"))
                        .toArray(String[]::new));
        result.ok();
        return result.toString();
    }

    private static void set(SecuredKafka source, ClientQuotaEntity entity, String key, Double value) throws Exception {
        source.admin()
                .alterClientQuotas(
                        List.of(new ClientQuotaAlteration(entity, List.of(new ClientQuotaAlteration.Op(key, value)))))
                .all()
                .get();
    }

    private static Map<ClientQuotaEntity, Map<String, Double>> quotas(SecuredKagami kagami) throws Exception {
        return kagami.admin()
                .describeClientQuotas(ClientQuotaFilter.all())
                .entities()
                .get();
    }
}
