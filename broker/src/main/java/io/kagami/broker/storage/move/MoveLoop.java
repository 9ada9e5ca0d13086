package io.kagami.broker.storage.move;

import io.kagami.broker.partition.Movable;
import io.kagami.log.LogMoves;
import io.kagami.log.LogName;
import io.kagami.log.StorageFault;
import io.kagami.log.clean.Pace;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread {@code move-N} of one data directory: copies, in turn, what is missing of the logs on their way there, and asks the partitions' loops to put
 * the copies in place. What fails is tried again until somebody calls it off.
 */
final class MoveLoop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MoveLoop.class);
    private static final long AGAIN_MS = 10;
    private static final long OFFLINE_MS = 1_000;
    private static final long FAILED_MS = 10_000;
    private static final long CLOSE_MS = 10_000;

    private final LogMoves moves;
    private final Function<LogName, Optional<Movable>> partitions;
    private final Pace pace;
    private final Set<LogName> taken = ConcurrentHashMap.newKeySet();
    private final ScheduledExecutorService thread;

    MoveLoop(int number, LogMoves moves, Function<LogName, Optional<Movable>> partitions, Pace pace) {
        this.moves = moves;
        this.partitions = partitions;
        this.pace = pace;
        this.thread = Platform.current().newLoop("move-" + number);
    }

    /** Takes up a move, unless it has. Any thread. */
    void take(LogName name) {
        if (taken.add(name)) {
            again(name, 0);
        }
    }

    private void again(LogName name, long afterMs) {
        try {
            thread.schedule(() -> step(name), afterMs, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException closed) {
            LOG.debug("{} does not move before the next start", name);
        }
    }

    private void step(LogName name) {
        long afterMs = AGAIN_MS;
        try {
            Movable partition = partitions.apply(name).orElse(null);
            if (partition == null) {
                moves.drop(name); // its topic was deleted
            }
            if (partition != null && !partition.online()) {
                afterMs = OFFLINE_MS;
            } else if (partition == null || moves.advance(name, pace, partition.loop(), partition.moved())) {
                taken.remove(name);
                return;
            }
        } catch (Pace.Stopped closing) {
            return;
        } catch (StorageFault e) {
            LOG.warn("{} stays where it is for now: {}", name, e.getMessage(), e);
            afterMs = FAILED_MS;
        } catch (RuntimeException | Error e) {
            LOG.error("moving {} failed; it is tried again", name, e);
            afterMs = FAILED_MS;
        }
        again(name, afterMs);
    }

    /** After its pace was stopped. Without an interrupt: that would close the file that is being read, for every reader. */
    @Override
    public void close() {
        thread.shutdown();
        if (!Tasks.awaitTermination(thread, CLOSE_MS)) {
            LOG.warn("a move between data directories does not end");
        }
    }
}
