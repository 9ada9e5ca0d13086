package io.kagami.cli.users;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.cli.ShellRun;
import io.kagami.cli.view.Json;
import io.kagami.protocol.MirrorMessages.ImportUsersRequest;
import io.kagami.protocol.MirrorMessages.ImportUsersResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.security.ScramCredentials;
import io.kagami.protocol.security.SourceUsers;
import io.kagami.protocol.security.SourceUsers.Extent;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.scram.internals.ScramCredentialUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;

class UserInputsTest {
    private static final String SHA_256 = "SCRAM-SHA-256";
    private static final String HASH = ScramCredentials.fromKeys(new byte[4], new byte[32], new byte[32], 4096);
    private static final String SHELL = """
            Connecting to zk1:2181
            Welcome to ZooKeeper!
            JLine support is disabled

            WATCHER::

            WatchedEvent state:SyncConnected type:None path:null
            /config/users/<default>
            /config/users/<default>/clients
            null
            /config/users/old%40corp
            {"version":1,"config":{"producer_byte_rate":"1","SCRAM-SHA-256":"HASH"}}
            mZxid = 0x1f
            pZxid = 0x1c
            [<default>, old%40corp]cZxid = 0x10
            pZxid = 0x20
            {"version":"1","id":"c"}
            """.replace("HASH", HASH);
    private static final String SECRET = """
            data:
              password: aHVudGVyMg==
            kind: Secret
            metadata:
              labels: {strimzi.io/cluster: prod, strimzi.io/kind: KafkaUser}
              name: prefix-app
              namespace: kafka
              ownerReferences: [{kind: KafkaUser, name: app}]
              resourceVersion: "7"
            """;
    private static final String LIST = "items:\n-\n" + SECRET.indent(2) + "kind: List\n";

    @TempDir
    Path dir;

    private final ShellRun shell = new ShellRun();

    private static InputFile file(String text) {
        return new InputFile("f", text, 5);
    }

    private static SourceUsers secrets(String text) {
        return StrimziUsers.read(file(text), note -> {});
    }

    @Test
    void bothZooKeeperToolsAreRead() {
        var users = List.of(new SourceUsers.User("old@corp", Map.of(SHA_256, HASH)));
        assertThat(ZooKeeperUsers.read(file(SHELL.replace("\n", "\r\n"))))
                .isEqualTo(new SourceUsers("c", 5, 32, Extent.ALL, users));
        assertThat(ZooKeeperUsers.read(file("Warning\nConfigs for user-principal 'old@corp' are SCRAM-SHA-256=" + HASH
                        + ",producer_byte_rate=1\n")))
                .isEqualTo(new SourceUsers("", 5, -1, Extent.UNKNOWN, users));
    }

    @Test
    @Tag("full")
    void aTruncatedFileIsRefusedWithoutQuotingIt() throws IOException {
        for (var input : Map.of("--zookeeper-export", SHELL, "--secrets", LIST).entrySet()) {
            for (int end = input.getValue().length() - 2; end >= 0; end -= 11) {
                Path cut =
                        Files.writeString(dir.resolve("cut"), input.getValue().substring(0, end));
                assertThat(shell.run("users", "import", input.getKey(), cut.toString()))
                        .isEqualTo(1);
                assertThat(shell.err()).doesNotContain("AAAA", "aHVu", "Exception");
            }
        }
        assertThat(shell.cluster.asked).isEmpty();
    }

    @Test
    void aUserWithoutDataAndDataWithoutAUserAreRefused() {
        for (String text : List.of(
                SHELL.replace("corp]", "corp, new]"),
                SHELL.replace("\nnull", ""),
                SHELL.replace("/config/users/old%40corp", ""),
                SHELL + SHELL,
                LIST)) {
            assertThatThrownBy(() -> ZooKeeperUsers.read(file(text))).isInstanceOf(Refused.class);
        }
    }

    @Test
    void everyFormOfASecretGivesTheSameCredential() {
        SourceUsers list = secrets(LIST);
        assertThat(list)
                .isEqualTo(new SourceUsers(
                        "kafka/prod", 5, 7, Extent.SELECTED, secrets(SECRET).users()))
                .isEqualTo(secrets(Json.write(new Yaml().load(LIST))));
        assertThat(list.users()).extracting(SourceUsers.User::name).containsExactly("app");
        String stored = list.users().get(0).credentials().get("SCRAM-SHA-512");
        byte[] salt = ScramCredentialUtils.credentialFromString(stored).salt();
        assertThat(stored)
                .isEqualTo(ScramCredentials.fromSaltedPassword(
                        "SCRAM-SHA-512",
                        salt,
                        ScramCredentials.saltedPassword("SCRAM-SHA-512", "hunter2", salt, 4096),
                        4096));

        String tls = SECRET.replace("password", "user.crt").replace("app", "tls");
        String database = SECRET.replace("KafkaUser", "Database").replace("app", "db");
        assertThat(secrets(String.join("---\n", "", SECRET, tls, database, "")))
                .isEqualTo(new SourceUsers("kafka/prod", 5, 7, Extent.UNKNOWN, list.users()));
    }

    @Test
    void ambiguousSecretsAreRefused() {
        for (String next : List.of(
                SECRET,
                "---\n" + SECRET.replace("prod", "test"),
                "---\n" + SECRET.replace("Secret", "secret"),
                "---\n" + SECRET.replace("aHVu", "aHVv"))) {
            assertThatThrownBy(() -> secrets(SECRET + next)).isInstanceOf(Refused.class);
        }
    }

    @Test
    void anExportIsPrivateAndKeepsTheAgeOfItsInput() throws IOException {
        Path input = Files.setLastModifiedTime(Files.writeString(dir.resolve("zk"), SHELL), FileTime.fromMillis(5));
        Path output = Files.writeString(dir.resolve("users.json"), "readable");
        assertThat(shell.run(
                        "users",
                        "export",
                        "--zookeeper-export",
                        input.toString(),
                        "--output",
                        output.toString(),
                        "--json"))
                .isZero();
        assertThat(shell.out()).contains("old@corp").doesNotContain("AAAA");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(output)))
                .isEqualTo("rw-------");
        assertThat(UsersFile.read(InputFile.read(output))).isEqualTo(ZooKeeperUsers.read(file(SHELL)));
    }

    @Test
    void noCredentialIsSentOverAConnectionThatTheBrokerRefuses() throws IOException {
        shell.cluster.answers.put(
                PrivateApi.IMPORT_USERS,
                new ImportUsersResponse(Errors.SECURITY_DISABLED.code(), null, List.of(), List.of()));
        assertThat(shell.run(
                        "users",
                        "import",
                        "--secrets",
                        Files.writeString(dir.resolve("list"), LIST).toString()))
                .isEqualTo(1);
        assertThat(shell.cluster.asked)
                .singleElement()
                .matches(request ->
                        ((ImportUsersRequest) request).input().users().isEmpty());
    }

    @Test
    void aWarningAndAnInterruptionAreReported() throws IOException {
        Notice warning = StatusCode.USER_IMPORT_REVOKES.of("users", "billing");
        shell.cluster.answers.put(
                PrivateApi.IMPORT_USERS, new ImportUsersResponse((short) 0, null, List.of(), List.of(warning)));
        String list = Files.writeString(dir.resolve("list"), LIST).toString();
        assertThat(shell.run("users", "import", "--secrets", list)).isZero();
        assertThat(shell.err()).contains("billing", "--force");
        assertThat(shell.run("users", "import", "--secrets", list, "--json")).isZero();
        assertThat(shell.out()).contains(warning.code());

        shell.cluster.unanswered = request -> !((ImportUsersRequest) request).dryRun();
        assertThat(shell.run("users", "import", "--secrets", list)).isEqualTo(1);
        assertThat(shell.err()).contains("partly", "repeat");
    }

    /** Appends a batch. A record is its type and the one-letter name of a user, and "end" is a snapshot's footer. */
    private Path append(long base, String suffix, long offset, String... records) throws IOException {
        BatchBuilder batch = new BatchBuilder(Codec.NONE).baseOffset(offset);
        for (String record : records) {
            if (record.equals("end")) {
                batch.control().append(offset, new byte[] {0, 0, 0, 4}, new byte[3]);
            } else {
                ByteBuffer value = ByteBuffer.allocate(82)
                        .put(new byte[] {1, Byte.parseByte(record.substring(0, 2)), 0, 2, (byte) record.charAt(2), 1});
                IntStream.of(4, 32, 32)
                        .forEach(size -> value.put((byte) (size + 1)).put(new byte[size]));
                batch.append(offset, null, value.putInt(4096).array());
            }
        }
        Path file =
                Files.createDirectories(dir.resolve("__cluster_metadata-0")).resolve("%020d%s".formatted(base, suffix));
        try (FileChannel out = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            out.write(batch.build());
        }
        return file;
    }

    @Test
    void aMetadataLogIsItsSnapshotAndItsCommittedRecordsWithoutGaps() throws IOException {
        Files.writeString(dir.resolve("meta.properties"), "cluster.id=c\n");
        append(10, "-0000000001.checkpoint", 0, "11a", "11b");
        append(10, "-0000000001.checkpoint", 2, "end");
        assertThatThrownBy(() -> KraftUsers.read(dir, true)).isInstanceOf(Refused.class);
        append(9, ".log", 9, "11x", "22b");
        Path middle = append(11, ".log", 11, "23-", "11c", "24-", "23-", "11d", "25-");
        Path last = append(17, ".log", 17, "23-", "22a");
        SourceUsers expected = new SourceUsers(
                "c",
                17,
                19,
                Extent.ALL,
                SourceUsers.listOf(Map.of("a", Map.of(SHA_256, HASH), "c", Map.of(SHA_256, HASH))));
        assertThat(KraftUsers.read(dir, false)).isEqualTo(expected);

        Files.write(last, new byte[7], StandardOpenOption.APPEND);
        assertThatThrownBy(() -> KraftUsers.read(dir, false)).isInstanceOf(Refused.class);
        assertThat(KraftUsers.read(last.getParent(), true)).isEqualTo(expected);

        for (Path missing : List.of(middle, last)) {
            Path index = Files.move(missing, Path.of(missing.toString().replace(".log", ".index")));
            assertThatThrownBy(() -> KraftUsers.read(dir, true)).isInstanceOf(Refused.class);
            Files.move(index, missing);
        }
    }
}
