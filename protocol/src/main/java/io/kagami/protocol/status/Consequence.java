package io.kagami.protocol.status;

import java.util.stream.Stream;

/** What a finding, such as a difference from the source, can mean for applications after a failover. Receipts store the names. */
public enum Consequence {
    /** Records are missing. */
    LOSES,
    /** A consumer can pass over records, or over work whose output is missing. */
    SKIPS,
    /** Transactions can be torn or repeated, although no consumer skips work. */
    TEARS,
    /** A consumer gets records again. */
    REPEATS,
    /** None of the above: something else is not as on the source, such as a config, or the code only informs. */
    DIFFERS;

    private static final String VALUE = "consequence";

    /** Whether the operator must see it before a failover. */
    public boolean isSevere() {
        return this == LOSES || this == SKIPS || this == TEARS;
    }

    /** Overrides the consequence of the notice's code. */
    public Notice mark(Notice notice) {
        return notice.with(VALUE, this);
    }

    public static Consequence of(Notice notice) {
        return notice.values().containsKey(VALUE)
                ? named(notice.values().get(VALUE))
                : StatusCode.named(notice.code()).map(StatusCode::consequence).orElse(DIFFERS);
    }

    /** A name of a later release counts as {@link #DIFFERS}. */
    public static Consequence named(String name) {
        return Stream.of(values())
                .filter(each -> each.name().equals(name))
                .findAny()
                .orElse(DIFFERS);
    }
}
