package io.kagami.mirror.fetch;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.MirrorExecutor;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.ports.LocalPartitions.Position;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Lets the topics of {@code priority.topics} catch up first: while one of them does not reach in half a second where the source was before, nothing
 * else is fetched. What the source gets meanwhile does not count, so one that is written to without pause holds nobody back. One that can't be
 * fetched at all does not either, but for the first seconds of a mirror, in which all of them find out where they stand. Loop only.
 */
final class PriorityGate {
    private static final long LOOK_MS = 500;
    private static final long BEGIN_MS = 10_000;

    private final MirrorContext mirror;
    private final Supplier<Collection<PartitionFetch>> parts;
    private final FetcherPool fetchers;
    /** The source's end at the last look. */
    private final Map<PartitionFetch, Long> ends = new HashMap<>();

    private final Map<String, Boolean> chosen = new HashMap<>();
    private TopicSelector selector;
    private MirrorExecutor.Cancel timer = () -> {};
    private boolean looking;
    private boolean holding;
    private long beganMs;

    PriorityGate(MirrorContext mirror, Supplier<Collection<PartitionFetch>> parts, FetcherPool fetchers) {
        this.mirror = mirror;
        this.parts = parts;
        this.fetchers = fetchers;
    }

    /** Before the first partition is taken up. */
    void begin() {
        beganMs = mirror.executor().elapsedMs();
        configured();
        holding = looking;
    }

    /** The selection may be another one now. */
    void configured() {
        selector = mirror.config().priority();
        chosen.clear();
        if (!looking && !selector.isEmpty()) {
            looking = true;
            timer = mirror.executor().after(LOOK_MS, this::look);
        }
    }

    /** Whether the partition has to wait; it is attached when that is over. */
    boolean holds(PartitionFetch part) {
        return holding && !first(part);
    }

    private boolean first(PartitionFetch part) {
        return chosen.computeIfAbsent(part.id().topic(), selector::includes);
    }

    private void look() {
        boolean behind = false;
        for (PartitionFetch part : parts.get()) {
            behind |= first(part) && behind(part);
        }
        if (behind != holding) {
            holding = behind;
            for (PartitionFetch part : parts.get()) {
                if (part.isWanted() && !first(part)) {
                    if (behind) {
                        fetchers.detach(part);
                        part.owner().note("waiting for priority.topics to catch up");
                    } else {
                        part.owner().note(null);
                        fetchers.attach(part);
                    }
                }
            }
        }
        looking = holding || !selector.isEmpty();
        if (looking) {
            timer = mirror.executor().after(LOOK_MS, this::look);
        }
    }

    private boolean behind(PartitionFetch part) {
        boolean beginning = mirror.executor().elapsedMs() - beganMs < BEGIN_MS;
        boolean fetched = part.phase() == Phase.MIRRORING
                && part.fetcher() != null
                && part.fetcher().connected();
        if (!fetched || part.sourceEnd() < 0) {
            ends.remove(part);
            boolean aligning = part.phase() == null || part.phase() == Phase.LOG_ALIGNMENT;
            return beginning && (aligning || part.isWanted());
        }
        long here = mirror.local()
                .position(part.id())
                .map(Position::endOffset)
                .map(part::reached)
                .orElse(Long.MAX_VALUE);
        Long before = ends.put(part, part.sourceEnd());
        return here < (before != null ? before : beginning ? part.sourceEnd() : here);
    }

    void close() {
        timer.cancel();
    }
}
