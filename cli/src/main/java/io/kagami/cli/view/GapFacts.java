package io.kagami.cli.view;

import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The lines about a failover's offset gap. Without a gap, there are none. */
public final class GapFacts {
    private static final String LABEL = "Offset gap";

    private GapFacts() {}

    /** @param causes of the topics in a dry run */
    public static void addForecast(Answer answer, Stream<Notice> causes) {
        List<Map<String, String>> topics = causes.filter(cause -> cause.is(StatusCode.OFFSET_GAP_FORECAST))
                .map(Notice::values)
                .toList();
        topics.stream()
                .mapToLong(values -> Long.parseLong(values.get("largest")))
                .max()
                .ifPresent(largest -> answer.fact(
                        LABEL,
                        upTo(largest) + "; a later push needs about " + total(topics, "seconds") + " s and "
                                + total(topics, "megabytes") + " MB more"));
    }

    private static String total(List<Map<String, String>> topics, String name) {
        return Numbers.count((long) Math.ceil(topics.stream()
                .mapToDouble(values -> Double.parseDouble(values.get(name)))
                .sum()));
    }

    public static void addResult(Answer answer, List<Receipt.Gap> gaps) {
        boolean estimated = gaps.stream().anyMatch(gap -> gap.estimated());
        gaps.stream()
                .mapToLong(gap -> gap.endOffset() - gap.startOffset())
                .max()
                .ifPresent(
                        largest -> answer.fact(LABEL, upTo(largest) + (estimated ? "; an estimate, not a bound" : "")));
    }

    private static String upTo(long offsets) {
        return "up to " + Numbers.of(offsets, "offset") + " per partition";
    }
}
