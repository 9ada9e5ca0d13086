package io.kagami.sim.lifecycle;

import io.kagami.sim.source.Cleaner;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.source.WriteFault;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** The faults of the source. */
final class SourceFaults {
    private static final int DOWN_MS_MAX = 8_000;
    private static final List<WriteFault> WRITE_FAULTS = List.of(
            WriteFault.REJECTED, WriteFault.UNACKNOWLEDGED, WriteFault.LOST_RESPONSE, WriteFault.SLOW, WriteFault.LATE);

    enum Kind {
        ELECTION,
        /** The only one that loses acknowledged records. */
        UNCLEAN_ELECTION,
        BROKER_DOWN,
        OUTAGE,
        DISCONNECT,
        QUOTA,
        /** One of the next requests that change something fails, or loses its response. */
        FAILED_WRITE,
        /** An election in a partition of an internal topic or of the pipelines. */
        COORDINATOR_CHANGE,
        /** The fetches of one such partition get only old batches. */
        LAG,
        /** The cleaner overtakes the readers of the internal topics. */
        INTERNAL_COMPACTION,
        /** The mirror may not read an internal topic, or does not see it. */
        INTERNAL_DENIED
    }

    private final LifecycleWorld world;
    private final History history;
    private int armed;
    private final List<Runnable> repairs = new ArrayList<>();

    SourceFaults(LifecycleWorld world, History history) {
        this.history = history;
        this.world = world;
    }

    /** Does not wait. */
    void start(Kind kind) {
        world.simulated.note("FAULT", "source: " + kind);
        Source source = world.source;
        TopicPartition partition = Mix.pick(world.random, LifecycleWorld.PARTITIONS);
        SourceLog log = world.sourceLog(partition);
        if (log == null) {
            return;
        }
        switch (kind) {
            case ELECTION -> world.target.elect(log);
            case UNCLEAN_ELECTION -> electUncleanly(partition, log);
            case BROKER_DOWN -> {
                int id = log.leader;
                source.nodes.get(id).stop();
                source.topics.values().stream()
                        .flatMap(topic -> topic.partitions.stream())
                        .filter(each -> each.leader == id)
                        .forEach(world.target::elect);
                later(source.nodes.get(id)::start);
            }
            case OUTAGE -> {
                source.stopAll();
                later(source::startAll);
            }
            case DISCONNECT -> source.nodes.get(log.leader).disconnect();
            case QUOTA -> {
                source.throttleMs = world.random.nextInt(2_000);
                later(() -> source.throttleMs = 0);
            }
            case FAILED_WRITE -> {
                armed++;
                later(() -> armed = 0);
            }
            case COORDINATOR_CHANGE -> {
                world.target.elect(Mix.pick(world.random, world.transactions.logs()));
                world.target.elect(Mix.pick(world.random, otherLogs()));
            }
            case LAG -> {
                SourceLog slow = Mix.pick(world.random, otherLogs());
                slow.delayMs = world.random.nextInt(DOWN_MS_MAX / 2);
                later(() -> slow.delayMs = 0);
            }
            case INTERNAL_COMPACTION -> Cleaner.compact(Mix.pick(world.random, world.transactions.logs()), 0);
            case INTERNAL_DENIED -> deny(Mix.pick(world.random, List.of(Transactions.OFFSETS, Transactions.STATES)));
        }
    }

    /** For up to this time, a request for all topics gets more than a client accepts. */
    void outgrowListing(int msMax) {
        world.simulated.note("FAULT", "source: too large to list");
        world.source.tooLargeToList = true;
        later(msMax, () -> world.source.tooLargeToList = false);
    }

    private List<SourceLog> otherLogs() {
        return world.source.topics.values().stream()
                .filter(topic -> !LifecycleWorld.TOPICS.contains(topic.name))
                .flatMap(topic -> topic.partitions.stream())
                .toList();
    }

    private void deny(String topic) {
        world.source.unreadable.add(topic);
        if (world.random.nextBoolean()) {
            world.source.hidden.put(
                    topic,
                    world.random.nextBoolean() ? Errors.TOPIC_AUTHORIZATION_FAILED : Errors.UNKNOWN_TOPIC_OR_PARTITION);
        }
        later(() -> {
            world.source.unreadable.remove(topic);
            world.source.hidden.remove(topic);
        });
    }

    /** It loses no batch of a transaction, which nobody would end again. */
    private void electUncleanly(TopicPartition partition, SourceLog log) {
        log.history.descendingMap().values().stream()
                .limit(3)
                .takeWhile(batch -> !batch.decode().isTransactional())
                .reduce((later, earlier) -> earlier)
                .ifPresent(first -> {
                    history.onSourceLoss(partition, first.base());
                    world.mirror.auditor.claims().misreported(log);
                    world.target.elect(log, first.base());
                });
    }

    private void later(Runnable repair) {
        later(DOWN_MS_MAX, repair);
    }

    private void later(int msMax, Runnable repair) {
        repairs.add(repair);
        world.source.env.after(world.random.nextInt(msMax), () -> {
            if (repairs.remove(repair)) {
                repair.run();
            }
        });
    }

    /** Ends the active faults early. */
    void end() {
        repairs.forEach(Runnable::run);
        repairs.clear();
    }

    boolean haveEnded() {
        return repairs.isEmpty() && !world.target.hasDelayedWrites();
    }

    WriteFault onChange(ApiMessage request) {
        if (armed == 0 || world.random.nextBoolean()) {
            return WriteFault.NONE;
        }
        armed--;
        return Target.appends(request) ? Mix.pick(world.random, WRITE_FAULTS) : WriteFault.LOST_RESPONSE;
    }
}
