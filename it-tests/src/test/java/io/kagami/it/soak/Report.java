package io.kagami.it.soak;

import io.kagami.it.soak.Sampler.Measure;
import io.kagami.it.soak.Sampler.Sample;
import io.kagami.it.support.Checkout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Formatter;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/** Writes the files of a run. */
final class Report {
    private static final List<String> COLOURS = List.of("#0072b2", "#e69f00", "#009e73");
    private static final int WIDTH = 900;
    private static final int HEIGHT = 140;
    private static final int MARGIN = 60;
    private static final int TICKS = 4;

    /** Null for the directory of all tests. */
    private static volatile Path dir;

    private Report() {}

    static void writeTo(Path directory) {
        dir = directory;
    }

    static void say(String text) {
        String line = "%tT.%<tL %s%n".formatted(System.currentTimeMillis(), text);
        System.out.print(line);
        append("soak.log", line);
    }

    static void append(String file, String text) {
        try {
            Files.writeString(
                    Objects.requireNonNullElseGet(dir, Checkout::scratch).resolve(file),
                    text,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot write " + file, e);
        }
    }

    /** Returns an SVG image with one plot for each measure. Large dots are the samples after an episode. */
    static String plots(List<Sample> samples) {
        long seconds = samples.stream().mapToLong(Sample::second).reduce(1, Math::max);
        List<Measure> measures =
                samples.stream().map(Sample::measure).distinct().sorted().toList();
        Formatter svg = new Formatter(Locale.ROOT);
        svg.format(
                "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' font-family='sans-serif' font-size='12'>%n",
                WIDTH + 2 * MARGIN, measures.size() * (HEIGHT + MARGIN) + MARGIN);
        svg.format("<rect width='100%%' height='100%%' fill='white'/>%n");
        for (int node = 1; node <= samples.stream().mapToInt(Sample::node).max().orElse(0); node++) {
            svg.format(
                    "<text x='%d' y='20' fill='%s'>node %d%s</text>%n",
                    200 * node, COLOURS.get(node - 1), node, node == Faults.SURVIVOR ? ", never killed" : "");
        }
        int bottom = 0;
        for (Measure measure : measures) {
            bottom += HEIGHT + MARGIN;
            svg.format(
                    "<g transform='translate(%d %d)'><text y='%d'>%s</text>%n", MARGIN, bottom, -HEIGHT - 10, measure);
            plot(
                    svg,
                    samples.stream()
                            .filter(sample -> sample.measure() == measure)
                            .toList(),
                    seconds);
            svg.format("</g>%n");
        }
        return svg.format("</svg>%n").toString();
    }

    private static void plot(Formatter svg, List<Sample> series, long seconds) {
        double top =
                TICKS * Math.ceil(series.stream().mapToDouble(Sample::value).reduce(1, Math::max) / TICKS);
        for (int tick = 0; tick <= TICKS; tick++) {
            int y = -HEIGHT * tick / TICKS;
            svg.format(
                    "<path d='M0 %dh%d' stroke='#ddd'/><text x='-6' y='%d' text-anchor='end'>%.0f</text>%n",
                    y, WIDTH, y + 4, top * tick / TICKS);
            svg.format(
                    "<text x='%d' y='18' text-anchor='middle'>%.1f min</text>%n",
                    WIDTH * tick / TICKS, seconds / 60.0 * tick / TICKS);
        }
        for (Sample sample : series) {
            svg.format(
                    "<circle cx='%d' cy='%.1f' r='%s' fill='%s'/>%n",
                    WIDTH * sample.second() / seconds,
                    -HEIGHT * sample.value() / top,
                    sample.moment().isEmpty() ? "1.2" : "3",
                    COLOURS.get(sample.node() - 1));
        }
    }
}
