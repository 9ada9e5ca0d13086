package io.kagami.mirror.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.FailoverLag;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.Severity;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;

/** One check of whether a mirror is ready for a failover. An error is a reason why it is not. Used on the mirror's loop only. */
final class ReadinessCheck {
    private static final long POLL_MARGIN_MS = 1_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Syncs syncs;
    private final TopicSelection selection;
    private final long maxLagMs;
    private final List<LocalTopic> active;
    private final List<MirrorFinding> findings = new ArrayList<>();

    /** @throws Refused if a pattern is invalid */
    ReadinessCheck(MirrorContext mirror, SourceCluster source, Syncs syncs, StopRequest request, long maxLagMs) {
        this.mirror = mirror;
        this.source = source;
        this.syncs = syncs;
        this.selection = TopicSelection.of(mirror, request.topics(), request.exclude());
        this.maxLagMs = maxLagMs;
        this.active = selection.topics().stream()
                .filter(topic -> topic.desired() != Desired.STOPPED)
                .toList();
    }

    List<String> topics() {
        return active.stream().map(LocalTopic::name).toList();
    }

    /** @param unmirrored why source topics that the check covers are not mirrored, by topic */
    CheckClusterMirrorResponse run(StatusSnapshot statuses, Map<String, String> unmirrored) {
        findings.addAll(Findings.unmatched(selection, Severity.ERROR));
        if (active.isEmpty() && selection.refused().isEmpty()) {
            add(Severity.ERROR, "NO_MATCH", "no topic is being mirrored");
        }
        if (!source.isReachable() || source.isWrongCluster()) {
            add(Severity.ERROR, "SOURCE", source.status());
        }
        unmirrored.forEach(
                (topic, reason) -> findings.add(new MirrorFinding(Severity.ERROR, "NOT_MIRRORED", topic, reason)));
        statuses.notes().forEach(note -> add(Severity.WARNING, "SOURCE", note));
        long lagMs = checkPartitions(statuses);
        syncs.report().forEach(this::checkSync);
        mirror.ledger()
                .count(mirror.name())
                .forEach((kind, entries) -> add(
                        Severity.WARNING,
                        "LEDGER",
                        "the loss ledger has " + entries + " " + kind + "; run kagami ledger --mirror "
                                + mirror.name()));
        return new CheckClusterMirrorResponse(
                (short) 0,
                null,
                active.size(),
                active.stream().mapToInt(LocalTopic::partitions).sum(),
                lagMs,
                findings);
    }

    /** Returns the largest lag, or -1 if one is unknown. */
    private long checkPartitions(StatusSnapshot statuses) {
        Map<At, PartitionStatus> reported = statuses.byPartition();
        Map<String, List<String>> states = new LinkedHashMap<>();
        Map<String, List<String>> lags = new LinkedHashMap<>();
        LongSummaryStatistics lagsMs = new LongSummaryStatistics();
        for (LocalTopic topic : active) {
            for (MirrorPartition id : mirror.partitionsOf(topic)) {
                PartitionStatus part = reported.getOrDefault(
                        new At(id.topic(), id.partition()), PartitionStatus.unknown(id, "no leader has loaded it"));
                long lag = part.fetch().lag();
                long lagMs = FailoverLag.lagMs(
                        lag,
                        lag == 0
                                ? part.fetch().sourceEnd().measuredAtMs()
                                : part.fetch().caughtUpAtMs(),
                        mirror.executor().nowMs(),
                        2L * mirror.config().fetch().waitMs() + POLL_MARGIN_MS);
                lagsMs.accept(lagMs);
                if (part.reportedPhase() != Phase.MIRRORING) {
                    String state = part.stateName()
                            + (part.details().isEmpty() ? "" : " (" + String.join("; ", part.details()) + ")");
                    states.computeIfAbsent(state, key -> new ArrayList<>()).add(id.toString());
                } else {
                    String figures = lag < 0
                            ? ""
                            : " (" + lag + " records"
                                    + (lagMs < 0 ? "" : String.format(Locale.ROOT, ", %.1f s", lagMs / 1000.0)) + ")";
                    FailoverLag.problem(lag, lagMs, maxLagMs)
                            .map(problem -> problem
                                    + part.stall()
                                            .map(stall -> "; no progress: " + stall.text())
                                            .orElse(""))
                            .ifPresent(problem -> lags.computeIfAbsent(problem, key -> new ArrayList<>())
                                    .add(id + figures));
                }
            }
            int onSource = source.partitions(topic.name());
            if (onSource > topic.partitions()) {
                findings.add(new MirrorFinding(
                        Severity.ERROR,
                        "NOT_MIRRORED",
                        topic.name(),
                        "the source has " + onSource + " partitions, the destination " + topic.partitions()));
            }
        }
        findings.addAll(Findings.shared(Severity.ERROR, "STATE", states));
        findings.addAll(Findings.shared(Severity.ERROR, "LAG", lags));
        return lagsMs.getCount() == 0 || lagsMs.getMin() < 0 ? -1 : lagsMs.getMax();
    }

    private void checkSync(MirrorSync sync) {
        if (sync.errorMessage() != null) {
            add(Severity.ERROR, "SYNC", "the sync of " + sync.name() + " fails: " + sync.errorMessage());
        } else if (sync.lastSuccessAgoMs() < 0) {
            add(Severity.ERROR, "SYNC", "the sync of " + sync.name() + " has not completed yet");
        }
        sync.notes().stream()
                .filter(note -> note.startsWith("differs: "))
                .forEach(note -> add(Severity.WARNING, "SYNC", sync.name() + ": " + note));
    }

    private void add(Severity severity, String kind, String text) {
        findings.add(new MirrorFinding(severity, kind, null, text));
    }
}
