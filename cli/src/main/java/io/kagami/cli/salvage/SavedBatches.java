package io.kagami.cli.salvage;

import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.SalvageName;
import java.util.OptionalInt;
import java.util.function.Consumer;

/** The batches of a kept range or of a salvage file. Its text is the ID or the path. */
sealed interface SavedBatches permits FileBatches, RangeBatches {
    /** Which of their offsets were saved, and why. */
    SalvageName name();

    /** The partition that they came from, if that is known. */
    OptionalInt partition();

    /** True also if their topic is unknown. */
    boolean isFrom(ClusterMetadata.Topic topic);

    /**
     * Shows at least the batches with these offsets, in order, and the markers of their transactions. It holds a bounded part in memory.
     *
     * @throws Refused if they cannot be read; the consumer may have seen some
     */
    void read(OffsetOptions offsets, Consumer<BatchView> consumer);
}
