package io.kagami.protocol.command;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoField;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads times as people type them, and prints them in UTC. An ambiguous time means its earliest reading. */
public final class Times {
    public static final String EXAMPLES =
            "2027-01-01T14:30:00Z, '2027-01-01 14:30', 14:30, 'yesterday 14:30 UTC', '2h ago' or epoch milliseconds";

    private static final int LENGTH_MAX = 100;
    private static final DateTimeFormatter UTC = DateTimeFormatter.ofPattern(
                    "uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);
    private static final Pattern AMOUNT = Pattern.compile(
            "(\\d{1,6}(?:\\.\\d{1,3})?|an? ) ?(s|secs?|seconds?|m|mins?|minutes?|h|hrs?|hours?|d|days?|w|weeks?)(?![a-z]) ?");
    private static final Pattern AGE = Pattern.compile("(?:(?:now ?)?- ?|pt)?((?:" + AMOUNT + ")+)(?:ago)?");
    private static final Map<Character, Long> UNIT_MS =
            Map.of('s', 1_000L, 'm', 60_000L, 'h', 3_600_000L, 'd', 86_400_000L, 'w', 604_800_000L);
    private static final Pattern CALENDAR = Pattern.compile("(?i)(?<day>\\d{4}[-/]\\d\\d[-/]\\d\\d|today|yesterday)?"
            + "(?:(?:^|,? (?:at )?|[T_])(?<hour>\\d\\d?)(?=:| ?[ap]m)"
            + "(?::(?<minute>\\d\\d)(?::(?<second>\\d\\d)(?:[.,](?<fraction>\\d{1,9}))?)?)?(?: ?(?<half>[ap])m\\b)?)?"
            + " ?(?<zone>Z|UTC|GMT|(?:UTC|GMT)?[+-][\\d:]{1,5}|[a-z]+/[\\w/+-]+)?");

    private Times() {}

    /**
     * Epoch milliseconds; empty if the text is no time.
     *
     * @param local the zone of a time that names none
     */
    public static OptionalLong parse(String typed, long nowMs, ZoneId local) {
        String text = typed.strip().replaceAll("\\s+", " ");
        if (text.length() > LENGTH_MAX) {
            return OptionalLong.empty();
        } else if (text.equalsIgnoreCase("now")) {
            return OptionalLong.of(nowMs);
        } else if (text.matches("@?(\\d{10}|\\d{13})")) {
            String digits = text.replace("@", "");
            return OptionalLong.of(Long.parseLong(digits) * (digits.length() == 10 ? 1_000 : 1));
        }
        Matcher age = AGE.matcher(text.toLowerCase(Locale.ROOT));
        if (age.matches()) {
            return OptionalLong.of(nowMs
                    - AMOUNT.matcher(age.group(1))
                            .results()
                            .mapToLong(part ->
                                    Math.round((part.group(1).startsWith("a") ? 1 : Double.parseDouble(part.group(1)))
                                            * UNIT_MS.get(part.group(2).charAt(0))))
                            .sum());
        }
        Matcher match = CALENDAR.matcher(text);
        try {
            // After a date alone, an offset is more likely a time of day behind a dash.
            return match.matches()
                            && (match.group("hour") != null
                                    || (match.group("day") != null
                                            && !String.valueOf(match.group("zone"))
                                                    .startsWith("-")))
                    ? OptionalLong.of(onCalendar(match, nowMs, local))
                    : OptionalLong.empty();
        } catch (DateTimeException e) {
            return OptionalLong.empty();
        }
    }

    private static long onCalendar(Matcher match, long nowMs, ZoneId local) {
        String named = match.group("zone");
        ZoneId zone = named == null ? local : ZoneId.of(named.contains("/") ? named : named.toUpperCase(Locale.ROOT));
        LocalDate today = LocalDate.ofInstant(Instant.ofEpochMilli(nowMs), zone);
        String day = Objects.requireNonNullElse(match.group("day"), "today").toLowerCase(Locale.ROOT);
        LocalDate date =
                switch (day) {
                    case "today" -> today;
                    case "yesterday" -> today.minusDays(1);
                    default -> LocalDate.parse(day.replace('/', '-'));
                };
        int hour = number(match, "hour");
        if (match.group("half") != null) {
            hour = ChronoField.CLOCK_HOUR_OF_AMPM.checkValidIntValue(hour) % 12
                    + (match.group("half").equalsIgnoreCase("p") ? 12 : 0);
        }
        LocalDateTime time = date.atTime(hour, number(match, "minute"), number(match, "second"));
        ZoneOffset offset = zone.getRules().getValidOffsets(time).stream()
                .findFirst()
                .orElseGet(() -> zone.getRules().getTransition(time).getOffsetAfter());
        String fraction = Objects.requireNonNullElse(match.group("fraction"), "") + "000";
        return time.toInstant(offset).toEpochMilli() + Integer.parseInt(fraction.substring(0, 3));
    }

    private static int number(Matcher match, String group) {
        return match.group(group) == null ? 0 : Integer.parseInt(match.group(group));
    }

    /** With milliseconds, so that a point's time selects that point. */
    public static String format(long timeMs) {
        return UTC.format(Instant.ofEpochMilli(timeMs));
    }

    public static String duration(long ms) {
        long minutes = ms / 60_000;
        if (minutes < 2) {
            return String.format(Locale.ROOT, ms < 10_000 ? "%.1f s" : "%.0f s", ms / 1_000.0);
        }
        long hours = minutes / 60;
        return hours < 2
                ? minutes + " min"
                : hours < 48 ? hours + " h " + minutes % 60 + " min" : hours / 24 + " d " + hours % 24 + " h";
    }
}
