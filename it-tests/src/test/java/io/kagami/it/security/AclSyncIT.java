package io.kagami.it.security;

import static io.kagami.it.support.security.SecuredClients.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.SecuredClients;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.SecuredKagami;
import io.kagami.it.support.security.TestAcls;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Locked topics and CIDR ranges, against Kafka before and after KIP-1276. */
@FullTier
class AclSyncIT {
    @ParameterizedTest
    @CsvSource({"4.3.1, false", "4.4.0, true"})
    void nobodyReadsWhomTheSourceDenies(String version, boolean matchesRanges) throws Exception {
        try (SecuredKafka source = new SecuredKafka("acl-sync", version)) {
            source.scramListener("SASL_SSL");
            source.start();
            Fill.create(source.plaintext(), "orders", 1, Map.of());
            Fill.one(source.plaintext(), "orders");
            TestAcls.create(
                    source.admin(),
                    "ALLOW mirror READ TOPIC *",
                    "ALLOW mirror DESCRIBE_CONFIGS TOPIC *",
                    "ALLOW * READ GROUP *",
                    "ALLOW ranged READ TOPIC orders 127.0.0.0/8");
            try (SecuredKagami kagami = new SecuredKagami("acl-sync", source.ca()).scramListener()) {
                kagami.start();
                compare(source, kagami, matchesRanges);
            }
        }
    }

    private static void compare(SecuredKafka source, SecuredKagami kagami, boolean matchesRanges) throws Exception {
        ClientProperties rangedOnSource = source.scramClient("SASL_SSL", "ranged");
        String config =
                source.scramClient("SASL_SSL", "mirror").write(source.dir()).toString();
        source.awaitMetadata();
        assertThat(reads(rangedOnSource, "ranged")).isEqualTo(matchesRanges);
        ClientProperties ranged = kagami.scramClient("ranged");
        ClientProperties local = kagami.scramClient("local");
        TestAcls.create(kagami.admin(), "ALLOW local READ TOPIC *", "ALLOW local READ GROUP *");

        kagami.process()
                .mirrors("--create", "--mirror", "m", "--mirror-config", config)
                .ok();
        kagami.process()
                .mirrors("--start", "--mirror", "m", "--topics", "orders")
                .ok();
        assertThat(reads(kagami.scramClient("admin"), "admin"))
                .as("a super user")
                .isTrue();
        assertThat(reads(local, "local")).as("while the ACLs cannot be listed").isFalse();

        TestAcls.create(source.admin(), "ALLOW mirror DESCRIBE CLUSTER kafka-cluster");
        Eventually.succeeds(SOON, () -> assertThat(reads(local, "local")).isTrue());
        assertThat(reads(ranged, "ranged")).isEqualTo(matchesRanges);
        for (String command : new String[] {"--plan", "--describe", "--verify"}) {
            String out = kagami.process().mirrors(command, "--mirror", "m").toString();
            assertThat(out).as(command).contains("ALLOW User:local READ on TOPIC *");
            assertThat(out.contains("127.0.0.0/8")).as(command).isEqualTo(!matchesRanges);
        }
    }

    private static boolean reads(ClientProperties client, String group) {
        return SecuredClients.outcome(() -> SecuredClients.read(client, group, "orders"))
                .equals("ok");
    }
}
