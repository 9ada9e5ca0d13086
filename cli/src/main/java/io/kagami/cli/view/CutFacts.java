package io.kagami.cli.view;

import io.kagami.protocol.JsonText.IfSet;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.CutStatus;
import io.kagami.protocol.status.LossText;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StoredFailover;
import java.util.List;
import java.util.function.Function;

/** The consistent cut before and after a failover, as facts of an {@link Answer} and in JSON. */
public final class CutFacts {
    /** The verdict on a failover that has made its topics writable without reaching the cut. */
    public static final String MISSED = "The failover did NOT reach the cut: transactions can be torn or repeated.";

    /** The first verdict on a failover for which the mirror's cut was missing or unusable. */
    public static final String NOT_USED = "Without a consistent cut, transactions can be TORN or REPEATED.";

    private static final String LABEL = "Consistent cut";

    private CutFacts() {}

    /** The cut and the stored failover are null if the mirror has none. */
    public static void addStatus(Answer answer, CutStatus cut, StoredFailover stored) {
        ChoiceFacts.add(answer, stored);
        if (StoredFailover.isLatest(stored)) {
            answer.findings().setMaySkip();
        }
        if (cut != null) {
            String command = StoredFailover.usesCut(stored) ? "the failover" : "failover --consistent";
            answer.fact(LABEL, cut.isProven() ? cut.age() + " old; " + command + " goes back to it" : "none");
        }
    }

    /** @param forecasts the notices {@link StatusCode#CUT_FORECAST} of all topics; not empty */
    public static void addForecast(Answer answer, List<Notice> forecasts) {
        long commits = sum(forecasts, "commits");
        long offsets = sum(forecasts, "offsets");
        long plain = sum(forecasts, "plainRecords");
        answer.fact(LABEL, LossText.durationRoundedUp(number(forecasts.get(0), "ageMs")) + " old");
        answer.fact(
                "Beyond the cut",
                commits == 0
                        ? "no committed transaction"
                        : counted(commits, "committed transaction") + ", counted per partition" + fate(forecasts));
        if (offsets > 0) {
            answer.fact(
                    "Truncation",
                    Numbers.count(offsets) + " of the missing offsets (" + Numbers.bytes(sum(forecasts, "bytes"))
                            + "), "
                            + (plain == 0
                                    ? "all transactional records or markers"
                                    : "including " + counted(plain, "plain record"))
                            + salvage(forecasts.get(0)));
        }
    }

    /** @param refusal the notice {@link StatusCode#CUT_DISCARDS_MUCH} */
    public static void addBothCosts(Answer answer, Notice refusal) {
        answer.fact(
                "With the cut",
                "transactions stay whole, but " + counted(number(refusal, "plainRecords"), "plain record") + " and "
                        + counted(number(refusal, "commits"), "committed transaction")
                        + ", counted per partition, are discarded" + salvage(refusal));
        answer.fact("Without it", "these are kept, but the transactions among them can be torn or repeated");
        answer.fact("Either way", "open transactions and records that were not copied are lost");
    }

    private static String fate(List<Notice> forecasts) {
        long lost = sum(forecasts, "lostCommits");
        return "; each is lost unless its input was copied"
                + (lost == 0 ? "" : " (no input is known for " + Numbers.count(lost) + ")");
    }

    public static void addTruncated(Answer answer, List<Receipt.Truncated> truncations) {
        long offsets =
                truncations.stream().mapToLong(Receipt.Truncated::offsets).sum();
        boolean saved = truncations.stream().allMatch(Receipt.Truncated::salvaged);
        if (offsets > 0) {
            answer.fact(
                    "Truncation",
                    Numbers.count(offsets)
                            + " of the missing offsets, which include markers and any work that jobs compute again, had been copied; "
                            + (saved ? "salvaged" : "NOT all salvaged"));
        }
    }

    private static String salvage(Notice notice) {
        return "false".equals(notice.values().get("salvage"))
                ? "; NOT saved, because salvage is false"
                : "; saved as kept ranges first";
    }

    /** @param scope empty if all topics of the screen have reached the cut */
    public static void addReached(Answer answer, long ageMs, String scope) {
        answer.fact(LABEL, "reached" + scope + "; it was " + LossText.durationRoundedUp(ageMs) + " old");
    }

    public static void addAssumption(Answer answer, boolean counted) {
        if (counted) {
            answer.fact("Assumption", StatusCode.CUT_COUNTED.of().cause());
        }
    }

    private static String counted(long number, String noun) {
        return Numbers.count(number) + " " + noun + (number == 1 ? "" : "s");
    }

    private static long sum(List<Notice> notices, String name) {
        return notices.stream().mapToLong(notice -> number(notice, name)).sum();
    }

    private static long number(Notice notice, String name) {
        return notice.number(name).orElseThrow();
    }

    public static boolean has(List<Notice> notices, StatusCode code) {
        return notices.stream().anyMatch(notice -> notice.is(code));
    }

    public record StatusJson(boolean proven, Long ageMs, boolean counted, List<NoticeJson> notes) {}

    /** The cut of a consistent failover. Only a dry run has the counts. */
    public record ResultJson(
            long ageMs,
            boolean counted,
            @IfSet Long commits,
            @IfSet Long lostCommits,
            @IfSet Long offsets,
            @IfSet Long bytes,
            @IfSet Long plainRecords) {}

    /** Null if the mirror keeps no cut. */
    public static StatusJson json(CutStatus cut) {
        return cut == null
                ? null
                : new StatusJson(cut.isProven(), Json.known(cut.ageMs()), cut.counted(), NoticeJson.of(cut.notes()));
    }

    /**
     * Null unless a consistent failover or its dry run has reached a cut.
     *
     * @param notices those of the response and of its topics
     */
    public static ResultJson resultJson(List<Notice> notices) {
        List<Notice> forecasts = notices.stream()
                .filter(notice -> notice.is(StatusCode.CUT_FORECAST))
                .toList();
        Function<String, Long> total = name ->
                !forecasts.isEmpty() && forecasts.getFirst().values().containsKey(name) ? sum(forecasts, name) : null;
        return notices.stream()
                .filter(notice -> notice.is(StatusCode.CUT_REACHED) || notice.is(StatusCode.CUT_FORECAST))
                .findFirst()
                .map(notice -> new ResultJson(
                        number(notice, "ageMs"),
                        has(notices, StatusCode.CUT_COUNTED),
                        total.apply("commits"),
                        total.apply("lostCommits"),
                        total.apply("offsets"),
                        total.apply("bytes"),
                        total.apply("plainRecords")))
                .orElse(null);
    }
}
