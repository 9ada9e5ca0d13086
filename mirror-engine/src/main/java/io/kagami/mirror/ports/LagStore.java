package io.kagami.mirror.ports;

import io.kagami.mirror.copy.lag.core.LagClock;
import io.kagami.mirror.copy.lag.core.LagSample;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** The lag figures that a mirror's coordinator leaves to its successors. A write requires format version 8. Any thread; nothing blocks. */
public interface LagStore {
    /** @param provisional in a write, replication may replace the flush; after a load, a power failure may have taken later checkpoints */
    record Checkpoint(LagClock clock, Map<MirrorPartition, LagSample> samples, boolean provisional) {}

    /** No write of an earlier coordinator is accepted afterwards. */
    CompletionStage<Checkpoint> loadLag(String mirror);

    /** Commits the samples together with the clock, and returns whether they and all earlier ones are flushed. It fails unless this node is the coordinator. */
    CompletionStage<Boolean> putLag(String mirror, Checkpoint changes);
}
