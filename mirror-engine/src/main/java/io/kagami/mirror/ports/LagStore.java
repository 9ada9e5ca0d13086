package io.kagami.mirror.ports;

import io.kagami.mirror.core.copy.LagClock;
import io.kagami.mirror.core.copy.LagSample;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** The lag figures that a mirror's coordinator leaves to its successors. Any thread; nothing blocks. */
public interface LagStore {
    record Checkpoint(LagClock clock, Map<MirrorPartition, LagSample> samples) {}

    /** No write of an earlier coordinator is accepted afterwards. */
    CompletionStage<Checkpoint> loadLag(String mirror);

    /** Commits and flushes the samples together with the clock. It fails unless this node is the coordinator. */
    CompletionStage<?> putLag(String mirror, LagClock clock, Map<MirrorPartition, LagSample> samples);
}
