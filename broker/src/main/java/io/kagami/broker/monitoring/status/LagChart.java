package io.kagami.broker.monitoring.status;

import io.kagami.broker.monitoring.status.LagHistory.Sample;
import java.util.List;

/**
 * The lag history as SVG paths. Unknown lag leaves a gap.
 *
 * @param spanMs the time from the left edge to the right edge, which is now
 * @param top the lag at the upper edge
 * @param exact the line through the samples that cover every partition
 * @param lowerBound the line through the other samples
 * @param area below both lines
 */
record LagChart(long spanMs, long top, String exact, String lowerBound, String area) {
    static final int WIDTH = 1000;
    static final int HEIGHT = 200;

    private static final long MINUTE_MS = 60_000;

    /** Samples that are further apart are not connected. */
    private static final long GAP_MS = StatusPage.SAMPLE_INTERVAL_MS * 3 / 2;

    static LagChart of(List<Sample> history, long nowMs) {
        List<Sample> samples = history.stream()
                .filter(sample -> nowMs - sample.atMs() <= LagHistory.SPAN_MS)
                .toList();
        long ageMs = samples.isEmpty() ? 0 : nowMs - samples.get(0).atMs();
        long spanMs = Math.max(1, (ageMs + MINUTE_MS - 1) / MINUTE_MS) * MINUTE_MS;
        long top = roundUp(
                samples.stream().mapToLong(each -> each.lag().value()).max().orElse(0));
        StringBuilder exact = new StringBuilder();
        StringBuilder lowerBound = new StringBuilder();
        StringBuilder area = new StringBuilder();
        Sample previous = null;
        for (Sample sample : samples) {
            if (sample.lag().hasValue()) {
                Sample from = previous != null && sample.atMs() - previous.atMs() <= GAP_MS ? previous : sample;
                long fromX = WIDTH - (nowMs - from.atMs()) * WIDTH / spanMs;
                long toX = WIDTH - (nowMs - sample.atMs()) * WIDTH / spanMs;
                String line = "M" + fromX + " " + y(from, top) + "L" + toX + " " + y(sample, top);
                (from.lag().unknown() + sample.lag().unknown() == 0 ? exact : lowerBound).append(line);
                area.append(line).append("V" + HEIGHT + "H").append(fromX).append('Z');
            }
            previous = sample.lag().hasValue() ? sample : null;
        }
        return new LagChart(spanMs, top, exact.toString(), lowerBound.toString(), area.toString());
    }

    private static long y(Sample sample, long top) {
        return HEIGHT - Math.round((double) sample.lag().value() / top * HEIGHT);
    }

    /** The next number with one significant digit, and at least 10. */
    private static long roundUp(long value) {
        long unit = 10;
        while (value / unit >= 10) {
            unit *= 10;
        }
        return Math.max(Math.max(10, value), (long) (Math.ceil((double) value / unit) * unit));
    }
}
