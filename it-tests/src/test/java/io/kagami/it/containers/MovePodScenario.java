package io.kagami.it.containers;

import static io.kagami.it.containers.KubernetesGuideScenario.kubectl;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.push.MoveRun;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.Guide;
import io.kagami.it.support.Scraped;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.SteadyLoad;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.protocol.JsonText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Follows the section of docs/operate/kubernetes.md about a move, and evicts its pod under load. {@link ChartPodsIT} runs it. */
final class MovePodScenario {
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final String POD = "kagami-move-0";
    private static final String ORDERS = "orders";
    private static final String GROUP = "billing";

    private final List<String> commands = new Guide("docs/operate/kubernetes.md").code("Run a move", "sh");
    private final Path dir = TestDirs.fresh("move-pod-operator");
    private final OperatorTerminal terminal = new OperatorTerminal(dir);
    private int followed;

    public static void main(String[] args) {
        MovePodScenario scenario = new MovePodScenario();
        int code = 0;
        try {
            scenario.run();
        } catch (Exception | AssertionError failure) {
            failure.printStackTrace(System.out);
            scenario.terminal.attempt("kubectl -n kafka get events | tail -30; kubectl -n kafka logs --tail 60 " + POD);
            code = 1;
        }
        // The clients' threads would keep the JVM alive.
        System.exit(code);
    }

    private void run() throws IOException {
        Files.createSymbolicLink(dir.resolve("docker"), Checkout.root().resolve("docker"));
        String from = startKafka("source");
        String to = startKafka("target");
        Fill.create(from, ORDERS, 2, Map.of());
        Fill.batches(from, ORDERS, 2, 10);
        MoveRun.commit(from, GROUP, ORDERS, 7);
        terminal.run("kubectl create namespace kafka");

        try (SteadyLoad load = new SteadyLoad(ClientProperties.of("bootstrap.servers", from), ORDERS, 2, 100)) {
            followThrough("--groups " + GROUP);
            assertThat(MoveRun.committed(to, GROUP)).isEqualTo(MoveRun.committed(from, GROUP));
            MoveRun.commit(to, GROUP, ORDERS, 9);

            evict();

            load.awaitProgress();
            Map<String, Long> ends = Eventually.ends(from, List.of(ORDERS));
            Eventually.succeeds(
                    PATIENCE,
                    () -> assertThat(Eventually.ends(to, List.of(ORDERS)))
                            .allSatisfy(
                                    (partition, end) -> assertThat(end).isGreaterThanOrEqualTo(ends.get(partition))));
            assertThat(Scraped.of("http://" + field("status.podIP") + ":9465/metrics")
                            .value("kagami_move_readers{topic=\"orders\"}"))
                    .hasValue(1.0);
            load.stopAndVerify();
        }
        assertThat(field("status.containerStatuses[0].restartCount")).isEqualTo("0");
        followThrough(commands.getLast());

        MoveRun.assertMoved(from, to, ORDERS);
        assertThat(MoveRun.committed(to, GROUP).values()).singleElement().returns(9L, offset -> offset.offset());
        Map<?, ?> receipt = (Map<?, ?>) JsonText.read(Files.readString(dir.resolve("receipt.json")));
        assertThat(receipt.get("topics")).isEqualTo(List.of(ORDERS));
    }

    /** Also writes its client file. Returns its address. */
    private String startKafka(String role) throws IOException {
        SourceKafka kafka = KubernetesGuideScenario.startKafka("move-pod-" + role);
        Files.writeString(
                dir.resolve(role + ".properties"),
                "bootstrap.servers=" + KubernetesGuideScenario.addressForPods(kafka) + "\n");
        return kafka.bootstrap();
    }

    /** Runs the guide's next commands, up to the one that ends so. */
    private void followThrough(String end) {
        String command;
        do {
            command = commands.get(followed++);
            terminal.run(command.replace("REPOSITORY", "localhost/kagami"));
        } while (!command.endsWith(end));
    }

    private void evict() throws IOException {
        String evicted = field("metadata.uid");
        kubectl(KubernetesGuideScenario.eviction(dir, POD)).ok();
        Eventually.within(PATIENCE)
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> assertThat(field("metadata.uid")).isNotEqualTo(evicted));
        terminal.run("kubectl -n kafka wait pod/" + POD + " --for=condition=Ready --timeout 5m");
    }

    private static String field(String path) {
        return kubectl("get pod/" + POD + " -o jsonpath={." + path + "}").ok().out();
    }
}
