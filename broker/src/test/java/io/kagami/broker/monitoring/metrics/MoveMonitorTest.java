package io.kagami.broker.monitoring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.config.BrokerConfig.HostPort;
import io.kagami.mirror.move.MoveProcess.Reading;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.MoveStatus;
import io.kagami.protocol.move.MoveStatus.Cluster;
import io.kagami.protocol.move.MoveStatus.Group;
import io.kagami.protocol.move.MoveStatus.Stage;
import io.kagami.protocol.move.MoveStatus.Topic;
import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class MoveMonitorTest {
    private static final MoveStatus STATUS = new MoveStatus(
            true,
            null,
            List.of(
                    new Topic("orders", Stage.COPYING, 12, 500_000, List.of()),
                    new Topic("clicks", Stage.COPYING, -1, 0, List.of()),
                    new Topic("audit", Stage.FINISHED, 0, 0, List.of())),
            List.of(
                    new Group("billing", Cluster.TARGET, true, List.of("audit", "orders"), List.of()),
                    new Group("stray", Cluster.BOTH, true, List.of("orders"), List.of()),
                    new Group("shipping", Cluster.SOURCE, true, List.of("clicks", "orders"), List.of())),
            List.of(),
            List.of());

    private volatile Reading reading;
    private final MoveMonitor monitor = new MoveMonitor(() -> Optional.ofNullable(reading));
    private InetSocketAddress address;

    @BeforeEach
    void start() throws IOException {
        address = monitor.start(new HostPort("127.0.0.1", 0));
    }

    @AfterEach
    void stop() {
        monitor.close();
    }

    private void read(long ageMs, List<String> behind, Finding... problems) {
        reading = new Reading(STATUS, List.of(problems), List.of(), behind, Platform.nanoTime() / 1_000_000 - ageMs);
    }

    private String get(String path) throws IOException {
        try (Socket socket = new Socket(address.getAddress(), address.getPort())) {
            socket.getOutputStream().write(("GET " + path + " HTTP/1.0\r\n\r\n").getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    /** The status codes of live, ready and caught-up. */
    private List<String> health() throws IOException {
        return Stream.of(get("/health/live"), get("/health/ready"), get("/health/caught-up"))
                .map(response -> response.split(" ", 3)[1])
                .toList();
    }

    private Map<String, Double> metrics() throws IOException {
        String prefix = "kagami_move_";
        return get("/metrics")
                .lines()
                .filter(line -> line.startsWith(prefix))
                .map(line -> line.substring(prefix.length()).replace("\"", "").split(" ", 2))
                .collect(Collectors.toMap(words -> words[0], words -> Double.valueOf(words[1])));
    }

    @Test
    void beforeTheFirstReadingItIsOnlyLive() throws IOException {
        assertThat(health()).containsExactly("200", "503", "503");
        assertThat(metrics()).containsOnlyKeys("reading_age_seconds");
    }

    @Test
    void itCountsTheTopicsTheGroupsAndTheProblems() throws IOException {
        read(0, List.of(), Code.GROUP_ON_BOTH.of("orders", ""), Code.GROUP_ON_BOTH.of("audit", ""));

        Map<String, Double> metrics = metrics();

        assertThat(metrics)
                .containsEntry("topics{stage=COPYING}", 2.0)
                .containsEntry("topics{stage=FINISHED}", 1.0)
                .containsEntry("topics{stage=ABANDONED}", 0.0)
                .containsEntry("groups{cluster=BOTH}", 1.0)
                .containsEntry("lag{topic=orders}", 12.0)
                .containsEntry("lag{topic=clicks}", Double.NaN)
                .containsEntry("readers{topic=orders}", 2.0)
                .containsEntry("readers{topic=clicks}", 0.0)
                .containsEntry("problems{code=GROUP_ON_BOTH}", 2.0);
        assertThat(metrics.keySet()).noneMatch(series -> series.contains("audit"));
    }

    @Test
    void aProblemIsNamedAndLeavesItReady() throws IOException {
        read(0, List.of(), Code.SOURCE_CHANGED.of("audit", ""));

        assertThat(health()).containsExactly("200", "200", "200");
        assertThat(get("/health/ready")).contains("SOURCE_CHANGED");
    }

    /** The time of its lag begins with the process, so it is small at first. */
    @Test
    void aTopicThatHasNeverCaughtUpIsBehind() throws IOException {
        read(0, List.of("clicks"));

        assertThat(health()).containsExactly("200", "200", "503");
        assertThat(get("/health/caught-up")).contains("clicks");
    }

    @Test
    void anOldReadingEndsTheReadinessAndCountsAsLag() throws IOException {
        read(120_000, List.of());

        Map<String, Double> metrics = metrics();

        assertThat(health()).containsExactly("200", "503", "503");
        assertThat(metrics.get("reading_age_seconds")).isGreaterThanOrEqualTo(120);
        assertThat(metrics.get("lag_seconds{topic=clicks}")).isEqualTo(metrics.get("reading_age_seconds"));
        assertThat(metrics.get("lag_seconds{topic=orders}")).isGreaterThanOrEqualTo(620);
    }
}
