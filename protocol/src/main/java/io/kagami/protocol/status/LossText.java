package io.kagami.protocol.status;

import java.util.Locale;

/** The words for a {@link FailoverLoss}, which the status page and the CLI share. */
public final class LossText {
    private LossText() {}

    /** The loss if it is exact, and otherwise its upper bound. */
    public static String amount(FailoverLoss loss) {
        if (loss.exact()) {
            return loss.records() == 0 ? "no records" : "the records in " + offsets(loss);
        }
        return loss.windowMs() < 0
                ? "an unknown number of records"
                : "at most the last " + durationRoundedUp(loss.windowMs()) + " of writes";
    }

    /** The missing offsets, which must never be presented as a number of records. */
    public static String offsets(FailoverLoss loss) {
        return String.format(
                Locale.ROOT,
                "%,d%s missing offset%s",
                loss.records(),
                loss.exact() ? "" : "+",
                loss.exact() && loss.records() == 1 ? "" : "s");
    }

    /** For an upper bound, which rounding must not lower. */
    public static String durationRoundedUp(long ms) {
        long seconds = Math.max(1, (ms + 999) / 1000);
        long minutes = (seconds + 59) / 60;
        if (seconds < 120) {
            return seconds + " s";
        }
        return minutes < 120 ? minutes + " min" : String.format(Locale.ROOT, "%,d h", (minutes + 59) / 60);
    }
}
