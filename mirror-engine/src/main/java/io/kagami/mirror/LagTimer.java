package io.kagami.mirror;

import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.Progress;
import io.kagami.mirror.core.Stall;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Publishes a mirror's lag and finds stalled partitions. Where fetch responses give no current end offset, because a partition is paused, failed or
 * throttled, it polls the source. Used on the mirror's loop only.
 */
final class LagTimer {
    private static final long INTERVAL_MS = 1000;
    private static final long PARTS_PER_SECOND = 2000;
    private static final long POLL_MS = 5_000;
    /** A source that is fetched from or polled, and silent for this long, counts as down. */
    private static final long SILENT_MS_MAX = 12_000;

    private record Sample(long sourceEnd, long atMs) {}

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Supplier<Collection<MirrorPart>> parts;
    private final Predicate<MirrorPart> heldBack;
    private final Map<MirrorPart, Sample> polled = new HashMap<>();
    private final Map<MirrorPart, Stall> stalls = new HashMap<>();
    private Map<MirrorPart, Progress> progress = Map.of();
    private Turns.Cancel timer = () -> {};
    private long polledAtMs;
    private boolean polling;

    /** @param heldBack whether a partition waits for priority topics */
    LagTimer(
            MirrorContext mirror,
            SourceCluster source,
            Supplier<Collection<MirrorPart>> parts,
            Predicate<MirrorPart> heldBack) {
        this.mirror = mirror;
        this.source = source;
        this.parts = parts;
        this.heldBack = heldBack;
        this.polledAtMs = mirror.turns().elapsedMs();
    }

    void publish() {
        long nowMs = mirror.turns().elapsedMs();
        Map<MirrorPart, Progress> next = new HashMap<>();
        Map<String, LagMeters.Lag> topics = new HashMap<>();
        List<MirrorPart> unmeasured = new ArrayList<>();
        stalls.clear();
        for (MirrorPart part : parts.get()) {
            if (part.phase() == Phase.STOPPING || part.phase() == Phase.STOPPED) {
                continue;
            }
            long end = mirror.local()
                    .position(part.id)
                    .map(at -> part.reached(at.endOffset()))
                    .orElse(-1L);
            Sample sample = newestSample(part, nowMs);
            // Equal offsets prove nothing for a log that may have diverged.
            boolean comparable = part.shownPhase() == Phase.MIRRORING || part.phase() == Phase.PAUSED;
            Progress now = progress.getOrDefault(part, Progress.since(nowMs))
                    .observe(end, comparable ? sample.sourceEnd() : -1, sample.atMs(), nowMs);
            now = part.phase() == Phase.PAUSED ? now.paused(nowMs) : now;
            next.put(part, now);
            long lag = Descriptions.lag(mirror, source, part);
            if (lag != 0 && now.stalled(nowMs)) {
                stalls.put(part, reason(part, end < 0));
            }
            if (!Descriptions.isCurrent(mirror, part)) {
                unmeasured.add(part);
            }
            topics.merge(
                    part.id.topic(),
                    new LagMeters.Lag(
                            end < 0 ? 0 : Math.max(0, sample.sourceEnd() - end), lag < 0 ? 1 : 0, now.caughtUpAtMs()),
                    LagMeters.Lag::plus);
        }
        progress = next;
        polled.keySet().retainAll(next.keySet());
        boolean hangs = polling && nowMs - polledAtMs > POLL_MS && source.silentMs() > SILENT_MS_MAX;
        mirror.meters()
                .lag()
                .publish(
                        source.isReachable() && !source.isForeign() && source.silentMs() != Long.MAX_VALUE && !hangs,
                        topics,
                        stalls.values());
        poll(unmeasured, nowMs);
        // Many partitions are visited less often, so that an idle broker's cost stays constant.
        timer = mirror.turns()
                .after(Math.max(INTERVAL_MS, parts.get().size() * 1000L / PARTS_PER_SECOND), this::publish);
    }

    private Sample newestSample(MirrorPart part, long nowMs) {
        Sample fetched = new Sample(
                part.sourceEnd, nowMs - Math.max(0, mirror.turns().nowMs() - Descriptions.measuredAtMs(part)));
        Sample poll = polled.get(part);
        return poll != null && poll.atMs() > fetched.atMs() ? poll : fetched;
    }

    /** While the source is unreachable, the fetchers and discovery do the retrying. */
    private void poll(List<MirrorPart> unmeasured, long nowMs) {
        if (polling
                || unmeasured.isEmpty()
                || nowMs - polledAtMs < POLL_MS
                || !source.isReachable()
                || source.isForeign()) {
            return;
        }
        polling = true;
        polledAtMs = nowMs;
        source.metadata(
                unmeasured.stream().map(part -> part.id.topic()).distinct().toList(),
                metadata -> EndOffsets.read(source, unmeasured, ends -> {
                    polling = false;
                    ends.forEach((part, end) -> {
                        if (end.error() == null) {
                            polled.put(part, new Sample(end.offset(), nowMs));
                            part.polledEnd = end.offset();
                            part.polledAtMs =
                                    mirror.turns().nowMs() - (mirror.turns().elapsedMs() - nowMs);
                        }
                    });
                }),
                failure -> polling = false);
    }

    private Stall reason(MirrorPart part, boolean offline) {
        if (offline) {
            return Stall.LOG_OFFLINE;
        }
        if (part.shownPhase() == Phase.FAILED
                || (part.state != null && part.state.retryAttempt() != 0 && !part.answered)) {
            return Stall.FAILED;
        }
        if (!source.isReachable()
                || source.silentMs() > SILENT_MS_MAX
                || (part.fetcher != null && !part.fetcher.connected())) {
            return Stall.SOURCE_UNREACHABLE;
        }
        if (part.phase() != Phase.MIRRORING) {
            return Stall.ALIGNMENT;
        }
        if (part.fetcher == null) {
            return heldBack.test(part) ? Stall.PRIORITY : Stall.NOT_FETCHING;
        }
        return part.fetcher.slowedBy() != null ? Stall.THROTTLED : Stall.NO_DATA;
    }

    Optional<Stall> stall(MirrorPart part) {
        return Optional.ofNullable(stalls.get(part)).filter(reason -> Descriptions.lag(mirror, source, part) != 0);
    }

    /** One sentence per reason, with the first partitions and the detail of one of them. */
    List<String> notes() {
        Map<Stall, List<MirrorPart>> byReason = new EnumMap<>(Stall.class);
        stalls.keySet().stream()
                .sorted(Comparator.comparing(MirrorPart::toString))
                .forEach(part -> stall(part)
                        .ifPresent(reason -> byReason.computeIfAbsent(reason, key -> new ArrayList<>())
                                .add(part)));
        List<String> notes = new ArrayList<>();
        byReason.forEach((reason, stalled) -> notes.add("no progress in "
                + StopCommands.some(stalled.stream()
                        .map(part -> part.id.topic() + "-" + part.id.partition())
                        .toList()) + ": " + reason.text()
                + (stalled.get(0).note == null ? "" : " (" + stalled.get(0).note + ")")));
        return notes;
    }

    void close() {
        timer.cancel();
    }
}
