package io.kagami.mirror.copy.align;

import io.kagami.mirror.copy.fetch.PartitionOwner;

/** The lifecycle of one partition, as alignment sees it. Called on the mirror's loop. */
public interface AlignmentOwner extends PartitionOwner {
    /** LOG_ALIGNMENT has finished. */
    void aligned(boolean epochTooLow);

    /** A partition that is MIRRORING can fetch again, from its current log end offset. */
    void resumeFetching();

    /** The logs diverge, and the topic allows truncation: the partition enters ULE_RECOVERY. */
    void followUnclean();

    /** ULE_RECOVERY has finished. */
    void converged();
}
