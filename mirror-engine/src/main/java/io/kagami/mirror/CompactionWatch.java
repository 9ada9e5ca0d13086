package io.kagami.mirror;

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
    static final String SUSPECT =
            "may hold deleted keys, because it was not fetched for longer than delete.retention.ms; recover with the"
                    + " option recopy copies it anew";

    private static final Logger LOG = LoggerFactory.getLogger(CompactionWatch.class);
    private static final String RETENTION = "delete.retention.ms";
    /** Of the retention: how much older the stored time may be than the true one. */
    private static final int STALE_PART = 20;
    /** Answers that come in shorter intervals are no pause. */
    private static final long PAUSE_MS = 500;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Fetchers fetchers;

    CompactionWatch(MirrorContext mirror, SourceCluster source, Fetchers fetchers) {
        this.mirror = mirror;
        this.source = source;
        this.fetchers = fetchers;
    }

    private static SyncedOffsets.Key key(MirrorPart part) {
        return SyncedOffsets.Key.ofCompleteness(part.id.topicId(), part.id.partition());
    }

    /** The partition is taken up: what was stored of it counts. */
    void begin(MirrorPart part) {
        mirror.synced().last(mirror.name(), key(part)).ifPresent(number -> part.complete = Completeness.of(number));
    }

    /**
     * True when the batches at hand must wait: the ledger is written first, then they are asked for again.
     *
     * @param answeredBeforeMs when the answer before this one came on the same connection, -1 when none did
     */
    boolean holdsBack(MirrorPart part, Position at, long answeredBeforeMs) {
        long nowMs = mirror.turns().nowMs();
        boolean goesOn = part.gapChecked && nowMs - answeredBeforeMs < PAUSE_MS;
        if (goesOn || !mirror.compacted(part.id.topic())) {
            return false;
        }
        part.gapChecked = true;
        boolean written = part.gapWritten;
        part.gapWritten = false; // it speaks of this answer alone, also when the log was emptied meanwhile
        if (at.startOffset() == at.endOffset()) {
            part.complete = new Completeness(nowMs, false); // nothing is here that could be deleted there
            part.firstCopy = true;
            store(Map.of(part, part.complete));
            return false;
        }
        Completeness since = part.complete.at(part.hadAllAtMs);
        if (since.atMs() == 0) {
            part.complete = since.at(nowMs);
            return false;
        }
        if (written || !since.gap(nowMs, retentionMs(part))) {
            return false; // the gap that was written is the same still: to ask again may take longer than tombstones
            // live
        }
        declare(part, at, since, nowMs);
        return true;
    }

    private long retentionMs(MirrorPart part) {
        String topic = part.id.topic();
        String value = mirror.cluster()
                .configs(topic)
                .getOrDefault(RETENTION, mirror.cluster().configDefault(RETENTION));
        return value == null ? Long.MAX_VALUE : Long.parseLong(value.trim());
    }

    private void declare(MirrorPart part, Position at, Completeness since, long nowMs) {
        long work = part.work;
        Completeness now = new Completeness(nowMs, true);
        LedgerEntry entry = new LedgerEntry(
                nowMs,
                mirror.name(),
                part.id.topic(),
                part.id.topicId(),
                part.id.partition(),
                Kind.COMPACTION_GAP,
                at.endOffset(),
                Math.max(at.endOffset(), part.sourceEnd - 1),
                at.lastBatchEpoch(),
                -1,
                "the topic is compacted and this partition lacked something since " + Instant.ofEpochMilli(since.atMs())
                        + ", longer than " + RETENTION + " (" + retentionMs(part)
                        + "): keys that were deleted at the source meanwhile may live on here, until it is copied anew",
                null);
        part.puttingAside = true;
        fetchers.detach(part);
        source.onLoop(
                mirror.ledger().add(entry).thenCompose(written -> put(Map.of(part, now))),
                stored -> {
                    part.complete = now;
                    part.gapWritten = true;
                    part.puttingAside = false;
                    LOG.atWarn()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("topic", part.id.topic())
                            .addKeyValue("partition", part.id.partition())
                            .addKeyValue("since", Instant.ofEpochMilli(since.atMs()))
                            .log("A compacted partition may hold keys that were deleted at the source");
                    fetchers.attach(part);
                },
                failure -> {
                    part.puttingAside = false;
                    if (part.work == work) {
                        part.note = "a gap could not be written to the ledger: " + SourceCluster.text(failure);
                        fetchers.leaderError(part, false); // again after a while
                    } else {
                        fetchers.attach(part);
                    }
                });
    }

    /** Stores what has changed enough to matter; asked at every refresh. */
    void store(Collection<MirrorPart> parts) {
        Map<MirrorPart, Completeness> changed = new HashMap<>();
        for (MirrorPart part : parts) {
            if (part.gapChecked && mirror.compacted(part.id.topic())) {
                fetchers.note(part);
                Completeness now = part.complete.at(part.hadAllAtMs);
                if (now.atMs() - part.storedMs > retentionMs(part) / STALE_PART) {
                    changed.put(part, now);
                }
            }
        }
        store(changed);
    }

    private void store(Map<MirrorPart, Completeness> changed) {
        if (changed.isEmpty()) {
            return;
        }
        changed.forEach((part, now) -> part.storedMs = now.atMs());
        source.onLoop(put(changed), done -> {}, failure -> {
            // the next refresh tries again; until then a restart may take the partition for older than it is
            changed.keySet().forEach(part -> part.storedMs = 0);
        });
    }

    private CompletionStage<Void> put(Map<MirrorPart, Completeness> changed) {
        Map<SyncedOffsets.Key, Long> numbers = new HashMap<>();
        changed.forEach((part, now) -> numbers.put(key(part), now.toNumber()));
        return mirror.synced().put(mirror.name(), numbers);
    }
}
