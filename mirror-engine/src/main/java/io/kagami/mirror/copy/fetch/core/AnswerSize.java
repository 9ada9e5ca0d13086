package io.kagami.mirror.copy.fetch.core;

/**
 * How many bytes one answer of the source may have, so that they also arrive in time over a slow line: after an answer that did not, or
 * nearly so, less is asked for, and more again when answers come quickly. Not thread-safe.
 */
public final class AnswerSize {
    /** Below this the size is not what makes an answer late. */
    public static final int BYTES_MIN = 64 * 1024;

    private static final int LATE = 2;
    private static final int QUICK = 8;
    private static final int AFTER_TIMEOUT = 4;

    private int bytes = Integer.MAX_VALUE;

    /** Most to ask for. */
    public int within(int limit) {
        return Math.min(limit, bytes);
    }

    /** @param asked the most that the answer could have had */
    public void timedOut(int asked) {
        bytes = Math.max(BYTES_MIN, asked / AFTER_TIMEOUT);
    }

    /** @param timeoutMs after which nobody would have waited for the answer any more */
    public void answered(int size, long tookMs, long timeoutMs) {
        if (tookMs > timeoutMs / LATE && size > BYTES_MIN) {
            bytes = Math.max(BYTES_MIN, size / 2);
        } else if (tookMs < timeoutMs / QUICK && size >= bytes / 2) {
            bytes = bytes > Integer.MAX_VALUE / 2 ? Integer.MAX_VALUE : 2 * bytes;
        }
    }
}
