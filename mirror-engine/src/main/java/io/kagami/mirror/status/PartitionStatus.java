package io.kagami.mirror.status;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;

/**
 * One partition as its leader saw it at one moment.
 *
 * @param state the stored state; null before the first
 * @param reportedState as {@code state}, but includes a failure that could not be stored yet
 * @param action changes whenever the lifecycle starts a new action; see {@link FencedOffset}
 * @param applied the desired state that the partition acts on; null while a transition is being stored
 * @param log empty while the destination log is offline
 * @param openTransaction first offset of the oldest open transaction, or -1
 * @param note what the partition is waiting for, or null
 * @param details what describe shows for the partition beside its error, including its stall and note
 */
public record PartitionStatus(
        MirrorPartition id,
        PartitionState state,
        PartitionState reportedState,
        long action,
        Desired applied,
        boolean writable,
        Optional<Position> log,
        long openTransaction,
        FetchStatus fetch,
        Optional<Notice> stall,
        String note,
        List<Notice> details) {
    public PartitionStatus {
        details = List.copyOf(details);
    }

    /** For a partition whose leader has not reported it. Its note is the reason. */
    public static PartitionStatus unknown(MirrorPartition id, String reason) {
        FetchStatus fetch = new FetchStatus(-1, new SourceEnd(-1, -1), -1, -1, -1, -1, false, -1, null);
        return new PartitionStatus(
                id,
                null,
                null,
                -1,
                null,
                false,
                Optional.empty(),
                -1,
                fetch,
                Optional.empty(),
                reason,
                List.of(StatusCode.STATE_UNKNOWN.of("reason", reason)));
    }

    PartitionStatus earlierBy(long ms) {
        return withTimes(
                new SourceEnd(
                        fetch.sourceEnd().offset(), earlier(fetch.sourceEnd().measuredAtMs(), ms)),
                earlier(fetch.caughtUpAtMs(), ms),
                earlier(fetch.servedAtMs(), ms));
    }

    /** When the committed log last had every record, or -1. Fetch responses omit an idle partition, so its last measurement can be newer than its last catch-up. */
    public long lastCompleteAtMs() {
        SourceEnd end = fetch.sourceEnd();
        boolean idle = reportedPhase() == Phase.MIRRORING && end.offset() >= 0 && fetch.mirroredEnd() == end.offset();
        return Math.max(fetch.caughtUpAtMs(), idle ? end.measuredAtMs() : -1);
    }

    public PartitionStatus withTimes(SourceEnd sourceEnd, long caughtUpAtMs, long servedAtMs) {
        FetchStatus converted = new FetchStatus(
                fetch.sourceStart(),
                sourceEnd,
                fetch.mirroredEnd(),
                fetch.lag(),
                caughtUpAtMs,
                fetch.mirroredBytes(),
                fetch.responded(),
                servedAtMs,
                fetch.slowedBy());
        return new PartitionStatus(
                id,
                state,
                reportedState,
                action,
                applied,
                writable,
                log,
                openTransaction,
                converted,
                stall,
                note,
                details);
    }

    private static long earlier(long atMs, long ms) {
        return atMs < 0 ? atMs : atMs - ms;
    }

    public boolean isUnknown() {
        return action < 0;
    }

    /** Null if there is none. */
    public Notice error() {
        return reportedState == null ? null : reportedState.error();
    }

    public boolean isDeletedOnSource() {
        return error() != null && error().is(StatusCode.TOPIC_DELETED);
    }

    /** The sentences for the error and the details, or null. */
    public String text() {
        if (error() == null) {
            return details.isEmpty() ? null : Notice.join(details);
        }
        String prefix = reportedPhase() == Phase.LOG_ALIGNMENT ? "previous failure: " : "";
        return prefix + error().text() + (details.isEmpty() ? "" : "; " + Notice.join(details));
    }

    /** The state as operators see it. */
    public String stateName() {
        return isUnknown()
                ? "UNKNOWN"
                : reportedState == null ? "NONE" : reportedState.phase().name();
    }

    /** Null before the first state. */
    public Phase phase() {
        return state == null ? null : state.phase();
    }

    public Phase reportedPhase() {
        return reportedState == null ? null : reportedState.phase();
    }

    /** Whether the partition has yet to apply the topic's recover request. */
    public boolean awaitsRecover(LocalTopic topic) {
        return topic.role().trigger() == Trigger.RECOVER
                && state != null
                && state.recoveryIndex() < topic.desiredIndex();
    }
}
