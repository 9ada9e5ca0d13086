package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.push.RelayWorld.COMMAND_MS;
import static io.kagami.sim.push.RelayWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclMessages;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.bucket.Recovered;
import io.kagami.sim.bucket.SimBucket;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;

/** What the other commands and features do with a relayed topic. */
class RelayCommandsTest {
    private static List<StatusCode> findings(Operator operator) {
        return codes(operator.check("all").findings().stream()
                .map(finding -> finding.notice())
                .toList());
    }

    @Test
    void theCheckNamesATopicThatTheSourceGetsLater() {
        simulate(1, world -> {
            world.source.create("t-left-out", 1);
            world.relay();
            assertThat(findings(world.to)).doesNotContain(StatusCode.LATER_TOPICS_NOT_RELAYED);

            world.source.create("t-later", 1);
            world.mirror.awaitEqual();
            assertThat(world.to.check("all").findings())
                    .map(finding -> finding.notice())
                    .filteredOn(notice -> notice.is(StatusCode.LATER_TOPICS_NOT_RELAYED))
                    .map(notice -> notice.values().get("topics"))
                    .containsExactly("t-later");

            ok(world.to.push("t-later"));
            assertThat(findings(world.to)).doesNotContain(StatusCode.LATER_TOPICS_NOT_RELAYED);
        });
    }

    @Test
    void aNewPartitionWaitsVisiblyForTheRightToAddIt() {
        simulate(1, world -> {
            world.relay();
            world.nextTarget.deny(ResourceType.TOPIC, AclOperation.ALTER);
            world.source.addPartition(TOPIC, world.source.topics.get(TOPIC));
            world.write();
            world.mirror.run(20_000);

            assertThat(codes(world.to.describe().health().notes()))
                    .containsAnyOf(StatusCode.PUSH_DENIED, StatusCode.PUSH_PENDING);
            ok(world.from.drain(TOPIC, COMMAND_MS));
            assertThat(refusal(world.to.handOver(TOPIC, 5_000))).isNotEmpty();

            world.nextTarget.allowAll();
            ok(world.to.handOver(TOPIC, COMMAND_MS));
            world.assertIdentical();
        });
    }

    @Test
    void aForwardedOrRefillingTopicIsNotRelayed() {
        simulate(1, world -> {
            world.write();
            world.startMirrors();
            world.mirror.awaitEqual();
            ok(world.from.forward(TOPIC));
            assertThat(refusal(world.to.push(TOPIC))).containsExactly(StatusCode.PUSH_OF_READ_ONLY);
            ok(world.from.forward(TOPIC, Permit.OFF));

            world.source.logs(TOPIC).forEach(log -> log.delayMs = Integer.MAX_VALUE);
            ok(world.from.recover(TOPIC, Permit.RECOPY));
            assertThat(refusal(world.to.push(TOPIC))).containsExactly(StatusCode.PUSH_OF_READ_ONLY);

            ok(world.from.stop(TOPIC, Permit.FORCE));
            var unused = world.from.async(() -> world.from.restore(TOPIC));
            world.mirror.await(
                    "the restore", () -> world.mirror.topic(TOPIC).role().refill() == TopicRole.Refill.RESTORE);
            assertThat(refusal(world.to.push(TOPIC))).containsExactly(StatusCode.PUSH_OF_READ_ONLY);
            assertThat(world.next.topics).isEmpty();
        });
    }

    @Test
    void aRelayedTopicIsNeitherRestoredNorUndoneNorReplaced() {
        simulate(1, world -> {
            world.relay();
            assertThat(refusal(world.from.restore(TOPIC))).containsExactly(StatusCode.TOPIC_PUSHED);
            assertThat(Operator.errorOf(world.to.delete())).isNotZero();
            Uuid id = world.mirror.topic(TOPIC).id();

            world.source.delete(TOPIC);
            world.source.create(TOPIC, 1);
            world.mirror.awaitPhase(TOPIC, Phase.FAILED);

            assertThat(refusal(world.from.command(
                            PrivateApi.UNDO_MIRROR_TOPICS,
                            new MirrorTopicsRequest(
                                    MirrorWorld.MIRROR,
                                    List.of(TOPIC),
                                    List.of(),
                                    List.of(),
                                    "undo",
                                    COMMAND_MS,
                                    null))))
                    .containsExactly(StatusCode.TOPIC_PUSHED);
            assertThat(refusal(world.from.accept(TOPIC))).isNotEmpty();
            assertThat(world.mirror.topic(TOPIC).id()).isEqualTo(id);

            ok(world.to.push(TOPIC, Permit.OFF));
            ok(world.from.accept(TOPIC));
            world.mirror.awaitEqual();
        });
    }

    private static int verify(RelayWorld world, String mirror) {
        return world.from.cli("mirrors", "verify", mirror, "--topics", TOPIC).exitCode();
    }

    @Test
    void aVerificationComparesWithTheClusterOfTheNamedMirror() {
        simulate(1, world -> {
            world.relay();
            world.mirror.run(10_000);
            assertThat(List.of(verify(world, MirrorWorld.MIRROR), verify(world, "next")))
                    .containsExactly(0, 0);

            SourceLog copy = world.next.log(TOPIC, 0);
            long end = copy.end;
            copy.truncate(copy.history.lastKey());
            copy.appendBatch((int) (end - copy.end), 1);

            assertThat(verify(world, MirrorWorld.MIRROR)).isZero();
            assertThat(verify(world, "next")).isNotZero();
        });
    }

    private static Acl reader(String user) {
        return new Acl(
                AclResource.TOPIC,
                TOPIC,
                PatternType.LITERAL,
                "User:" + user,
                "*",
                AclOperation.READ,
                AclPermissionType.ALLOW);
    }

    private static void setAcls(Source cluster, Acl acl) {
        cluster.acls = new DescribeAclsResponseData().setResources(AclMessages.resources(List.of(acl)));
    }

    private static void awaitAcls(RelayWorld world, Acl acl) {
        world.mirror.await(
                "only " + acl,
                () -> world.mirror.auditor.image().security().acls().stream()
                        .toList()
                        .equals(List.of(acl)));
    }

    @Test
    void itsAclsFollowTheSourceUntilTheHandover() {
        Map<String, String> settings = Map.of(
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users",
                "User:ANONYMOUS");
        simulate(1, settings, world -> {
            setAcls(world.source, reader("alice"));
            setAcls(world.next, reader("carol"));
            world.relay();
            awaitAcls(world, reader("alice"));

            setAcls(world.source, reader("bob"));
            awaitAcls(world, reader("bob"));

            ok(world.from.drain(TOPIC, COMMAND_MS));
            ok(world.to.handOver(TOPIC, COMMAND_MS));
            world.mirror.await(
                    "the target's ACL",
                    () -> world.mirror.auditor.image().security().acls().stream()
                            .anyMatch(reader("carol")::equals));
        });
    }

    @Test
    void aRecoveredClusterResumesNoRelay() {
        simulate(1, world -> {
            Map<String, String> settings = SimBucket.settings(2_000, 600_000);
            SimBucket bucket = new SimBucket(world.simulated);
            world.simulated.nodes().forEach(node -> node.settings().putAll(settings));
            world.mirror.crash(false);
            world.relay();
            var point = bucket.awaitPoint();
            world.mirror.kill(world.simulated.node(1), false);
            List<Long> ends = RelayWorld.ends(world.next);
            world.write();

            Recovered recovered = new Recovered(world.simulated, "recovered", settings);
            recovered.open(point, "--take-over");
            world.simulated.await(
                    COMMAND_MS,
                    () -> recovered
                            .node
                            .partitions()
                            .get(TOPIC, 0)
                            .filter(log -> log.view().endOffset() == world.log(0).end)
                            .isPresent(),
                    () -> "The mirror does not resume");
            world.simulated.sleep(COMMAND_MS);

            assertThat(recovered
                            .node
                            .cluster()
                            .image()
                            .topics()
                            .get(TOPIC)
                            .role()
                            .isPushed())
                    .isFalse();
            assertThat(RelayWorld.ends(world.next)).isEqualTo(ends);
        });
    }
}
