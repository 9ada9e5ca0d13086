package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MovingMember.GROUP;
import static io.kagami.sim.mirror.MovingMember.TOPIC;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceGroups;
import io.kagami.sim.source.Target;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;

/** Each test starts with 30 records in a forwarded topic, a member on the source that has not committed, and one that waits on the destination. */
abstract class GroupMoveFixture {

    static final PartitionName PARTITION = new PartitionName(TOPIC, 0);
    static final long MOVE_MS = 3_000;

    MirrorWorld world;
    SourceGroups source;
    Target target;
    MovingMember member;

    void simulate(int seeds, int nodes, Runnable scenario) {
        MirrorWorld.simulate(seeds, nodes, Map.of(), started -> {
            world = started;
            source = world.source.groups;
            target = new Target(world.source);
            world.source.holes = 0;
            world.configs.put("groups.sync.interval.ms", world.random.nextBoolean() ? "1000" : "60000");
            world.source.create(TOPIC, 1);
            append(30);
            source.active.add(GROUP);
            world.startMirror();
            world.awaitEqual();
            world.run(2_000);
            forward();
            member = new MovingMember(world);
            member.run(MOVE_MS);
            scenario.run();
        });
    }

    void append(int records) {
        IntStream.range(0, records).forEach(i -> world.source.log(TOPIC, 0).appendBatch(1, 10));
    }

    void forward(String... options) {
        ok(world.operator.send(
                PrivateApi.FORWARD_MIRROR_TOPICS,
                new MirrorTopicsRequest(MirrorWorld.MIRROR, List.of(TOPIC), List.of(), List.of(options)),
                MirrorResponse.class));
    }

    void leaveSource(long offset) {
        source.commit(GROUP, TOPIC, 0, offset, -1);
        source.active.remove(GROUP);
    }

    void assertStartsAt(long offset) {
        member.mayStartAt = offset;
        member.run(MOVE_MS);
        assertThat(member.consumes()).isTrue();
        member.mayStartAt = -1;
    }

    long onSource() {
        return source.committed.get(GROUP).get(PARTITION).offset();
    }

    void assertWarns(StatusCode code) {
        assertThat(world.operator.sync("groups").details().warnings())
                .singleElement()
                .matches(notice -> notice.is(code));
    }

    List<Notice> warnings() {
        return world.operator.sync("groups").details().warnings();
    }

    static String value(List<Notice> notices, StatusCode code, String name) {
        return assertThat(notices)
                .filteredOn(notice -> notice.is(code))
                .singleElement()
                .actual()
                .values()
                .get(name);
    }

    /** The member keeps its session meanwhile. */
    MirrorResponse await(Callable<MirrorResponse> command) {
        var result = world.operator.async(command);
        while (!result.isDone()) {
            member.run(200);
        }
        return result.join();
    }

    void createUnmirrored(String topic) {
        ok(world.operator.alter("topics.include", TOPIC));
        world.source.create(topic, 1);
    }

    void createMirrored(String topic) {
        createUnmirrored(topic);
        ok(world.operator.start(topic));
        member.run(MOVE_MS);
    }

    void restart(int node) {
        member.run(world.random.nextInt(1_500));
        world.kill(world.world.node(node), false);
        member.run(world.random.nextInt(15_000));
        world.restartAll();
        member.run(20_000);
    }

    /** Whether the preview says that a drain would time out. */
    boolean isBlocked() {
        return ok(world.operator.stop(TOPIC, Permit.DRAIN, Permit.DRY_RUN)).topics().get(0).causes().stream()
                .anyMatch(cause -> cause.is(StatusCode.DRAIN_BLOCKED));
    }
}
