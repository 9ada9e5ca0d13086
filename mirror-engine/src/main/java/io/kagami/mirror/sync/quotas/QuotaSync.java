package io.kagami.mirror.sync.quotas;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.meters.MirrorMeters;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceSecurity;
import io.kagami.mirror.sync.timer.SyncTimer;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.SyncNotes;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.ClusterAuthorizationException;

/**
 * Syncs client quotas if the mirror has {@code quotas.sync}, and otherwise reads them only for a report. Applications run without their quotas, so
 * every finding is a warning. Used on the mirror's loop only.
 */
public final class QuotaSync {
    private final MirrorContext mirror;
    private final SourceCluster source;
    private final SyncTimer timer;

    public QuotaSync(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
        this.timer = new SyncTimer(
                mirror, MirrorMeters.QUOTAS, () -> mirror.options().refreshIntervalMs(), this::round);
    }

    /** Reports what would differ after a round, and changes nothing. */
    public static CompletableFuture<List<MirrorFinding>> preview(MirrorContext mirror, SourceCluster source) {
        if (!source.prefix().isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        return Stages.map(
                new SourceSecurity(source).quotas(),
                listed -> warnings(plan(mirror, listed).differences()),
                failure -> warnings(failed(failure).notes()));
    }

    private static QuotaPlan plan(MirrorContext mirror, SourceSecurity.Quotas listed) {
        return QuotaPlan.of(
                listed, mirror.cluster().quotas(), mirror.config().syncs().quotas());
    }

    private static List<MirrorFinding> warnings(List<Notice> notices) {
        return notices.stream()
                .map(notice -> FindingKind.QUOTAS.of(Severity.WARNING, notice))
                .toList();
    }

    private static SyncTimer.Outcome failed(Throwable failure) {
        Notice notice = failure instanceof ClusterAuthorizationException
                ? StatusCode.QUOTAS_DENIED.of()
                : StatusCode.QUOTAS_UNKNOWN.of("reason", Texts.reason(failure));
        return SyncTimer.Outcome.of(notice.text(), List.of(notice));
    }

    private boolean isEnabled() {
        return mirror.config().syncs().quotas();
    }

    private boolean isActive() {
        return isEnabled()
                && mirror.cluster().topicsOf(mirror.name()).stream()
                        .anyMatch(topic -> topic.role().isMirrored());
    }

    /** Starts the rounds, or brings the next one forward. */
    public void soon() {
        if (isEnabled()) {
            timer.soon();
        }
    }

    private CompletableFuture<SyncTimer.Outcome> round() {
        if (!isActive()) {
            return completedFuture(new SyncTimer.Outcome(SyncTimer.NOT_APPLICABLE, null, List.of()));
        }
        return new SourceSecurity(source)
                .quotas()
                .thenCompose(listed -> {
                    QuotaPlan plan = plan(mirror, listed);
                    return mirror.flow()
                            .on(mirror.cluster().quotas().store(mirror.name(), listed.clusterId(), plan.changes()))
                            .thenApply(stored -> SyncTimer.Outcome.of(null, plan.differences()));
                })
                .exceptionally(failure -> failed(Causes.of(failure)));
    }

    /** Reports the current differences, after a round if the sync runs. */
    public CompletableFuture<List<MirrorFinding>> compare() {
        return isActive() ? timer.now().thenApply(done -> warnings(timer.last().notes())) : preview(mirror, source);
    }

    /** As {@link #compare}. A check runs routinely, so it mentions unreadable quotas only if they should be synced. */
    public CompletableFuture<List<MirrorFinding>> check() {
        return compare()
                .thenApply(findings -> findings.stream()
                        .filter(found -> isEnabled()
                                || !(found.notice().is(StatusCode.QUOTAS_DENIED)
                                        || found.notice().is(StatusCode.QUOTAS_UNKNOWN)))
                        .toList());
    }

    /** Empty while the sync is off. */
    public Optional<MirrorSync> report() {
        List<Notice> differences = timer.last().error() == null ? timer.last().notes() : List.of();
        return isEnabled()
                ? Optional.of(timer.report(new SyncNotes(List.of(), differences, List.of())))
                : Optional.empty();
    }

    public void close() {
        timer.close();
    }
}
