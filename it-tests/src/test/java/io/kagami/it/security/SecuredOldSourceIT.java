package io.kagami.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Seed;
import io.kagami.it.support.security.AuditedKagami;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.SecuredKafka;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;

/** Kafka 2.1.1, the oldest supported source, has only TLS 1.2 and version 0 of SaslAuthenticate. */
@FullTier
class SecuredOldSourceIT {
    @Test
    void scramOverTls() throws Exception {
        try (SecuredKafka source = new SecuredKafka("secured-old", "2.1.1")) {
            source.scramListener("SASL_SSL");
            source.start();
            String password = Canary.password("old");
            addUserInZooKeeper(source, "mirror", password);
            Fill.create(source.plaintext(), "old", 1, Map.of());
            Fill.everyKindOfBatch(source.plaintext(), "old", 1, Seed.random("secured-old"));
            try (AuditedKagami kagami = new AuditedKagami("secured-old", source, Map.of())) {
                kagami.create(
                                "old",
                                source.client("SASL_SSL")
                                        .sasl("SCRAM-SHA-512", Jaas.password(Jaas.SCRAM, "mirror", password)))
                        .ok();
                kagami.assertMirrors("old");
            }
        }
    }

    private static void addUserInZooKeeper(SecuredKafka source, String user, String password) {
        ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
        String zookeeper = Fill.get(
                        source.admin().describeConfigs(List.of(broker)).all())
                .get(broker)
                .get("zookeeper.connect")
                .value();
        String args =
                "--zookeeper %s --alter --entity-type users --entity-name %s --add-config SCRAM-SHA-512=[password=%s]"
                        .formatted(zookeeper, user, password);
        assertThat(source.process()
                        .runTool(
                                "kafka.admin.ConfigCommand",
                                List.of(args.split(" ")),
                                source.dir().resolve("add-user.out")))
                .isZero();
    }
}
