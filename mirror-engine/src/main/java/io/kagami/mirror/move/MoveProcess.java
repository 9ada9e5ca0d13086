package io.kagami.mirror.move;

import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.MoveStatus;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/**
 * What the commands of one process share. Beside {@code --follow}, there can be several. They take turns, and only the one whose turn it is may use the
 * stored move and the node. A turn lasts for a round, so a command that waits for its applications holds back no other.
 */
public final class MoveProcess {
    /**
     * What {@code --follow} has last found.
     *
     * @param ofCopy those of the problems that only its node knows
     * @param behind the unfinished topics that have not caught up
     */
    public record Reading(
            MoveStatus status, List<Finding> problems, List<Finding> ofCopy, List<String> behind, long atMs) {
        public long ageMs() {
            return Pauses.nowMs() - atMs;
        }
    }

    /** One command's place in the queue. Only its own thread uses it at a time. */
    final class Turn {
        /** Completes when the turn ends. Null between two turns. */
        private CompletableFuture<Void> held;

        private final List<Side> sides;
        private volatile boolean queued;

        private Turn(List<Side> sides) {
            this.sides = sides;
        }

        /** Any thread may call it. */
        boolean isQueued() {
            return queued;
        }

        void take() {
            if (held == null) {
                held = new CompletableFuture<>();
                queued = true;
                lastTurn.getAndSet(held).join();
                queued = false;
                asked = sides;
            }
            if (closed) {
                throw new Refused("The process that follows the move has ended. Repeat the command.");
            }
        }

        void close() {
            if (held != null) {
                held.complete(null);
                held = null;
            }
        }
    }

    private final MoveDirectory directory;
    private final StoredMove stored;
    private final BufferNode node;
    private final BufferNode backNode;
    private final AtomicReference<CompletableFuture<Void>> lastTurn =
            new AtomicReference<>(CompletableFuture.completedFuture(null));
    private volatile boolean closed;
    private volatile boolean followed;

    /** The clusters, as the command with the latest turn reaches them. */
    private volatile List<Side> asked = List.of();

    /** Null unless the process follows. */
    private volatile Reading reading;

    MoveProcess(MoveDirectory directory, StoredMove stored, BufferNode node, BufferNode backNode) {
        this.backNode = backNode;
        this.directory = directory;
        this.stored = stored;
        this.node = node;
    }

    MoveDirectory directory() {
        return directory;
    }

    StoredMove stored(boolean back) {
        return back ? stored.opposite() : stored;
    }

    BufferNode node(boolean back) {
        return back ? backNode : node;
    }

    Turn newTurn(Side old, Side next) {
        return new Turn(List.of(old, next));
    }

    /** The address of a cluster whose response holds up all commands. Any thread may call it. */
    Optional<String> silentCluster() {
        return asked.stream()
                .map(Side::wire)
                .filter(wire -> wire.isWaiting(Stalls.AFTER_MS))
                .map(Wire::address)
                .findAny();
    }

    /** From now on, further commands may join. The node belongs to the first command, so that must give it the clusters. */
    void follow() {
        node.relay();
        followed = true;
    }

    boolean isFollowed() {
        return followed;
    }

    Optional<Reading> reading() {
        return Optional.ofNullable(reading);
    }

    void onReading(Reading latest) {
        reading = latest;
    }

    boolean isClosed() {
        return closed;
    }

    /** No command gets a further turn. */
    void close() {
        closed = true;
        node.close();
        backNode.close();
    }
}
