package io.kagami.it.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metrics.MetricCatalogue;
import io.kagami.it.support.Checkout;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The metric catalogue agrees with the sources, the manual, the alert rules and the dashboard. */
class MonitoringFilesTest {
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

    @Test
    void theManualListsEveryMetricAndEveryAlertOnce() {
        assertThat(matches(read("docs/reference/metrics.md"), "(?m)^\\| `(kagami_\\w+)"))
                .containsExactlyInAnyOrderElementsOf(MetricCatalogue.names());
        assertThat(matches(read("docs/operate/monitor.md"), "(?m)^\\| `(Kagami\\w+)"))
                .isNotEmpty()
                .containsExactlyElementsOf(matches(read("docker/alerts.yml"), "- alert: (\\w+)"));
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
        assertThat(names).hasSizeGreaterThan(40).allSatisfy(name -> assertThat(MetricCatalogue.names())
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
