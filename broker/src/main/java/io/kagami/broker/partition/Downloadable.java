package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.log.PartitionLog;
import java.util.concurrent.Executor;

/** An online replica of a topic that does not offload, which should therefore have its whole log on disk. */
public record Downloadable(PartitionId id, PartitionLog log, Executor loop) {}
