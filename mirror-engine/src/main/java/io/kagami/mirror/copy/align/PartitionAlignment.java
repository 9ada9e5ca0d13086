package io.kagami.mirror.copy.align;

import io.kagami.mirror.copy.fetch.PartitionFetch;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.status.Notice;
import java.util.Optional;

/** What alignment remembers about one partition between its runs. Used on the mirror's loop only. */
public final class PartitionAlignment {
    private final PartitionFetch fetch;
    private final AlignmentOwner owner;
    private int unknownEpochs;
    private boolean epochRaised;
    private Notice retentionGap;

    public PartitionAlignment(PartitionFetch fetch, AlignmentOwner owner) {
        this.fetch = fetch;
        this.owner = owner;
    }

    MirrorPartition id() {
        return fetch.id();
    }

    PartitionFetch fetch() {
        return fetch;
    }

    AlignmentOwner owner() {
        return owner;
    }

    /** Consecutive responses in which the source did not know the destination's last epoch. */
    int unknownEpochs() {
        return unknownEpochs;
    }

    void onUnknownEpochs(int consecutive) {
        unknownEpochs = consecutive;
    }

    /** Whether the leader epoch is known to have risen since the last truncation. */
    boolean isEpochRaised() {
        return epochRaised;
    }

    void onTruncation() {
        epochRaised = false;
    }

    void onEpochRaised() {
        epochRaised = true;
    }

    /** Describes the last retention gap since this broker started. */
    public Optional<Notice> retentionGap() {
        return Optional.ofNullable(retentionGap);
    }

    void onRetentionGap(Notice description) {
        retentionGap = description;
    }
}
