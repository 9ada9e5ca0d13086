package io.kagami.mirror.copy.fetch;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.LocalPushes;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Keeps the logs of a buffer within {@code mirror.buffer.bytes}, apart from the responses in flight. A partition may have half of the free space,
 * and a topic twice that space, so one whose push is stuck leaves room for the others. The logs that nothing pushes share a quarter of the buffer.
 * Used on the mirror's loop only.
 */
final class BufferGate {
    private static final long CHECK_MS = 20;
    private static final int PARTITIONS_PER_MS = 20;

    /** The logs that are too small to be dropped take at most the buffer divided by this, and so do those that nothing pushes. */
    private static final int IDLE_DIVISOR = 4;

    private static final int PARTITIONS_MIN = 4;

    /** A fast source gets a check whenever it has sent the buffer divided by this. */
    private static final int UNCHECKED_DIVISOR = 16;

    /** The ranges in flight may take a waiting log beyond its share by the buffer divided by this. */
    private static final int OVERFLOW_DIVISOR = 8;

    private final LeaderContext mirror;
    private final Collection<PartitionFetch> parts;
    private final FetcherPool fetchers;
    private MirrorExecutor.Cancel timer;
    private long uncheckedBytes;

    /** @param parts a live view */
    BufferGate(LeaderContext mirror, Collection<PartitionFetch> parts, FetcherPool fetchers) {
        this.mirror = mirror;
        this.parts = parts;
        this.fetchers = fetchers;
    }

    void onAppended(int bytes) {
        uncheckedBytes += bytes;
        if (timer != null && uncheckedBytes >= mirror.options().bufferBytes() / UNCHECKED_DIVISOR) {
            timer.cancel();
            timer = mirror.executor().after(0, this::check);
        }
        checkSoon();
    }

    void checkSoon() {
        if (timer == null && mirror.policy().copy().boundsLogs()) {
            timer = mirror.executor().after(Math.max(CHECK_MS, parts.size() / PARTITIONS_PER_MS), this::check);
        }
    }

    private void check() {
        timer = null;
        uncheckedBytes = 0;
        Map<PartitionFetch, Position> logs = new LinkedHashMap<>();
        Map<String, Long> topics = new HashMap<>();
        for (PartitionFetch part : parts) {
            mirror.local().position(part.id()).ifPresent(log -> {
                logs.put(part, log);
                topics.merge(part.id().topic(), log.sizeInBytes(), Long::sum);
            });
        }
        long bytesMax = mirror.options().bufferBytes();
        long free =
                bytesMax - topics.values().stream().mapToLong(Long::longValue).sum();
        mirror.buffer().dropFrom(bytesMax / IDLE_DIVISOR / Math.max(PARTITIONS_MIN, parts.size()));
        Map<PartitionFetch, Position> unpushed = new HashMap<>(logs);
        unpushed.keySet().removeIf(this::isPushed);
        boolean unpushedFull =
                unpushed.values().stream().mapToLong(Position::sizeInBytes).sum() >= bytesMax / IDLE_DIVISOR;
        logs.forEach((part, log) -> {
            boolean full = log.sizeInBytes() >= free / 2 || topics.get(part.id().topic()) >= 2 * free;
            boolean waits = unpushed.containsKey(part) ? full || unpushedFull : full && !mustContinue(part, log);
            boolean overflows = free <= 0
                    || unpushed.containsKey(part)
                    || log.sizeInBytes() >= free / 2 + bytesMax / OVERFLOW_DIVISOR;
            setWaiting(part, waits && part.isWanted(), overflows);
        });
    }

    /** False before the push and after the handover, and while it is paused or has failed. */
    private boolean isPushed(PartitionFetch part) {
        int number = part.id().partition();
        return mirror.pushes()
                .find(part.id().topic())
                .map(LocalPushes.PushedTopic::push)
                .filter(push -> push.isActive()
                        && push.stage() != Push.Stage.HANDED_OVER
                        && !push.paused()
                        && number < push.partitions().size()
                        && push.partitions().get(number).failure() == null)
                .isPresent();
    }

    /**
     * Nothing of a log that begins with an open transaction can be pushed before its marker is fetched. A crash can leave the segment of dropped
     * records, which only the next drop deletes.
     */
    private boolean mustContinue(PartitionFetch part, Position log) {
        long open = mirror.local().openTransaction(part.id());
        return (open >= 0 && open <= log.startOffset())
                || (log.isEmpty() && log.sizeInBytes() > 0)
                || mirror.buffer().isNeeded(part.id(), log.endOffset());
    }

    /**
     * A catch-up keeps a waiting partition, so that its ranges in flight are not fetched twice.
     *
     * @param overflows takes it from the catch-up too, which would otherwise fill the gaps between those ranges, however large they turn out to be
     */
    private void setWaiting(PartitionFetch part, boolean waits, boolean overflows) {
        boolean changed = mirror.buffer().setWaiting(part.id(), waits);
        if (waits) {
            checkSoon();
            if (part.isAssigned() && (overflows || !part.isCatchingUp())) {
                fetchers.detach(part);
            }
        } else if (changed && part.isAssigned()) {
            part.fetcher().pumpSoon();
        } else if (changed) {
            fetchers.attach(part);
        }
    }

    void close() {
        if (timer != null) {
            timer.cancel();
        }
        parts.forEach(part -> mirror.buffer().forget(part.id()));
    }
}
