package io.kagami.it.soak;

import io.kagami.it.soak.Findings.Kind;
import io.kagami.it.soak.Sampler.Measure;
import io.kagami.it.soak.Sampler.Sample;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Judges the samples after the episodes. Medians keep a single episode or a recent restart from deciding. */
final class Growth {
    private static final double PERCENT_MAX = 10;
    /** For RSS, which follows the collector's sizing, and for nodes whose values depend on their last restart. */
    private static final double NOISY_PERCENT_MAX = 25;
    /** The nodes have the same replicas, but only one leads the quorum or coordinates a mirror. */
    private static final double OVER_SURVIVOR_PERCENT_MAX = 50;

    private static final int SAMPLES_PER_HALF_MIN = 3;
    /** A run of this length must have enough episodes for a comparison. */
    private static final Duration REQUIRED_FROM = Duration.ofHours(1);

    private Growth() {}

    /** Compares the two halves of the run after its first round. Returns the growth in percent, by node and measure. */
    static Map<String, Double> judge(List<Sample> samples, Findings findings) {
        Map<String, Double> percents = new TreeMap<>();
        series(samples).forEach((name, series) -> {
            // The first round is no baseline, because some features are still unused then.
            int round = (int) series.stream().map(Sample::moment).distinct().count();
            int half = (series.size() - round) / 2;
            if (half >= SAMPLES_PER_HALF_MIN) {
                double percent = percent(series.subList(round, round + half), last(series, half));
                percents.put(name, percent);
                Sample any = series.get(0);
                boolean noisy = any.node() != Faults.SURVIVOR || any.measure() == Measure.RSS_MIB;
                if (percent > (noisy ? NOISY_PERCENT_MAX : PERCENT_MAX)) {
                    findings.add(Kind.GROWTH, name + " has grown by " + percent + "%");
                }
            }
        });
        if (percents.isEmpty() && samples.stream().anyMatch(sample -> sample.second() >= REQUIRED_FROM.toSeconds())) {
            findings.add(Kind.IDLE, "The run has too few episodes to judge growth");
        }
        return percents;
    }

    /**
     * Compares the other nodes with the survivor in the second half of the run, because restarts hide a leak that only a restart causes.
     * Returns their excess in percent, by node and measure.
     */
    static Map<String, Double> judgeRestarted(List<Sample> samples, Findings findings) {
        Map<String, Double> percents = new TreeMap<>();
        Map<String, List<Sample>> all = series(samples);
        all.forEach((name, series) -> {
            Sample any = series.get(0);
            int half = series.size() / 2;
            // The bucket's pools run mostly on one node.
            if (any.node() != Faults.SURVIVOR && any.measure() != Measure.THREADS && half >= SAMPLES_PER_HALF_MIN) {
                double percent = percent(last(all.get(name(Faults.SURVIVOR, any.measure())), half), last(series, half));
                percents.put(name, percent);
                if (percent > OVER_SURVIVOR_PERCENT_MAX) {
                    findings.add(Kind.GROWTH, name + " exceeds that of the survivor by " + percent + "%");
                }
            }
        });
        return percents;
    }

    private static Map<String, List<Sample>> series(List<Sample> samples) {
        return samples.stream()
                .filter(sample -> !sample.moment().isEmpty())
                .collect(Collectors.groupingBy(sample -> name(sample.node(), sample.measure())));
    }

    static String name(int node, Measure measure) {
        return "node" + node + "." + measure;
    }

    private static List<Sample> last(List<Sample> series, int count) {
        return series.subList(series.size() - count, series.size());
    }

    private static double percent(List<Sample> base, List<Sample> other) {
        return Math.round(1000 * (level(other) / level(base) - 1)) / 10.0;
    }

    /** The median. A restart opens every log, and the idle ones stay open for two minutes, so the files of such a node count at their minimum. */
    private static double level(List<Sample> series) {
        double[] values = series.stream().mapToDouble(Sample::value).sorted().toArray();
        Sample any = series.get(0);
        return any.measure() == Measure.OPEN_FILES && any.node() != Faults.SURVIVOR
                ? values[0]
                : (values[(values.length - 1) / 2] + values[values.length / 2]) / 2;
    }
}
