package io.kagami.mirror.core;

/** The work that a failure, a pause or a stop has interrupted, or the reason for an alignment. It decides how the partition continues. */
public enum Origin {
    /** The first alignment after a start has not ended, so the local log proves nothing about the source. */
    START,
    /** The partition had failed. An alignment with this origin was requested by a recover command. */
    FAILURE,
    /** A recover command began an alignment of an {@link PartitionState#unsettled unsettled} partition, and that was interrupted. */
    UNSETTLED_RECOVER,
    /** The recovery from an unclean election has not ended. */
    UNCLEAN_ELECTION,
    /** An alignment was interrupted or has failed, or a failure requires one. */
    ALIGNMENT,
    EPOCH_BUMP,
    /** The log was aligned, so fetching can continue without an alignment. */
    FETCH,
    /** Only a request of earlier releases could store this origin. */
    PAUSE,
    /** Only a request of earlier releases could store this origin. */
    STOP
}
