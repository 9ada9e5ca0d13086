package io.kagami.protocol.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyReviewTest {
    private static final Set<String> KNOWN = Set.of("bootstrap.servers", "topics.include", "security.protocol");

    @Test
    void kafkaClientKeysOutsideSecurityAreIgnoredWithOneWarning() {
        Map<String, String> configs = new HashMap<>(Map.of("basic.auth.user.info", "canary"));
        Stream.of(ConsumerConfig.configNames(), ProducerConfig.configNames(), AdminClientConfig.configNames())
                .flatMap(Set::stream)
                .filter(key -> !key.matches("(ssl|sasl|security|config)\\..*"))
                .forEach(key -> configs.put(key, "canary"));
        KeyReview review = KeyReview.ofClient(configs, KNOWN);
        assertThat(review.errors()).isEmpty();
        assertThat(review.accepted()).containsOnlyKeys("bootstrap.servers");
        assertThat(review.warnings())
                .singleElement()
                .asString()
                .contains("group.id", "acks", "basic.auth.user.info")
                .doesNotContain("hidden");
        assertThat(review.toString()).doesNotContain("canary");
    }

    @ParameterizedTest
    @CsvSource({
        "topic.include, did you mean topics.include?",
        "SECURITY_PROTOCOL, did you mean security.protocol?",
        "consumer.security.protocol, did you mean security.protocol?",
        "sasl.password, is a librdkafka key",
        "sasl.pasword, did you mean sasl.password?",
        "ssl.engine.factory.class, weaken security",
        "acl.filters, use acls.include",
        "A->B.topics, MirrorMaker 2 key; use topics.include",
        "A.bootstrap.servers, use bootstrap.servers",
        "source.cluster.bootstrap.servers, use bootstrap.servers",
        "consumer.offset.sync.ms, cluster link key; use groups.sync.interval.ms",
        "a.\033b, a.\\u001bb",
        "MIIcanary9, name hidden"
    })
    void aRefusedKeyGetsItsRemedy(String key, String remedy) {
        assertThat(KeyReview.ofMirror(Map.of(key, "canary"), KNOWN).errors())
                .singleElement()
                .asString()
                .contains(remedy)
                .doesNotContain("canary");
    }
}
