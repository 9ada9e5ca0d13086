package io.kagami.mirror.copy.fetch;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.ports.LocalPartitions.Position;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Lets {@code priority.topics} catch up first: other topics are not fetched while a priority partition is below the source end offset of half a second
 * ago. Steady writes therefore block nothing. Nor does a priority partition that cannot be fetched, except during the mirror's first seconds. Used on
 * the mirror's loop only.
 */
final class PriorityGate {
    private static final long CHECK_MS = 500;
    private static final long BEGIN_MS = 10_000;

    private final LeaderContext mirror;
    private final Supplier<Collection<PartitionFetch>> parts;
    private final FetcherPool fetchers;
    /** The source's end offsets at the previous check. */
    private final Map<PartitionFetch, Long> ends = new HashMap<>();

    private final Set<PartitionFetch> chosen = new LinkedHashSet<>();
    private TopicSelector selector;
    private MirrorExecutor.Cancel timer = () -> {};
    private boolean checking;
    private boolean holding;
    private long beganMs;

    PriorityGate(LeaderContext mirror, Supplier<Collection<PartitionFetch>> parts, FetcherPool fetchers) {
        this.mirror = mirror;
        this.parts = parts;
        this.fetchers = fetchers;
    }

    /** Must be called before the first partition is added. */
    void begin() {
        beganMs = mirror.executor().elapsedMs();
        configured();
        holding = checking;
    }

    /** Applies a changed {@code priority.topics}. */
    void configured() {
        selector = mirror.config().priority();
        chosen.clear();
        parts.get().forEach(this::add);
        if (!checking && !selector.isEmpty()) {
            checking = true;
            timer = mirror.executor().after(CHECK_MS, this::check);
        }
    }

    void add(PartitionFetch part) {
        if (selector.includes(part.id().topic())) {
            chosen.add(part);
        }
    }

    void remove(PartitionFetch part) {
        chosen.remove(part);
        ends.remove(part);
    }

    /** Whether the partition has to wait; it is attached when that is over. */
    boolean holds(PartitionFetch part) {
        return holding && !first(part);
    }

    private boolean first(PartitionFetch part) {
        return chosen.contains(part);
    }

    private void check() {
        boolean behind = false;
        for (PartitionFetch part : chosen) {
            behind |= behind(part);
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
        checking = holding || !selector.isEmpty();
        if (checking) {
            timer = mirror.executor().after(CHECK_MS, this::check);
        }
    }

    private boolean behind(PartitionFetch part) {
        boolean beginning = mirror.executor().elapsedMs() - beganMs < BEGIN_MS;
        boolean fetched = part.phase() == Phase.MIRRORING
                && part.fetcher() != null
                && part.fetcher().connected()
                && !part.awaitsBuffer();
        if (!fetched || part.sourceEnd() < 0) {
            ends.remove(part);
            boolean aligning = part.phase() == null || part.phase() == Phase.LOG_ALIGNMENT;
            return beginning && (aligning || part.isWanted());
        }
        long destination = mirror.local()
                .position(part.id())
                .map(Position::endOffset)
                .map(part::reached)
                .orElse(Long.MAX_VALUE);
        Long before = ends.put(part, part.sourceEnd());
        return destination < (before != null ? before : beginning ? part.sourceEnd() : destination);
    }

    void close() {
        timer.cancel();
    }
}
