package io.kagami.mirror.cut.core;

/**
 * What a consistent cut guarantees for one topic.
 *
 * @param transactional whether a transaction was seen to write or consume the topic
 */
public record TopicStanding(Place place, boolean transactional) {
    public static final TopicStanding PLAIN = new TopicStanding(Place.CURRENT, false);

    public enum Place {
        /** The cut has all that the topic had at the time of the cut. */
        CURRENT,
        /** Its transactions are whole, but it lacks older records. A group that wrote them without a transaction may skip that work. */
        BEHIND,
        /** It is no part of the cut. The other topics keep their transactions regardless of it. */
        OUTSIDE
    }
}
