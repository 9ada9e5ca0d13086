package io.kagami.sim.move;

import static io.kagami.protocol.move.MoveRequest.Option.ACLS;
import static io.kagami.protocol.move.MoveRequest.Option.FINISH;
import static io.kagami.protocol.move.MoveRequest.Option.NO_ACLS;
import static io.kagami.protocol.move.MoveRequest.Option.YES;
import static io.kagami.sim.move.MoveWorld.errors;
import static io.kagami.sim.move.MoveWorld.finished;
import static io.kagami.sim.move.MoveWorld.simulate;
import static io.kagami.sim.move.MoveWorld.warnings;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Outcome.State;
import io.kagami.protocol.move.Selection;
import io.kagami.sim.Seeds;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a move refuses before its first write, and what it creates on the target. */
class MovePlanTest {
    private static final String TOPIC = "orders";
    private static final List<String> ALL = List.of("all");

    enum Obstacle {
        USED_TOPIC(
                "TARGET_TOPIC_USED",
                world -> world.next.produce(
                        world.next.create(TOPIC, 1).partitions.getFirst())),
        NO_TOPIC("NO_TOPIC", world -> world.old.delete(TOPIC)),
        OLD_TARGET("TARGET_UNSUPPORTED", world -> world.next.versionsMax.put(ApiKeys.DESCRIBE_PRODUCERS, -1)),
        UNREADABLE_TOPIC("SOURCE_DENIES", world -> world.old.unreadable.add(TOPIC)),
        HIDDEN_CONFIGS("SOURCE_DENIES", world -> world.oldApis.deny(ResourceType.TOPIC, AclOperation.DESCRIBE_CONFIGS)),
        DENIED_GROUP("TARGET_DENIES", world -> world.nextApis.deny(ResourceType.GROUP, AclOperation.READ)),
        DENIED_WRITE("PUSH_DENIED", world -> world.nextApis.deny(ResourceType.TOPIC, AclOperation.WRITE)),
        OPEN_TARGET("ACLS_MISSING", MovePlanTest::protectOnlyTheSource);

        @SuppressWarnings("ImmutableEnumChecker")
        private final Consumer<MoveWorld> setUp;

        private final String code;

        Obstacle(String code, Consumer<MoveWorld> setUp) {
            this.code = code;
            this.setUp = setUp;
        }
    }

    private static void protectOnlyTheSource(MoveWorld world) {
        allow(world.old, AclOperation.READ);
        world.next.acls.setErrorCode(Errors.SECURITY_DISABLED.code());
    }

    static void allow(Source cluster, AclOperation operation) {
        cluster.acls
                .resources()
                .add(new DescribeAclsResponseData.DescribeAclsResource()
                        .setResourceType(ResourceType.TOPIC.code())
                        .setResourceName(TOPIC)
                        .setPatternType(PatternType.LITERAL.code())
                        .setAcls(List.of(new DescribeAclsResponseData.AclDescription()
                                .setPrincipal("User:shop")
                                .setHost("*")
                                .setOperation(operation.code())
                                .setPermissionType(AclPermissionType.ALLOW.code()))));
    }

    private static List<AclOperation> allowed(Source cluster) {
        return cluster.acls.resources().stream()
                .flatMap(resource -> resource.acls().stream())
                .map(acl -> AclOperation.fromCode(acl.operation()))
                .toList();
    }

    @ParameterizedTest
    @EnumSource
    void aRefusedPlanWritesNothing(Obstacle obstacle) {
        simulate(world -> {
            world.create(TOPIC, 1);
            obstacle.setUp.accept(world);
            Set<String> before = Set.copyOf(world.next.topics.keySet());

            Outcome outcome = world.run(ALL, YES);

            assertThat(outcome.state()).isEqualTo(State.REFUSED);
            assertThat(errors(outcome)).containsOnly(obstacle.code);
            assertThat(world.next.topics.keySet()).isEqualTo(before);
            assertThat(world.next.configs).isEmpty();
        });
    }

    @Test
    void anOpenTargetMustBeAcceptedForATopicThatJoinsLaterToo() {
        simulate(world -> {
            world.create("first", 1);
            protectOnlyTheSource(world);
            world.copyAll();
            world.create(TOPIC, 1);

            assertThat(errors(world.run())).containsExactly("ACLS_MISSING");
            assertThat(world.next.topics).containsOnlyKeys("first", Transactions.OFFSETS, Transactions.STATES);
            assertThat(world.run(NO_ACLS).topics()).containsExactly("first", TOPIC);
        });
    }

    @Test
    void applicationsMayWriteToTheTargetOnlyAfterTheFinish() {
        simulate(world -> {
            world.create(TOPIC, 1);
            allow(world.old, AclOperation.READ);
            allow(world.old, AclOperation.WRITE);
            world.nextApis.deny(ResourceType.CLUSTER, AclOperation.ALTER);
            assertThat(errors(world.run(ALL, YES, ACLS))).containsExactly("TARGET_DENIES");
            world.nextApis.allowAll();

            world.run(ALL, YES, ACLS);
            assertThat(allowed(world.next)).containsExactly(AclOperation.READ);
            finished(world.run(FINISH));
            assertThat(allowed(world.next)).containsExactly(AclOperation.READ, AclOperation.WRITE);
        });
    }

    @Test
    void aTopicIsAsDurableAsOnTheSourceOrGetsAWarning() {
        simulate(world -> {
            world.create(TOPIC, 1);
            world.create("small", 1);
            world.old.configs.get(TOPIC).put("min.insync.replicas", "2");
            world.nextApis.defaultReplicas = 1;
            world.next.create("small", 1).replicas = 2;

            Outcome outcome = world.run(ALL, YES);

            assertThat(world.next.topics.get(TOPIC).replicas).isEqualTo(3);
            assertThat(world.nextApis.configs(TOPIC)).containsEntry("min.insync.replicas", "2");
            assertThat(warnings(outcome)).containsOnlyOnce("FEWER_REPLICAS");
        });
    }

    @Test
    void theDirectoryContinuesOnlyWithItsOwnClusters() {
        simulate(world -> {
            world.create(TOPIC, 1);
            world.copyAll();
            world.next.clusterId = "another-cluster";

            assertThat(errors(world.run(FINISH))).containsExactly("OTHER_CLUSTER");
        });
    }

    @Test
    void aPowerFailureAtTheFirstStartLeavesAUsableDirectory() {
        Seeds.range(12)
                .forEach(seed -> World.run(seed, simulated -> {
                    MoveWorld world = new MoveWorld(simulated);
                    world.machine.crashAt(6, world.machine::losePower);
                    assertThat(world.start(new Selection(ALL, List.of()), MoveWorld.TIMEOUT_MS, YES)
                                    .await())
                            .isEmpty();

                    assertThat(errors(world.run(ALL, YES))).containsExactly("NO_TOPIC");
                }));
    }
}
