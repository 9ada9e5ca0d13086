package io.kagami.it.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.monitoring.metrics.MetricCatalogue;
import io.kagami.it.docs.GeneratedPage;
import io.kagami.it.support.Checkout;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The metric catalogue agrees with the sources, the manual, the alert rules and the dashboard. */
class MonitoringFilesTest {
    private static final String FURTHER = "## Further metrics";

    private static List<String> matches(String text, String pattern) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static String read(String file) {
        return Checkout.read(Checkout.root().resolve(file));
    }

    /** The page keeps its order and labels. A new metric gets a row after the one that precedes it in the catalogue, unless the last section names it. */
    @Test
    void theMetricsPageIsCurrent() throws IOException {
        String catalogue = read("broker/src/main/resources/io/kagami/broker/monitoring/metrics/metric-help.properties");
        Properties help = new Properties();
        help.load(new StringReader(catalogue));
        GeneratedPage.assertCurrent("docs/reference/metrics.md", page -> {
            List<String> lines = new ArrayList<>(page.lines().toList());
            lines.removeIf(line -> !metricOf(line).isEmpty() && !help.containsKey(metricOf(line)));
            List<String> listed = new ArrayList<>(
                    lines.stream().map(MonitoringFilesTest::metricOf).toList());
            int previous = lines.indexOf("|---|---|");
            List<String> explained = new ArrayList<>(matches(catalogue, "(?m)^(kagami_\\w+)="));
            explained.removeAll(furtherMetrics(page));
            for (String name : explained) {
                if (!listed.contains(name)) {
                    listed.add(previous + 1, name);
                    lines.add(previous + 1, "| `" + name + "` | |");
                }
                previous = listed.indexOf(name);
                String row = lines.get(previous);
                lines.set(previous, row.substring(0, row.indexOf(" | ")) + " | " + help.getProperty(name) + " |");
            }
            return String.join("\n", lines) + "\n";
        });
    }

    /** Empty if the line is not the row of a metric. */
    private static String metricOf(String line) {
        return String.join("", matches(line, "^\\| `(kagami_\\w+)"));
    }

    /** Those that the page only names. */
    private static List<String> furtherMetrics(String page) {
        return matches(page.substring(page.indexOf(FURTHER)), "`(kagami_\\w+)");
    }

    @Test
    void theManualListsEveryMetricOnce() {
        String page = read("docs/reference/metrics.md");
        assertThat(Stream.concat(matches(page, "(?m)^\\| `(kagami_\\w+)").stream(), furtherMetrics(page).stream()))
                .containsExactlyInAnyOrderElementsOf(MetricCatalogue.names());
    }

    /** A scrape alone would miss the meters that appear with their first event. */
    @Test
    void everyMetricNameInTheSourcesHasAHelpText() {
        List<String> names = Checkout.files(".java").stream()
                .filter(file -> Checkout.name(file).contains("/src/main/"))
                .map(Checkout::read)
                .filter(source -> source.contains("import io.micrometer.") || source.contains("Samples samples"))
                .flatMap(source -> matches(source, "\"(kagami[._][a-z._]*[a-z])\"").stream())
                .filter(name -> !name.equals("kagami.ports"))
                .map(name -> name.replace('.', '_'))
                .toList();
        assertThat(names)
                .hasSizeGreaterThan(40)
                .allSatisfy(name -> assertThat(MetricCatalogue.names())
                        .as("the help text of %s in metric-help.properties", name)
                        .anyMatch(known -> known.matches(name + "(_bytes|_seconds|_percent)?(_total)?")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"docker/alerts.yml", "docker/grafana/dashboards/kagami.json"})
    void queriesUseOnlyMetricsThatExist(String file) {
        assertThat(matches(read(file), "\\b(kagami_\\w+?)(?:_bucket|_count|_sum)?\\b"))
                .isNotEmpty()
                .isSubsetOf(MetricCatalogue.names());
    }
}
