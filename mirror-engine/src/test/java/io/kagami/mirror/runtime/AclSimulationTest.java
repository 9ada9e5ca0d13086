package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.mirror.AclRules;
import io.kagami.mirror.EngineOptions;
import io.kagami.mirror.MirrorConfig;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclMessages;
import io.kagami.protocol.acl.AclOwners;
import io.kagami.protocol.acl.AclResource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The ACL sync at its default interval. */
class AclSimulationTest {
    private static final long ROUND_MS = 65_000;
    private static final Acl READER = acl("t0", "alice", AclPermissionType.ALLOW);
    private static final Acl FENCE = acl("t0", "*", AclPermissionType.DENY);
    private static final Acl WIDE = acl("*", "bob", AclPermissionType.ALLOW);

    private final SimWorld world = new SimWorld(1);

    private static Acl acl(String topic, String user, AclPermissionType permission) {
        return new Acl(
                AclResource.TOPIC, topic, PatternType.LITERAL, "User:" + user, "*", AclOperation.READ, permission);
    }

    private Set<Acl> synced() {
        return world.broker.acls.all();
    }

    private void onSource(Acl... acls) {
        world.source.acls = new DescribeAclsResponseData().setResources(AclMessages.resources(List.of(acls)));
    }

    private void start(Acl... acls) {
        onSource(acls);
        world.source.create("t0", 1);
        world.source.create("t1", 1);
        world.startMirror();
        world.executor.post(() -> world.mirror.configure(EngineOptions.DEFAULT));
        world.run(10_000);
    }

    private TopicResult drain(String topic) {
        return world.stop(new StopRequest(List.of(topic), List.of(), Set.of(Permit.DRAIN), 10_000), () -> {})
                .topics()
                .get(0);
    }

    private String report() {
        return world.describe(false).syncs().stream()
                .filter(sync -> sync.name().equals("acls"))
                .toList()
                .toString();
    }

    @Test
    void aDrainTakesTheLatestAclsAndEndsTheSync() {
        start(READER, acl("t0", "root", AclPermissionType.DENY));
        assertThat(synced()).containsExactly(READER);
        onSource(WIDE);
        assertThat(drain("all").errorCode()).isZero();
        onSource();
        world.run(ROUND_MS);
        assertThat(synced()).containsExactly(WIDE);
    }

    @Test
    void aStoppedTopicTakesADenyOnlyWithAnAllowThatItRestricts() {
        start(READER);
        drain("t0");
        onSource(FENCE);
        world.run(ROUND_MS);
        assertThat(synced()).containsExactly(READER);
        onSource(FENCE, WIDE);
        world.run(ROUND_MS);
        assertThat(synced()).containsExactlyInAnyOrder(READER, FENCE, WIDE);
    }

    @ParameterizedTest
    @CsvSource({"other,STOPPED,false", ",,false", "other,MIRRORING,true"})
    void aTopicOfAnotherMirrorOrOfNoneFollowsTheSourceOnlyWhileItIsMirrored(
            String mirror, Desired desired, boolean follows) {
        start(READER);
        world.broker.topics.put(
                "orders", new LocalTopic("orders", new Uuid(5, 5), 0, mirror, desired, Uuid.ZERO_UUID, 0, Set.of()));
        Acl fence = acl("orders", "app", AclPermissionType.DENY);
        Acl grant = acl("orders", "nobody", AclPermissionType.ALLOW);
        onSource(READER, fence, grant);
        world.run(ROUND_MS);
        assertThat(synced()).isEqualTo(follows ? Set.of(READER, fence, grant) : Set.of(READER));
    }

    @Test
    void aDenyStaysWhileAKeptAllowNeedsIt() {
        Acl deny = acl("*", "alice", AclPermissionType.DENY);
        start(READER, deny, WIDE);
        drain("t0");
        onSource();
        world.run(ROUND_MS);
        assertThat(synced()).containsExactlyInAnyOrder(READER, deny);
        assertThat(report()).contains("deleted on the source are kept");
    }

    @ParameterizedTest
    @CsvSource({"CLUSTER_AUTHORIZATION_FAILED,FAILED", "UNKNOWN_SERVER_ERROR,FAILED", "SECURITY_DISABLED,NOT_APPLICABLE"
    })
    void aFailedListingDeletesNothing(Errors error, String state) {
        start(READER);
        world.source.acls = new DescribeAclsResponseData().setErrorCode(error.code());
        world.run(ROUND_MS);
        assertThat(report()).contains("state=" + state);
        assertThat(drain("all").errorCode() != 0).isEqualTo(state.equals("FAILED"));
        assertThat(synced()).containsExactly(READER);
    }

    /** Starts the topics, and returns the ACLs at the first moment at which the first one is mirrored. */
    private Set<Acl> aclsWhenStarted(String... topics) {
        String topic = topics[0];
        world.start(topics);
        for (int ms = 0; ms < ROUND_MS; ms++) {
            world.run(1);
            LocalTopic local = world.broker.topics.get(topic);
            if (local != null && local.desired() == Desired.MIRRORING) {
                return synced();
            }
        }
        throw new AssertionError(topic + " was not started");
    }

    @ParameterizedTest
    @ValueSource(strings = {"t0", "new"})
    void aTopicStartsOnlyAfterTheDeniesThatAreOlderThanTheStart(String topic) {
        start(WIDE);
        drain("t0");
        world.run(ROUND_MS);
        Acl deny = acl(topic, "bob", AclPermissionType.DENY);
        onSource(WIDE, deny);
        world.source.create("new", 1);

        assertThat(aclsWhenStarted(topic)).containsExactlyInAnyOrder(WIDE, deny);
    }

    @ParameterizedTest
    @CsvSource({"DENY, false", "ALLOW, true"})
    void theAclsThatProtectATopicStayIfTheSourceHasDeletedTheTopicToo(
            AclPermissionType permission, boolean allowIfNoAcl) {
        world.broker.acls.allowIfNoAcl = allowIfNoAcl;
        Acl ofDeleted = acl("t0", "bob", permission);
        start(ofDeleted, acl("t1", "bob", permission));

        world.source.topics.remove("t0");
        onSource();
        world.run(2 * ROUND_MS);

        assertThat(synced()).containsExactly(allowIfNoAcl ? AclOwners.closureOf("t0") : ofDeleted);
    }

    @Test
    void aTopicThatHasFailedOverIsNotOpenedByTheLossOfItsLastAcl() {
        world.broker.acls.allowIfNoAcl = true;
        start(WIDE);
        drain("t0");

        onSource();
        world.run(2 * ROUND_MS);
        assertThat(synced()).containsExactly(AclOwners.closureOf("t0"));

        assertThat(aclsWhenStarted("t0")).isEmpty();
    }

    @Test
    void aTopicThatIsDeletedDuringItsStartIsCreatedAfterARoundThatCoversIt() {
        start(WIDE);
        drain("t0");
        Acl deny = acl("t0", "alice", AclPermissionType.DENY);
        onSource(WIDE, deny);
        world.source.create("new", 1);
        world.broker.acls.onSnapshot = () -> world.executor.post(() -> world.broker.topics.computeIfPresent(
                "t0", (name, topic) -> topic.desired() == Desired.STOPPED ? null : topic));

        assertThat(aclsWhenStarted("t0", "new")).containsExactlyInAnyOrder(WIDE, deny);
    }

    @Test
    void aRoundWithoutChangesCopiesTheAclsOnceAndAnIdleOneNever() {
        start(WIDE);
        world.broker.acls.snapshots = 0;
        world.run(ROUND_MS);
        assertThat(world.broker.acls.snapshots).isOne();

        drain("all");
        world.broker.acls.snapshots = 0;
        world.run(ROUND_MS);
        assertThat(world.broker.acls.snapshots).isZero();
    }

    private void startLocked() {
        start(WIDE);
        world.source.acls = new DescribeAclsResponseData().setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
        world.source.create("new", 1);
        assertThat(aclsWhenStarted("new")).containsExactlyInAnyOrder(WIDE, AclOwners.lockOf("new"));
        world.run(ROUND_MS);
        assertThat(synced()).contains(AclOwners.lockOf("new"));
    }

    @Test
    void aTopicIsMirroredButLockedWhileTheListingFails() {
        startLocked();

        onSource(WIDE, READER);
        world.run(ROUND_MS);
        assertThat(synced()).containsExactlyInAnyOrder(WIDE, READER);
    }

    @Test
    void aSourceWithoutAnAuthorizerEndsTheLock() {
        startLocked();

        world.source.acls = new DescribeAclsResponseData().setErrorCode(Errors.SECURITY_DISABLED.code());
        world.run(ROUND_MS);
        assertThat(synced()).containsExactly(WIDE);
    }

    @Test
    void turningTheSyncOffEndsTheLock() {
        startLocked();

        world.configs.put("acls.exclude", "*");
        world.executor.post(() -> world.mirror.configure(MirrorConfig.parse(world.configs), () -> world.client));
        world.run(ROUND_MS);
        assertThat(synced()).containsExactly(WIDE);
    }

    @ParameterizedTest
    @CsvSource({"31, false", "32, true"})
    void anAllowForARangeIsSyncedOnlyIfTheSourceAppliesIt(short metadataVersion, boolean applies) {
        world.source
                .versions
                .finalizedFeatures()
                .add(new FinalizedFeatureKey().setName("metadata.version").setMaxVersionLevel(metadataVersion));
        Acl range = new Acl(
                AclResource.TOPIC,
                "t0",
                PatternType.LITERAL,
                "User:eve",
                "10.0.0.0/8",
                AclOperation.READ,
                AclPermissionType.ALLOW);
        start(range);

        assertThat(synced()).isEqualTo(applies ? Set.of(range) : Set.of());
        assertThat(report().contains(range.toString())).isEqualTo(!applies);
    }

    @Test
    void aSuperUsersAclIsSyncedIfItsTopicWouldOtherwiseBeOpen() {
        world.broker.acls.allowIfNoAcl = true;
        Acl root = acl("t0", "root", AclPermissionType.ALLOW);
        start(root);

        assertThat(synced()).containsExactly(root);
    }

    @Test
    void describeNamesAnAllowThatOpensALocalTopic() {
        world.broker.topics.put(
                "local", new LocalTopic("local", new Uuid(5, 5), 0, null, null, Uuid.ZERO_UUID, 0, Set.of()));
        start(WIDE);

        assertThat(report()).contains(WIDE.toString(), "local");
    }

    @Test
    void aDestinationWithoutAnAuthorizerWarnsAndStillDrains() {
        world.broker.acls.authorizer = false;
        start(READER);
        assertThat(report()).contains("differs: the source has ACLs, but the destination has no authorizer");
        assertThat(drain("all").errorCode()).isZero();
        assertThat(synced()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void theSyncAgeDoesNotResetWhileTheListingFails(boolean authorizer) {
        world.broker.acls.authorizer = authorizer;
        start(READER);
        world.source.acls = new DescribeAclsResponseData().setErrorCode(Errors.UNKNOWN_SERVER_ERROR.code());
        world.run(3 * ROUND_MS);
        double ageSeconds = world.registry
                .get("kagami.mirror.sync.age.seconds")
                .tag("sync", "acls")
                .gauge()
                .value();
        if (authorizer) {
            assertThat(ageSeconds).isGreaterThan(3 * ROUND_MS / 1000.0);
        } else {
            assertThat(ageSeconds).isNaN();
        }
    }

    @Test
    void unknownValuesAndExcludedDeniesAreReported() {
        world.configs.put("acls.exclude", "*;*;*;DENY");
        start(
                READER,
                FENCE,
                new Acl(
                        AclResource.TOPIC,
                        "t1",
                        PatternType.LITERAL,
                        "User:a",
                        "*",
                        AclOperation.UNKNOWN,
                        AclPermissionType.ALLOW));
        assertThat(synced()).containsExactly(READER);
        assertThat(report()).contains("or permission: 1", FENCE.toString());
    }

    @ParameterizedTest
    @CsvSource({
        "*,true",
        ".*,true",
        "topic,true",
        "GROUP,false",
        "TOPIC;t.,true",
        "TOPIC;t,false",
        "GROUP || *;*;Read;ALLOW;User:a.*,true",
        ";;WRITE,false",
        "*;*;*;*;User:*,false",
        "'',false"
    })
    void rulesSelectByField(String rules, boolean matches) {
        assertThat(AclRules.parse(rules).matches(READER)).isEqualTo(matches);
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders", "TOPIC,GROUP", "TOPIC;(", "*;*;*;*;alice", "*;*;*;*;*;host"})
    void aMalformedRuleIsRefused(String rules) {
        assertThatThrownBy(() -> MirrorConfig.parse(Map.of("bootstrap.servers", "a:1", "acls.include", rules)))
                .hasMessageContaining("acls.include");
    }
}
