package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.it.support.Ports;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;

/** The lag of one partition in a mirror of many topics and groups, while an operator checks, verifies and scrapes in turn, and without that. */
record CommandsLagRow() implements Row {
    static final String NAME = "commands-lag";
    static final String RATIO = "p99 against no commands";
    static final String FAILED = "failed commands";

    private static final String SOURCE_HEAP = "2g";
    private static final String WARM_UP = "many-warm-up";
    private static final String ALONE = "many-alone";
    private static final String BESIDE = "many-beside";
    /** By default a phase then lasts a minute, which includes one round of each sync. */
    private static final int TURNS_PER_PHASE = 6;
    /** An operator's CLI runs on another machine, so it must not take the cores from the broker. */
    private static final List<String> LOW_PRIORITY = List.of("nice", "-n", "19");

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI);
    }

    @Override
    public boolean supportsBaseline() {
        return true;
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        lab.quiet();
        Options options = lab.options();
        ManyTopics topics = ManyTopics.withPartitions(options.topics() * ManyTopics.PER_TOPIC);
        Map<String, String> config = new HashMap<>(Lab.everyBroker());
        config.put("group.coordinator.append.linger.ms", "0");
        String metrics = "http://127.0.0.1:" + Ports.free();
        try (ForkedKafka source = ForkedKafka.start(new ForkedKafka.Options(
                        Lab.KAFKA_VERSION, 1, Directories.fresh(lab.dir("scale-source")), config, SOURCE_HEAP));
                KagamiServer server = KagamiServer.start(
                        system, lab.dir(system), options, NAME + "-" + run, Map.of("metrics.listener", metrics));
                HttpClient http = HttpClient.newHttpClient()) {
            Payloads.create(
                    source.bootstrap(),
                    Stream.of(WARM_UP, ALONE, BESIDE)
                            .map(topic -> new NewTopic(topic, 1, (short) 1))
                            .toList());
            topics.fill(source.bootstrap(), 1);
            topics.commit(source.bootstrap());
            topics.mirror(source.bootstrap(), List.of(server.port()));
            topics.awaitGroups(server.bootstrap());
            Machine.settle();

            Duration phase = Duration.ofSeconds((long) TURNS_PER_PHASE * options.turnSeconds());
            Operations operations = new Operations(lab, server, http, URI.create(metrics + "/metrics"));
            p99(WARM_UP, source, server, () -> Wait.pass(Duration.ofSeconds(options.warmUpSeconds())));
            double alone = p99(ALONE, source, server, () -> Wait.pass(phase));
            double beside = p99(BESIDE, source, server, () -> operations.repeatFor(phase));
            Map<String, Double> figures = new LinkedHashMap<>();
            figures.put(LagProbe.P99, beside);
            figures.put("lag p99 without commands ms", alone);
            figures.put(RATIO, beside / alone);
            figures.putAll(operations.figures);
            // A clean stop would flush every partition.
            source.kill(1);
            return figures;
        } finally {
            Directories.remove(lab.dir("scale-source"));
        }
    }

    private interface Work {
        void run() throws IOException, InterruptedException;
    }

    private static double p99(String topic, ForkedKafka source, KagamiServer server, Work meanwhile)
            throws IOException, InterruptedException {
        try (LagProbe probe = new LagProbe(topic, source.bootstrap(), server.port())) {
            probe.awaitCaughtUp();
            probe.start();
            meanwhile.run();
            return probe.finish().get(LagProbe.P99);
        }
    }

    /** A command that fails is counted, because a timeout is a result of this benchmark. Its output is in cli.log. */
    private static final class Operations {
        private final Lab lab;
        private final KagamiServer server;
        private final HttpClient http;
        private final URI metrics;
        private final Map<String, Double> figures = new LinkedHashMap<>(Map.of(FAILED, 0.0));

        Operations(Lab lab, KagamiServer server, HttpClient http, URI metrics) {
            this.lab = lab;
            this.server = server;
            this.http = http;
            this.metrics = metrics;
        }

        void repeatFor(Duration phase) throws IOException, InterruptedException {
            for (long began = System.nanoTime(); Wait.secondsSince(began) < phase.toSeconds(); ) {
                command("check");
                scrape();
                command("verify");
                scrape();
            }
        }

        private void command(String name) throws IOException {
            long began = System.nanoTime();
            try (Child cli = KagamiServer.mirrors(LOW_PRIORITY, server.bootstrap(), lab.dir("cli.log"), name)) {
                record(name, began, cli.exitCode(ManyTopics.PATIENCE) == 0);
            }
        }

        private void scrape() throws IOException, InterruptedException {
            long began = System.nanoTime();
            HttpRequest request =
                    HttpRequest.newBuilder(metrics).timeout(ManyTopics.PATIENCE).build();
            int status =
                    http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
            record("scrape", began, status == 200);
        }

        private void record(String name, long began, boolean succeeded) {
            figures.merge("longest " + name + " s", Wait.secondsSince(began), Math::max);
            figures.merge("commands", 1.0, Double::sum);
            figures.merge(FAILED, succeeded ? 0.0 : 1.0, Double::sum);
        }
    }
}
