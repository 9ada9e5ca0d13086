package io.kagami.it.soak;

import io.kagami.it.soak.Findings.Kind;
import io.kagami.it.soak.Sampler.Measure;
import io.kagami.it.soak.Sampler.Sample;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Compares the samples after the last run of each episode with those after its last run in the first half. */
final class Growth {
    private static final double PERCENT_MAX = 10;
    /** A run of this length must have enough rounds for a comparison. */
    private static final Duration REQUIRED_FROM = Duration.ofHours(1);

    private Growth() {}

    /** Returns the growth in percent, by node and measure. Only the survivor is judged, because the others' values depend on their last restart. */
    static Map<String, Double> judge(List<Sample> samples, Findings findings) {
        long seconds = samples.stream().mapToLong(Sample::second).max().orElse(0);
        Map<String, Double> percents = new TreeMap<>();
        samples.stream()
                .filter(sample -> !sample.moment().isEmpty())
                .collect(Collectors.groupingBy(sample -> "node" + sample.node() + "." + sample.measure()))
                .forEach((name, series) -> percent(series, seconds / 2).ifPresent(percent -> {
                    percents.put(name, Math.round(percent * 10) / 10.0);
                    Sample any = series.get(0);
                    if (any.node() == Faults.SURVIVOR && any.measure() != Measure.RSS_MIB && percent > PERCENT_MAX) {
                        findings.add(Kind.GROWTH, name + " has grown by " + percents.get(name) + "%");
                    }
                }));
        if (percents.isEmpty() && seconds >= REQUIRED_FROM.toSeconds()) {
            findings.add(Kind.IDLE, "The run has too few rounds to judge growth");
        }
        return percents;
    }

    private static OptionalDouble percent(List<Sample> series, long middle) {
        double before = 0;
        double after = 0;
        for (List<Sample> rounds :
                series.stream().collect(Collectors.groupingBy(Sample::moment)).values()) {
            int early = (int)
                    rounds.stream().filter(sample -> sample.second() <= middle).count();
            // The first round is no baseline, because some features are still unused then.
            if (early > 1 && early < rounds.size()) {
                before += rounds.get(early - 1).value();
                after += rounds.get(rounds.size() - 1).value();
            }
        }
        return before == 0 ? OptionalDouble.empty() : OptionalDouble.of(100 * (after - before) / before);
    }
}
