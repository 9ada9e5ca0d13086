package io.kagami.mirror.copy.start;

import org.apache.kafka.common.Uuid;

/** What {@link Discovery} does with the topics that the source has recreated. Used on the mirror's loop only. */
public interface Recreations {
    /** Whether the ID is that of a topic which has just been replaced, so that a broker which reports it is behind. */
    boolean isOutdated(Uuid sourceTopicId);

    /** Mirrors the new topic in place of the copy, if that can be kept. Each refresh repeats this until it has happened. */
    void onRecreated(String topic);

    /** Whether the topic is between two copies, so that nothing else may create it. */
    boolean isReplacing(String topic);

    /**
     * Precedes the other calls of a refresh.
     *
     * @param lost those of the mirror's topics that the source has deleted or recreated
     */
    void onRefreshed(long lost, int topics);
}
