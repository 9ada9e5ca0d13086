package io.kagami.mirror.push.leader;

import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.status.MarkerNeed;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/** The target has all offsets below one that needs a marker, and has refused that. The partition fails there, and a recover continues it. */
final class MarkersForbidden extends Halt {
    private static final long serialVersionUID = 1L;

    private final long offset;

    MarkersForbidden(long offset) {
        super(StatusCode.PUSH_NEEDS_MARKERS.of().with("offset", offset));
        this.offset = offset;
    }

    /** Fails with a {@link Halt} that also says what the log has at the offset. */
    CompletableFuture<Void> explain(PushContext context, MirrorPartition id) {
        boolean hasReaders = context.hasReaders(id);
        return context.read(id, log -> need(log, hasReaders)).thenAccept(need -> {
            throw new Halt(need.at(offset));
        });
    }

    /** On a reader thread. */
    private MarkerNeed need(LeaderLog log, boolean hasReaders) {
        if (offset < log.view().startOffset()) {
            return hasReaders ? MarkerNeed.READERS : MarkerNeed.DELETED;
        }
        return Batches.read(log, offset, 1, ByteBuffer::allocate).all().stream()
                .filter(batch -> batch.isHidden() && batch.view().baseOffset() <= offset)
                .findFirst()
                .map(batch -> Holes.isStop(batch.view()) ? MarkerNeed.STOP : MarkerNeed.TRANSACTION)
                .orElse(hasReaders ? MarkerNeed.READERS : MarkerNeed.GAP);
    }
}
