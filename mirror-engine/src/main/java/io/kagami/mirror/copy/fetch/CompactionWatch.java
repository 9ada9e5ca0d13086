package io.kagami.mirror.copy.fetch;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Completeness;
import io.kagami.mirror.loop.Moment;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.status.RetentionCheck;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that a compacted topic lacks offsets after it was not fetched for longer than the source keeps tombstones, and records that in the ledger before appending. The time
 * at which each partition was last caught up is stored periodically, so that a restart hides no gap. Used on the mirror's loop only.
 */
final class CompactionWatch {

    private static final Logger LOG = LoggerFactory.getLogger(CompactionWatch.class);
    private static final String RETENTION = "delete.retention.ms";
    /** The stored time may lag by the tombstone retention divided by this. */
    private static final int STALE_PART = 20;
    /** Responses less than this apart count as continuous fetching. */
    private static final long PAUSE_MS = 500;

    private final MirrorContext mirror;
    private final FetcherPool fetchers;
    private final RetentionCheck retention;

    /** What is known about missed tombstones in one partition. */
    static final class State {
        /** When the partition was last complete, unless it has caught up since. */
        private Moment completeAt = Moment.NEVER;
        /** See {@link Completeness#suspect}. */
        private boolean suspect;
        /** The time that was last stored. */
        private long storedMs;
        /** Whether a response was checked for a gap since the partition was assigned to its fetcher. */
        private boolean gapChecked;
        /** Whether tombstones may have expired, although no fetched offset has lacked its record yet. */
        private boolean overdue;
        /** Whether nothing was appended since a gap was written to the ledger. */
        private boolean gapWritten;
        /** Whether the copy began with an empty log and has not caught up yet. */
        private boolean firstCopy;

        boolean suspect() {
            return suspect;
        }

        void onUnassigned() {
            gapChecked = false;
        }

        /** A first copy may take any time: only periods without fetching count as a gap. */
        void onFetched(boolean caughtUp, Moment at) {
            firstCopy &= !caughtUp;
            if (firstCopy && !overdue) {
                completeAt = completeAt.max(at);
            }
        }

        void completeAtIfUnknown(Moment at) {
            if (!completeAt.isKnown()) {
                completeAt = at;
            }
        }
    }

    CompactionWatch(MirrorContext mirror, FetcherPool fetchers, RetentionCheck retention) {
        this.retention = retention;
        this.mirror = mirror;
        this.fetchers = fetchers;
    }

    private static SyncedOffsets.Key key(PartitionFetch part) {
        return SyncedOffsets.Key.ofCompleteness(part.id().topicId(), part.id().partition());
    }

    /** Loads the partition's stored time. */
    void begin(PartitionFetch part) {
        mirror.synced().last(mirror.name(), key(part)).ifPresent(number -> {
            Completeness stored = Completeness.of(number);
            part.compaction().completeAt = Moment.stored(stored.atMs(), mirror.executor());
            part.compaction().suspect = stored.suspect();
        });
    }

    /** By the wall clock as it is set now. */
    private Completeness completeness(PartitionFetch part) {
        Moment at = part.compaction().completeAt.max(part.caughtUpAt());
        return new Completeness(Math.max(0, at.earliestMs(mirror.executor())), part.compaction().suspect);
    }

    /**
     * Returns true if the batches must be fetched again after a ledger entry is written.
     *
     * @param sparse whether an offset of the response lacks its record; only then can a tombstone be gone
     * @param previousResponseAt time of the previous response on this connection
     */
    boolean holdsBack(PartitionFetch part, Position at, boolean sparse, Moment previousResponseAt) {
        Moment now = Moment.now(mirror.executor());
        boolean continuous = part.compaction().gapChecked
                && !part.compaction().overdue
                && now.wallMs() - previousResponseAt.earliestMs(mirror.executor()) < PAUSE_MS;
        if (continuous || !mirror.compacted(part.id().topic())) {
            return false;
        }
        part.compaction().gapChecked = true;
        part.compaction().overdue = false;
        boolean written = part.compaction().gapWritten;
        part.compaction().gapWritten = false; // applies to one response only
        if (at.isEmpty() && !isRelayedAlready(part, at)) {
            part.compaction().completeAt = now;
            part.compaction().suspect = false; // an empty log has no stale keys
            part.compaction().firstCopy = true;
            store(Map.of(part, completeness(part)));
            return false;
        }
        Completeness since = completeness(part);
        if (since.atMs() == 0) {
            part.compaction().completeAt = now;
            return false;
        }
        if (written || !since.gap(now.wallMs(), retentionMs(part))) {
            return false; // refetching may outlast the retention, but is no new gap
        }
        if (!sparse) {
            part.compaction().overdue = true;
            return false;
        }
        declare(part, at, since, now);
        return true;
    }

    /** The keys that a buffer has dropped are on the target. */
    private boolean isRelayedAlready(PartitionFetch part, Position at) {
        return mirror.policy().push().dropsRecords() && at.startOffset() > Math.max(0, part.sourceStart());
    }

    private long retentionMs(PartitionFetch part) {
        return retention.tombstoneRetentionMs(part.id().topic());
    }

    private void declare(PartitionFetch part, Position at, Completeness since, Moment now) {
        long action = part.owner().action();
        LedgerEntry entry = part.id()
                .ledgerEntry(
                        now.wallMs(),
                        Kind.COMPACTION_GAP,
                        at.endOffset(),
                        Math.max(at.endOffset(), part.sourceEnd() - 1),
                        at.lastBatchEpoch(),
                        -1,
                        "the topic is compacted and this partition had not caught up since "
                                + Instant.ofEpochMilli(since.atMs()) + ", longer than " + RETENTION + " ("
                                + retentionMs(part)
                                + "): keys deleted on the source in that time may remain on the destination until the topic is recopied",
                        null);
        part.assignment().suspend();
        fetchers.detach(part);
        mirror.onLoop(
                mirror.ledger()
                        .add(entry)
                        .thenCompose(written -> put(Map.of(part, new Completeness(now.wallMs(), true)))),
                stored -> {
                    part.compaction().completeAt = now;
                    part.compaction().suspect = true;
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
                        fetchers.leaderError(part, false); // retries with backoff
                    } else {
                        fetchers.attach(part);
                    }
                });
    }

    /** Stores the times that have changed significantly, also because the clock was set back. Called at each metadata refresh. */
    void store(Collection<PartitionFetch> parts) {
        Map<PartitionFetch, Completeness> changed = new HashMap<>();
        for (PartitionFetch part : parts) {
            if (part.compaction().gapChecked && mirror.compacted(part.id().topic())) {
                part.recordIdleProgress();
                Completeness now = completeness(part);
                if (Math.abs(now.atMs() - part.compaction().storedMs) > retentionMs(part) / STALE_PART) {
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
            // The next refresh retries. Until then, a restart may overestimate a gap.
            changed.keySet().forEach(part -> part.compaction().storedMs = 0);
        });
    }

    private CompletionStage<Void> put(Map<PartitionFetch, Completeness> changed) {
        Map<SyncedOffsets.Key, Long> numbers = new HashMap<>();
        changed.forEach((part, now) -> numbers.put(key(part), now.toNumber()));
        return mirror.synced().put(mirror.name(), numbers);
    }
}
