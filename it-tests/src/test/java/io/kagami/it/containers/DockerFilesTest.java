package io.kagami.it.containers;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.it.support.Checkout;
import io.kagami.protocol.BuildInfo;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The container files agree with each other and with the broker; no image is built here. */
class DockerFilesTest {
    private static final Path DOCKER = Checkout.root().resolve("docker");

    private static List<String> matches(String file, String pattern) {
        return Pattern.compile(pattern, Pattern.MULTILINE)
                .matcher(Checkout.read(DOCKER.resolve(file)))
                .results()
                .map((MatchResult match) -> match.group(1))
                .toList();
    }

    @Test
    void theBrokerTakesItsConfiguration() {
        BrokerConfig config = BrokerConfig.load(DOCKER.resolve("kagami.properties"), List.of());
        assertThat(config.listeners()).extracting(BrokerConfig.Listener::name).containsExactly("HOST", "NETWORK");
        assertThat(config.advertised().get("NETWORK").host()).isEqualTo("kagami");
        assertThat(matches("Dockerfile", "^EXPOSE \\d+ (\\d+)"))
                .containsExactly(String.valueOf(config.metricsListener().port()));
    }

    @Test
    void theChartAndTheImageHaveTheVersionOfTheBuild() {
        String version = BuildInfo.CURRENT.version();
        assertThat(matches("helm/kagami/Chart.yaml", "^(?:version|appVersion): (\\S+)"))
                .containsExactly(version, version);
        assertThat(matches("Dockerfile", "(?:-t kagami:|image.version=\")([^\\s\"]+)"))
                .containsExactly(version, version);
        assertThat(matches("README.md", " kagami:(\\d+\\.\\S+)")).containsOnly(version);
    }

    @Test
    void theManifestOfAMoveFitsTheImageAndTheAlerts() {
        assertThat(matches("move.yml", "(?:runAsUser|runAsGroup|fsGroup): (\\d+)"))
                .containsOnly(matches("Dockerfile", "useradd --uid (\\d+)").getFirst());
        assertThat(matches("move.yml", "(?:io/port: \"|0\\.0\\.0\\.0:|containerPort: )(\\d+)"))
                .containsExactly("9465", "9465", "9465");
        assertThat(matches("move.yml", "^ +job: (\\S+)"))
                .singleElement()
                .matches(job -> job.matches(
                        matches("alerts.yml", "expr: up\\{job=~\"([^\"]+)\"}").getFirst()));
    }

    @Test
    void prometheusScrapesEveryNode() {
        String port =
                matches("compose.yaml", "KAFKA_METRICS_LISTENER: \\S+:(\\d+)").get(0);
        List<String> nodes = matches("compose.yaml", "^  (kagami\\d):");
        assertThat(nodes).hasSize(3);
        assertThat(matches("prometheus.yml", "(kagami\\d:\\d+)"))
                .isEqualTo(nodes.stream().map(node -> node + ":" + port).toList());
    }

    @Test
    void composeNamesFilesThatExistAndPublishesPortsOnThisMachineAlone() {
        assertThat(matches("compose.yaml", "dockerfile: (\\S+)"))
                .isNotEmpty()
                .allSatisfy(file -> assertThat(Checkout.root().resolve(file)).exists());
        assertThat(matches("compose.yaml", "- (\\./[^:]+):"))
                .isNotEmpty()
                .allSatisfy(file -> assertThat(DOCKER.resolve(file)).exists());
        assertThat(matches("compose.yaml", "- \"([^\"]+:\\d+:\\d+)\""))
                .hasSize(9)
                .allMatch(p -> p.startsWith("127.0.0.1:"));
        assertThat(matches("compose.yaml", "^(\\t)")).isEmpty();
    }

    @Test
    void theImageTakesWhatTheBuildMakes() {
        List<String> copied = matches("Dockerfile", "^COPY (?:--from=build /src/)?(\\S+) /");
        assertThat(copied).contains("cli/target/kagami", "docker/kagami.properties");
        assertThat(Files.exists(DOCKER.resolve("kagami.properties"))).isTrue();
        assertThat(matches("Dockerfile", "^ENTRYPOINT \\[\"/(\\S+)\"]"))
                .singleElement()
                .satisfies(script -> assertThat(copied).contains("docker/" + script));
        assertThat(matches("compose.yaml", "test: \\[\"CMD\", \"/(\\S+)\"]"))
                .singleElement()
                .satisfies(script -> assertThat(copied).contains("docker/" + script));
    }
}
