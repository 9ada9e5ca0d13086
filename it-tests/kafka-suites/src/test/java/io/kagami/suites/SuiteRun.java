package io.kagami.suites;

import io.kagami.suites.Result.Verdict;
import io.kagami.suites.Worker.Broker;
import io.kagami.suites.Worker.Task;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.utils.Utils;

/** Runs tests of one suite on one broker. Its directory gets {@code results.tsv} with every attempt, and the logs of each worker. */
final class SuiteRun {
    /** Most tests wait more than they compute. */
    private static final int WORKERS =
            Integer.getInteger("suites.workers", 3 * Runtime.getRuntime().availableProcessors());

    /** Many of the tests race with a broker's metadata, so Kafka's own build repeats a failed one too. */
    private static final int ATTEMPTS = Integer.getInteger("suites.attempts", 3);

    private final Suite suite;
    private final Broker broker;
    private final Path directory;
    private final AtomicInteger workers = new AtomicInteger();

    SuiteRun(Suite suite, Broker broker) {
        this.suite = suite;
        this.broker = broker;
        this.directory =
                Path.of("target/suites", suite.name() + "-" + broker.name().toLowerCase(Locale.ROOT));
    }

    static List<Task> failed(List<Result> results) {
        return results.stream()
                .filter(result -> result.is(Verdict.FAILED))
                .map(result -> new Task(result.className(), ".*", result.id()))
                .toList();
    }

    /** Returns the last result of each test. */
    List<Result> run(List<Task> tasks) throws IOException, InterruptedException, ExecutionException {
        Utils.delete(directory.toFile());
        Map<String, Result> latest = new LinkedHashMap<>();
        try (PrintWriter file = new PrintWriter(
                Files.newBufferedWriter(Files.createDirectories(directory).resolve("results.tsv")), true)) {
            List<Task> open = tasks;
            for (int attempt = 1; attempt <= ATTEMPTS && !open.isEmpty(); attempt++) {
                // Some tests race with a timer of the broker, and lose on a busy machine.
                int atOnce = attempt > 1 && attempt == ATTEMPTS ? 1 : WORKERS;
                latest.values().removeIf(this::isUnexpected);
                attempt(open, atOnce, file).forEach(result -> latest.put(result.className() + result.id(), result));
                open = failed(
                        latest.values().stream().filter(this::isUnexpected).toList());
            }
        }
        return List.copyOf(latest.values());
    }

    private boolean isUnexpected(Result result) {
        return result.is(Verdict.FAILED) && !suite.hasGap(result.className(), result.method());
    }

    private List<Result> attempt(List<Task> tasks, int atOnce, PrintWriter file)
            throws InterruptedException, ExecutionException {
        Queue<Task> open = new ConcurrentLinkedQueue<>(tasks);
        Queue<Result> results = new ConcurrentLinkedQueue<>();
        Callable<Void> work = () -> {
            try (Worker worker = new Worker(broker, suite, directory.resolve("worker-" + workers.incrementAndGet()))) {
                for (Task task = open.poll(); task != null; task = open.poll()) {
                    worker.run(task, result -> {
                        results.add(result);
                        file.println(result.line());
                    });
                }
            }
            return null;
        };
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            for (Future<Void> done : threads.invokeAll(Collections.nCopies(atOnce, work))) {
                done.get();
            }
        }
        return List.copyOf(results);
    }
}
