package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Operator;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.CutStatus;
import io.kagami.protocol.status.StatusCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** What a consistent cut costs, and how old it is. Two nodes mirror the same {@link Transactions} at the same time, one without a cut and one with it. */
final class CutRow implements Row {
    static final String NAME = "cut-1000";
    static final String AGE = "cut age p99 s";
    static final String CPU = "CPU against no cut";
    static final String GROWTH = "heap growth while paused MiB";

    private static final String MIRROR = "bench";
    /** Code that runs once for each transaction takes this long to be compiled. */
    private static final Duration WARM_UP = Duration.ofMinutes(10);

    private static final Duration CPU_WINDOW = Duration.ofMinutes(2);
    private static final Duration AGE_WINDOW = Duration.ofMinutes(1);
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI);
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        lab.quiet();
        Map<String, Double> figures = new LinkedHashMap<>();
        try (ForkedKafka source = ForkedKafka.start(new ForkedKafka.Options(
                        Lab.KAFKA_VERSION,
                        1,
                        Directories.fresh(lab.dir("cut-source")),
                        Lab.everyBroker(),
                        Lab.KAFKA_HEAP));
                KagamiServer plain = KagamiServer.start(lab.dir("kagami"), lab.options(), NAME + "-off-" + run);
                KagamiServer cutting = KagamiServer.start(lab.dir("kagami-cut"), lab.options(), NAME + "-" + run);
                Operator operator = new Operator(cutting.bootstrap());
                Transactions load =
                        new Transactions(source.bootstrap(), lab.options().recordBytes())) {
            plain.mirror(source.bootstrap(), Transactions.TOPICS);
            cutting.mirror(
                    Map.of("bootstrap.servers", source.bootstrap(), "failover.consistent", "true"),
                    Transactions.TOPICS);
            load.start();
            Wait.until("a cut is proven", PATIENCE, Duration.ofSeconds(1), () -> {
                load.requireRunning();
                CutStatus cut = cut(operator);
                return cut != null && cut.isProven();
            });
            Wait.pass(WARM_UP);
            measureCpu(plain, cutting, load, figures);
            plain.stop();
            measureAge(operator, figures);
            Progress.say(NAME + " before the pause: " + Report.brief(figures));
            measureHeap(cutting, operator, load, figures);
        } finally {
            Directories.remove(lab.dir("cut-source"));
        }
        return figures;
    }

    /** Nothing is described meanwhile. */
    private static void measureCpu(
            KagamiServer plain, KagamiServer cutting, Transactions load, Map<String, Double> figures) {
        long began = System.nanoTime();
        long commitsBefore = load.commits();
        double plainBefore = ProcessUse.cpuSeconds(plain.pid());
        double cuttingBefore = ProcessUse.cpuSeconds(cutting.pid());
        Wait.pass(CPU_WINDOW);
        double without = ProcessUse.cpuSeconds(plain.pid()) - plainBefore;
        double with = ProcessUse.cpuSeconds(cutting.pid()) - cuttingBefore;
        double seconds = Wait.secondsSince(began);
        load.requireRunning();
        figures.put("transactions/s", (load.commits() - commitsBefore) / seconds);
        figures.put("CPU % without a cut", 100 * without / seconds);
        figures.put("CPU % with a cut", 100 * with / seconds);
        figures.put(CPU, with / without);
    }

    /** The intervals are random, so that the samples do not keep step with the rounds of the cut. */
    private static void measureAge(Operator operator, Map<String, Double> figures) {
        Random random = new Random(1);
        List<Double> ages = new ArrayList<>();
        for (long began = System.nanoTime(); Wait.secondsSince(began) < AGE_WINDOW.toSeconds(); ) {
            CutStatus cut = cut(operator);
            if (!cut.isProven()) {
                throw new IllegalStateException("the cut was lost: " + cut.notes());
            }
            ages.add(cut.ageMs() / 1000.0);
            Wait.pass(Duration.ofMillis(random.nextInt(160)));
        }
        double[] sorted = ages.stream().mapToDouble(age -> age).sorted().toArray();
        figures.put("cut age p50 s", Spread.percentile(sorted, 0.5));
        figures.put(AGE, Spread.percentile(sorted, 0.99));
    }

    /** No transaction can be kept while its input is paused. The load is raised, so that the cut reaches its limit soon. */
    private static void measureHeap(
            KagamiServer server, Operator operator, Transactions load, Map<String, Double> figures) {
        double before = liveHeapMiB(server);
        operator.done(PrivateApi.PAUSE_MIRROR_TOPICS, MIRROR, Transactions.INPUT);
        load.widen();
        long began = System.nanoTime();
        List<Double> heaps = new ArrayList<>();
        Wait.until("the cut reaches its limit", PATIENCE, Duration.ofSeconds(2), () -> {
            load.requireRunning();
            heaps.add(liveHeapMiB(server));
            return cut(operator).notes().stream().anyMatch(note -> note.is(StatusCode.CUT_TOO_LARGE));
        });
        figures.put("limit reached after s", Wait.secondsSince(began));
        double peak = heaps.stream().mapToDouble(heap -> heap).max().orElseThrow();
        figures.put("live heap MiB", before);
        figures.put("peak live heap while paused MiB", peak);
        figures.put("live heap after the limit MiB", liveHeapMiB(server));
        figures.put(GROWTH, peak - before);
    }

    private static CutStatus cut(Operator operator) {
        return operator.describe(MIRROR).health().cut();
    }

    /** The histogram follows a full collection, and ends with the total of the bytes. */
    private static double liveHeapMiB(KagamiServer server) {
        String histogram = Cli.run(
                        Path.of(System.getProperty("java.home"), "bin/jcmd").toString(),
                        List.of(Long.toString(server.pid()), "GC.class_histogram"))
                .ok()
                .out()
                .strip();
        return Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1)) / (double) (1 << 20);
    }
}
