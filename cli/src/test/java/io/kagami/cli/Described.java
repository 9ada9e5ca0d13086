package io.kagami.cli;

import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.StatusCode;
import java.util.List;

/** Descriptions as brokers send them. */
public final class Described {
    private Described() {}

    public static MirrorDescription connected(String name, List<MirrorTopicDescription> topics) {
        return mirror(name, new MirrorHealth(StatusCode.CONNECTED.of(), List.of(), List.of()), topics, List.of());
    }

    /** As a broker without status codes sends it. */
    public static MirrorDescription withoutCodes(
            String name,
            short errorCode,
            String errorMessage,
            String clusterId,
            String servers,
            String status,
            List<MirrorTopicDescription> topics) {
        return new MirrorDescription(
                name,
                errorCode,
                errorMessage,
                clusterId,
                servers,
                status,
                topics,
                List.of(),
                0,
                List.of(),
                null,
                null,
                List.of(),
                List.of());
    }

    /** A partition without notices that was copied from the earliest offset. */
    public static MirrorPartitionDescription partition(
            int partition,
            String state,
            long sourceStart,
            long sourceEnd,
            long start,
            long end,
            long lag,
            long lagBytes,
            long lagMs,
            long measuredAgoMs,
            long bytes,
            int retryAttempt,
            String error) {
        return new MirrorPartitionDescription(
                partition,
                state,
                sourceStart,
                sourceEnd,
                start,
                end,
                lag,
                lagBytes,
                lagMs,
                measuredAgoMs,
                bytes,
                retryAttempt,
                error,
                null,
                null,
                List.of());
    }

    static MirrorDescription mirror(
            String name, MirrorHealth health, List<MirrorTopicDescription> topics, List<MirrorSync> syncs) {
        return new MirrorDescription(
                name,
                (short) 0,
                null,
                "id",
                "k:9092",
                health.text(),
                topics,
                syncs,
                0,
                List.of(),
                null,
                health,
                List.of(),
                List.of());
    }
}
