package io.kagami.mirror.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.Windows;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.PartitionLeaders;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import io.kagami.protocol.MirrorMessages.VerifyRange;
import io.kagami.protocol.client.ClusterMetadata;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;

/**
 * The first step of a verification: compares everything but the records, and finds the offsets of each partition whose records must be equal. Used on the
 * mirror's loop only.
 */
final class TopicVerification {
    private static final int TOPICS_AT_ONCE = 64;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final Syncs syncs;
    private final TopicSelection selection;
    private final CompletableFuture<VerifyMirrorTopicsResponse> response;
    private final List<MirrorFinding> findings = new ArrayList<>();
    private final List<VerifyRange> ranges = new ArrayList<>();
    private final Map<String, List<String>> unknown = new LinkedHashMap<>();

    /** Where the stop of each failed-over partition ended mirroring. Later records are the destination's own. */
    private final Map<MirrorPartition, Long> mirroredEnds = new HashMap<>();

    /** @throws Refused if a pattern is invalid */
    TopicVerification(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Syncs syncs,
            StopRequest request,
            CompletableFuture<VerifyMirrorTopicsResponse> response) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.syncs = syncs;
        this.selection = TopicSelection.of(mirror, request.topics(), request.exclude());
        this.response = response;
    }

    void begin() {
        findings.addAll(Findings.unmatched(selection, Severity.UNKNOWN));
        if (selection.topics().isEmpty() && selection.refused().isEmpty()) {
            findings.add(new MirrorFinding(Severity.UNKNOWN, "NO_MATCH", null, "no topic of the mirror is selected"));
        }
        List<LocalTopic> stopped = selection.topics().stream()
                .filter(topic -> topic.desired() == Desired.STOPPED)
                .toList();
        source.metadata(
                selection.names(),
                // The destination is read before the source, so an intact source cannot appear to be behind.
                metadata -> Windows.run(
                        stopped,
                        TOPICS_AT_ONCE,
                        this::readStop,
                        () -> leaders.statuses(
                                selection.names(),
                                statuses -> EndOffsets.read(
                                        source,
                                        SourceKey.of(selection.topics()),
                                        ends -> onEnds(metadata, statuses, ends)))),
                failure -> response.completeExceptionally(new Refused(
                        Errors.NETWORK_EXCEPTION.code(),
                        "Nothing was compared, because the source cannot be read: " + Texts.reason(failure))));
    }

    private void readStop(LocalTopic topic, Runnable next) {
        leaders.stopReports(topic, reports -> {
            reports.stream()
                    .filter(report -> report.position() != null)
                    .forEach(report ->
                            mirroredEnds.put(report.id(), report.position().endOffset()));
            next.run();
        });
    }

    private void onEnds(ClusterMetadata metadata, StatusSnapshot statuses, Map<SourceKey, EndOffsets.End> ends) {
        Map<At, PartitionStatus> reported = statuses.byPartition();
        List<String> active = new ArrayList<>();
        List<String> stopped = new ArrayList<>();
        for (LocalTopic topic : selection.topics()) {
            (topic.desired() == Desired.STOPPED ? stopped : active).add(topic.name());
            ClusterMetadata.Topic onSource = metadata.topics().get(topic.name());
            if (onSource == null || onSource.errorCode() != 0) {
                Errors error =
                        onSource == null ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.forCode(onSource.errorCode());
                findings.add(new MirrorFinding(
                        Severity.UNKNOWN,
                        "RECORDS",
                        topic.name(),
                        "the source does not serve the topic: " + error.name()));
                continue;
            }
            if (topic.desired() != Desired.STOPPED && onSource.partitions().size() != topic.partitions()) {
                findings.add(new MirrorFinding(
                        Severity.ERROR,
                        "PARTITIONS",
                        topic.name(),
                        "the source has " + onSource.partitions().size() + " partitions, the destination "
                                + topic.partitions()));
            }
            for (MirrorPartition id : mirror.partitionsOf(topic)) {
                PartitionStatus part = reported.getOrDefault(
                        new At(id.topic(), id.partition()), PartitionStatus.unknown(id, "no leader has loaded it"));
                addRange(topic, part, ends.get(SourceKey.of(topic, id.partition())));
            }
        }
        findings.addAll(Findings.shared(Severity.UNKNOWN, "RECORDS", unknown));
        if (!stopped.isEmpty()) {
            findings.add(
                    new MirrorFinding(
                            Severity.WARNING,
                            "FAILED_OVER",
                            null,
                            Texts.some(stopped)
                                    + ": failed over, so group offsets, configs and records after the failover were not compared"));
        }
        if (active.isEmpty()) {
            respond();
        } else {
            syncs.compare(active, found -> {
                findings.addAll(found);
                respond();
            });
        }
    }

    private void addRange(LocalTopic topic, PartitionStatus part, EndOffsets.End sourceEnd) {
        MirrorPartition id = part.id();
        Position log = part.log().orElse(null);
        boolean stopped = topic.desired() == Desired.STOPPED;
        String problem = null;
        if (log == null) {
            problem = part.isUnknown() ? part.note() : "the destination log is offline";
        } else if (sourceEnd.error() != null) {
            problem = "the source's end offset is unknown: " + sourceEnd.error();
        } else if (stopped && !mirroredEnds.containsKey(id)) {
            problem = "the offset at which it failed over is unknown";
        }
        if (problem != null) {
            unknown.computeIfAbsent(problem, key -> new ArrayList<>()).add(id.toString());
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

    private void respond() {
        response.complete(new VerifyMirrorTopicsResponse((short) 0, null, ranges, findings));
    }
}
