package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.push.PushWorld.HANDOVER_MS;
import static org.apache.kafka.common.acl.AclPermissionType.ALLOW;
import static org.apache.kafka.common.acl.AclPermissionType.DENY;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclMessages;
import io.kagami.protocol.acl.AclOwners;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.Seeds;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A fence on Kafka does not reach the topics whose writers use Kagami, and a push names the ACLs that differ. */
class MovedRightsTest {
    private static final String STAYING = "t1";

    private static void simulate(Consumer<PushWorld> scenario) {
        simulate(2_000, scenario);
    }

    private static void simulate(long syncIntervalMs, Consumer<PushWorld> scenario) {
        Map<String, String> settings = Map.of(
                "mirror.metadata.refresh.interval.ms",
                Long.toString(syncIntervalMs),
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users",
                "User:ANONYMOUS");
        Seeds.range(1)
                .forEach(seed -> World.run(seed, simulated -> scenario.accept(new PushWorld(simulated, 1, settings))));
    }

    private static Acl prefixed(AclOperation operation, AclPermissionType permission) {
        return new Acl(AclResource.TOPIC, "t", PatternType.PREFIXED, "User:shop", "*", operation, permission);
    }

    /** Returns Kagami's ACLs after two syncs of these. */
    private static List<Acl> sync(PushWorld world, Acl... onKafka) {
        world.source.acls = new DescribeAclsResponseData().setResources(AclMessages.resources(List.of(onKafka)));
        world.mirror.run(12_000);
        return world.mirror.auditor.image().security().acls().stream().toList();
    }

    private static void move(PushWorld world, boolean forwarded, Acl... acls) {
        world.source.create(STAYING, 1);
        world.mirrorTopic();
        sync(world, acls);
        if (forwarded) {
            ok(world.operator.forward(TOPIC));
        } else {
            world.drain();
            ok(world.operator.push(TOPIC));
        }
    }

    @ParameterizedTest
    @CsvSource({"WRITE, false", "ALL, false", "WRITE, true", "ALL, true"})
    @Tag("full")
    void aRevokedAllowStaysOnlyForTheMovedTopicUntilItReturns(AclOperation operation, boolean forwarded) {
        simulate(world -> {
            Acl allow = prefixed(operation, ALLOW);
            move(world, forwarded, allow, prefixed(AclOperation.READ, ALLOW));

            assertThat(sync(world)).containsExactly(allow.narrowedTo(TOPIC));
            assertThat(codes(world.operator.sync("acls").details().differences()))
                    .contains(StatusCode.STALE_ACLS);

            ok(forwarded ? world.operator.forward(TOPIC, Permit.OFF) : world.operator.handOver(TOPIC, HANDOVER_MS));
            assertThat(sync(world)).isEmpty();
        });
    }

    @ParameterizedTest
    @CsvSource({"WRITE, false", "ALL, false", "WRITE, true"})
    @Tag("full")
    void aNewDenyReachesOnlyTheOtherTopics(AclOperation operation, boolean forwarded) {
        simulate(world -> {
            Acl allow = prefixed(AclOperation.ALL, ALLOW);
            Acl deny = prefixed(operation, DENY);
            move(world, forwarded, allow);

            assertThat(sync(world, allow, deny, deny.narrowedTo(TOPIC)))
                    .containsExactlyInAnyOrder(allow, deny.narrowedTo(STAYING));
            assertThat(codes(world.operator.sync("acls").details().warnings())).contains(StatusCode.FENCES_NOT_SYNCED);

            ok(forwarded ? world.operator.forward(TOPIC, Permit.OFF) : world.operator.handOver(TOPIC, HANDOVER_MS));
            assertThat(sync(world, allow, deny)).containsExactlyInAnyOrder(allow, deny);
        });
    }

    private static Acl transactional(String principal, AclPermissionType permission) {
        return new Acl(
                AclResource.TRANSACTIONAL_ID,
                "tx",
                PatternType.PREFIXED,
                principal,
                "*",
                AclOperation.WRITE,
                permission);
    }

    @Test
    @Tag("full")
    void aMovedWriterKeepsItsTransactionsAndItsNewTopics() {
        simulate(world -> {
            Acl allow = prefixed(AclOperation.WRITE, ALLOW);
            Acl deny = prefixed(AclOperation.WRITE, DENY);
            Acl own = transactional("User:shop", ALLOW);
            move(world, false, allow, own, transactional("User:other", ALLOW));
            world.applications.admin.createTopic("t-new", 1, 1, Map.of());

            assertThat(sync(world, deny, transactional("User:shop", DENY)))
                    .containsExactlyInAnyOrder(
                            allow.narrowedTo(TOPIC), allow.narrowedTo("t-new"), deny.narrowedTo(STAYING), own);

            world.handOver();
            world.mirror.run(12_000);
            assertThat(sync(world)).containsExactlyInAnyOrder(allow.narrowedTo("t-new"), own);
        });
    }

    @Test
    @Tag("full")
    void aFailoverDuringTheCopyBackHasTheFencedRights() {
        simulate(world -> {
            Acl allow = prefixed(AclOperation.WRITE, ALLOW);
            move(world, false, allow);
            sync(world);
            assertThat(codes(ok(world.operator.handOver(TOPIC, HANDOVER_MS, Permit.DRY_RUN))
                            .notices()))
                    .contains(StatusCode.HANDOVER_FOLLOWS_ACLS);
            EarlyOutage outage = new EarlyOutage(world);
            outage.handOver();
            outage.strike(EarlyOutage.Kind.UNCLEAN_ELECTION);
            sync(world);

            outage.failOver();

            assertThat(sync(world)).containsExactly(allow.narrowedTo(TOPIC));
        });
    }

    @Test
    @Tag("full")
    void aDenyIsSyncedWithANewAllowThatItRestricts() {
        simulate(world -> {
            Acl deny = prefixed(AclOperation.WRITE, DENY);
            move(world, false);

            assertThat(sync(world, prefixed(AclOperation.READ, ALLOW), deny)).doesNotContain(deny);
            assertThat(sync(world, prefixed(AclOperation.ALL, ALLOW), deny)).contains(deny);
        });
    }

    @Test
    void aHandoverRefusesATargetThatHasLostADenyForReaders() {
        // A periodic sync would drop the DENY on this cluster too.
        simulate(600_000, world -> {
            Acl allow = prefixed(AclOperation.READ, ALLOW);
            move(world, false, allow, prefixed(AclOperation.READ, DENY));

            world.source.acls = new DescribeAclsResponseData().setResources(AclMessages.resources(List.of(allow)));

            assertThat(refusal(world.operator.handOver(TOPIC, HANDOVER_MS))).contains(StatusCode.PUSH_TARGET_OPEN);
            world.requireWritable();
        });
    }

    @Test
    void theAuthorizersAreComparedBeforeTheFirstWrite() {
        simulate(world -> {
            world.mirrorTopic();
            sync(world, prefixed(AclOperation.WRITE, ALLOW));
            world.drain();
            world.source.acls = new DescribeAclsResponseData().setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
            assertThat(codes(ok(world.operator.push(TOPIC, Permit.DRY_RUN)).notices()))
                    .containsExactly(StatusCode.TARGET_ACLS_NOT_LISTED);

            sync(world, prefixed(AclOperation.READ, ALLOW));
            List<ApiKeys> requests = new ArrayList<>();
            world.target.faults = request -> {
                requests.add(ApiKeys.forId(request.apiKey()));
                return WriteFault.NONE;
            };

            assertThat(codes(ok(world.operator.push(TOPIC)).notices()))
                    .containsExactly(StatusCode.TARGET_ALLOWS_MORE, StatusCode.TARGET_ALLOWS_LESS);
            assertThat(requests.stream().distinct())
                    .containsSubsequence(ApiKeys.DESCRIBE_ACLS, ApiKeys.INCREMENTAL_ALTER_CONFIGS);
        });
    }

    private static void removeKafkasAuthorizer(PushWorld world) {
        world.source.acls = new DescribeAclsResponseData().setErrorCode(Errors.SECURITY_DISABLED.code());
    }

    @Test
    void aProtectedTopicIsNotCreatedOnAnOpenTargetUnlessThatIsWaived() {
        simulate(world -> {
            removeKafkasAuthorizer(world);
            world.createLocalTopic(0);
            assertThat(refusal(world.operator.push(TOPIC, Permit.DRY_RUN)))
                    .containsExactly(StatusCode.PUSH_TARGET_OPEN);
            assertThat(refusal(world.operator.push(TOPIC))).containsExactly(StatusCode.PUSH_TARGET_OPEN);

            ok(world.operator.alter("acls.exclude", "*"));
            assertThat(codes(ok(world.operator.push(TOPIC)))).contains(StatusCode.PUSH_CREATES);
        });
    }

    @Test
    void aTopicIsCreatedOnATargetWithAnAuthorizer() {
        simulate(world -> {
            world.createLocalTopic(0);
            assertThat(codes(ok(world.operator.push(TOPIC)))).contains(StatusCode.PUSH_CREATES);
        });
    }

    @Test
    void aTopicReturnsToItsOpenSource() {
        simulate(world -> {
            removeKafkasAuthorizer(world);
            world.mirrorTopic();
            world.drain();
            assertThat(codes(ok(world.operator.push(TOPIC)).notices())).containsExactly(StatusCode.TARGET_ALLOWS_MORE);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"allows", "open", "hidden"})
    void aReaderThatOnlyKagamiDeniesGetsNoPushedRecord(String target) {
        simulate(world -> {
            Acl allow = prefixed(AclOperation.READ, ALLOW);
            Acl deny = prefixed(AclOperation.READ, DENY);
            world.mirrorTopic();
            sync(world, allow, deny);
            world.drain();
            switch (target) {
                case "allows" -> sync(world, allow);
                case "open" -> removeKafkasAuthorizer(world);
                default ->
                    world.source.acls =
                            new DescribeAclsResponseData().setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
            }
            assertThat(refusal(world.operator.push(TOPIC, Permit.DRY_RUN)))
                    .containsExactly(StatusCode.PUSH_TARGET_OPEN);
            assertThat(refusal(world.operator.push(TOPIC))).containsExactly(StatusCode.PUSH_TARGET_OPEN);

            sync(world, allow, deny.narrowedTo(TOPIC));
            ok(world.operator.push(TOPIC));
            sync(world, allow);
            assertThat(codes(ok(world.operator.push(TOPIC)))).contains(StatusCode.ALREADY_PUSHED);
            assertThat(refusal(world.operator.push(TOPIC, Permit.RECREATE)))
                    .containsExactly(StatusCode.PUSH_TARGET_OPEN);
        });
    }

    @Test
    void neitherAFenceForWritersNorTheDenyOfAnotherTopicStopsAPush() {
        simulate(world -> {
            Acl allow = prefixed(AclOperation.ALL, ALLOW);
            world.source.create(STAYING, 1);
            world.mirrorTopic();
            sync(
                    world,
                    allow,
                    prefixed(AclOperation.WRITE, DENY),
                    prefixed(AclOperation.READ, DENY).narrowedTo(STAYING));
            world.drain();
            removeKafkasAuthorizer(world);

            ok(world.operator.push(TOPIC));
        });
    }

    @Test
    void aFailedListingDoesNotCountAsAnAuthorizer() {
        simulate(world -> {
            world.createLocalTopic(0);
            world.source.acls = new DescribeAclsResponseData().setErrorCode(Errors.UNKNOWN_SERVER_ERROR.code());
            assertThat(refusal(world.operator.push(TOPIC))).containsExactly(StatusCode.PUSH_TARGET_OPEN);

            world.source.acls = new DescribeAclsResponseData().setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
            assertThat(codes(ok(world.operator.push(TOPIC)))).contains(StatusCode.PUSH_CREATES);
        });
    }

    @Test
    void theLockOfATopicWhoseAclsWereNeverSyncedStopsNoPush() {
        simulate(world -> {
            world.source.acls = new DescribeAclsResponseData().setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
            world.mirrorTopic();
            world.failOver(() -> {});
            assertThat(world.mirror.auditor.image().security().acls().ownedBy(AclOwners.LOCK))
                    .isNotEmpty();

            ok(world.operator.push(TOPIC));
        });
    }
}
