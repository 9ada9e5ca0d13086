package io.kagami.broker.security.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.common.protocol.Errors.POLICY_VIOLATION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.metadata.MetadataErrors;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.SecurityChange;
import io.kagami.broker.metadata.core.SecurityChange.CredentialsChanged;
import io.kagami.broker.metadata.core.SecurityChange.UsersImported;
import io.kagami.broker.metadata.core.SecurityState;
import io.kagami.broker.metadata.core.UserSource;
import io.kagami.broker.network.Session;
import io.kagami.broker.security.audit.AuditLog;
import io.kagami.broker.security.audit.AuditLoop;
import io.kagami.broker.security.core.ImportPlan;
import io.kagami.protocol.ApiTable;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.ImportUsersRequest;
import io.kagami.protocol.MirrorMessages.ImportUsersResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Request;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.security.ScramCredentials;
import io.kagami.protocol.security.SourceUsers;
import io.kagami.protocol.security.SourceUsers.Extent;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ImportHandlerTest {
    @TempDir
    Path dir;

    private RaftCluster cluster;
    private AuditLoop audit;
    private ImportHandler handler;
    private String source = "s";
    private Extent extent = Extent.ALL;
    private long time = 10;
    private long position = 10;
    private List<String> replace = List.of();
    private Session session = new Session(new InetSocketAddress(InetAddress.getLoopbackAddress(), 1), "SASL_PLAINTEXT");

    @BeforeEach
    void start() throws IOException {
        Path file = Files.writeString(dir.resolve("server.properties"), """
                log.dirs=%s
                listeners=SASL_PLAINTEXT://127.0.0.1:9092
                sasl.enabled.mechanisms=SCRAM-SHA-512
                sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="node" password="p";
                authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
                super.users=User:admin
                """.formatted(dir));
        InstantSource clock = InstantSource.fixed(Instant.ofEpochMilli(1000));
        cluster = RaftCluster.start(
                Files.createDirectory(dir.resolve("metadata")), 1, null, InstantSource.system(), failure -> {});
        cluster.register(
                new Registration(1, cluster.directoryId(), true, Map.of(), null, 1, false, Registration.VERSION),
                -1,
                0);
        audit = new AuditLoop(dir.resolve("audit.log"));
        handler = new ImportHandler(
                cluster,
                new AuditLog(audit, clock),
                BrokerConfig.load(file, List.of()).security(),
                Set.of("given"),
                clock);
    }

    @AfterEach
    void stop() {
        cluster.close();
        audit.close();
    }

    private static String credential(String salt, int keyBytes) {
        return ScramCredentials.fromKeys(salt.getBytes(UTF_8), new byte[keyBytes], new byte[keyBytes], 4096);
    }

    /** A user is NAME:SALT, with a second salt for SCRAM-SHA-256. */
    private ImportUsersRequest request(String users, String... options) {
        List<SourceUsers.User> parsed = Stream.of(users.split(" "))
                .filter(user -> !user.isEmpty())
                .map(user -> user.split(":", -1))
                .map(parts -> new SourceUsers.User(
                        parts[0],
                        parts.length == 2
                                ? Map.of("SCRAM-SHA-512", credential(parts[1], 64))
                                : Map.of(
                                        "SCRAM-SHA-512",
                                        credential(parts[1], 64),
                                        "SCRAM-SHA-256",
                                        credential(parts[2], 32))))
                .toList();
        List<String> flags = List.of(options);
        return new ImportUsersRequest(
                new SourceUsers(source, time, position, extent, parsed),
                replace,
                flags.contains("prune"),
                flags.contains("force"),
                flags.contains("dry"),
                false);
    }

    private ImportUsersResponse send(String users, String... options) {
        ApiMessage body = PrivateMessages.request(PrivateApi.IMPORT_USERS, request(users, options));
        Request request = new Request(ApiTable.find(body.apiKey()), new RequestHeaderData(), body, null, 0);
        return (ImportUsersResponse) ((PrivateMessage)
                        handler.handle(request, session).toCompletableFuture().join())
                .body();
    }

    private List<String> run(String users, String... options) {
        ImportUsersResponse response = send(users, options);
        assertThat(response.errorCode()).as(response.errorMessage()).isZero();
        return response.users().stream()
                .map(user -> user.name() + " " + user.outcome())
                .toList();
    }

    private void assertRefused(Errors error, String users, String... options) {
        SecurityState before = state();
        assertThat(Errors.forCode(send(users, options).errorCode())).isEqualTo(error);
        assertThat(state()).isSameAs(before);
    }

    private SecurityState state() {
        return cluster.image().security();
    }

    private void apply(SecurityChange change) {
        cluster.alterSecurity(change).toCompletableFuture().join();
    }

    private void setLocally(String user, String credential) {
        apply(new CredentialsChanged(user, Collections.singletonMap("SCRAM-SHA-512", credential), "seed"));
    }

    @Test
    void deletedUsersAreRememberedForTheirSource() {
        run("kept:1 pruned:1 removed:1");
        run("kept:2 removed:1", "prune");
        setLocally("removed", null);

        List<String> users = List.of("kept", "pruned", "removed", "unknown");
        assertThat(users.stream().filter(state().deletedUsers(Set.of(source)))).containsExactly("pruned", "removed");
        assertThat(users).noneMatch(state().deletedUsers(Set.of("other")));
        assertThat(run("kept:2 pruned:2")).contains("pruned CREATED");
        assertThat(state().deletedUsers(Set.of(source))).rejects("pruned");
    }

    @Test
    void usersFollowTheirSourceAndARepeatChangesOnlyTheAge() throws IOException {
        assertThat(run("a:1", "dry")).containsExactly("a CREATED");
        assertThat(state().credentials()).isEmpty();
        run("a:1:1 b:1");
        var before = state().credentials();
        time = Long.MAX_VALUE;
        assertThat(run("a:1:1 b:1")).containsExactly("a UNCHANGED", "b UNCHANGED");
        assertThat(state().credentials()).isSameAs(before);
        assertThat(state().origin("a").map(UserSource::asOfMs)).contains(1000L);

        assertThat(run("a:1")).containsExactly("a UPDATED", "b LEFT_OVER");
        assertThat(state().credentials().get("a")).containsOnlyKeys("SCRAM-SHA-512");
        assertThat(state().origin("b")).isEmpty();
        assertThat(run("a:1", "prune")).containsExactly("a UNCHANGED", "b DELETED");
        assertThat(state().credentials()).containsOnlyKeys("a");

        audit.close();
        List<String> lines = Files.readAllLines(dir.resolve("audit.log"));
        assertThat(lines).noneMatch(line -> line.contains("stored_key"));
        Map<Object, Long> events = lines.stream()
                .collect(Collectors.groupingBy(
                        line -> ((Map<?, ?>) JsonText.read(line)).get("event"), Collectors.counting()));
        assertThat(events).isEqualTo(Map.of("users.import", 4L, "credential.set", 3L, "credential.deleted", 2L));
    }

    @Test
    void otherUsersChangeOnlyIfTheyAreNamed() {
        run("changed:1 revoked:1");
        source = "other";
        run("foreign:1");
        source = "s";
        setLocally("own", credential("local", 64));
        setLocally("changed", credential("local", 64));
        setLocally("revoked", null);
        var before = state().credentials();
        assertThat(run("admin:2 changed:2 foreign:2 given:2 node:2 own:2 revoked:2"))
                .containsExactly(
                        "admin SKIPPED_RESERVED",
                        "changed SKIPPED_LOCAL",
                        "foreign SKIPPED_OTHER_SOURCE",
                        "given SKIPPED_RESERVED",
                        "node SKIPPED_RESERVED",
                        "own SKIPPED_LOCAL",
                        "revoked SKIPPED_LOCAL");
        run("", "prune", "force");
        assertThat(state().credentials()).isSameAs(before);

        replace = List.of("admin", "own");
        assertThat(run("admin:2 own:2")).containsExactly("admin CREATED", "own UPDATED");
        replace = List.of();
        assertThat(run("own:3", "prune")).containsExactly("admin SKIPPED_RESERVED", "own UPDATED");
    }

    @Test
    void aStaleInputIsRecognizedByItsTimePositionOrPasswords() {
        run("a:1 b:1 c:1");
        run("a:2 b:1", "prune");
        assertRefused(POLICY_VIOLATION, "a:1 b:1");
        assertRefused(POLICY_VIOLATION, "a:2 b:1 c:1");
        time = 9;
        assertRefused(POLICY_VIOLATION, "a:0 b:1");
        time = 11;
        position = 9;
        assertRefused(POLICY_VIOLATION, "a:2", "prune");
        run("a:2 b:1");
        assertThat(state().origin("a").map(UserSource::asOfMs)).contains(10L);

        extent = Extent.SELECTED;
        assertRefused(POLICY_VIOLATION, "a:0 b:1");
        assertThat(run("a:2", "prune")).contains("b DELETED");
        position = 11;
        assertThat(run("a:1")).containsExactly("a UPDATED");
        assertThat(run("a:2", "force")).containsExactly("a UPDATED");
    }

    @Test
    void anEmptyPartialOrMalformedInputChangesNothing() {
        run("a:1 b:1 c:1");
        assertRefused(POLICY_VIOLATION, "", "prune");
        assertRefused(Errors.INVALID_REQUEST, "a:2 b:", "force");
        assertRefused(Errors.INVALID_REQUEST, "a:2 a:3");
        extent = Extent.UNKNOWN;
        assertRefused(POLICY_VIOLATION, "a:1 b:1", "prune");
        extent = Extent.SELECTED;
        assertRefused(POLICY_VIOLATION, "a:1", "prune");
    }

    /** The session is a value; nothing connects to its address. */
    @Test
    void aRemoteClientNeedsTls() {
        session = new Session(new InetSocketAddress("192.0.2.1", 1), "SASL_PLAINTEXT");
        assertRefused(Errors.SECURITY_DISABLED, "", "dry", "force");
    }

    @Test
    void aPlanIsRejectedAfterAConcurrentChange() {
        for (Runnable change : List.<Runnable>of(() -> run("b:1"), () -> setLocally("a", credential("local", 64)))) {
            UsersImported planned = new ImportPlan(state(), request("a:1"), Set.of())
                    .records(10, "seed")
                    .get(0);
            change.run();
            assertThatThrownBy(() -> apply(planned))
                    .satisfies(failure -> assertThat(
                                    MetadataErrors.refusalIn(failure).errorCode())
                            .isEqualTo(Errors.INVALID_UPDATE_VERSION.code()));
        }
    }
}
