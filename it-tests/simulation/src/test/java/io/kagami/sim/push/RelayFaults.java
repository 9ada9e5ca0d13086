package io.kagami.sim.push;

import static io.kagami.sim.mirror.TargetWorld.TOPIC;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.fault.AimedFaults;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.mirror.TargetWorld;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.Node;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/** The faults of all three clusters. Each starts when a request reaches the target. */
final class RelayFaults {
    private static final int SHORT_MS = 1_500;

    /** Long enough to depose a leader, and short enough for its requests to arrive within the successor's wait. */
    private static final int LONG_MS = 14_000;

    private static final int PARTITIONS_MAX = 4;

    private final RelayWorld world;
    private final RelayMix mix;
    private final RelayAudit audit;
    private final RelayTraffic traffic;
    private final Consumer<RelaySwarm.Outcome> outcomes;
    private final SplittableRandom random;
    private final AimedFaults aimed;
    private final Queue<Supplier<WriteFault>> armed = new ArrayDeque<>();
    private boolean ending;

    /** Of the last write. */
    private int partition;

    RelayFaults(
            RelayWorld world,
            RelayMix mix,
            RelayAudit audit,
            RelayTraffic traffic,
            Consumer<RelaySwarm.Outcome> outcomes) {
        this.world = world;
        this.mix = mix;
        this.audit = audit;
        this.traffic = traffic;
        this.outcomes = outcomes;
        this.random = world.simulated.scheduler().newRandom();
        this.aimed = new AimedFaults(world, world.next, world.nextTarget, random);
        world.nextTarget.faults = this::onRequest;
    }

    void arm() {
        RelayMix.Event event = Mix.pick(random, mix.events());
        armed.add(() -> start(event));
    }

    void armHazard() {
        armed.add(this::startHazard);
    }

    /** From now on the source does not change, the operator gives no other commands, and the handover's requests start faults too. */
    void aimAtHandover() {
        ending = true;
    }

    /** Waits for the faults that have started, and drops the others. */
    void end() {
        armed.clear();
        aimed.awaitEnd();
    }

    private WriteFault onRequest(ApiMessage request) {
        int written = PushFaults.writtenPartition(request);
        boolean writes = world.nextTarget.find(TOPIC, written) != null;
        boolean administers = request instanceof CreatePartitionsRequestData
                || request instanceof DeleteRecordsRequestData
                || (ending && PushFaults.handsOver(request));
        if (armed.isEmpty() || !(writes || administers) || random.nextInt(3) > 0) {
            return WriteFault.NONE;
        }
        partition = writes ? written : partition;
        WriteFault fault = armed.remove().get();
        return writes || fault == WriteFault.NONE ? fault : WriteFault.LOST_RESPONSE;
    }

    private WriteFault startHazard() {
        SourceLog copy = world.next.log(TOPIC, partition);
        world.simulated.note("FAULT", mix.hazard() + " at partition " + partition);
        if (mix.hazard() == RelayMix.Hazard.FOREIGN_WRITE) {
            audit.mayFail.add(partition);
            world.next.produce(copy);
        } else if (mix.hazard() == RelayMix.Hazard.TARGET_DATA_LOSS && copy.history.ceilingKey(copy.start) != null) {
            audit.mayFail.add(partition);
            world.nextTarget.elect(copy, copy.history.lastKey());
        } else if (mix.hazard() == RelayMix.Hazard.SOURCE_DATA_LOSS) {
            electUncleanly(world.log(partition));
        }
        return WriteFault.NONE;
    }

    /** It loses no batch of a transaction, which nobody would end again. */
    private void electUncleanly(SourceLog log) {
        log.history.descendingMap().values().stream()
                .limit(3)
                .takeWhile(batch -> !batch.decode().isTransactional()
                        && batch.base() > log.start
                        && batch.before() != null
                        && batch.before().next() == batch.base())
                .reduce((later, earlier) -> earlier)
                .ifPresent(first -> {
                    audit.onSourceLoss(partition, first.base());
                    world.mirror.auditor.claims().misreported(log);
                    log.truncate(first.base());
                    world.source.elect(log);
                    log.append(0);
                });
    }

    private WriteFault start(RelayMix.Event event) {
        if (ending
                && (event.changesSource()
                        || event == RelayMix.Event.OFF_AND_ON
                        || event == RelayMix.Event.PAUSED_PUSH)) {
            return WriteFault.NONE;
        }
        SourceLog copy = world.next.log(TOPIC, partition);
        SourceLog log = world.log(partition);
        Node node = aimed.victim(partition, ending);
        Runnable silence = () -> world.simulated.sleep(random.nextInt(LONG_MS / 2, LONG_MS));
        world.simulated.note("FAULT", event + " at partition " + partition + ", " + node);
        return switch (event) {
            case REJECTED_WRITE -> WriteFault.REJECTED;
            case UNACKNOWLEDGED_WRITE -> WriteFault.UNACKNOWLEDGED;
            case LOST_RESPONSE -> WriteFault.LOST_RESPONSE;
            case SLOW_WRITE -> WriteFault.SLOW;
            case LATE_WRITE -> WriteFault.LATE;
            case TARGET_ELECTION -> aimed.elect(copy);
            case TARGET_KILL -> aimed.killLeader(copy);
            case KILL -> aimed.kill(node);
            case STOP -> aimed.stop(node);
            case POWER_FAILURE -> mix.nodes() == 1 ? cutPower(node) : aimed.kill(node);
            case LEADER_MOVE -> aimed.moveLeader(partition);
            case PROCESS_PAUSE -> aimed.pause(node, silence);
            case ISOLATION -> aimed.isolate(node, silence);
            case QUORUM_CUT -> aimed.cutFromQuorum(node, silence);
            case SOURCE_ELECTION -> aimed.beside(log, () -> world.source.elect(log));
            case SOURCE_OUTAGE ->
                ending
                        ? WriteFault.NONE
                        : aimed.beside(world.source, () -> {
                            world.source.stopAll();
                            silence.run();
                            world.source.startAll();
                        });
            case SOURCE_DELETION -> aimed.beside(log, () -> traffic.delete(log));
            case RETENTION_GAP ->
                aimed.beside(log, () -> {
                    traffic.skip(log);
                    outcomes.accept(RelaySwarm.Outcome.RETENTION_GAP);
                });
            case ADDED_PARTITION -> aimed.beside(world.source.topics, this::addPartition);
            case PAUSED_MIRROR -> interrupt(world.from, () -> world.from.pause(TOPIC), () -> world.from.resume(TOPIC));
            case PAUSED_PUSH -> interrupt(world.to, () -> world.to.pause(TOPIC), () -> world.to.resume(TOPIC));
            case OFF_AND_ON ->
                mix.hazard() != RelayMix.Hazard.NONE
                        ? WriteFault.NONE
                        : interrupt(world.to, () -> world.to.push(TOPIC, Permit.OFF), this::pushAgain);
        };
    }

    /** A single node loses its unflushed records, and gets them again only while it has its source. */
    private WriteFault cutPower(Node node) {
        if (ending && mix.failsOver()) {
            IntStream.range(0, PARTITIONS_MAX).forEach(audit.mayFail::add);
        }
        outcomes.accept(mix.buffer() ? RelaySwarm.Outcome.BUFFER_POWER_FAILURE : RelaySwarm.Outcome.POWER_FAILURE);
        return aimed.cutPower(node);
    }

    private void addPartition() {
        int added = world.source.logs(TOPIC).size();
        if (added < PARTITIONS_MAX) {
            world.source.addPartition(TOPIC, world.source.topics.get(TOPIC));
            traffic.writeTo(added);
            outcomes.accept(RelaySwarm.Outcome.ADDED_PARTITION);
        }
    }

    private MirrorResponse pushAgain() {
        MirrorResponse response = world.to.push(TOPIC);
        return TargetWorld.codes(response).contains(StatusCode.PUSH_UNVERIFIABLE)
                ? world.to.push(TOPIC, Permit.RECREATE)
                : response;
    }

    private WriteFault interrupt(Operator operator, Supplier<MirrorResponse> stop, Supplier<MirrorResponse> proceed) {
        return aimed.beside(operator, () -> {
            world.insist(stop);
            world.simulated.sleep(random.nextInt(SHORT_MS));
            world.insist(proceed);
        });
    }
}
