package io.kagami.sim.forward;

import static io.kagami.sim.mirror.TargetWorld.PARTITIONS;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;

import io.kagami.mirror.core.Forwarding.Stage;
import io.kagami.sim.fault.AimedFaults;
import io.kagami.sim.fault.Fault;
import io.kagami.sim.fault.Faults;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.Node;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Starts each fault when a forwarded write reaches the source, or when a drain closes forwarding. */
final class ForwardFaults {
    /** The shortest silence that can depose a leader. */
    private static final int SILENCE_MS_MIN = 7_000;

    private static final int SILENCE_MS_MAX = 14_000;

    /** Long enough for a drain to finish without the silent node. */
    private static final int LONG_SILENCE_MS = 30_000;

    /** What an isolated node has sent arrives with the next retransmission. */
    private static final int RETRANSMISSION_MS = 7_000;

    private static final List<Fault> DISK_FAULTS = List.of(
            Fault.SLOW_DISKS,
            Fault.HUNG_DISK,
            Fault.FULL_DISKS,
            Fault.DISK_ERRORS,
            Fault.CRASH_AT_DISK_CALL,
            Fault.POWER_LOSS,
            Fault.EMPTY_DISK);

    private final ForwardWorld world;
    private final Consumer<Outcome> outcomes;
    private final SplittableRandom random;
    private final AimedFaults aimed;
    private final Faults disks;
    private final Queue<Mix.Event> armed = new ArrayDeque<>();

    /** Keeps writing to a silent node. Without idempotence, the source appends whatever that node forwards. */
    private final Producer stale;

    /** The pairs of producer id and partition that have reached the source. */
    private final Set<List<Long>> seen = new HashSet<>();

    ForwardFaults(ForwardWorld world, Consumer<Outcome> outcomes) {
        this.world = world;
        this.outcomes = outcomes;
        this.random = world.simulated.scheduler().newRandom();
        this.aimed = new AimedFaults(world, random);
        this.disks = new Faults(world.simulated, Set.copyOf(DISK_FAULTS));
        this.stale = world.newProducer(Producer.Kind.NOT_IDEMPOTENT, 2_000);
        world.target.faults = this::onRequest;
    }

    void arm(Mix.Event event) {
        armed.add(event);
    }

    boolean isArmed() {
        return !armed.isEmpty();
    }

    /** A fault of a node prefers the coordinator. A fault of a write hits one that is still on its way, or the first after a reopening. */
    void startInSwitch(Mix.Event event) {
        int partition = random.nextInt(PARTITIONS);
        if (writeFault(event) == WriteFault.NONE) {
            start(event, partition, aimed.victim(partition, true));
        } else {
            arm(event);
        }
    }

    /** Cuts a leader off until the topic is stopped, and then writes to it. Returns another node once the leader is replaced. */
    Node deposeUntilStop() {
        Node node = aimed.victim(0, false);
        aimed.cutFromQuorum(node, () -> {
            world.simulated.note("FAULT", node + " is cut off until the stop");
            if (world.simulated.scheduler().awaitUntil(ForwardWorld.DRAIN_MS, world::isStopped)) {
                stale.pinned = node;
                stale.write(0);
                world.simulated.sleep(1_000);
                stale.pinned = null;
                outcomes.accept(Outcome.DRAIN_WITHOUT_LEADER);
            }
        });
        world.simulated.scheduler().awaitUntil(SILENCE_MS_MAX, () -> !world.mirror
                .topic(TOPIC)
                .partition(0)
                .ledBy(node.id()));
        return world.simulated.node(node.id() % world.simulated.nodes().size() + 1);
    }

    /** Waits for the faults that have started, and drops the others. */
    void end() {
        armed.clear();
        disks.end();
        if (disks.budget().damaged().isPresent()) {
            outcomes.accept(Outcome.DAMAGED_DISK);
        }
        aimed.awaitEnd();
    }

    private WriteFault onRequest(ApiMessage request) {
        if (!(request instanceof ProduceRequestData produce) || world.stage() == Stage.OFF) {
            return WriteFault.NONE;
        }
        var data = produce.topicData().iterator().next().partitionData().get(0);
        int partition = data.index();
        RecordBatch batch = ((MemoryRecords) data.records()).firstBatch();
        if (seen.add(List.of(batch.producerId(), (long) partition)) && random.nextInt(3) == 0) {
            return rejectFirstBatch(Write.nameOf(batch), partition);
        }
        if (armed.isEmpty() || (world.stage() == Stage.OPEN && random.nextInt(3) > 0)) {
            return WriteFault.NONE;
        }
        WriteFault fault = start(armed.remove(), partition, aimed.victim(partition, false));
        if (fault == WriteFault.VERY_LATE) {
            world.audit.onLongDelay();
        } else if (fault == WriteFault.LATE || fault == WriteFault.LOST_RESPONSE) {
            outcomes.accept(fault == WriteFault.LATE ? Outcome.LATE_WRITE : Outcome.LOST_RESPONSE);
        }
        return fault;
    }

    /** Its successor follows at once. The source would accept that, because it has no state for the producer. */
    private WriteFault rejectFirstBatch(String name, int partition) {
        for (Producer producer : world.producers) {
            if (producer.unacknowledged().anyMatch(write -> write.name.equals(name))) {
                world.source.env.after(random.nextInt(100), () -> producer.write(partition));
            }
        }
        return WriteFault.REJECTED;
    }

    private static WriteFault writeFault(Mix.Event event) {
        return switch (event) {
            case REJECTED_WRITE -> WriteFault.REJECTED;
            case UNACKNOWLEDGED_WRITE -> WriteFault.UNACKNOWLEDGED;
            case LOST_RESPONSE -> WriteFault.LOST_RESPONSE;
            case SLOW_WRITE -> WriteFault.SLOW;
            case LATE_WRITE -> WriteFault.LATE;
            case VERY_LATE_WRITE -> WriteFault.VERY_LATE;
            default -> WriteFault.NONE;
        };
    }

    private WriteFault start(Mix.Event event, int partition, Node node) {
        world.simulated.note("FAULT", event + " at partition " + partition + ", " + node);
        return switch (event) {
            case SOURCE_ELECTION -> aimed.elect(world.log(partition));
            case SOURCE_KILL -> aimed.killLeader(world.log(partition));
            case CLIENT_DISCONNECT -> aimed.beside(world, () -> world.producers.forEach(Producer::disconnect));
            case KILL -> {
                node.process().exited().thenRun(this::onKill);
                yield aimed.kill(node);
            }
            case STOP -> aimed.stop(node);
            case LEADER_MOVE -> aimed.moveLeader(partition);
            case PROCESS_PAUSE ->
                aimed.pause(node, () -> {
                    world.audit.onLongDelay();
                    depose(node, partition);
                });
            case ISOLATION ->
                aimed.isolate(node, () -> {
                    world.audit.onLongDelay();
                    depose(node, partition);
                    aimed.beside(new Object(), () -> world.simulated.sleep(RETRANSMISSION_MS));
                });
            case DISK_FAULT -> {
                disks.start(Mix.pick(random, DISK_FAULTS));
                yield WriteFault.NONE;
            }
            case QUORUM_CUT -> aimed.cutFromQuorum(node, () -> depose(node, partition));
            default -> writeFault(event);
        };
    }

    private void onKill() {
        if (world.stage() == Stage.CLOSED && !world.mirror.writable(TOPIC, 0)) {
            outcomes.accept(Outcome.KILL_DURING_SWITCH);
        }
    }

    private void depose(Node node, int partition) {
        stale.pinned = node;
        boolean outlastsDrain = world.simulated.nodes().size() > 1 && random.nextInt(3) == 0;
        int silenceMs = outlastsDrain ? LONG_SILENCE_MS : random.nextInt(SILENCE_MS_MIN, SILENCE_MS_MAX);
        // Before the drain, the new leader would take a stale write for a direct one, and wait.
        world.source.env.after(outlastsDrain ? silenceMs - 1_000 : 0, () -> stale.write(partition));
        if (aimed.isDeposedAfter(node, partition, silenceMs)) {
            outcomes.accept(Outcome.DEPOSED_LEADER);
        }
        stale.pinned = null;
    }
}
