package io.kagami.log;

/** What a fetch wants of one log. The limits are those of {@link LogView#read}. */
public record LogFetch(Kind kind, long offset, long upperOffset, int bytesMax, boolean atLeastOne) {
    /** Who gets the batches, which decides how they are verified. */
    public enum Kind {
        /** See {@link LogView#readForConsumer}. */
        CONSUMER,
        /** A consumer that also gets the aborted transactions. */
        COMMITTED,
        /** See {@link LogView#read}. */
        FOLLOWER,
        /** A follower that gets only {@linkplain LogView#readVerified verified} batches. */
        VERIFIED;

        public static Kind ofConsumer(boolean committed) {
            return committed ? COMMITTED : CONSUMER;
        }

        boolean isConsumer() {
            return this == CONSUMER || this == COMMITTED;
        }
    }

    public LogFetch below(long upper) {
        return new LogFetch(kind, offset, Math.min(upper, upperOffset), bytesMax, atLeastOne);
    }

    /** The same for a response that has only so much room left. */
    public LogFetch within(int bytes, boolean oneInAnyCase) {
        return new LogFetch(kind, offset, upperOffset, Math.clamp(bytes, 0, bytesMax), oneInAnyCase);
    }
}
