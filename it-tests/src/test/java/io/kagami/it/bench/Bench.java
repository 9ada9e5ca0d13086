package io.kagami.it.bench;

import io.kagami.it.support.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The program: measures the chosen rows, run by run and system by system in turn, keeps each finished run in a file, and prints the
 * table, the JSON and the targets. Started by {@code it-tests/bench}.
 */
public final class Bench {
    private static final int WARM_COMPILER_PERCENT = 15;
    private static final int WARM_UP_FACTOR_MAX = 5;

    private Bench() {}

    /** Exit code 0 when all was measured, 1 when a run failed, 2 when the command line is wrong. */
    public static void main(String[] args) throws Exception {
        if (List.of(args).contains("--help") || List.of(args).contains("-h")) {
            System.out.print(Options.HELP);
            return;
        }
        Options options;
        List<Row> rows;
        try {
            options = Options.parse(List.of(args), Checkout.root().resolve("it-tests/target/bench"));
            rows = Catalogue.choose(options);
        } catch (IllegalArgumentException e) {
            System.err.println("bench: " + e.getMessage());
            System.exit(2);
            return;
        }
        if (options.listOnly()) {
            List<String> ofTargets = Targets.rows();
            rows.forEach(row ->
                    System.out.println(row.name() + (ofTargets.contains(row.name()) ? "  (of the targets)" : "")));
            return;
        }
        if (!options.reportOnly()) {
            for (String system : options.withBaseline(List.of(Systems.KAGAMI))) {
                try (KagamiServer server =
                        KagamiServer.start(system, options.dir().resolve(system), options, "first-start", Map.of())) {
                    server.awaitClassDataArchive();
                }
            }
        }
        List<String> failures = run(options, rows);
        // Netty and Kafka's clients have threads of their own; all that was started has been ended
        System.exit(failures.isEmpty() ? 0 : 1);
    }

    /** Measures what is not measured yet, writes the reports; returns what failed, a sentence each. */
    static List<String> run(Options options, List<Row> rows) throws Exception {
        Files.createDirectories(options.dir());
        Results results = Results.open(options.dir().resolve("results.jsonl"));
        List<String> failures = new ArrayList<>();
        if (!options.reportOnly()) {
            try (Lab lab = new Lab(options)) {
                for (Row row : rows) {
                    lab.enter(row.scope());
                    measure(row, lab, results, failures);
                }
            }
        }
        write(options, results);
        failures.forEach(failure -> System.out.println("FAILED " + failure));
        return failures;
    }

    private static void measure(Row row, Lab lab, Results results, List<String> failures) throws IOException {
        for (int run = 1; run <= lab.options().runs(); run++) {
            List<String> systems =
                    new ArrayList<>(row.supportsBaseline() ? lab.options().withBaseline(row.systems()) : row.systems());
            systems.removeIf(system -> !lab.options().measures(system));
            // nobody always goes first
            Collections.rotate(systems, 1 - run);
            for (String system : systems) {
                if (run > row.runs(system, lab.options().runs()) || results.has(row.name(), system, run)) {
                    continue;
                }
                String what = row.name() + ", " + system + ", run " + run;
                try {
                    warmUp(row, systems, run, lab);
                    long began = System.nanoTime();
                    Measurement measured = new Measurement(row.name(), system, run, row.measure(system, run, lab));
                    results.add(measured);
                    Progress.say(what + ": " + Report.brief(measured.figures())
                            + String.format("  (%.0f s)", Wait.secondsSince(began)));
                } catch (Exception e) {
                    // one failure must not cost the other rows; it is told now and again at the end
                    Progress.say(what + " failed: " + e);
                    e.printStackTrace(System.out);
                    failures.add(what + ": " + e.getMessage());
                    return;
                }
            }
        }
    }

    private static void warmUp(Row row, List<String> systems, int run, Lab lab) throws Exception {
        if (!row.needsWarmUpRun() || !lab.needsWarmUp(row.name())) {
            return;
        }
        for (String system : systems) {
            row.prepare(system, lab);
        }
        Map<String, Double> seconds = new HashMap<>();
        List<String> cold = new ArrayList<>(systems);
        while (!cold.isEmpty()) {
            for (String system : List.copyOf(cold)) {
                long began = System.nanoTime();
                Map<String, Double> figures = row.warmUp(system, run, lab);
                Progress.say(row.name() + ", " + system + ", warm-up: " + Report.brief(figures));
                double total = seconds.merge(system, Wait.secondsSince(began), Double::sum);
                if (isWarm(total, figures, lab.options().warmUpSeconds())) {
                    cold.remove(system);
                }
            }
        }
    }

    /** On slow cores, three Kafka brokers compile for minutes, so a system whose last turn still did so gets more time. */
    static boolean isWarm(double seconds, Map<String, Double> lastTurn, int warmUpSeconds) {
        boolean compiling = lastTurn.getOrDefault(ProcessUse.COMPILER_CPU, 0.0) > WARM_COMPILER_PERCENT;
        return seconds >= (compiling ? WARM_UP_FACTOR_MAX : 1.0) * warmUpSeconds;
    }

    private static void write(Options options, Results results) throws IOException {
        Path json = options.dir().resolve("results.json");
        String table = Report.table(results, Machine.describe(options.dir()), options);
        Files.writeString(json, Report.json(results, Machine.describe(options.dir()), options));
        Files.writeString(options.dir().resolve("results.txt"), table);
        System.out.println(table);
        System.out.println("written: " + json);
    }
}
