package io.kagami.mirror.copy.fetch;

import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.PartitionState;

/** The lifecycle of one partition, as the fetch pipeline sees it. Called on the mirror's loop. */
public interface PartitionOwner {
    /** The stored state; null before the first. */
    PartitionState state();

    /** Changes whenever the lifecycle starts a new action. The result of an earlier action must be discarded. */
    long action();

    /** Sets what describe shows as the reason for a wait; null clears it. */
    void note(String text);

    void failed(Failure failure);

    /** Nothing was appended, because the destination's leader epoch must rise first. */
    void epochTooLow();

    /** The leader epoch must rise soon, but appends need not wait for that. */
    void raiseEpoch(int target);

    void appended();

    void outOfRange();

    /** The partition is detached until its log has been compared with the source leader's. */
    void sourceLeaderChanged();

    void diverged(int sourceEpoch, long sourceEnd);

    /** The source broker does not know the topic, which may have been deleted. */
    void topicUnknown();

    /** No append or truncation is in flight any more. */
    void writesFinished();

    /** A response of its session has reported the partition, or it has left its fetcher. */
    void fetchChanged();
}
