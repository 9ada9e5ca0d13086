package io.kagami.mirror;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.OffsetRules;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.Stall;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorLoss;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** What an operator sees of a mirror. A number that is not known is -1, never 0. Loop only. */
final class Descriptions {
    /** How much longer than two fetch waits a measurement counts as current. */
    private static final long CURRENT_MS = 5_000;

    private Descriptions() {}

    static MirrorDescription of(MirrorContext mirror, Mirror running, boolean withPartitions) {
        List<MirrorTopicDescription> topics = new ArrayList<>();
        Set<String> slowedBy = new LinkedHashSet<>();
        List<String> unusable = new ArrayList<>();
        List<LocalTopic> sorted = new ArrayList<>(mirror.cluster().topicsOf(mirror.name()));
        sorted.sort(Comparator.comparing(LocalTopic::name));
        for (LocalTopic topic : sorted) {
            List<MirrorPart> parts = new ArrayList<>(running.of(topic.name()));
            parts.sort(Comparator.comparingInt(p -> p.id.partition()));
            List<MirrorPartitionDescription> described = new ArrayList<>();
            parts.stream()
                    .filter(part -> part.fetcher != null && part.fetcher.slowedBy() != null)
                    .forEach(part -> slowedBy.add(part.fetcher.slowedBy()));
            parts.stream()
                    .filter(part -> part.phase() == Phase.MIRRORING
                            && mirror.local().position(part.id).isEmpty())
                    .forEach(part -> unusable.add(part.id.topic() + "-" + part.id.partition()));
            for (MirrorPart part : withPartitions ? parts : List.<MirrorPart>of()) {
                described.add(
                        partition(mirror, running.source(), part, running.lag().stall(part)));
            }
            boolean stopped = topic.desired() == Desired.STOPPED
                    && parts.stream().allMatch(part -> part.phase() == Phase.STOPPED);
            topics.add(new MirrorTopicDescription(
                    topic.name(),
                    topic.topicId(),
                    String.valueOf(topic.desired()),
                    stopped ? List.of() : running.sourceMirrors().path(topic.name()),
                    described));
        }
        StringBuilder status = new StringBuilder(running.source().status());
        slowedBy.forEach(why -> status.append("; ").append(why));
        running.starter().notes().forEach(note -> status.append("; ").append(note));
        running.discovery().notes().forEach(note -> status.append("; ").append(note));
        if (!unusable.isEmpty()) {
            status.append("; nothing is copied to logs that cannot be written here, see the server's log: ")
                    .append(StopCommands.some(unusable));
        }
        running.lag().notes().forEach(note -> status.append("; ").append(note));
        running.syncs().held().forEach(note -> status.append("; ").append(note));
        return new MirrorDescription(
                mirror.name(),
                (short) 0,
                null,
                running.source().pinned(),
                String.join(",", mirror.config().bootstrapServers()),
                status.toString(),
                topics,
                Stream.concat(running.syncs().report().stream(), running.commands().drains().stream())
                        .toList(),
                mirror.options().retry().maxAttempts(),
                mirror.ledger().count(mirror.name()).entrySet().stream()
                        .map(kind -> new MirrorLoss(kind.getKey().name(), kind.getValue()))
                        .toList());
    }

    private static MirrorPartitionDescription partition(
            MirrorContext mirror, SourceCluster source, MirrorPart part, Optional<Stall> stall) {
        Optional<Position> at = mirror.local().position(part.id);
        long lag = lag(mirror, source, part);
        boolean polled = lag < 0 && part.polledAtMs > measuredAtMs(part);
        long measuredAt = polled ? part.polledAtMs : measuredAtMs(part);
        PartitionState state = part.shown();
        return new MirrorPartitionDescription(
                part.id.partition(),
                state == null ? "NONE" : state.phase().name(),
                part.sourceStart,
                polled ? part.polledEnd : part.sourceEnd,
                at.map(Position::startOffset).orElse(-1L),
                at.map(Position::endOffset).orElse(-1L),
                lag,
                lag <= 0 ? lag : bytes(lag, at.get()),
                lag <= 0 ? lag : ageMs(mirror, part.hadAllAtMs),
                ageMs(mirror, measuredAt),
                part.mirroredBytes,
                state == null ? 0 : state.retryAttempt(),
                text(part, at.isPresent(), stall));
    }

    /** What so many records take when they are like those that are here; -1 when none is. */
    private static long bytes(long records, Position at) {
        long offsets = at.endOffset() - at.startOffset();
        return offsets == 0 ? -1 : Math.round((double) at.sizeInBytes() / offsets * records);
    }

    private static long ageMs(MirrorContext mirror, long atMs) {
        return atMs < 0 ? -1 : Math.max(0, mirror.turns().nowMs() - atMs);
    }

    /** Records behind; -1 unless a live connection vouches for the source's end. */
    static long lag(MirrorContext mirror, SourceCluster source, MirrorPart part) {
        Optional<Position> at = mirror.local().position(part.id);
        boolean current = part.phase() == Phase.MIRRORING
                && source.isReachable()
                && part.fetcher != null
                && part.fetcher.connected()
                && part.sourceEnd >= 0
                && at.isPresent();
        long lag =
                current ? OffsetRules.lag(part.sourceEnd, part.reached(at.get().endOffset()), true) : -1;
        // An old measurement still proves a backlog, but not its absence.
        return lag == 0 && !isCurrent(mirror, part) ? -1 : lag;
    }

    /** Whether fetch responses keep the source's end offset up to date. */
    static boolean isCurrent(MirrorContext mirror, MirrorPart part) {
        return part.answered
                && part.fetcher != null
                && part.fetcher.connected()
                && !part.fetcher.throttled()
                && mirror.turns().nowMs() - measuredAtMs(part)
                        <= 2L * mirror.config().fetch().waitMs() + CURRENT_MS;
    }

    /** An idle partition is left out of the answers of its session, so the session's last answer is its measurement. */
    static long measuredAtMs(MirrorPart part) {
        if (part.measuredAtMs < 0) {
            return -1;
        }
        long answered = part.fetcher == null || !part.answered ? -1 : part.fetcher.measuredAtMs();
        return Math.max(part.measuredAtMs, answered);
    }

    private static String text(MirrorPart part, boolean writable, Optional<Stall> stall) {
        List<String> texts = new ArrayList<>();
        PartitionState state = part.shown();
        if (state != null && state.errorMessage() != null) {
            boolean mending = state.phase() == Phase.LOG_ALIGNMENT;
            texts.add((mending ? "it had failed: " : "") + state.errorMessage());
        }
        if (part.unstored != null) {
            texts.add("its state " + part.unstored.state().phase()
                    + " cannot be stored and is tried again every second: " + part.unstored.why());
        }
        if (part.shownPhase() == Phase.MIRRORING && !writable) {
            texts.add("nothing is copied: its log cannot be written here, see the server's log");
        }
        stall.filter(reason -> reason != Stall.FAILED).ifPresent(reason -> texts.add("no progress: " + reason.text()));
        if (part.gap != null) {
            texts.add(part.gap);
        }
        if (part.complete.suspect()) {
            texts.add(CompactionWatch.SUSPECT);
        }
        if (part.note != null) {
            texts.add(part.note);
        }
        if (part.fetcher != null && part.fetcher.trouble() != null) {
            texts.add(part.fetcher.trouble());
        }
        return texts.isEmpty() ? null : String.join("; ", texts);
    }
}
