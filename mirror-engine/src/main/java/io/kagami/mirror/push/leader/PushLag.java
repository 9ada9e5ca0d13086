package io.kagami.mirror.push.leader;

import io.kagami.log.DamagedRange;
import io.kagami.log.LogView;
import io.kagami.log.core.Removal.Extent;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.meters.LagMeters;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** How far the push of one partition is behind, and what it has written on this leader. Used on the mirror's loop only. */
final class PushLag {
    /** A quota delays only some of the requests, so its note outlasts the delay. */
    private static final long QUOTA_NOTE_MS = 10_000;

    private final PushContext context;
    private final MirrorExecutor clock;
    private final MirrorPartition id;

    /** The high watermark of an earlier moment. Once it is pushed, the target has everything that was written until then. */
    private long markOffset = Long.MAX_VALUE;

    private long markedAtMs;

    /** At first, the time at which this leader began. */
    private long caughtUpAtMs;

    private boolean hasCaughtUp;

    /** Null before the target's first response. */
    private Long measuredAtMs;

    private long pushedBytes;
    private long skipped;
    private long quotaUntilMs = Long.MIN_VALUE;

    PushLag(PushContext context, MirrorPartition id) {
        this.context = context;
        this.clock = context.flow().loop();
        this.id = id;
        this.caughtUpAtMs = clock.elapsedMs();
    }

    void onMeasured() {
        measuredAtMs = clock.elapsedMs();
    }

    void onThrottled(long delayMs) {
        quotaUntilMs = clock.elapsedMs() + delayMs + QUOTA_NOTE_MS;
    }

    void onConfirmed(Write write) {
        onMeasured();
        if (write.kind() == Write.Kind.RECORDS || write.kind() == Write.Kind.PADDING) {
            pushedBytes += write.sizeInBytes();
            context.mirror().meters().push().appended(write.sizeInBytes(), write.count() - write.fillers());
            context.mirror().meters().push().filled(write.fillers());
        } else if (write.isMarkers()) {
            skipped += write.kind() == Write.Kind.DELETED ? write.count() : 0;
            context.mirror().meters().push().filled(write.count());
        }
    }

    LagMeters.Lag sample(long confirmed) {
        LeaderLog log = context.mirror().pushes().log(id).orElse(null);
        if (log == null) {
            return new LagMeters.Lag(0, 1, caughtUpAtMs);
        }
        if (confirmed >= Math.min(markOffset, log.highWatermark())) {
            caughtUpAtMs = confirmed >= log.highWatermark() ? clock.elapsedMs() : markedAtMs;
            hasCaughtUp = true;
            markOffset = Long.MAX_VALUE;
        }
        if (markOffset == Long.MAX_VALUE) {
            markOffset = log.highWatermark();
            markedAtMs = clock.elapsedMs();
        }
        return new LagMeters.Lag(Math.max(0, log.highWatermark() - confirmed), 0, caughtUpAtMs);
    }

    /** @param error null unless the partition has failed */
    MirrorPartitionDescription describe(
            Optional<LeaderLog> log,
            PushState state,
            long targetStart,
            long confirmed,
            Notice error,
            List<Notice> delays) {
        List<Notice> notes = new ArrayList<>(delays);
        long lag =
                log.map(found -> Math.max(0, found.highWatermark() - confirmed)).orElse(-1L);
        Optional<Extent> loss = log.flatMap(found -> found.lossFrom(confirmed)).map(DamagedRange::extent);
        if (loss.isPresent()) {
            notes.add(StatusCode.DAMAGE_LOST.of(
                    "firstOffset",
                    loss.get().startOffset(),
                    "lastOffset",
                    loss.get().lastOffset()));
        } else if (lag > 0 && log.get().lastStableOffset() == confirmed) {
            notes.add(StatusCode.PUSH_OPEN_TRANSACTION.of("offset", confirmed));
        } else if (lag > 0 && log.get().pushableOffset() <= confirmed) {
            notes.add(StatusCode.WAITING.of(
                    "reason",
                    log.get().pushableOffset() == 0
                            ? "waiting until the partition follows its source, and has a consistent cut if one is kept"
                            : "waiting for the next consistent cut"));
        } else if (lag > 0 && clock.elapsedMs() < quotaUntilMs) {
            notes.add(StatusCode.PUSH_QUOTA.of());
        } else if (lag > 0 && state == PushState.PUSHING && context.window().isThrottled()) {
            notes.add(StatusCode.MIRROR_THROTTLE.of());
        }
        if (skipped > 0) {
            notes.add(StatusCode.PUSH_SKIPPED.of("offsets", skipped));
        }
        List<Notice> all =
                Stream.concat(Stream.ofNullable(error), notes.stream()).toList();
        return new MirrorPartitionDescription(
                id.partition(),
                state.name(),
                targetStart,
                confirmed,
                log.map(found -> found.view().startOffset()).orElse(-1L),
                log.map(LeaderLog::highWatermark).orElse(-1L),
                lag,
                lag <= 0 ? lag : bytesFrom(log.get(), confirmed),
                lag <= 0 ? lag : hasCaughtUp ? clock.elapsedMs() - caughtUpAtMs : -1,
                measuredAtMs == null ? -1 : clock.elapsedMs() - measuredAtMs,
                pushedBytes,
                error == null ? 0 : -1,
                all.isEmpty() ? null : Notice.join(all),
                null,
                error,
                notes);
    }

    /** Estimated from the log's average. */
    static long bytesFrom(LeaderLog log, long offset) {
        LogView view = log.view();
        long offsets = view.endOffset() - Math.max(offset, view.startOffset());
        return offsets <= 0
                ? 0
                : Math.round((double) view.sizeInBytes() * offsets / (view.endOffset() - view.startOffset()));
    }
}
