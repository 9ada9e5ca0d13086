package io.kagami.protocol.status;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a failover or drain would do to one topic. It travels as the optional values of {@link StatusCode#STOP_FORECAST}.
 *
 * @param offsetsAgeMs -1 if it is unknown, null if the mirror syncs no groups
 * @param findings a sentence for each kind of finding other than the lag and the age of the group offsets
 * @param consequences those of the finding {@link #DIFFERENCES}
 * @param unread whether it is known that no group has an offset for the topic
 */
public record StopForecast(
        int partitions,
        FailoverLoss loss,
        Long offsetsAgeMs,
        Map<String, String> findings,
        List<Consequence> consequences,
        boolean unread) {
    public static final String DIFFERENCES = "differences";
    public static final String FAILED = "failed";

    private static final String FINDING = "finding.";

    public StopForecast(int partitions, FailoverLoss loss, Long offsetsAgeMs, Map<String, String> findings) {
        this(partitions, loss, offsetsAgeMs, findings, List.of(), false);
    }

    /** @param text the whole forecast as a sentence */
    public Notice toNotice(String text) {
        Notice notice = StatusCode.STOP_FORECAST
                .of("text", text)
                .with("partitionCount", partitions)
                .with("records", loss.records())
                .with("exact", loss.exact())
                .with("windowMs", loss.windowMs())
                .with("offsetsAgeMs", offsetsAgeMs)
                .with("unread", unread ? true : null)
                .with(
                        "consequences",
                        consequences.isEmpty()
                                ? null
                                : consequences.stream().map(Consequence::name).collect(Collectors.joining(",")));
        for (Map.Entry<String, String> finding : findings.entrySet()) {
            notice = notice.with(FINDING + finding.getKey(), finding.getValue());
        }
        return notice;
    }

    /** Empty for another code, and for a release that sends only the text. */
    public static Optional<StopForecast> of(Notice notice) {
        Map<String, String> values = notice.values();
        if (!notice.is(StatusCode.STOP_FORECAST)
                || !values.keySet().containsAll(List.of("partitionCount", "records", "windowMs"))) {
            return Optional.empty();
        }
        Map<String, String> findings = new TreeMap<>();
        values.forEach((name, value) -> {
            if (name.startsWith(FINDING)) {
                findings.put(name.substring(FINDING.length()), value);
            }
        });
        return Optional.of(new StopForecast(
                Integer.parseInt(values.get("partitionCount")),
                new FailoverLoss(
                        -1,
                        false,
                        Long.parseLong(values.get("records")),
                        Boolean.parseBoolean(values.get("exact")),
                        Long.parseLong(values.get("windowMs")),
                        0),
                values.containsKey("offsetsAgeMs") ? Long.valueOf(values.get("offsetsAgeMs")) : null,
                findings,
                Stream.ofNullable(values.get("consequences"))
                        .flatMap(names -> Stream.of(names.split(",")))
                        .map(Consequence::named)
                        .toList(),
                Boolean.parseBoolean(values.get("unread"))));
    }
}
