package io.kagami.mirror.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.LeftOut;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.Stall;
import io.kagami.mirror.core.StartOffsets;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.FetchStatus;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorLeftOut;
import io.kagami.protocol.MirrorMessages.MirrorLoss;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Builds the response to describe. A number that is not known is -1, never 0. Used on the mirror's loop only. */
final class Descriptions {
    private final MirrorContext mirror;
    private final SourceCluster source;

    Descriptions(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
    }

    /** @param notes sentences about the mirror as a whole */
    MirrorDescription of(StatusSnapshot statuses, boolean withPartitions, List<String> notes, List<MirrorSync> syncs) {
        List<MirrorTopicDescription> topics = mirror.cluster().topicsOf(mirror.name()).stream()
                .sorted(Comparator.comparing(LocalTopic::name))
                .map(topic -> topic(topic, statuses.of(topic.name()), withPartitions))
                .toList();
        return new MirrorDescription(
                mirror.name(),
                (short) 0,
                null,
                source.pinned(),
                String.join(",", mirror.config().bootstrapServers()),
                summary(statuses, notes),
                topics,
                syncs,
                mirror.options().retry().maxAttempts(),
                mirror.ledger().countAll(mirror.name()).entrySet().stream()
                        .map(kind -> new MirrorLoss(kind.getKey(), kind.getValue()))
                        .toList());
    }

    private String summary(StatusSnapshot statuses, List<String> notes) {
        List<String> sentences = new ArrayList<>(List.of(source.status()));
        mirror.cluster().fullDisks().ifPresent(sentences::add);
        statuses.all()
                .map(part -> part.fetch().slowedBy())
                .filter(Objects::nonNull)
                .distinct()
                .forEach(sentences::add);
        sentences.addAll(statuses.notes());
        statuses.all()
                .filter(PartitionStatus::isUnknown)
                .collect(Collectors.groupingBy(PartitionStatus::note, TreeMap::new, Collectors.toList()))
                .forEach((reason, parts) -> sentences.add("the state of " + names(parts) + " is unknown: " + reason));
        sentences.addAll(notes);
        List<PartitionStatus> offline = statuses.all()
                .filter(part -> part.phase() == Phase.MIRRORING && part.log().isEmpty())
                .toList();
        if (!offline.isEmpty()) {
            sentences.add(
                    "not mirroring because the destination log is offline (see the server log): " + names(offline));
        }
        Map<Stall, List<PartitionStatus>> stalls = new EnumMap<>(Stall.class);
        statuses.all().forEach(part -> part.stall()
                .ifPresent(reason ->
                        stalls.computeIfAbsent(reason, key -> new ArrayList<>()).add(part)));
        stalls.forEach((reason, stalled) -> {
            String note = stalled.get(0).note();
            sentences.add("no progress in " + names(stalled) + ": " + reason.text()
                    + (note == null ? "" : " (" + note + ")"));
        });
        return String.join("; ", sentences);
    }

    private static String names(List<PartitionStatus> parts) {
        return Texts.some(parts.stream().map(part -> part.id().toString()).toList());
    }

    private MirrorTopicDescription topic(LocalTopic topic, List<PartitionStatus> parts, boolean withPartitions) {
        boolean stopped =
                topic.desired() == Desired.STOPPED && parts.stream().allMatch(part -> part.phase() == Phase.STOPPED);
        StartOffsets starts = withPartitions ? LeftOutRanges.of(mirror, topic, parts) : StartOffsets.NONE;
        return new MirrorTopicDescription(
                topic.name(),
                topic.topicId(),
                String.valueOf(topic.desired()),
                stopped ? List.of() : source.mirrors().path(topic.name()),
                withPartitions
                        ? parts.stream().map(part -> partition(part, starts)).toList()
                        : List.of());
    }

    private MirrorPartitionDescription partition(PartitionStatus part, StartOffsets starts) {
        FetchStatus fetch = part.fetch();
        PartitionState state = part.reportedState();
        long lag = fetch.lag();
        return new MirrorPartitionDescription(
                part.id().partition(),
                part.stateName(),
                fetch.sourceStart(),
                fetch.sourceEnd().offset(),
                part.log().map(Position::startOffset).orElse(-1L),
                part.log().map(Position::highWatermark).orElse(-1L),
                lag,
                lag <= 0 ? lag : part.log().map(log -> bytes(lag, log)).orElse(-1L),
                lag <= 0 ? lag : ageMs(fetch.caughtUpAtMs()),
                ageMs(fetch.sourceEnd().measuredAtMs()),
                fetch.mirroredBytes(),
                state == null ? 0 : state.retryAttempt(),
                part.details().isEmpty() ? null : String.join("; ", part.details()),
                leftOut(part.id(), starts));
    }

    private MirrorLeftOut leftOut(MirrorPartition id, StartOffsets starts) {
        LeftOut range = starts.leftOut(id.partition());
        return range.isEmpty()
                ? null
                : new MirrorLeftOut(
                        starts.position().toString(),
                        range.startOffset(),
                        range.endOffset(),
                        mirror.compacted(id.topic()));
    }

    /** Estimates the size of the records from the log's average; -1 if the log is empty. */
    private static long bytes(long records, Position at) {
        long offsets = at.endOffset() - at.startOffset();
        return offsets == 0 ? -1 : Math.round((double) at.sizeInBytes() / offsets * records);
    }

    private long ageMs(long atMs) {
        return atMs < 0 ? -1 : Math.max(0, mirror.executor().nowMs() - atMs);
    }
}
