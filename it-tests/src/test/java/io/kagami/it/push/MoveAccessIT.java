package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.TestAcls;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.common.acl.AclBinding;
import org.junit.jupiter.api.Test;

/** A move between clusters with TLS, SCRAM and authorizers, with no more rights than the guide names. */
@FullTier
class MoveAccessIT {
    private static final String LISTENER = "SECURE";

    @Test
    void missingRightsAreRefusedAndTheAclsMoveWithTheirTopics() throws Exception {
        try (SecuredKafka source = start("move-secured-source");
                SecuredKafka target = start("move-secured-target")) {
            Path files = TestDirs.fresh("move-clients");
            String fromFile = source.scramClient(LISTENER, "mover")
                    .write(Files.createDirectory(files.resolve("from")))
                    .toString();
            String toFile = target.scramClient(LISTENER, "mover")
                    .write(Files.createDirectory(files.resolve("to")))
                    .toString();
            source.setPassword("SCRAM-SHA-512", "shop", "shop-password");
            for (String topic : List.of("shop-a", "shop-b")) {
                Fill.create(source.plaintext(), topic, 1, Map.of());
                Fill.batches(source.plaintext(), topic, 1, 5);
            }
            MoveRun.commit(source.plaintext(), "billing", "shop-a", 3);
            allow(
                    source,
                    "ALLOW shop WRITE TOPIC shop-*",
                    "ALLOW shop READ TOPIC shop-*",
                    "DENY shop READ TOPIC shop-b",
                    "ALLOW shop READ GROUP billing",
                    "ALLOW other READ TOPIC unrelated",
                    "ALLOW mover DESCRIBE TOPIC shop-*",
                    "ALLOW mover DESCRIBE GROUP *",
                    "ALLOW mover DESCRIBE CLUSTER kafka-cluster");
            MoveRun move = MoveRun.fresh("access");
            String[] command = {
                "--from-config", fromFile, "--to-config", toFile, "--topics", "shop-.*", "--yes", "--acls"
            };

            assertThat(move.run(command).refused()).contains("SOURCE_DENIES", "TARGET_DENIES");
            allow(source, "ALLOW mover READ TOPIC shop-*", "ALLOW mover DESCRIBE_CONFIGS TOPIC shop-*");
            allow(target, "ALLOW mover READ GROUP *", "ALLOW mover ALTER CLUSTER kafka-cluster");
            assertThat(move.run(command).refused()).contains("PUSH_DENIED");
            assertThat(MoveRun.topics(target.plaintext())).isEmpty();
            assertThat(acls(target)).isEmpty();

            allow(
                    target,
                    Stream.of("READ", "WRITE", "CREATE", "DELETE", "ALTER_CONFIGS")
                            .map(operation -> "ALLOW mover " + operation + " TOPIC shop-*")
                            .toArray(String[]::new));
            MoveRun.Report copied = move.run(command).caughtUp();
            assertThat(copied.values("warnings", "code")).contains("USERS_MISSING");
            assertThat(copied.err()).contains("SCRAM users shop");
            List<String> early = List.of(
                    "ALLOW shop READ TOPIC shop-*", "DENY shop READ TOPIC shop-b", "ALLOW shop READ GROUP billing");
            assertThat(acls(target))
                    .containsExactlyInAnyOrderElementsOf(
                            early.stream().map(TestAcls::parse).toList());

            Fill.get(source.admin()
                    .createPartitions(Map.of("shop-b", NewPartitions.increaseTo(2)))
                    .all());
            assertThat(move.run("--timeout", "15s").values("errors", "code")).contains("PUSH_PENDING");
            allow(target, "ALLOW mover ALTER TOPIC shop-*");

            move.run("--finish", "--topics", "shop-a").finished();
            assertThat(acls(target))
                    .contains(TestAcls.parse("ALLOW shop WRITE TOPIC shop-a"))
                    .hasSize(early.size() + 1);
            move.run("--finish").finished();
            assertThat(acls(target)).contains(TestAcls.parse("ALLOW shop WRITE TOPIC shop-*"));
            MoveRun.assertMoved(source.plaintext(), target.plaintext(), "shop-a", "shop-b");
            assertThat(MoveRun.committed(target.plaintext(), "billing"))
                    .isEqualTo(MoveRun.committed(source.plaintext(), "billing"));
            try (Stream<Path> stored = Files.walk(move.dir())) {
                for (Path file : stored.filter(Files::isRegularFile).toList()) {
                    assertThat(Files.readString(file, StandardCharsets.ISO_8859_1))
                            .as("%s", file)
                            .doesNotContain(Canary.password("mover"));
                }
            }

            Fill.create(source.plaintext(), "ledger", 1, Map.of());
            allow(source, "ALLOW mover ALL TOPIC ledger", "ALLOW other DESCRIBE TOPIC ledger");
            allow(target, "ALLOW mover ALL TOPIC ledger");
            assertThat(planWarnings(fromFile, toFile, "ledger"))
                    .as("only the move itself may read or write")
                    .contains("ACLS_MISSING");
            allow(source, "ALLOW other READ TOPIC ledger");
            assertThat(planWarnings(fromFile, toFile, "ledger")).doesNotContain("ACLS_MISSING");

            allow(source, "DENY other READ TOPIC ledger");
            allow(target, "ALLOW other READ TOPIC ledger");
            String plain = "--from-config " + fromFile + " --to-config " + toFile + " --topics ledger --dry-run";
            assertThat(MoveRun.fresh("access-plan").run(plain.split(" ")).refused())
                    .containsExactly("ACLS_MISSING");
            MoveRun.fresh("access-plan").run((plain + " --no-acls").split(" ")).is(0, "PLANNED");

            aLaterTopicIsGuardedToo(source, target, "--from-config " + fromFile + " --to-config " + toFile);
        }
    }

    private static void aLaterTopicIsGuardedToo(SecuredKafka source, SecuredKafka target, String clusters)
            throws Exception {
        allow(source, "ALLOW mover ALL TOPIC late-*", "DENY other READ TOPIC late-b");
        allow(target, "ALLOW mover ALL TOPIC late-*", "ALLOW other READ TOPIC late-*");
        Fill.create(source.plaintext(), "late-a", 1, Map.of());
        MoveRun move = MoveRun.fresh("access-later");
        move.run((clusters + " --topics late-.* --yes").split(" ")).caughtUp();

        Fill.create(source.plaintext(), "late-b", 1, Map.of());
        assertThat(move.run("--timeout", "20s").values("errors", "code")).contains("ACLS_MISSING");
        assertThat(MoveRun.topics(target.plaintext())).doesNotContain("late-b");

        move.run("--no-acls").caughtUp();
        assertThat(MoveRun.topics(target.plaintext())).contains("late-b");
    }

    private static List<String> planWarnings(String fromFile, String toFile, String topic) {
        return MoveRun.fresh("access-plan")
                .run("--from-config", fromFile, "--to-config", toFile, "--topics", topic, "--acls", "--dry-run")
                .is(0, "PLANNED")
                .values("warnings", "code");
    }

    private static SecuredKafka start(String name) throws Exception {
        SecuredKafka kafka = new SecuredKafka(name, Sources.NEWEST);
        kafka.scramListener(LISTENER);
        kafka.start();
        return kafka;
    }

    private static void allow(SecuredKafka kafka, String... acls) {
        TestAcls.create(kafka.admin(), acls);
        kafka.awaitMetadata();
    }

    /** Those of the applications. */
    private static List<AclBinding> acls(SecuredKafka kafka) {
        return TestAcls.list(kafka.admin()).stream()
                .filter(acl ->
                        Set.of("User:shop", "User:other").contains(acl.entry().principal()))
                .toList();
    }
}
