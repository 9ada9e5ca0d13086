package io.kagami.mirror.copy.leader;

import io.kagami.mirror.copy.align.PartitionAlignment;
import io.kagami.mirror.copy.fetch.PartitionFetch;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.MirrorPartition;

/** A mirror partition that this broker leads, as the features see it. Used on the mirror's loop only. */
public interface LedPartition {
    MirrorPartition id();

    /** The leader epoch in which this broker was elected. */
    int electedEpoch();

    /** Null before the first state is stored. */
    PartitionState state();

    Phase phase();

    /** Changes whenever the lifecycle starts another action, which cancels the work of the previous one. */
    long action();

    /** Tells the operator what the partition is waiting for. Null removes the note. */
    void note(String text);

    PartitionFetch fetch();

    PartitionAlignment alignment();
}
