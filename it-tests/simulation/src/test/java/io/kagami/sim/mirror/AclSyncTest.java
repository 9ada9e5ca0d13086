package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.errorOf;
import static io.kagami.sim.mirror.Operator.ok;
import static org.apache.kafka.common.acl.AclPermissionType.ALLOW;
import static org.apache.kafka.common.acl.AclPermissionType.DENY;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclMessages;
import io.kagami.protocol.acl.AclOwners;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.Target;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The sync of ACLs into a destination with an authorizer. */
class AclSyncTest {
    private static final long INTERVAL_MS = 3_000;
    private static final Acl READER = acl("t0", "alice", ALLOW);
    private static final Acl FENCE = acl("t0", "*", DENY);
    private static final Acl WIDE = acl("*", "bob", ALLOW);

    private final Map<String, String> settings = new TreeMap<>(Map.of(
            "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users", "User:root;User:ANONYMOUS",
            "mirror.metadata.refresh.interval.ms", Long.toString(INTERVAL_MS)));
    private MirrorWorld world;
    private int listings;

    private static Acl acl(String topic, String user, AclPermissionType permission) {
        return acl(topic, user, "*", AclOperation.READ, permission);
    }

    private static Acl acl(String topic, String user, String host, AclOperation operation, AclPermissionType type) {
        return new Acl(AclResource.TOPIC, topic, PatternType.LITERAL, "User:" + user, host, operation, type);
    }

    private void simulate(Runnable scenario) {
        MirrorWorld.simulate(1, 1, settings, started -> {
            world = started;
            world.source.intercept = (request, response) -> {
                listings += request instanceof DescribeAclsRequestData ? 1 : 0;
                return response;
            };
            scenario.run();
        });
    }

    private void allowEveryoneWithoutAcls(boolean allow) {
        settings.put("allow.everyone.if.no.acl.found", Boolean.toString(allow));
    }

    private void useAuthorizer(boolean use) {
        if (!use) {
            settings.keySet().removeAll(List.of("authorizer.class.name", "super.users"));
        }
    }

    private Set<Acl> synced() {
        return Set.copyOf(world.auditor.image().security().acls().stream().toList());
    }

    private void onSource(Acl... acls) {
        world.source.acls = new DescribeAclsResponseData().setResources(AclMessages.resources(List.of(acls)));
    }

    private void failListings(Errors error) {
        world.source.acls = new DescribeAclsResponseData().setErrorCode(error.code());
    }

    private void start(Acl... acls) {
        onSource(acls);
        world.source.create("t0", 1);
        world.source.create("t1", 1);
        world.startMirror();
        world.awaitEqual();
        round();
    }

    /** Waits for the end of the next round. */
    private void round() {
        int before = listings;
        world.await("a listing of the ACLs", () -> listings > before);
        world.run(500);
    }

    private MirrorResponse drain(String topic) {
        return world.operator.drain(topic, 10_000);
    }

    private MirrorSync report() {
        return world.operator.sync("acls");
    }

    /** Starts the topics, and returns the ACLs of the first metadata image in which the first topic is mirrored. */
    private Set<Acl> aclsWhenStarted(String... topics) {
        CompletableFuture<Set<Acl>> acls = new CompletableFuture<>();
        Node node = world.world.node(1);
        node.process()
                .spawn(
                        "watch",
                        () -> node.cluster().listen((before, after) -> {
                            TopicImage topic = after.topics().get(topics[0]);
                            if (topic != null && topic.desired() == Desired.MIRRORING) {
                                acls.complete(Set.copyOf(
                                        after.security().acls().stream().toList()));
                            }
                        }));
        world.operator.start(String.join(",", topics));
        world.await("the start", acls::isDone);
        return acls.join();
    }

    @Test
    void aDrainTakesTheLatestAclsAndEndsTheSync() {
        settings.put("mirror.metadata.refresh.interval.ms", "20000");
        simulate(() -> {
            start(READER, acl("t0", "root", DENY));
            assertThat(synced()).containsExactly(READER);
            onSource(WIDE);
            ok(drain("all"));
            onSource();
            int before = listings;
            world.run(25_000);
            assertThat(synced()).containsExactly(WIDE);
            assertThat(listings).isEqualTo(before);
        });
    }

    @Test
    void aPushAndAHandoverNameTheAclsByWhichTheClustersDiffer() {
        simulate(() -> {
            new Target(world.source).allowAll();
            start(READER);
            ok(drain("all"));
            assertThat(ok(world.operator.push("t0", Permit.DRY_RUN)).warnings()).isEmpty();
            onSource(WIDE);
            assertThat(ok(world.operator.push("t0", Permit.DRY_RUN)).notices())
                    .map(notice -> StatusCode.valueOf(notice.code()))
                    .containsExactly(StatusCode.TARGET_ALLOWS_MORE, StatusCode.TARGET_ALLOWS_LESS);
            ok(world.operator.push("t0"));
            onSource();
            assertThat(ok(world.operator.handOver("t0", 60_000, Permit.DRY_RUN)).notices())
                    .map(notice -> StatusCode.valueOf(notice.code()))
                    .containsExactly(StatusCode.TARGET_ALLOWS_LESS, StatusCode.HANDOVER_FOLLOWS_ACLS);
        });
    }

    @Test
    void aRoundWithoutChangesStoresNothing() {
        simulate(() -> {
            start(WIDE);
            long index = world.auditor.image().index();
            round();
            assertThat(world.auditor.image().index()).isEqualTo(index);
        });
    }

    @Test
    void aStoppedTopicTakesADenyOnlyWithAnAllowThatItRestricts() {
        simulate(() -> {
            start(READER);
            ok(drain("t0"));
            onSource(FENCE);
            round();
            assertThat(synced()).containsExactly(READER);
            onSource(FENCE, WIDE);
            round();
            assertThat(synced()).containsExactlyInAnyOrder(READER, FENCE, WIDE);
        });
    }

    @ParameterizedTest
    @CsvSource({"STOPPED, false", ", false", "MIRRORING, true"})
    void aTopicOfAnotherMirrorOrOfNoneFollowsTheSourceOnlyWhileItIsMirrored(Desired inOther, boolean follows) {
        simulate(() -> {
            start(READER);
            if (inOther == null) {
                world.applications.admin.createTopic("orders", 1, 1, Map.of());
            } else {
                world.source.create("orders", 1);
                Map<String, String> configs = new TreeMap<>(world.configs);
                configs.putAll(Map.of("topics.include", "orders", "acls.exclude", "*"));
                ok(world.operator.send(
                        PrivateApi.CREATE_CLUSTER_MIRROR,
                        new CreateClusterMirrorRequest("other", configs),
                        MirrorResponse.class));
                world.awaitEqual();
            }
            if (inOther == Desired.STOPPED) {
                ok(world.operator.command(
                        PrivateApi.STOP_MIRROR_TOPICS,
                        new MirrorTopicsRequest("other", List.of("orders"), List.of(), List.of())));
            }
            Acl fence = acl("orders", "app", DENY);
            Acl grant = acl("orders", "nobody", ALLOW);
            onSource(READER, fence, grant);
            round();
            assertThat(synced()).isEqualTo(follows ? Set.of(READER, fence, grant) : Set.of(READER));
        });
    }

    @Test
    void aDenyStaysWhileAKeptAllowNeedsIt() {
        simulate(() -> {
            Acl deny = acl("*", "alice", DENY);
            start(READER, deny, WIDE);
            ok(drain("t0"));
            onSource();
            round();
            assertThat(synced()).containsExactlyInAnyOrder(READER, deny);
            assertThat(report().details().differences()).anyMatch(notice(StatusCode.STALE_ACLS, "acls", deny));
        });
    }

    @ParameterizedTest
    @CsvSource({"CLUSTER_AUTHORIZATION_FAILED,FAILED", "UNKNOWN_SERVER_ERROR,FAILED", "SECURITY_DISABLED,NOT_APPLICABLE"
    })
    void aFailedListingDeletesNothing(Errors error, String state) {
        simulate(() -> {
            start(READER);
            failListings(error);
            round();
            assertThat(report().state()).isEqualTo(state);
            assertThat(errorOf(drain("all")) != 0).isEqualTo(state.equals("FAILED"));
            assertThat(synced()).containsExactly(READER);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"t0", "new"})
    void aTopicStartsOnlyAfterTheDeniesThatAreOlderThanTheStart(String topic) {
        simulate(() -> {
            start(WIDE);
            ok(drain("t0"));
            round();
            Acl deny = acl(topic, "bob", DENY);
            onSource(WIDE, deny);
            world.source.create("new", 1);
            assertThat(aclsWhenStarted(topic)).containsExactlyInAnyOrder(WIDE, deny);
        });
    }

    @ParameterizedTest
    @CsvSource({"DENY, false", "ALLOW, true"})
    void theAclsThatProtectATopicStayIfTheSourceHasDeletedTheTopicToo(AclPermissionType permission, boolean open) {
        allowEveryoneWithoutAcls(open);
        simulate(() -> {
            Acl ofDeleted = acl("t0", "bob", permission);
            start(ofDeleted, acl("t1", "bob", permission));
            world.source.topics.remove("t0");
            onSource();
            round();
            round();
            assertThat(synced()).containsExactly(open ? AclOwners.closureOf("t0") : ofDeleted);
        });
    }

    @Test
    void aTopicThatHasFailedOverIsNotOpenedByTheLossOfItsLastAcl() {
        allowEveryoneWithoutAcls(true);
        simulate(() -> {
            start(WIDE);
            ok(drain("t0"));
            onSource();
            round();
            round();
            assertThat(synced()).containsExactly(AclOwners.closureOf("t0"));
            assertThat(aclsWhenStarted("t0")).isEmpty();
        });
    }

    @Test
    void aTopicThatIsDeletedDuringItsStartIsCreatedAfterARoundThatCoversIt() {
        simulate(() -> {
            start(WIDE);
            ok(drain("t0"));
            world.source.links().forEach(link -> link.delay(100, 0));
            round();
            Acl deny = acl("t0", "alice", DENY);
            onSource(WIDE, deny);
            world.source.create("new", 1);
            int before = listings;
            var deleted = world.operator.async(() -> {
                world.await("the round of the start", () -> listings > before);
                world.applications.admin.deleteTopic("t0");
                return world.topic("new") == null;
            });
            assertThat(aclsWhenStarted("t0", "new")).containsExactlyInAnyOrder(WIDE, deny);
            assertThat(deleted).isCompletedWithValue(true);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"listing", "no authorizer", "no sync"})
    void aTopicIsMirroredButLockedWhileTheListingFails(String end) {
        simulate(() -> {
            start(WIDE);
            failListings(Errors.CLUSTER_AUTHORIZATION_FAILED);
            world.source.create("new", 1);
            assertThat(aclsWhenStarted("new")).containsExactlyInAnyOrder(WIDE, AclOwners.lockOf("new"));
            round();
            assertThat(synced()).contains(AclOwners.lockOf("new"));
            switch (end) {
                case "listing" -> onSource(WIDE, READER);
                case "no authorizer" -> failListings(Errors.SECURITY_DISABLED);
                default -> ok(world.operator.alter("acls.exclude", "*"));
            }
            world.run(INTERVAL_MS + 1_000);
            assertThat(synced()).isEqualTo(end.equals("listing") ? Set.of(WIDE, READER) : Set.of(WIDE));
        });
    }

    @ParameterizedTest
    @CsvSource({"31, false", "32, true"})
    void anAllowForARangeIsSyncedOnlyIfTheSourceAppliesIt(short metadataVersion, boolean applies) {
        simulate(() -> {
            world.source.features.put("metadata.version", metadataVersion);
            Acl range = acl("t0", "eve", "10.0.0.0/8", AclOperation.READ, ALLOW);
            start(range);
            assertThat(synced()).isEqualTo(applies ? Set.of(range) : Set.of());
            assertThat(report().details().warnings().contains(StatusCode.CIDR_ALLOWS.of("acls", range)))
                    .isEqualTo(!applies);
        });
    }

    @Test
    void aSuperUsersAclIsSyncedIfItsTopicWouldOtherwiseBeOpen() {
        allowEveryoneWithoutAcls(true);
        simulate(() -> {
            Acl root = acl("t0", "root", ALLOW);
            start(root);
            assertThat(synced()).containsExactly(root);
        });
    }

    @Test
    void describeNamesAnAllowThatOpensALocalTopic() {
        simulate(() -> {
            world.applications.admin.createTopic("local", 1, 1, Map.of());
            start(WIDE);
            assertThat(report().details().warnings()).anyMatch(notice(StatusCode.WIDE_ALLOWS, "acls", WIDE, "local"));
        });
    }

    @Test
    void rightsOutsideAclsFailTheCheckOnceClientsCanLogIn() {
        simulate(() -> {
            start();
            assertThat(world.operator.check("all").findings()).noneMatch(AclSyncTest::lacksRights);

            Node node = world.world.node(1);
            node.settings().merge("listeners", ",APPS://" + node.address(9095), String::concat);
            node.settings()
                    .putAll(Map.of(
                            "listener.security.protocol.map",
                            "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,APPS:SASL_PLAINTEXT",
                            "listener.name.apps.sasl.enabled.mechanisms",
                            "SCRAM-SHA-512"));
            world.kill(node, false);
            world.restartAll();
            round();
            assertThat(world.operator.check("all").findings()).anyMatch(AclSyncTest::lacksRights);
        });
    }

    private static boolean lacksRights(MirrorFinding finding) {
        return finding.severity() == Severity.ERROR && finding.notice().is(StatusCode.TOPICS_WITHOUT_RIGHTS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theSyncAgeDoesNotResetWhileTheListingFails(boolean authorizer) {
        useAuthorizer(authorizer);
        simulate(() -> {
            start();
            failListings(Errors.UNKNOWN_SERVER_ERROR);
            world.run(3 * INTERVAL_MS + 1_000);
            double ageSeconds = world.world.node(1).mirrorGauge("sync.age.seconds", "sync", "acls");
            if (authorizer) {
                assertThat(ageSeconds).isGreaterThan(3 * INTERVAL_MS / 1000.0);
            } else {
                assertThat(ageSeconds).isNaN();
            }
        });
    }

    @Test
    void unknownValuesAndExcludedDeniesAreReported() {
        simulate(() -> {
            world.configs.put("acls.exclude", "*;*;*;DENY");
            start(READER, FENCE, acl("t1", "a", "*", AclOperation.UNKNOWN, ALLOW));
            assertThat(synced()).containsExactly(READER);
            assertThat(report().details().differences())
                    .contains(StatusCode.UNKNOWN_ACLS.of("count", 1), StatusCode.MISSING_DENIES.of("acls", FENCE));
        });
    }

    @Test
    void verifyReportsADenyOfTheDestinationWhenTheSourceHasNoAuthorizer() {
        simulate(() -> {
            start();
            failListings(Errors.SECURITY_DISABLED);
            round();
            assertThat(world.operator.verify("t0").findings()).noneMatch(AclSyncTest::isAclDifference);

            var deny = AclMessages.creation(acl("t0", "app", DENY));
            world.applications.client.sendToAny(
                    new CreateAclsRequestData().setCreations(List.of(deny)), CreateAclsResponseData.class);
            assertThat(world.operator.verify("t0").findings()).anyMatch(AclSyncTest::isAclDifference);
        });
    }

    private static boolean isAclDifference(MirrorFinding finding) {
        return finding.kind().equals("ACLS") && finding.severity() == Severity.ERROR;
    }
}
