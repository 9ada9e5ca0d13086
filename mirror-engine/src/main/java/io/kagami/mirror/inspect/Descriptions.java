package io.kagami.mirror.inspect;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.start.LeftOutRanges;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.copy.StartOffsets;
import io.kagami.mirror.failover.stop.Assessor;
import io.kagami.mirror.failover.stop.Receipts;
import io.kagami.mirror.failover.stop.core.StopRules;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.FailoverLosses;
import io.kagami.mirror.status.FetchStatus;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorLeftOut;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.ledger.LeftOut;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.MirrorHealth.TopicLoss;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.TopicSummary;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Builds the response to describe. A number that is not known is -1, never 0. Used on the mirror's loop only. */
public final class Descriptions {
    /** The notes that only repeat that the whole source is unreachable. */
    private static final List<StatusCode> OUTAGE_SYMPTOMS = List.of(
            StatusCode.SOURCE_UNREACHABLE,
            StatusCode.BROKER_UNREACHABLE,
            StatusCode.BROKER_NOT_RESPONDING,
            StatusCode.STALL_SOURCE_UNREACHABLE);

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Assessor assessor;
    private final Receipts receipts;
    private final Function<LocalTopic, Map<Integer, Long>> endsSinceStop;
    private final Supplier<MirrorHealth.Kept> kept;

    /** @param endsSinceStop the source's end offsets, by partition, where they have changed since a topic's stop */
    public Descriptions(
            MirrorContext mirror,
            SourceCluster source,
            Assessor assessor,
            Receipts receipts,
            Function<LocalTopic, Map<Integer, Long>> endsSinceStop,
            Supplier<MirrorHealth.Kept> kept) {
        this.kept = kept;
        this.mirror = mirror;
        this.source = source;
        this.assessor = assessor;
        this.receipts = receipts;
        this.endsSinceStop = endsSinceStop;
    }

    /** @param notes about the mirror as a whole */
    public CompletableFuture<MirrorDescription> of(
            StatusSnapshot statuses,
            boolean withPartitions,
            List<Notice> notes,
            List<Notice> held,
            List<MirrorSync> syncs) {
        Collection<LocalTopic> all = mirror.cluster().topicsOf(mirror.name());
        List<TopicLoss> losses = new ArrayList<>();
        List<LocalTopic> active = new ArrayList<>();
        Map<String, MirrorTopicDescription> topics = new TreeMap<>();
        return mirror.flow()
                .inSlices(all, topic -> {
                    List<PartitionStatus> parts = statuses.of(topic.name());
                    topics.put(topic.name(), topic(topic, parts, withPartitions));
                    if (withPartitions) {
                        losses.add(new TopicLoss(topic.name(), loss(topic, parts)));
                    }
                    if (!topic.role().isStopped() && !statuses.isDeletedOnSource(topic.name())) {
                        active.add(topic);
                    }
                })
                .thenCompose(described -> assessor.offsetsAgeMs(active))
                .thenApply(offsetsAgeMs -> new MirrorHealth(
                        source.state(),
                        notes(statuses, notes),
                        held,
                        List.copyOf(losses),
                        offsetsAgeMs,
                        assessor.cuts().status(),
                        mirror.config().failover().status().orElse(null),
                        withPartitions ? kept.get() : null))
                .thenApply(health -> of(health, List.copyOf(topics.values()), syncs));
    }

    private MirrorDescription of(MirrorHealth health, List<MirrorTopicDescription> topics, List<MirrorSync> syncs) {
        return new MirrorDescription(
                mirror.name(),
                (short) 0,
                null,
                source.pinned(),
                String.join(",", mirror.config().bootstrapServers()),
                health.text(),
                topics,
                syncs,
                mirror.options().retry().maxAttempts(),
                mirror.ledger().losses(mirror.name()),
                null,
                health,
                List.of(),
                List.of());
    }

    private List<Notice> notes(StatusSnapshot statuses, List<Notice> others) {
        List<Notice> notes = new ArrayList<>();
        mirror.cluster()
                .quorumProblem()
                .map(StatusCode.QUORUM_UNAVAILABLE::about)
                .ifPresent(notes::add);
        StopRules.waitingFor(mirror.cluster().topicsOf(mirror.name()).stream()
                        .filter(topic -> topic.role().isStopping())
                        .flatMap(topic -> statuses.of(topic.name()).stream()))
                .ifPresent(notes::add);
        assessor.cuts().waitingFor().ifPresent(notes::add);
        notes.addAll(source.notes());
        mirror.cluster().fullDisks().ifPresent(disks -> notes.add(StatusCode.DISK_FULL.of("disks", disks)));
        statuses.all()
                .map(part -> part.fetch().slowedBy())
                .filter(Objects::nonNull)
                .distinct()
                .forEach(notes::add);
        notes.addAll(statuses.notes());
        addShared(
                notes, statuses, part -> part.isUnknown() ? StatusCode.STATE_UNKNOWN.of("reason", part.note()) : null);
        notes.addAll(others);
        Notice offline = StatusCode.NOT_MIRRORING.of();
        addShared(
                notes,
                statuses,
                part -> part.phase() == Phase.MIRRORING && part.log().isEmpty() ? offline : null);
        addShared(notes, statuses, part -> part.stall().orElse(null));
        if (source.state().is(StatusCode.SOURCE_UNREACHABLE)) {
            notes.removeIf(note -> OUTAGE_SYMPTOMS.stream().anyMatch(note::is));
        }
        return notes;
    }

    /** Adds each distinct notice once, with the names of its partitions and the note of the first. */
    private static void addShared(List<Notice> notes, StatusSnapshot statuses, Function<PartitionStatus, Notice> of) {
        statuses.all()
                .filter(part -> of.apply(part) != null)
                .collect(Collectors.groupingBy(of, LinkedHashMap::new, Collectors.toList()))
                .forEach((notice, parts) -> notes.add(notice.with("partitions", names(parts))
                        .with("detail", parts.get(0).note())));
    }

    private static String names(List<PartitionStatus> parts) {
        return Texts.some(parts.stream().map(part -> part.id().toString()).toList());
    }

    private MirrorTopicDescription topic(LocalTopic topic, List<PartitionStatus> parts, boolean withPartitions) {
        boolean stopped = topic.role().isStopped() && parts.stream().allMatch(part -> part.phase() == Phase.STOPPED);
        StartOffsets starts = withPartitions ? LeftOutRanges.of(mirror, topic, parts) : StartOffsets.NONE;
        Map<Integer, Long> ends = endsSinceStop.apply(topic);
        return new MirrorTopicDescription(
                topic.name(),
                topic.topicId(),
                String.valueOf(topic.role().desired()),
                stopped ? List.of() : source.mirrors().path(topic.name()),
                withPartitions
                        ? parts.stream()
                                .map(part -> partition(part, starts, ends))
                                .toList()
                        : List.of());
    }

    /** The summary that the views compute from the description of a mirrored topic with these partitions. */
    TopicSummary summary(LocalTopic topic, List<PartitionStatus> parts) {
        List<MirrorPartitionDescription> partitions = parts.stream()
                .map(part -> partition(part, StartOffsets.NONE, Map.of()))
                .toList();
        return TopicSummary.of(
                new MirrorTopicDescription(topic.name(), topic.topicId(), null, List.of(), partitions),
                TopicSummary.Role.MIRRORED,
                loss(topic, parts));
    }

    private FailoverLoss loss(LocalTopic topic, List<PartitionStatus> parts) {
        Receipt receipt = receipts.of(topic);
        return receipt == null
                ? FailoverLosses.of(
                        parts,
                        mirror.pushes().retained()::pending,
                        mirror.executor().nowMs())
                : FailoverLosses.of(receipt);
    }

    private MirrorPartitionDescription partition(PartitionStatus part, StartOffsets starts, Map<Integer, Long> ends) {
        Long endSinceStop = ends.get(part.id().partition());
        FetchStatus fetch = part.fetch();
        PartitionState state = part.reportedState();
        long lag = fetch.lag();
        return new MirrorPartitionDescription(
                part.id().partition(),
                part.stateName(),
                fetch.sourceStart(),
                endSinceStop == null ? fetch.sourceEnd().offset() : endSinceStop,
                part.log().map(Position::startOffset).orElse(-1L),
                part.log().map(Position::highWatermark).orElse(-1L),
                lag,
                lag <= 0 ? lag : part.log().map(log -> bytes(lag, log)).orElse(-1L),
                lag <= 0 ? lag : ageMs(fetch.caughtUpAtMs()),
                endSinceStop == null ? ageMs(fetch.sourceEnd().measuredAtMs()) : -1,
                fetch.mirroredBytes(),
                state == null ? 0 : state.retryAttempt(),
                part.text(),
                leftOut(part.id(), starts),
                part.error(),
                part.details());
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
