package io.kagami.broker.monitoring.metrics;

import io.kagami.protocol.LongNames;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.HashMap;
import java.util.Map;

/** The samples of one scrape whose label values are not known in advance. Not thread-safe. */
final class Samples {
    /** Each family has its own limit, so that one with many series displaces no other. */
    static final int FAMILY_BYTES_MAX = 8 << 20;

    private static final String OMITTED = "kagami_metrics_omitted_series";
    private static final String COUNTER = "_total";

    /** The value and the punctuation of a line. */
    private static final int LINE_BYTES = 24;

    private static final class Family {
        private final Map<Labels, Double> series = new HashMap<>();
        private long bytes;
    }

    private final Map<String, Family> families = new HashMap<>();
    private long omitted;

    /**
     * Counts the sample as omitted if its family is full.
     *
     * @param labels names and values in turn; the caller shortens values that a client has chosen
     */
    void add(String name, double value, String... labels) {
        Family family = families.computeIfAbsent(name, _ -> new Family());
        if (family.bytes >= FAMILY_BYTES_MAX) {
            omitted++;
            return;
        }
        family.series.put(Labels.of(labels), value);
        family.bytes += name.length() + LINE_BYTES + LongNames.bytes(String.join("", labels));
    }

    MetricSnapshots snapshots() {
        MetricSnapshots.Builder all = MetricSnapshots.builder();
        families.forEach((name, family) -> all.metricSnapshot(snapshot(name, family.series)));
        return all.metricSnapshot(snapshot(OMITTED, Map.of(Labels.EMPTY, (double) omitted)))
                .build();
    }

    private static MetricSnapshot snapshot(String name, Map<Labels, Double> series) {
        String help = MetricCatalogue.help(name);
        if (name.endsWith(COUNTER)) {
            CounterSnapshot.Builder counter = CounterSnapshot.builder()
                    .name(name.substring(0, name.length() - COUNTER.length()))
                    .help(help);
            series.forEach((labels, value) -> counter.dataPoint(new CounterDataPointSnapshot(value, labels, null, 0)));
            return counter.build();
        }
        GaugeSnapshot.Builder gauge = GaugeSnapshot.builder().name(name).help(help);
        series.forEach((labels, value) -> gauge.dataPoint(new GaugeDataPointSnapshot(value, labels, null)));
        return gauge.build();
    }
}
