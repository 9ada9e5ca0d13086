package io.kagami.cli.view;

import io.kagami.protocol.ForwardedTopic;

/** The cells of a forwarded topic that the summary and the full table share. */
public final class ForwardCells {
    private ForwardCells() {}

    public static String directShare(ForwardedTopic topic) {
        return topic.writersKnown() ? topic.directPercent() + "%" : Numbers.UNKNOWN;
    }

    public static String moved(ForwardedTopic topic) {
        return topic.moved().map(all -> all ? "yes" : "no").orElse(Numbers.UNKNOWN);
    }
}
