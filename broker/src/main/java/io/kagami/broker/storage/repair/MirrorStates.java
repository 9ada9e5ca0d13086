package io.kagami.broker.storage.repair;

import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.mirror.core.PartitionState;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Tells a repair whether a mirrored partition is aligned with its source. */
public interface MirrorStates {
    /** Completes with nothing if no state is stored. */
    CompletableFuture<Optional<PartitionState>> read(PartitionId partition);
}
