package io.kagami.sim.mirror;

import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Matches a notice of which a test knows only some values. */
final class Notices {
    private Notices() {}

    static Predicate<Notice> notice(StatusCode code) {
        return notice -> notice != null && notice.is(code);
    }

    /** The named value, usually a list or a reason, must contain all parts. */
    static Predicate<Notice> notice(StatusCode code, String name, Object... parts) {
        return notice(code).and(notice -> Stream.of(parts)
                .map(String::valueOf)
                .allMatch(notice.values().getOrDefault(name, "")::contains));
    }
}
