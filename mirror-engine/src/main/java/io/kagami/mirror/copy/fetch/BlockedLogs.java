package io.kagami.mirror.copy.fetch;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detaches the partitions of a hung log directory from fetchers that have other partitions, and attaches them when the disk responds.
 * It also holds back partitions whose destination has no room; they stay MIRRORING, so that wait uses up no retries.
 * It checks only while appends are in flight or partitions are held. Used on the mirror's loop only.
 */
final class BlockedLogs {
    private static final Logger LOG = LoggerFactory.getLogger(BlockedLogs.class);
    private static final long CHECK_MS = 250;

    private final MirrorContext mirror;
    private final FetcherPool fetchers;
    private final Set<PartitionFetch> writing = new LinkedHashSet<>();
    private final Set<PartitionFetch> held = new LinkedHashSet<>();
    private final Set<PartitionFetch> full = new LinkedHashSet<>();
    /** Blocked appends that no fetcher waits for any more. */
    private final Set<PartitionFetch> writtenOff = new HashSet<>();

    private boolean scheduled;
    private boolean closed;

    BlockedLogs(MirrorContext mirror, FetcherPool fetchers) {
        this.mirror = mirror;
        this.fetchers = fetchers;
    }

    boolean holds(PartitionFetch part) {
        return held.contains(part) || full.contains(part);
    }

    void onNoSpace(PartitionFetch part) {
        full.add(part);
        fetchers.detach(part);
        schedule();
    }

    void onAppend(PartitionFetch part) {
        writing.add(part);
        writtenOff.remove(part);
        schedule();
    }

    private void schedule() {
        if (!scheduled && !closed) {
            scheduled = true;
            mirror.executor().after(CHECK_MS, this::check);
        }
    }

    private void check() {
        scheduled = false;
        release(held, PartitionFetch::isLogBlocked);
        release(
                full,
                part -> part.isWanted()
                        && (mirror.cluster().lacksSpace(part.id())
                                || mirror.cluster().awaitsUpload(part.id())));
        writing.removeIf(part -> !part.isWriting());
        writtenOff.retainAll(writing);
        List<PartitionFetch> blocked =
                writing.stream().filter(PartitionFetch::isLogBlocked).toList();
        if (!blocked.isEmpty()) {
            fetchers.all().forEach(this::detachBlocked);
            // A pause or a leader change may have detached a partition from the fetcher that holds its response.
            if (writtenOff.addAll(
                    blocked.stream().filter(part -> !part.isAssigned()).toList())) {
                fetchers.all().forEach(SourceFetcher::writeOffResponses);
            }
        }
        if (!writing.isEmpty() || !held.isEmpty() || !full.isEmpty()) {
            schedule();
        }
    }

    private void release(Set<PartitionFetch> parts, Predicate<PartitionFetch> stillBlocked) {
        for (PartitionFetch part : List.copyOf(parts)) {
            if (!stillBlocked.test(part)) {
                parts.remove(part);
                fetchers.attach(part);
            }
        }
    }

    private void detachBlocked(SourceFetcher fetcher) {
        Collection<PartitionFetch> parts = fetcher.parts();
        List<PartitionFetch> blocked =
                parts.stream().filter(PartitionFetch::isLogBlocked).toList();
        if (blocked.isEmpty() || blocked.size() == parts.size()) {
            return;
        }
        LOG.atWarn()
                .addKeyValue("mirror", mirror.name())
                .addKeyValue("partitions", Texts.named(blocked, PartitionFetch::toString))
                .log("Writes to a log directory are blocked; its partitions are not fetched until the disk responds");
        held.addAll(blocked);
        blocked.forEach(fetchers::detach);
    }

    void close() {
        closed = true;
    }
}
