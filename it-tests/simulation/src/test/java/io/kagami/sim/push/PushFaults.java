package io.kagami.sim.push;

import static io.kagami.sim.mirror.TargetWorld.PARTITIONS;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.fault.AimedFaults;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.Node;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/** Starts each fault when a request reaches the target, because a fault that hits an idle pusher proves little. */
final class PushFaults {
    private static final int SHORT_MS = 1_500;
    /** Long enough to depose a leader, and short enough for its requests to arrive within the successor's wait. */
    private static final int LONG_MS = 14_000;

    private static final int VERY_LONG_MS = 50_000;

    private final PushWorld world;
    private final Mix mix;
    private final Consumer<Outcome> outcomes;
    private final SplittableRandom random;
    private final AimedFaults aimed;
    private final Queue<Supplier<WriteFault>> armed = new ArrayDeque<>();

    private boolean inHandover;
    private int started;
    /** Of the last write. */
    private int partition;

    PushFaults(PushWorld world, Mix mix, Consumer<Outcome> outcomes) {
        this.world = world;
        this.mix = mix;
        this.outcomes = outcomes;
        this.random = world.simulated.scheduler().newRandom();
        this.aimed = new AimedFaults(world, random);
        world.target.faults = this::onRequest;
    }

    void arm(Mix.Event event) {
        armed.add(() -> start(event));
    }

    /** Starts the fault at once, because a sweep sends few writes. One that concerns a write waits for the next. */
    void strike(Mix.Event event) {
        WriteFault fault = start(event);
        armed.add(() -> fault);
    }

    void armHazard() {
        armed.add(this::startHazard);
    }

    /** From now on the handover's requests start faults too, and those hit the coordinator. */
    void aimAtHandover() {
        inHandover = true;
    }

    int started() {
        return started;
    }

    /** Waits for the faults that have started, and drops the others. */
    void end() {
        armed.clear();
        aimed.awaitEnd();
    }

    private WriteFault onRequest(ApiMessage request) {
        int written = writtenPartition(request);
        boolean writes = world.target.find(TOPIC, written) != null;
        boolean handsOver = inHandover && handsOver(request);
        if (armed.isEmpty() || !(writes || handsOver) || random.nextInt(handsOver ? 2 : 4) > 0) {
            return WriteFault.NONE;
        }
        partition = writes ? written : partition;
        started++;
        WriteFault fault = armed.remove().get();
        if (writes && (fault == WriteFault.LOST_RESPONSE || fault == WriteFault.LATE)) {
            outcomes.accept(fault == WriteFault.LATE ? Outcome.LATE_WRITE : Outcome.LOST_RESPONSE);
        }
        return writes || fault == WriteFault.NONE ? fault : WriteFault.LOST_RESPONSE;
    }

    /** Returns -1 unless the request appends to the topic. */
    static int writtenPartition(ApiMessage request) {
        int written = -1;
        if (request instanceof ProduceRequestData produce) {
            written =
                    produce.topicData().iterator().next().partitionData().get(0).index();
        } else if (request instanceof WriteTxnMarkersRequestData markers
                && markers.markers().get(0).topics().get(0).name().equals(TOPIC)) {
            written =
                    markers.markers().get(0).topics().get(0).partitionIndexes().get(0);
        }
        return written;
    }

    static boolean handsOver(ApiMessage request) {
        return request instanceof OffsetCommitRequestData
                || request instanceof IncrementalAlterConfigsRequestData
                || request instanceof DescribeGroupsRequestData;
    }

    private WriteFault startHazard() {
        SourceLog log = world.log(partition);
        if (mix.hazard() == Mix.Hazard.VERY_LATE_WRITE) {
            expectVeryLateWrites();
            return WriteFault.VERY_LATE;
        }
        if (mix.hazard() == Mix.Hazard.FOREIGN_WRITE) {
            world.writeForeign(partition);
        } else if (mix.hazard() == Mix.Hazard.TARGET_DATA_LOSS && log.history.ceilingKey(log.start) != null) {
            world.mayFail.add(partition);
            world.target.elect(log, log.history.lastKey());
        }
        return WriteFault.NONE;
    }

    private void expectVeryLateWrites() {
        IntStream.range(0, PARTITIONS).forEach(world.mayFail::add);
    }

    private WriteFault start(Mix.Event event) {
        SourceLog log = world.log(partition);
        Node node = aimed.victim(partition, inHandover);
        world.simulated.note("FAULT", event + " at partition " + partition + ", " + node);
        return switch (event) {
            case REJECTED_WRITE -> WriteFault.REJECTED;
            case UNACKNOWLEDGED_WRITE -> WriteFault.UNACKNOWLEDGED;
            case LOST_RESPONSE -> WriteFault.LOST_RESPONSE;
            case SLOW_WRITE -> WriteFault.SLOW;
            case LATE_WRITE -> WriteFault.LATE;
            case TARGET_ELECTION -> aimed.elect(log);
            case TARGET_KILL -> aimed.killLeader(log);
            case KILL -> aimed.kill(node);
            case STOP -> aimed.stop(node);
            case LEADER_MOVE -> aimed.moveLeader(partition);
            case PROCESS_PAUSE -> aimed.pause(node, () -> depose(node, silenceMs()));
            case ISOLATION -> aimed.isolate(node, () -> depose(node, silenceMs()));
            case QUORUM_CUT -> aimed.cutFromQuorum(node, () -> depose(node, random.nextInt(VERY_LONG_MS)));
            case DELETE_RECORDS ->
                aimed.request(admin ->
                        admin.records.deleteBefore(new TopicPartition(TOPIC, partition), deletionOffset(partition)));
            case PAUSE_AND_RESUME ->
                aimed.beside(
                        world.operator,
                        () -> interrupt(() -> world.operator.pause(TOPIC), () -> world.operator.resume(TOPIC)));
            case OFF_AND_ON ->
                inHandover || mix.hazard() != Mix.Hazard.NONE
                        ? WriteFault.NONE
                        : aimed.beside(
                                world.operator,
                                () -> interrupt(() -> world.operator.push(TOPIC, Permit.OFF), this::pushAgain));
        };
    }

    private int silenceMs() {
        if (mix.hazard() == Mix.Hazard.VERY_LATE_WRITE && !inHandover) {
            expectVeryLateWrites();
            return random.nextInt(LONG_MS, VERY_LONG_MS);
        }
        return random.nextInt(LONG_MS / 2, LONG_MS);
    }

    private void depose(Node node, int durationMs) {
        if (aimed.isDeposedAfter(node, partition, durationMs)) {
            outcomes.accept(Outcome.DEPOSED_PUSHER);
        }
    }

    private MirrorResponse pushAgain() {
        MirrorResponse response = world.operator.push(TOPIC);
        return PushWorld.codes(response).contains(StatusCode.PUSH_UNVERIFIABLE)
                ? world.operator.push(TOPIC, Permit.RECREATE)
                : response;
    }

    private void interrupt(Supplier<MirrorResponse> stop, Supplier<MirrorResponse> proceed) {
        world.insist(stop);
        world.simulated.sleep(random.nextInt(SHORT_MS));
        world.insist(proceed);
    }

    /** In a compacted topic, deleting what is not pushed would rightly fail the push. */
    private long deletionOffset(int partition) {
        long offset = Math.max(0, world.audit(partition).end() - random.nextInt(10));
        return world.configs.containsKey("cleanup.policy")
                ? Math.min(offset, world.log(partition).shown())
                : offset;
    }
}
