package io.kagami.mirror.fetch;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Completeness;
import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.LedgerEntry.Kind;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.SyncedOffsets;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices when a compacted topic is fetched again after longer than its source keeps tombstones, and says so in the ledger before anything is
 * appended. When each partition last had everything is stored now and then, so that a restart does not hide it. Loop only.
 */
final class CompactionWatch {
    static final String SUSPECT = "the partition may contain deleted keys because it was not fetched for longer than "
            + "delete.retention.ms; use --recover --recopy to copy it again";

    private static final Logger LOG = LoggerFactory.getLogger(CompactionWatch.class);
    private static final String RETENTION = "delete.retention.ms";
    /** Of the retention: how much older the stored time may be than the true one. */
    private static final int STALE_PART = 20;
    /** Answers that come in shorter intervals are no pause. */
    private static final long PAUSE_MS = 500;

    private final MirrorContext mirror;
    private final FetcherPool fetchers;

    /** What is known about missed tombstones in one partition. */
    static final class State {
        /** When the partition was last complete, unless it has caught up since. */
        private Completeness complete = Completeness.UNKNOWN;
        /** The time that was last stored. */
        private long storedMs;
        /** Whether a response was checked for a gap since the partition was assigned to its fetcher. */
        private boolean gapChecked;
        /** Whether nothing was appended since a gap was written to the ledger. */
        private boolean gapWritten;
        /** Whether the copy began with an empty log and has not caught up yet. */
        private boolean firstCopy;

        boolean suspect() {
            return complete.suspect();
        }

        void onUnassigned() {
            gapChecked = false;
        }

        /** A first copy may take any time: only periods without fetching count as a gap. */
        void onFetched(boolean caughtUp, long atMs) {
            firstCopy &= !caughtUp;
            if (firstCopy) {
                complete = complete.at(atMs);
            }
        }

        void completeAtIfUnknown(long atMs) {
            if (complete.atMs() == 0) {
                complete = complete.at(atMs);
            }
        }
    }

    CompactionWatch(MirrorContext mirror, FetcherPool fetchers) {
        this.mirror = mirror;
        this.fetchers = fetchers;
    }

    private static SyncedOffsets.Key key(PartitionFetch part) {
        return SyncedOffsets.Key.ofCompleteness(part.id().topicId(), part.id().partition());
    }

    /** The partition is taken up: what was stored of it counts. */
    void begin(PartitionFetch part) {
        mirror.synced()
                .last(mirror.name(), key(part))
                .ifPresent(number -> part.compaction().complete = Completeness.of(number));
    }

    /**
     * True when the batches at hand must wait: the ledger is written first, then they are asked for again.
     *
     * @param answeredBeforeMs when the answer before this one came on the same connection, -1 when none did
     */
    boolean holdsBack(PartitionFetch part, Position at, long answeredBeforeMs) {
        long nowMs = mirror.executor().nowMs();
        boolean goesOn = part.compaction().gapChecked && nowMs - answeredBeforeMs < PAUSE_MS;
        if (goesOn || !mirror.compacted(part.id().topic())) {
            return false;
        }
        part.compaction().gapChecked = true;
        boolean written = part.compaction().gapWritten;
        part.compaction().gapWritten = false; // it speaks of this answer alone, also when the log was emptied meanwhile
        if (at.startOffset() == at.endOffset()) {
            part.compaction().complete = new Completeness(nowMs, false); // nothing is here that could be deleted there
            part.compaction().firstCopy = true;
            store(Map.of(part, part.compaction().complete));
            return false;
        }
        Completeness since = part.compaction().complete.at(part.caughtUpAtMs());
        if (since.atMs() == 0) {
            part.compaction().complete = since.at(nowMs);
            return false;
        }
        if (written || !since.gap(nowMs, retentionMs(part))) {
            return false; // the gap that was written is the same still: to ask again may take longer than tombstones
            // live
        }
        declare(part, at, since, nowMs);
        return true;
    }

    private long retentionMs(PartitionFetch part) {
        String topic = part.id().topic();
        String value = mirror.cluster()
                .configs(topic)
                .getOrDefault(RETENTION, mirror.cluster().configDefault(RETENTION));
        return value == null ? Long.MAX_VALUE : Long.parseLong(value.trim());
    }

    private void declare(PartitionFetch part, Position at, Completeness since, long nowMs) {
        long action = part.owner().action();
        Completeness now = new Completeness(nowMs, true);
        LedgerEntry entry = new LedgerEntry(
                nowMs,
                mirror.name(),
                part.id().topic(),
                part.id().topicId(),
                part.id().partition(),
                Kind.COMPACTION_GAP,
                at.endOffset(),
                Math.max(at.endOffset(), part.sourceEnd() - 1),
                at.lastBatchEpoch(),
                -1,
                "the topic is compacted and this partition had not caught up since "
                        + Instant.ofEpochMilli(since.atMs()) + ", longer than " + RETENTION + " (" + retentionMs(part)
                        + "): keys deleted on the source in that time may remain on the destination until the topic is recopied",
                null);
        part.assignment().suspend();
        fetchers.detach(part);
        mirror.onLoop(
                mirror.ledger().add(entry).thenCompose(written -> put(Map.of(part, now))),
                stored -> {
                    part.compaction().complete = now;
                    part.compaction().gapWritten = true;
                    part.assignment().resume();
                    LOG.atWarn()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("topic", part.id().topic())
                            .addKeyValue("partition", part.id().partition())
                            .addKeyValue("since", Instant.ofEpochMilli(since.atMs()))
                            .log("A compacted partition may contain keys that were deleted on the source");
                    fetchers.attach(part);
                },
                failure -> {
                    part.assignment().resume();
                    if (part.owner().action() == action) {
                        part.owner()
                                .note("a compaction gap could not be written to the ledger: " + Texts.reason(failure));
                        fetchers.leaderError(part, false); // again after a while
                    } else {
                        fetchers.attach(part);
                    }
                });
    }

    /** Stores what has changed enough to matter; asked at every refresh. */
    void store(Collection<PartitionFetch> parts) {
        Map<PartitionFetch, Completeness> changed = new HashMap<>();
        for (PartitionFetch part : parts) {
            if (part.compaction().gapChecked && mirror.compacted(part.id().topic())) {
                part.recordIdleProgress();
                Completeness now = part.compaction().complete.at(part.caughtUpAtMs());
                if (now.atMs() - part.compaction().storedMs > retentionMs(part) / STALE_PART) {
                    changed.put(part, now);
                }
            }
        }
        store(changed);
    }

    private void store(Map<PartitionFetch, Completeness> changed) {
        if (changed.isEmpty()) {
            return;
        }
        changed.forEach((part, now) -> part.compaction().storedMs = now.atMs());
        mirror.onLoop(put(changed), done -> {}, failure -> {
            // the next refresh tries again; until then a restart may take the partition for older than it is
            changed.keySet().forEach(part -> part.compaction().storedMs = 0);
        });
    }

    private CompletionStage<Void> put(Map<PartitionFetch, Completeness> changed) {
        Map<SyncedOffsets.Key, Long> numbers = new HashMap<>();
        changed.forEach((part, now) -> numbers.put(key(part), now.toNumber()));
        return mirror.synced().put(mirror.name(), numbers);
    }
}
