package io.kagami.it.security;

import static io.kagami.it.support.security.SecuredClients.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Operator;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.SecuredClients;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.SecuredKagami;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.PrivateApi;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Migrates a secured Kafka to a secured Kagami with two mirrors and the default sync interval. */
@FullTier
class SecuredMigrationIT {
    private static final String SHARED = "ALLOW auditor DESCRIBE TOPIC shared";
    private static final String MANUAL = "ALLOW local READ TOPIC orders";
    private static final String ALSO_MANUAL = "ALLOW auditor DESCRIBE TOPIC manual";
    private static final String REVOKED = "ALLOW former READ TOPIC orders";
    private static final String LISTING = "ALLOW mirror DESCRIBE CLUSTER kafka-cluster";

    @AutoClose
    private SecuredKafka source;

    @AutoClose
    private SecuredKagami kagami;

    @AutoClose
    private SecuredKagami otherSource;

    @AutoClose
    private Operator operator;

    private final Map<String, ClientProperties> clients = new TreeMap<>();

    @BeforeEach
    void startClusters() throws Exception {
        source = new SecuredKafka("secured-migration", "4.4.0");
        source.scramListener("SASL_SSL");
        source.start();
        Fill.create(source.plaintext(), "orders", 1, Map.of());
        Fill.one(source.plaintext(), "orders");
        TestAcls.create(
                source.admin(),
                LISTING,
                SHARED,
                ALSO_MANUAL,
                REVOKED,
                "ALLOW mirror READ TOPIC *",
                "ALLOW mirror DESCRIBE_CONFIGS TOPIC *",
                "ALLOW * READ GROUP *",
                "ALLOW * WRITE TRANSACTIONAL_ID app-*",
                "ALLOW writer WRITE TOPIC ord*",
                "ALLOW banned ALL TOPIC *",
                "DENY banned ALL TOPIC orders 127.0.0.0/8",
                "ALLOW remote ALL TOPIC orders 192.0.2.1",
                "DENY admin ALL TOPIC orders");
        for (String user : List.of("writer", "late", "former", "banned", "remote")) {
            clients.put(user, source.scramClient("SASL_SSL", user));
        }

        otherSource = new SecuredKagami("other-source", source.ca()).scramListener();
        otherSource.start();
        Fill.one(otherSource.process().bootstrap(), "stock");
        TestAcls.create(otherSource.admin(), SHARED);

        kagami = new SecuredKagami("secured-migration", source.ca()).scramListener();
        kagami.start();
        TestAcls.create(kagami.admin(), MANUAL, ALSO_MANUAL);
        operator = new Operator(kagami.scramClient("admin"));
    }

    @Test
    void clientsChangeOnlyTheirAddress() throws Exception {
        mirror("prod", source.scramClient("SASL_SSL", "mirror"), "orders");
        mirror("other", otherSource.scramClient("admin"), "stock");
        assertThat(kagami.process()
                        .mirrors("--describe", "--mirror", "prod")
                        .ok()
                        .toString())
                .contains("User:writer (SCRAM-SHA-512)");
        clients.keySet().forEach(user -> kagami.createUser("SCRAM-SHA-512", user));
        assertThat(aclSync("prod").notes().toString()).doesNotContain("User:writer");

        TestAcls.delete(source.admin(), LISTING, SHARED, ALSO_MANUAL, REVOKED);
        TestAcls.create(source.admin(), "ALLOW late READ TOPIC orders");
        source.awaitMetadata();
        Map<String, String> onSource = outcomes(source.endpoint("SASL_SSL").address());
        assertThat(onSource.entrySet())
                .filteredOn(outcome -> outcome.getValue().equals("ok"))
                .extracting(Map.Entry::getKey)
                .containsExactly("late reads", "writer writes");
        assertThat(operator.refused(PrivateApi.STOP_MIRROR_TOPICS, "prod", "all", "drain", "timeout-ms=6000"))
                .contains("not drained");
        Eventually.succeeds(
                SOON, () -> assertThat(aclSync("prod").errorMessage()).contains("DESCRIBE on the cluster"));
        assertThat(TestAcls.list(kagami.admin())).as("after a failed listing").contains(TestAcls.parse(REVOKED));

        TestAcls.create(source.admin(), LISTING);
        source.awaitMetadata();
        operator.done(PrivateApi.STOP_MIRROR_TOPICS, "prod", "all", "drain");
        assertThat(TestAcls.list(kagami.admin()))
                .containsAll(Stream.of(SHARED, MANUAL, ALSO_MANUAL)
                        .map(TestAcls::parse)
                        .toList())
                .noneMatch(acl -> acl.entry().principal().equals("User:admin"));
        operator.becomes("prod", "orders", 0, partition -> partition.state().equals("STOPPED"));
        operator.delete("prod");
        assertThat(outcomes(kagami.client("SASL_SSL").address())).isEqualTo(onSource);

        TestAcls.delete(otherSource.admin(), SHARED);
        operator.done(PrivateApi.STOP_MIRROR_TOPICS, "other", "all", "drain");
        assertThat(kagami.audit("acl.deleted"))
                .satisfiesExactly(
                        line -> assertThat(line).contains("Mirror:prod", "User:former"),
                        line -> assertThat(line).contains("Mirror:other", "shared"));
        assertThat(kagami.audit("mirror.stop")).hasSize(3).allMatch(line -> line.contains("User:admin"));
    }

    private void mirror(String name, ClientProperties client, String topic) throws IOException {
        kagami.process()
                .mirrors(
                        "--create",
                        "--mirror",
                        name,
                        "--mirror-config",
                        client.with("topics.include", topic).write(source.dir()).toString())
                .ok();
        Eventually.succeeds(SOON, () -> assertThat(aclSync(name).state()).isEqualTo("OK"));
    }

    private MirrorSync aclSync(String mirror) {
        return operator.describe(mirror).syncs().stream()
                .filter(sync -> sync.name().equals("acls"))
                .findFirst()
                .orElseThrow();
    }

    private Map<String, String> outcomes(String address) {
        Map<String, String> outcomes = new TreeMap<>();
        clients.forEach((user, configs) -> {
            ClientProperties client = configs.with("bootstrap.servers", address);
            outcomes.put(user + " reads", SecuredClients.outcome(() -> SecuredClients.read(client, user, "orders")));
            outcomes.put(
                    user + " writes",
                    SecuredClients.outcome(() -> SecuredClients.write(
                            client.with("transactional.id", "app-" + user), "orders", Fill.bytes(user))));
        });
        return outcomes;
    }
}
