package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.command.Times;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;

/** Prints a subcommand's result as text, or with {@code --json} as one object. */
record Report(boolean json) {
    private static final int GAP_INTERVALS = 4;

    /** With JSON, the session's other output moves to standard error. Returns the stream for the result. */
    PrintStream open(BucketSession session) {
        PrintStream out = session.out();
        if (json) {
            session.moveOutputToErr();
        }
        return out;
    }

    void print(PrintStream out, Record object, List<String> lines) {
        (json ? List.of(JsonText.write(object)) : lines).forEach(out::println);
    }

    record PointJson(String key, long timeMs, boolean complete) {}

    static PointJson json(PointKey point) {
        return new PointJson(point.path(), point.timeMs(), point.complete());
    }

    /** Groups consecutive points that belong together. */
    static List<List<PointKey>> runs(Collection<PointKey> points, BiPredicate<PointKey, PointKey> together) {
        List<List<PointKey>> runs = new ArrayList<>();
        PointKey previous = null;
        for (PointKey point : points) {
            if (previous == null || !together.test(previous, point)) {
                runs.add(new ArrayList<>());
            }
            runs.get(runs.size() - 1).add(point);
            previous = point;
        }
        return runs;
    }

    /** Whether two of these points belong to one period. */
    static BiPredicate<PointKey, PointKey> gapless(List<PointKey> points, long defaultIntervalMs) {
        long gapMs = GAP_INTERVALS * intervalMs(points, defaultIntervalMs);
        return (older, newer) -> Math.abs(newer.timeMs() - older.timeMs()) <= gapMs;
    }

    static String span(List<PointKey> run) {
        return "  " + Times.format(run.get(0).timeMs())
                + (run.size() == 1
                        ? ""
                        : " to " + Times.format(run.get(run.size() - 1).timeMs())) + "  " + count(run.size(), "point");
    }

    static String count(long number, String noun) {
        return String.format(Locale.ROOT, "%,d %s%s", number, noun, number == 1 ? "" : "s");
    }

    /** The median time after a complete point; incomplete rounds are repeated sooner. */
    static long intervalMs(List<PointKey> points, long defaultMs) {
        long[] gaps = IntStream.range(1, points.size())
                .filter(i -> points.get(i - 1).complete())
                .mapToLong(i -> points.get(i).timeMs() - points.get(i - 1).timeMs())
                .filter(gap -> gap > 0)
                .sorted()
                .toArray();
        return gaps.length < 3 ? defaultMs : gaps[gaps.length / 2];
    }
}
