package io.kagami.sim.lifecycle;

import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.WriteFault;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiMessage;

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
        FAILED_WRITE
    }

    private final LifecycleWorld world;
    private final History history;
    private int armed;
    private int active;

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
        }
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
        active++;
        world.source.env.after(world.random.nextInt(DOWN_MS_MAX), () -> {
            repair.run();
            active--;
        });
    }

    boolean haveEnded() {
        return active == 0 && !world.target.hasDelayedWrites();
    }

    WriteFault onChange(ApiMessage request) {
        if (armed == 0 || world.random.nextBoolean()) {
            return WriteFault.NONE;
        }
        armed--;
        return Target.appends(request) ? Mix.pick(world.random, WRITE_FAULTS) : WriteFault.LOST_RESPONSE;
    }
}
