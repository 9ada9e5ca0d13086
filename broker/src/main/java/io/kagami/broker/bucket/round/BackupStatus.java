package io.kagami.broker.bucket.round;

import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.config.BucketConfig;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Freeze;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The state of the backup, which every broker derives from the metadata.
 *
 * @param ageMs of the last complete point; without one, the time since the backup began; -1 while the cluster is frozen
 * @param findings empty if all is well
 */
public record BackupStatus(long ageMs, long intervalMs, Notice summary, List<NodeFinding> findings) {
    /** A point is old after two intervals and this time, which covers an election and a slow round. */
    private static final long GRACE_MS = 60_000;

    /** With one of these causes, even a recent point may be out of reach. */
    private static final List<StatusCode> GONE = List.of(
            StatusCode.BACKUP_DIRECTORY_EMPTY,
            StatusCode.BUCKET_LACKS_OFFLOADED,
            StatusCode.BUCKET_HAS_ONLY_COPY,
            StatusCode.BUCKET_MISCONFIGURED,
            StatusCode.BUCKET_DENIED);

    /** Whether the notice only states the age. */
    public static boolean isSummary(Notice notice) {
        return Stream.of(StatusCode.BACKUP_CURRENT, StatusCode.BACKUP_OLD, StatusCode.BACKUP_ABSENT)
                .anyMatch(notice::is);
    }

    /** Why no round may run. */
    static Optional<Notice> suspension(ClusterImage image) {
        return Freeze.isFrozen(image) ? Optional.of(StatusCode.BACKUP_FROZEN.of()) : Optional.empty();
    }

    static long intervalOf(Optional<BucketConfig> config) {
        return config.map(BucketConfig::intervalMs)
                .orElseGet(() -> Long.parseLong(BrokerKey.BUCKET_INTERVAL.defaultValue()));
    }

    /** @param seenAgoMs how long this broker has known the last complete point, or has run without one */
    static BackupStatus of(ClusterImage image, Optional<BucketConfig> config, long wallMs, long seenAgoMs) {
        long intervalMs = intervalOf(config);
        if (Freeze.isFrozen(image)) {
            return new BackupStatus(-1, intervalMs, StatusCode.BACKUP_FROZEN.of(), List.of());
        }
        BucketState bucket = image.bucket();
        BucketState.Progress progress = bucket.progress();
        boolean absent = progress.completeMs() < 0;
        long sinceMs = absent ? bucket.target().sinceMs() : progress.completeMs();
        long ageMs = Math.max(seenAgoMs, bucket.isActive() ? wallMs - sinceMs : 0);
        boolean old = (ageMs - GRACE_MS) / 2 > intervalMs;
        String url =
                bucket.isActive() ? bucket.url() : config.map(BucketConfig::url).orElse("its bucket");
        Notice summary = absent
                ? StatusCode.BACKUP_ABSENT.of("url", url)
                : old
                        ? StatusCode.BACKUP_OLD.of("url", url, "seconds", ageMs / 1000)
                        : StatusCode.BACKUP_CURRENT.of("url", url, "seconds", ageMs / 1000, "prefix", bucket.prefix());
        List<NodeFinding> findings = new ArrayList<>();
        if (absent || old || progress.misses() > 0) {
            findings.add(finding(absent || old, summary));
        }
        progress.causes().forEach(cause -> findings.add(finding(GONE.stream().anyMatch(cause::is), cause)));
        if (config.isPresent()
                && wallMs - bucket.target().sinceMs() < config.get().historyMs()) {
            bucket.target().reasons().forEach(reason -> findings.add(finding(false, reason)));
        }
        return new BackupStatus(ageMs, intervalMs, summary, List.copyOf(findings));
    }

    public BackupStatus with(List<NodeFinding> further) {
        return new BackupStatus(
                ageMs,
                intervalMs,
                summary,
                Stream.concat(findings.stream(), further.stream()).toList());
    }

    private static NodeFinding finding(boolean error, Notice notice) {
        return NodeFinding.ofNode(error ? Severity.ERROR : Severity.WARNING, FindingKind.BACKUP, notice);
    }
}
