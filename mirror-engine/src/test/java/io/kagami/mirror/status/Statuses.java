package io.kagami.mirror.status;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/** What the leader of a topic's first partition reports. */
public final class Statuses {
    private Statuses() {}

    public static MirrorPartition id(String topic) {
        return new MirrorPartition("m", topic, Uuid.ONE_UUID, 0);
    }

    public static PartitionStatus mirroring(String topic, long end, long caughtUpAtMs, long openTransaction) {
        return of(topic, new PartitionState(Phase.MIRRORING, 1, null, 0, null), end, caughtUpAtMs, openTransaction);
    }

    public static PartitionStatus failed(String topic, int attempt, Notice error) {
        return of(topic, new PartitionState(Phase.FAILED, 1, null, attempt, error), 0, -1, -1);
    }

    private static PartitionStatus of(
            String topic, PartitionState state, long end, long caughtUpAtMs, long openTransaction) {
        return of(topic, state, new Position(0, end, end, 0, 0, 0), caughtUpAtMs, openTransaction, null);
    }

    /** @param log null if it is offline */
    public static PartitionStatus of(
            String topic, PartitionState state, Position log, long caughtUpAtMs, long openTransaction, String note) {
        long end = log == null ? -1 : log.highWatermark();
        return new PartitionStatus(
                id(topic),
                state,
                state,
                1,
                Desired.MIRRORING,
                state != null && state.phase() == Phase.STOPPED,
                Optional.ofNullable(log),
                openTransaction,
                new FetchStatus(0, new SourceEnd(end, -1), end, -1, caughtUpAtMs, 0, true, -1, null),
                Optional.empty(),
                note,
                List.of());
    }

    /** @param error may be null */
    public static PartitionState state(Phase phase, Origin origin, StatusCode error) {
        return new PartitionState(phase, 1, origin, 0, error == null ? null : new Notice(error.name(), Map.of()));
    }

    /** All of it is committed, and each offset takes 100 bytes. */
    public static Position log(long startOffset, long endOffset) {
        return new Position(startOffset, endOffset, endOffset, 0, 1, 100 * (endOffset - startOffset));
    }

    /** A mirroring partition of the topic "t". */
    public static PartitionStatus at(int partition, Position log) {
        return at(partition, state(Phase.MIRRORING, null, null), log, 0);
    }

    /** A partition of the topic "t". Its log is null if it is offline. */
    public static PartitionStatus at(
            int partition, PartitionState state, Position log, long sourceStart, Notice... details) {
        return new PartitionStatus(
                new MirrorPartition("m", "t", Uuid.ONE_UUID, partition),
                state,
                state,
                1,
                Desired.MIRRORING,
                false,
                Optional.ofNullable(log),
                -1,
                new FetchStatus(sourceStart, new SourceEnd(-1, -1), -1, -1, -1, 0, true, -1, null),
                Optional.empty(),
                null,
                List.of(details));
    }

    /** Its leader has measured the source's end at this time. */
    public static PartitionStatus measured(String topic, Phase phase, long logEnd, long sourceEnd, long atMs) {
        return of(topic, state(phase, null, null), log(0, logEnd), -1, -1, null)
                .withTimes(new SourceEnd(sourceEnd, atMs), logEnd == sourceEnd ? atMs : -1, atMs);
    }

    public static StatusSnapshot snapshot(PartitionStatus... statuses) {
        return new StatusSnapshot(
                Stream.of(statuses)
                        .collect(Collectors.groupingBy(status -> status.id().topic())),
                List.of());
    }
}
