package io.kagami.protocol.status;

import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * The consistent cut of a mirror that keeps one.
 *
 * @param ageMs a consistent failover keeps all that consumers could read on the source this long ago; -1 if it would be refused
 * @param counted whether the cut relies on the assumption of {@link StatusCode#CUT_COUNTED}
 * @param notes why there is no cut, why it is old, or which topics it omits
 */
public record CutStatus(long ageMs, boolean counted, List<Notice> notes) {
    public boolean isProven() {
        return ageMs >= 0;
    }

    /** The age as a duration, rounded up. */
    public String age() {
        return LossText.durationRoundedUp(ageMs);
    }

    /** What an operator should know besides the age. Without a cut, that is what is not guaranteed, and why. */
    public List<Notice> remarks() {
        return isProven() ? notes : List.of(explain(StatusCode.CUT_ABSENT.of()));
    }

    /** Adds the notes to a notice, as its optional values {@code reason} and {@code cause}. */
    public Notice explain(Notice notice) {
        String reason =
                notes.stream().map(CutStatus::reason).filter(Objects::nonNull).collect(Collectors.joining("; "));
        String cause = notes.stream()
                .findFirst()
                .map(note -> note.values().getOrDefault(Notice.CAUSE, note.code()))
                .orElse(null);
        return notice.with("reason", reason.isEmpty() ? null : reason).with(Notice.CAUSE, cause);
    }

    /** Omits what only a refused command needs to say. */
    private static String reason(Notice note) {
        if (note.is(StatusCode.CUT_UNPROVEN)) {
            return note.values().get("reason");
        }
        return note.remedy().filter(Remedy.FAIL_OVER_WITHOUT_CUT::equals).isPresent() ? note.cause() : note.text();
    }
}
