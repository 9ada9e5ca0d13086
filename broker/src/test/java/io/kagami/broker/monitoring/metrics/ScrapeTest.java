package io.kagami.broker.monitoring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.MultiCollector;
import java.util.List;
import org.junit.jupiter.api.Test;

class ScrapeTest {
    static List<String> lines(Samples samples) {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        registry.getPrometheusRegistry().register((MultiCollector) samples::snapshots);
        return registry.scrape().lines().toList();
    }

    private static String helpLine(String family) {
        return "# HELP " + family + " " + MetricCatalogue.help(family);
    }

    @Test
    void metersAndSamplesHaveTheirHelpAndType() {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        try (Scrape scrape = new Scrape(registry)) {
            new Meters(registry);

            assertThat(scrape.text().lines())
                    .containsOnlyOnce(
                            helpLine("kagami_connections"),
                            helpLine("kagami_sent_bytes_total"),
                            helpLine("kagami_build_info"),
                            "# TYPE kagami_build_info gauge");
        }
    }

    @Test
    void aSeriesThatIsAddedTwiceDoesNotFailTheScrape() {
        Samples samples = new Samples();
        samples.add("kagami_bucket_read_bytes_total", 1);
        samples.add("kagami_bucket_read_bytes_total", 2);

        assertThat(lines(samples))
                .containsSequence(
                        helpLine("kagami_bucket_read_bytes_total"),
                        "# TYPE kagami_bucket_read_bytes_total counter",
                        "kagami_bucket_read_bytes_total 2.0");
    }
}
