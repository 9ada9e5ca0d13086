package io.kagami.mirror.inspect;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.failover.stop.Defects;
import io.kagami.mirror.inspect.core.FailoverLag;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.Findings;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.TopicSummary;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** The part of a {@link ReadinessCheck} that looks at each partition. Used on the mirror's loop only. */
final class PartitionChecks {
    private static final long POLL_MARGIN_MS = 1_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Descriptions descriptions;
    private final Defects defects;
    private final StatusSnapshot statuses;
    private final long maxLagMs;
    /** The lag is that at the time of the statuses, however long the check takes. */
    private final long nowMs;

    private final LongSummaryStatistics lagsMs = new LongSummaryStatistics();
    /** A finding names only its first few subjects, so they must be those that describe lists first. */
    private final Map<TopicSummary, Problems> worstFirst = new TreeMap<>(TopicSummary.WORST_FIRST);

    private record Problem(Notice notice, String partition) {}

    private record Problems(List<Problem> states, List<Problem> lags, List<MirrorFinding> ofTopic) {
        boolean isEmpty() {
            return states.isEmpty() && lags.isEmpty() && ofTopic.isEmpty();
        }
    }

    PartitionChecks(
            MirrorContext mirror,
            SourceCluster source,
            Descriptions descriptions,
            Defects defects,
            StatusSnapshot statuses,
            long maxLagMs) {
        this.mirror = mirror;
        this.source = source;
        this.descriptions = descriptions;
        this.defects = defects;
        this.statuses = statuses;
        this.maxLagMs = maxLagMs;
        this.nowMs = mirror.executor().nowMs();
    }

    void check(LocalTopic topic) {
        Problems found = new Problems(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        List<PartitionStatus> parts = partitions(topic);
        parts.forEach(part -> check(part, found));
        defects.findings(topic.name(), statuses)
                .forEach(notice -> found.ofTopic().add(FindingKind.RECORDS.of(Severity.ERROR, topic.name(), notice)));
        int onSource = source.partitions(topic.name());
        if (onSource > topic.partitions()) {
            Notice counts = StatusCode.PARTITION_COUNT.of("source", onSource, "destination", topic.partitions());
            found.ofTopic().add(FindingKind.NOT_MIRRORED.of(Severity.ERROR, topic.name(), counts));
        }
        if (!found.isEmpty()) {
            worstFirst.put(descriptions.summary(topic, parts), found);
        }
    }

    private void check(PartitionStatus part, Problems found) {
        MirrorPartition id = part.id();
        long lag = part.fetch().lag();
        long lagMs = FailoverLag.lagMs(
                lag,
                part.fetch().completeAtMs(),
                nowMs,
                2L * mirror.config().fetch().waitMs() + POLL_MARGIN_MS);
        lagsMs.accept(lagMs);
        if (part.reportedPhase() != Phase.MIRRORING
                || part.log().isEmpty()
                || (lag < 0 && mirror.cluster().lacksSpace(id))) {
            Notice state =
                    StatusCode.PARTITION_STATE.of("state", part.stateName()).with("details", part.text());
            found.states().add(new Problem(state, id.toString()));
            return;
        }
        FailoverLag.problem(lag, lagMs, maxLagMs).ifPresent(problem -> {
            String figures = lag < 0
                    ? ""
                    : " (" + lag + " records"
                            + (lagMs < 0 ? "" : String.format(Locale.ROOT, ", %.1f s", lagMs / 1000.0)) + ")";
            String stall = part.stall().map(Notice::text).orElse(null);
            found.lags().add(new Problem(problem.with("stall", stall), id + figures));
        });
    }

    private List<PartitionStatus> partitions(LocalTopic topic) {
        Map<PartitionName, PartitionStatus> reported = new HashMap<>();
        statuses.of(topic.name()).forEach(part -> reported.put(part.id().at(), part));
        return mirror.partitionsOf(topic).stream()
                .map(id -> Objects.requireNonNullElseGet(
                        reported.get(id.at()), () -> PartitionStatus.unknown(id, "no leader has loaded it")))
                .toList();
    }

    List<MirrorFinding> findings() {
        List<MirrorFinding> findings = new ArrayList<>();
        Findings states = new Findings();
        Findings lags = new Findings();
        for (Problems found : worstFirst.values()) {
            found.states().forEach(problem -> states.add(problem.notice(), problem.partition()));
            found.lags().forEach(problem -> lags.add(problem.notice(), problem.partition()));
            findings.addAll(found.ofTopic());
        }
        findings.addAll(states.as(Severity.ERROR, FindingKind.STATE));
        findings.addAll(lags.as(Severity.ERROR, FindingKind.LAG));
        return findings;
    }

    /** The largest lag, or -1 if one is unknown. */
    long lagMs() {
        return lagsMs.getCount() == 0 || lagsMs.getMin() < 0 ? -1 : lagsMs.getMax();
    }
}
