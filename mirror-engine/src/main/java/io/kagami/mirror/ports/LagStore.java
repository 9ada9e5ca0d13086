package io.kagami.mirror.ports;

import io.kagami.mirror.copy.lag.core.LagClock;
import io.kagami.mirror.copy.lag.core.LagSample;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** The lag figures that a mirror's coordinator leaves to its successors. A write requires format version 8. Any thread; nothing blocks. */
public interface LagStore {
    /** @param provisional whether a coordinator of release 0.9.0 may have written later checkpoints, which a power failure has taken */
    record Checkpoint(LagClock clock, Map<MirrorPartition, LagSample> samples, boolean provisional) {}

    /** No write of an earlier coordinator is accepted afterwards. */
    CompletionStage<Checkpoint> loadLag(String mirror);

    /** Commits and flushes the samples together with the clock. It fails unless this node is the coordinator. */
    CompletionStage<?> putLag(String mirror, LagClock clock, Map<MirrorPartition, LagSample> samples);
}
