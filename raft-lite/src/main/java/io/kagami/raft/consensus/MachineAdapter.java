package io.kagami.raft.consensus;

import io.kagami.raft.RaftConfig;
import io.kagami.raft.core.Entry;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.Snapshot;
import io.microraft.impl.log.RaftLog;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.statemachine.StateMachine;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * MicroRaft's state machine on top of an {@link Applier}. Committed entries are read from MicroRaft's log, because its callback shows
 * neither terms nor membership changes, and skips an entry whose application fails.
 */
final class MachineAdapter implements StateMachine {
    private static final Logger LOG = LoggerFactory.getLogger(MachineAdapter.class);
    private static final long LOG_BYTES_MIN = 1 << 20;
    private static final int LOG_TO_STATE_RATIO = 8;

    private final Applier applier;
    private final StoreAdapter store;
    private final Supplier<RaftLog> log;
    private final RaftConfig.Limits limits;
    private final FailureLatch latch;
    private final KeepAlive keepAlive;
    private long bytesSinceSnapshot;
    private long stateBytes;

    MachineAdapter(
            Applier applier,
            StoreAdapter store,
            Supplier<RaftLog> log,
            RaftConfig.Limits limits,
            FailureLatch latch,
            KeepAlive keepAlive) {
        this.applier = applier;
        this.store = store;
        this.log = log;
        this.limits = limits;
        this.latch = latch;
        this.keepAlive = keepAlive;
    }

    void applyUpTo(long commitIndex) {
        while (applier.index() < commitIndex) {
            Entry entry = Models.entry(log.get().getLogEntry(applier.index() + 1));
            keepAlive.whileBusy(() -> applier.apply(entry));
            bytesSinceSnapshot += entry.sizeInBytes();
        }
    }

    /** The entries since the last snapshot stay on the heap, so a small state gets a short log. */
    boolean snapshotDue() {
        return bytesSinceSnapshot
                >= Math.min(limits.snapshotBytes(), Math.max(LOG_BYTES_MIN, LOG_TO_STATE_RATIO * stateBytes));
    }

    @Override
    public Object runOperation(long commitIndex, Object operation) {
        return null;
    }

    @Override
    public void takeSnapshot(long commitIndex, Consumer<Object> chunks) {
        latch.run(() -> {
            applyUpTo(commitIndex);
            store.flush();
            keepAlive.whileBusy(() -> {
                Snapshot snapshot = applier.snapshot();
                store.saveSnapshot(snapshot);
                snapshot.chunks(limits.chunkBytes()).forEach(chunks);
                bytesSinceSnapshot = 0;
                stateBytes = snapshot.state().length;
                LOG.atInfo()
                        .addKeyValue("index", commitIndex)
                        .addKeyValue("bytes", snapshot.state().length)
                        .log("Took a snapshot of the metadata");
            });
        });
    }

    @Override
    public void installSnapshot(long commitIndex, List<Object> chunks) {
        List<ByteBuffer> parts = chunks.stream().map(ByteBuffer.class::cast).toList();
        stateBytes = parts.stream().mapToLong(ByteBuffer::remaining).sum();
        if (commitIndex <= applier.index()) {
            // MicroRaft repeats the stored snapshot when it starts.
            return;
        }
        latch.run(() -> {
            SnapshotEntry entry = log.get().snapshotEntry();
            Membership membership = Models.membership(entry.getGroupMembersView());
            Snapshot snapshot = Snapshot.ofChunks(commitIndex, entry.getTerm(), membership, parts);
            store.installSnapshot(snapshot);
            keepAlive.whileBusy(() -> applier.restore(snapshot));
            bytesSinceSnapshot = 0;
        });
    }

    @Override
    public Object getNewTermOperation() {
        return new Models.Operation(Entry.Kind.NO_OP, new byte[0]);
    }
}
