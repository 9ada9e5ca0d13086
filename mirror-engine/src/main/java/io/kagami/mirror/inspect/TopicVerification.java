package io.kagami.mirror.inspect;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.Findings;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import io.kagami.protocol.MirrorMessages.VerifyRange;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/**
 * The first step of a verification: compares everything but the records, and finds the offsets of each partition whose records must be equal. Used on the
 * mirror's loop only.
 */
public final class TopicVerification {

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final Function<List<String>, CompletableFuture<List<MirrorFinding>>> syncs;
    private final TopicSelection selection;

    private final List<MirrorFinding> findings = new ArrayList<>();
    private final List<VerifyRange> ranges = new ArrayList<>();
    private final Findings unknown = new Findings();
    private final Findings restored = new Findings();

    /** Where the stop of each failed-over partition ended mirroring. Later records are the destination's own. */
    private final Map<MirrorPartition, Long> mirroredEnds = new HashMap<>();

    /** @param syncs compares the configs, group offsets and ACLs of these topics */
    public TopicVerification(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Function<List<String>, CompletableFuture<List<MirrorFinding>>> syncs,
            TopicSelection selection) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.syncs = syncs;
        this.selection = selection;
    }

    public CompletableFuture<VerifyMirrorTopicsResponse> run() {
        selection
                .refused()
                .forEach(result -> findings.add(Findings.refused(Severity.UNKNOWN, FindingKind.NO_MATCH, result)));
        if (selection.topics().isEmpty()
                && selection.refused().isEmpty()
                && selection.pushed().isEmpty()) {
            findings.add(FindingKind.NO_MATCH.of(
                    Severity.UNKNOWN, StatusCode.NOTHING_SELECTED.of("reason", "no topic of the mirror is selected")));
        }
        List<LocalTopic> stopped = selection.topics().stream()
                .filter(topic -> topic.role().isStopped())
                .toList();
        // The destination is read before the source, so an intact source cannot appear to be behind.
        return Stages.branch(
                        source.metadata(selection.names()),
                        metadata -> mirror.flow()
                                .each(PartitionLeaders.batches(stopped), 1, this::readStops)
                                .thenCompose(read -> leaders.statuses(selection.names()))
                                .thenCompose(statuses -> EndOffsets.read(source, SourceKey.of(selection.topics()))
                                        .thenCompose(ends -> onEnds(metadata, statuses, ends))),
                        failure -> failedFuture(new Refused(
                                Errors.NETWORK_EXCEPTION.code(),
                                "Nothing was compared, because the source cannot be read: " + Texts.reason(failure))))
                .thenApply(compared -> new VerifyMirrorTopicsResponse((short) 0, null, ranges, findings));
    }

    private CompletableFuture<Void> readStops(List<LocalTopic> topics) {
        return leaders.stopReports(topics)
                .thenAccept(reports -> reports.stream()
                        .filter(report -> report.position() != null)
                        .forEach(report -> mirroredEnds.put(report.id(), copiedEnd(report.id(), report.position()))));
    }

    /** Restored records keep the batches that clients wrote, whereas the source has those of the push. */
    private long copiedEnd(MirrorPartition id, LastPosition stop) {
        long keptOffset = mirror.pushes()
                .retained()
                .copyBack(id)
                .filter(copy -> copy.stopId() == stop.stopId())
                .map(copy -> copy.original().keptOffset())
                .orElse(Long.MAX_VALUE);
        if (keptOffset < stop.endOffset()) {
            restored.add(StatusCode.RESTORED_NOT_COMPARED.of(), id.toString());
        }
        return Math.min(keptOffset, stop.endOffset());
    }

    private CompletableFuture<Void> onEnds(
            ClusterMetadata metadata, StatusSnapshot statuses, Map<SourceKey, EndOffsets.End> ends) {
        Map<PartitionName, PartitionStatus> reported = statuses.byPartition();
        List<String> active = new ArrayList<>();
        List<String> stopped = new ArrayList<>();
        for (LocalTopic topic : selection.topics()) {
            // After a stop during this verification, the high watermark includes the destination's own batches.
            boolean isStopped = topic.role().isStopped()
                    || mirror.cluster()
                            .topic(topic.name())
                            .filter(now -> now.role().isStopped())
                            .isPresent();
            (isStopped ? stopped : active).add(topic.name());
            ClusterMetadata.Topic onSource = metadata.topics().get(topic.name());
            if (onSource == null || onSource.errorCode() != 0) {
                Errors error =
                        onSource == null ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.forCode(onSource.errorCode());
                findings.add(FindingKind.RECORDS.of(
                        Severity.UNKNOWN,
                        topic.name(),
                        StatusCode.NOT_CHECKED.of("reason", "the source does not serve the topic: " + error.name())));
                continue;
            }
            if (!isStopped && onSource.partitions().size() != topic.partitions()) {
                Notice counts = StatusCode.PARTITION_COUNT.of(
                        "source", onSource.partitions().size(), "destination", topic.partitions());
                findings.add(FindingKind.PARTITIONS.of(Severity.ERROR, topic.name(), counts));
            }
            for (MirrorPartition id : mirror.partitionsOf(topic)) {
                PartitionStatus part =
                        reported.getOrDefault(id.at(), PartitionStatus.unknown(id, "no leader has loaded it"));
                addRange(part, ends.get(SourceKey.of(topic, id.partition())), isStopped);
            }
        }
        findings.addAll(unknown.as(Severity.UNKNOWN, FindingKind.RECORDS));
        findings.addAll(restored.as(Severity.WARNING, FindingKind.FAILED_OVER));
        if (!stopped.isEmpty()) {
            Notice failedOver = StatusCode.FAILED_OVER.of().with(Notice.SUBJECTS, Texts.some(stopped));
            findings.add(FindingKind.FAILED_OVER.of(Severity.WARNING, failedOver));
        }
        return active.isEmpty()
                ? completedFuture(null)
                : DeletedKeys.find(mirror, source, ranges)
                        .thenAccept(findings::addAll)
                        .thenCompose(found -> syncs.apply(active))
                        .thenAccept(findings::addAll);
    }

    private void addRange(PartitionStatus part, EndOffsets.End sourceEnd, boolean stopped) {
        MirrorPartition id = part.id();
        Position log = part.log().orElse(null);
        Notice problem = null;
        if (log == null) {
            problem =
                    part.isUnknown() ? StatusCode.STATE_UNKNOWN.of("reason", part.note()) : StatusCode.LOG_OFFLINE.of();
        } else if (sourceEnd.error() != null) {
            problem = StatusCode.NOT_CHECKED.of("reason", "the source's end offset is unknown: " + sourceEnd.error());
        } else if (stopped && !mirroredEnds.containsKey(id)) {
            problem = StatusCode.STOP_OFFSET_UNKNOWN.of();
        } else if (!stopped && awaitsAlignment(part)) {
            problem = StatusCode.ALIGNMENT_PENDING.of();
        }
        if (problem != null) {
            unknown.add(problem, id.toString());
            return;
        }
        long end = Math.min(log.highWatermark(), stopped ? mirroredEnds.get(id) : Long.MAX_VALUE);
        ranges.add(new VerifyRange(
                id.topic(),
                id.partition(),
                Math.min(log.startOffset(), end),
                end,
                part.fetch().sourceStart(),
                sourceEnd.offset(),
                log.sizeInBytes()));
    }

    /** After a start or a restore, the log has this cluster's own records until the alignment truncates them. */
    private static boolean awaitsAlignment(PartitionStatus part) {
        return part.state() != null
                && (part.phase() == Phase.STOPPED
                        || (part.phase() != Phase.FAILED && part.state().unsettled()));
    }
}
