package io.kagami.broker.storage.move;

import io.kagami.broker.partition.Movable;
import io.kagami.broker.storage.clean.IoPace;
import io.kagami.log.LogMoves;
import io.kagami.log.LogName;
import io.kagami.protocol.platform.Platform;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The threads that carry logs from one data directory to another, one for each directory that a log goes to, so that a disk that hangs holds up no other. */
public final class MoveLoops implements AutoCloseable {
    private final LogMoves moves;
    private final Function<LogName, Optional<Movable>> partitions;
    private final IoPace pace = new IoPace(Double.MAX_VALUE, Platform::nanoTime);
    private final Map<Path, MoveLoop> loops = new HashMap<>();

    public MoveLoops(LogMoves moves, Function<LogName, Optional<Movable>> partitions) {
        this.moves = moves;
        this.partitions = partitions;
    }

    /** What all moves together may copy from now on; 0 holds them up. */
    public void bytesPerSecond(long rate) {
        pace.bytesPerSecond((double) rate);
    }

    /** Takes up moves that have begun, or go on after a start. Any thread. */
    public synchronized void look() {
        for (LogMoves.Growing each : moves.growing()) {
            loops.computeIfAbsent(each.directory(), any -> new MoveLoop(loops.size(), moves, partitions, pace))
                    .take(each.name());
        }
    }

    /** Ends what is going on between two pieces and waits for it; the next start takes it up. */
    @Override
    public synchronized void close() {
        pace.stop();
        loops.values().forEach(MoveLoop::close);
    }
}
