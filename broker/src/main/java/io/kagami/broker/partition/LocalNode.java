package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.partition.core.Watermarks;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * What the replicas know of their broker.
 *
 * @param nowMs a monotonic clock that stands still while the process is paused
 * @param checkpoint the watermarks that the previous run stored
 * @param checkpointDue set after a replica's log, mode or watermarks have changed
 * @param flushesUnreplicated whether a write that no other replica has is committed only when it is flushed
 */
public record LocalNode(
        int id,
        LongSupplier nowMs,
        Map<PartitionId, Watermarks> checkpoint,
        DirectoryEvidence evidence,
        AtomicBoolean checkpointDue,
        boolean flushesUnreplicated) {}
