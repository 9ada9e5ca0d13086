package io.kagami.it.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Ports;
import io.kagami.it.support.TestDirs;
import io.kagami.protocol.JsonText;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Assumptions;

/** A Prometheus server. The factories give it the files of {@code docker/}, changed only in their addresses, paths and durations. */
final class PrometheusProcess implements AutoCloseable {
    private static final String ALERTS = "/etc/prometheus/alerts.yml";
    private static final Pattern MINUTES = Pattern.compile("(?<=for: |\\[)(\\d+)m\\b");
    private static final Pattern AGE_LIMIT = Pattern.compile("(kagami_mirror_\\w+_age_seconds\\)? > )(\\d+)");

    private final int port = Ports.free();
    private final HttpClient http = HttpClient.newHttpClient();
    private final Process process;

    /** Skips the calling test without Prometheus. */
    static void assumeInstalled(String subject) {
        boolean installed = Cli.works("prometheus", "--version") && Cli.works("promtool", "--version");
        String missing = "prometheus is not installed; .ci/run -Pfull installs it";
        if (!installed) {
            Announce.skipped(subject, missing);
        }
        Assumptions.assumeTrue(installed, missing);
    }

    /** Every alert that waits at all fires after 4 seconds. */
    static PrometheusProcess impatient(List<String> targets) throws IOException {
        return shipped(targets, "2s", rules -> rules.replaceAll("for: \\d+m", "for: 4s"));
    }

    /** Runs ten times as fast: the scrape interval, the waits, the ranges and the limits on the ages of a mirror all shrink alike. */
    static PrometheusProcess tenfold(List<String> targets) throws IOException {
        return shipped(targets, "1s", rules -> {
            String scaled = MINUTES.matcher(rules).replaceAll(minutes -> Integer.parseInt(minutes.group(1)) * 6 + "s");
            return AGE_LIMIT.matcher(scaled).replaceAll(seconds -> "$1" + Integer.parseInt(seconds.group(2)) / 10);
        });
    }

    /** The address of a node's metrics listener. */
    static String target(KagamiProcess node) {
        return Checkout.read(node.data().resolve("kagami.ports"))
                .lines()
                .filter(line -> line.startsWith("METRICS="))
                .map(line -> line.substring("METRICS=".length()))
                .findFirst()
                .orElseThrow();
    }

    /** @param targets the metrics listeners of three nodes */
    private static PrometheusProcess shipped(List<String> targets, String interval, UnaryOperator<String> durations)
            throws IOException {
        Path docker = Checkout.root().resolve("docker");
        String config =
                Checkout.read(docker.resolve("prometheus.yml")).replace("_interval: 10s", "_interval: " + interval);
        for (int i = 0; i < targets.size(); i++) {
            config = config.replace("kagami" + (i + 1) + ":9464", targets.get(i));
        }
        assertThat(config).contains(targets);
        return new PrometheusProcess(config, durations.apply(Checkout.read(docker.resolve("alerts.yml"))));
    }

    /** @param template a configuration that loads the alerts from {@link #ALERTS} */
    PrometheusProcess(String template, String alerts) throws IOException {
        assertThat(template).contains(ALERTS);
        Path dir = TestDirs.fresh("prometheus").toAbsolutePath();
        Path rules = Files.writeString(dir.resolve("alerts.yml"), alerts);
        String config = template.replace(ALERTS, rules.toString());
        process = new ProcessBuilder(
                        "prometheus",
                        "--config.file=" + Files.writeString(dir.resolve("prometheus.yml"), config),
                        "--storage.tsdb.path=" + dir.resolve("data"),
                        "--web.listen-address=127.0.0.1:" + port)
                .redirectErrorStream(true)
                .redirectOutput(dir.resolve("prometheus.log").toFile())
                .start();
    }

    /** The values of an instant query. Fails with an AssertionError while the server is starting. */
    List<Double> query(String expression) throws InterruptedException {
        Object response = get("query?query=" + URLEncoder.encode(expression, StandardCharsets.UTF_8));
        return list(response, "data", "result").stream()
                .map(series ->
                        Double.valueOf(list(series, "value").get(1).toString().replace("Inf", "Infinity")))
                .toList();
    }

    /** The alerts in a state, each as {@code name: summary}. */
    List<String> alerts(String state) throws InterruptedException {
        return list(get("alerts"), "data", "alerts").stream()
                .filter(alert -> at(alert, "state").equals(state))
                .map(alert -> at(alert, "labels", "alertname") + ": " + at(alert, "annotations", "summary"))
                .toList();
    }

    /** One label of each series of an instant query. */
    List<String> labels(String expression, String label) throws InterruptedException {
        Object response = get("query?query=" + URLEncoder.encode(expression, StandardCharsets.UTF_8));
        return list(response, "data", "result").stream()
                .map(series -> at(series, "metric", label).toString())
                .toList();
    }

    /** The queries of all panels of the dashboard, with its variables replaced. */
    static List<String> dashboardQueries() {
        Object dashboard =
                JsonText.read(Checkout.read(Checkout.root().resolve("docker/grafana/dashboards/kagami.json")));
        return list(dashboard, "panels").stream()
                .filter(panel -> !at(panel, "type").equals("row"))
                .flatMap(panel -> list(panel, "targets").stream())
                .map(target -> at(target, "expr")
                        .toString()
                        .replace("$job", "kagami")
                        .replace("$mirror", ".*")
                        .replace("$__rate_interval", "1m"))
                .toList();
    }

    private static Object at(Object json, String... path) {
        Object value = json;
        for (String key : path) {
            value = ((Map<?, ?>) value).get(key);
        }
        return value;
    }

    private static List<?> list(Object json, String... path) {
        return (List<?>) at(json, path);
    }

    private Object get(String path) throws InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/v1/" + path))
                .timeout(Duration.ofSeconds(30))
                .build();
        HttpResponse<String> response;
        try {
            response = http.send(request, HttpResponse.BodyHandlers.ofString());
        } catch (IOException e) {
            throw new AssertionError("Prometheus does not respond", e);
        }
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return JsonText.read(response.body());
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
