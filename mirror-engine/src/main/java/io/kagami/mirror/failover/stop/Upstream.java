package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.Findings;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.CopyState;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.TopicSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * What the source's own mirrors say about topics that it only copies. In such a chain, a lag of 0 does not show that the destination has the origin's
 * records. Used on the mirror's loop only.
 *
 * @param failure why the source did not describe its mirrors, or null
 */
public record Upstream(List<MirrorDescription> mirrors, String failure) {
    public static final Upstream NONE = new Upstream(List.of(), null);

    private static final long TIMEOUT_MS = 5_000;
    /** How old the measurement of an idle partition normally gets. */
    private static final long IDLE_MS = 2_000;

    /** @param lagMs the largest upstream lag, or -1 if one is unknown */
    public record Verdict(long lagMs, List<MirrorFinding> findings) {}

    /** Completes within a bounded time, and never fails. Mirrors from the destination are not upstream. */
    public static CompletableFuture<Upstream> read(MirrorContext mirror, SourceCluster source) {
        String destination = mirror.cluster().clusterId();
        CompletableFuture<Upstream> described = Stages.map(
                source.mirrors().describe(),
                mirrors -> new Upstream(
                        mirrors.stream()
                                .filter(each -> !destination.equals(each.sourceClusterId()))
                                .toList(),
                        null),
                failure -> new Upstream(List.of(), Texts.reason(failure)));
        return mirror.flow()
                .within(
                        TIMEOUT_MS,
                        described,
                        new Upstream(
                                List.of(),
                                StatusCode.SOURCE_TIMED_OUT
                                        .of("seconds", TIMEOUT_MS / 1000)
                                        .text()));
    }

    /** @param maxLagMs the lag that the upstream mirrors may add */
    public Verdict judge(Set<String> topics, long maxLagMs) {
        Findings errors = new Findings();
        Findings warnings = new Findings();
        LongSummaryStatistics lagsMs = new LongSummaryStatistics();
        lagsMs.accept(0);
        for (MirrorDescription upstream : mirrors) {
            for (TopicSummary summary : TopicSummary.mirrored(upstream)) {
                MirrorTopicDescription topic = summary.description();
                if (!topics.contains(topic.topic()) || summary.role() == TopicSummary.Role.STOPPED) {
                    continue;
                }
                LongSummaryStatistics times =
                        topic.partitions().stream().mapToLong(Upstream::lagMs).summaryStatistics();
                lagsMs.combine(times);
                boolean behind = times.getMin() < 0 || times.getMax() > maxLagMs;
                (behind ? errors : warnings).add(notice(behind, upstream.mirror(), summary), topic.topic());
                if (topic.originPath().size() > 1) {
                    warnings.add(
                            StatusCode.UPSTREAM_CHAIN.of("path", Texts.named(topic.originPath(), Printable::of)),
                            topic.topic());
                }
            }
        }
        List<MirrorFinding> findings = new ArrayList<>(errors.as(Severity.ERROR, FindingKind.UPSTREAM));
        findings.addAll(warnings.as(Severity.WARNING, FindingKind.UPSTREAM));
        if (!topics.isEmpty()) {
            problem().ifPresent(reason -> {
                lagsMs.accept(-1);
                findings.add(FindingKind.UPSTREAM.of(Severity.ERROR, StatusCode.UPSTREAM_UNKNOWN.of("reason", reason)));
            });
        }
        return new Verdict(lagsMs.getMin() < 0 ? -1 : lagsMs.getMax(), findings);
    }

    /** A mirror that is not running lists no topics, so it may be upstream of any. */
    private Optional<String> problem() {
        return Optional.ofNullable(failure)
                .or(() -> mirrors.stream()
                        .filter(upstream -> upstream.errorCode() != 0)
                        .map(upstream -> Printable.text(upstream.mirror() + ": " + upstream.errorMessage()))
                        .findFirst());
    }

    private static long lagMs(MirrorPartitionDescription partition) {
        if (CopyState.of(partition) != CopyState.MIRRORING) {
            return -1;
        }
        return partition.lag() == 0 && partition.measuredAgoMs() > IDLE_MS
                ? partition.measuredAgoMs()
                : partition.lagMs();
    }

    private static Notice notice(boolean behind, String upstream, TopicSummary topic) {
        LongSummaryStatistics lags = topic.description().partitions().stream()
                .mapToLong(Upstream::lag)
                .summaryStatistics();
        return (behind ? StatusCode.UPSTREAM_BEHIND : StatusCode.UPSTREAM_MIRROR)
                .of("upstream", Printable.of(upstream), "state", Printable.of(topic.stateName()))
                .with("lag", lags.getMin() < 0 || (behind && lags.getSum() == 0) ? null : lags.getSum());
    }

    /** A paused or failed partition reports no lag, but its source's end offset is still polled. */
    private static long lag(MirrorPartitionDescription partition) {
        return partition.lag() >= 0 || partition.destinationOffset() < 0
                ? partition.lag()
                : partition.sourceOffset() - partition.destinationOffset();
    }
}
