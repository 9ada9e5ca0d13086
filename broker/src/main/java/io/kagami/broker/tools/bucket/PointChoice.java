package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointTimes;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.protocol.Printable;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.platform.Platform;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * The point that {@code --at} selects.
 *
 * @param lastComplete if the point is not acceptable, the newest complete one before it
 */
record PointChoice(Point point, Optional<PointKey> lastComplete) {

    private static final String PINS = "pins/";

    /**
     * Prints the choice. For a time, it is the newest acceptable point that is not later. If that lies far back, it is the newest readable one.
     *
     * @param at a time, the name of a pin, or the key of a point; null for the newest
     */
    static PointChoice of(BucketSession session, String at, Predicate<Point> acceptable) throws BucketException {
        long nowMs = Platform.current().wallClock().millis();
        boolean newest = isNewest(at);
        OptionalLong time = newest ? OptionalLong.of(Long.MAX_VALUE) : Times.parse(at, nowMs, ZoneId.systemDefault());
        Optional<PointChoice> named = at == null ? Optional.empty() : named(session, at);
        if (named.isPresent() == time.isPresent()) {
            throw CommandRefused.usage("--at " + Printable.of(at)
                    + (named.isPresent()
                            ? " is both a time and a pin. Write " + PINS + at
                                    + " for the pin, or the time in another form."
                            : " is neither a time, a pin nor a point. Times look like " + Times.EXAMPLES + "."));
        }
        PointChoice choice = named.isPresent()
                ? named.get()
                : newestOf(session, newest ? session.history() : until(session, time.getAsLong(), nowMs), acceptable);
        if (!choice.point.metadata().hasRemaining()) {
            throw new CommandRefused(
                    "That pin keeps only records, and no point of a cluster. The list command shows the points.");
        }
        PointKey key = choice.point.key();
        if (!key.prefix().startsWith(Objects.requireNonNullElse(session.options().cluster, ""))) {
            throw new CommandRefused(
                    "That point belongs to the cluster " + Printable.of(key.prefix()) + ". Correct --cluster or --at.");
        }
        boolean timed = !newest && time.isPresent();
        session.out()
                .println("Point " + Times.format(key.timeMs()) + ", "
                        + Times.duration(Math.max(0, (timed ? time.getAsLong() : nowMs) - key.timeMs()))
                        + (timed ? " before the requested " + Times.format(time.getAsLong()) : " ago") + "\n  "
                        + Printable.of(key.path()));
        if (timed && time.getAsLong() - key.timeMs() > PointTimes.FALLBACK_MS) {
            session.err().println("Warning: the bucket has no usable point between those two times.");
        }
        return choice;
    }

    static boolean isNewest(String at) {
        return at == null || at.equalsIgnoreCase("latest");
    }

    private static Optional<PointChoice> named(BucketSession session, String at) throws BucketException {
        Optional<PointKey> key = PointKey.parse(at);
        if (key.isPresent()) {
            return Optional.of(new PointChoice(session.points().read(key.get()), Optional.empty()));
        }
        String pin = at.startsWith(PINS) ? at.substring(PINS.length()) : at;
        try {
            return Points.PIN_NAME.matcher(pin).matches()
                    ? Optional.of(new PointChoice(session.points().pinned(pin), Optional.empty()))
                    : Optional.empty();
        } catch (BucketException e) {
            if (e.kind() != BucketException.Kind.MISSING) {
                throw e;
            }
            return Optional.empty();
        }
    }

    private static List<PointKey> until(BucketSession session, long timeMs, long nowMs) throws BucketException {
        List<PointKey> history = session.history();
        if (timeMs > PointTimes.latestMs(history, nowMs)) {
            throw CommandRefused.usage(
                    "--at means " + Times.format(timeMs) + ", which is in the future. Add the day or the zone, as in"
                            + " 'yesterday 14:30 UTC'. This machine's zone is " + ZoneId.systemDefault() + ".");
        }
        PointTimes times = PointTimes.until(history, timeMs, nowMs);
        if (times.earlier().isEmpty()) {
            throw new CommandRefused(
                    "There is no point at or before " + Times.format(timeMs) + ". The history begins at "
                            + Times.format(history.get(0).timeMs()) + ". Choose a later time, or the name of a pin.");
        }
        if (times.ignoresPoints()) {
            session.err().println("Warning: ignoring earlier points whose times come from a clock that was ahead.");
        }
        return times.earlier();
    }

    private static PointChoice newestOf(BucketSession session, List<PointKey> keys, Predicate<Point> acceptable)
            throws BucketException {
        long newestMs = keys.get(keys.size() - 1).timeMs();
        Point readable = null;
        int index = keys.size() - 1;
        for (; index >= 0 && Math.abs(newestMs - keys.get(index).timeMs()) <= PointTimes.FALLBACK_MS; index--) {
            try {
                Point point = session.points().read(keys.get(index));
                if (acceptable.test(point)) {
                    if (readable != null) {
                        session.out().println("The newer points up to " + Times.format(newestMs) + " are incomplete.");
                    }
                    return new PointChoice(point, Optional.empty());
                }
                readable = readable == null ? point : readable;
            } catch (BucketException e) {
                e.requireLoss();
                session.err().println("Skipping a point: " + e.getMessage());
            }
        }
        if (readable == null) {
            throw new CommandRefused(
                    "No point near " + Times.format(newestMs) + " is readable. Choose an earlier one with --at.");
        }
        return new PointChoice(
                readable,
                keys.subList(0, index + 1).stream().filter(PointKey::complete).reduce((older, newer) -> newer));
    }
}
