package io.kagami.it.diff;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Draws sequences of requests and sends each to an Apache Kafka and a Kagami. A difference counts when the same sequence shows it three times in a row: there are
 * moments in which either answer is right. Safe for several threads.
 */
public final class RandomSequences {
    private static final Duration PATIENCE = Duration.ofMillis(1_500);
    /** For what may be a matter of time only. */
    private static final Duration MUCH_PATIENCE = Duration.ofSeconds(5);

    private static final int TIMES = 3;

    private final int kafkaPort;
    private final int kagamiPort;
    private final Map<String, String> kafkaWords;
    private final Map<String, String> kagamiWords;
    private final Allowed allowed = new Allowed("allowed.txt", "allowed-in-sequences.txt");
    private final Allowed allowedAfterRestart =
            new Allowed("allowed.txt", "allowed-in-sequences.txt", "allowed-after-restart.txt");
    private final Allowed ends = new Allowed("ends-of-sequences.txt");
    private final AtomicLong runs = new AtomicLong(System.nanoTime());

    /** Waits until both brokers have their coordinators. */
    public RandomSequences(int kafkaPort, int kagamiPort) throws IOException {
        this.kafkaPort = kafkaPort;
        this.kagamiPort = kagamiPort;
        Identity.prepare(kafkaPort);
        Identity.prepare(kagamiPort);
        kafkaWords = Identity.words(kafkaPort);
        kagamiWords = Identity.words(kagamiPort);
    }

    /** The shortest sequence found that shows what the one of this seed shows, with its first differences; empty when there are none. */
    public Optional<String> difference(long seed) {
        Sequence sequence = Sequence.of(seed);
        String title = sequence.title();
        List<String> steps = sequence.steps();
        Optional<Finding> finding = run(title, steps, PATIENCE);
        for (int time = 1; time < TIMES && finding.isPresent(); time++) {
            Finding before = finding.get();
            finding = run(title, steps, MUCH_PATIENCE).filter(before::isLike);
        }
        return finding.map(sure -> {
            List<String> shortest = Shortening.of(
                    steps,
                    fewer -> run(title, fewer, PATIENCE).filter(sure::isLike).isPresent());
            Finding last = run(title, shortest, MUCH_PATIENCE).orElse(sure);
            return "== " + title + " of seed " + seed + "\n" + String.join("\n", shortest) + "\n\nKafka | Kagami\n"
                    + String.join("\n", last.lines) + "\n\nReplay it with -Dsequences.seed=" + seed + "\n";
        });
    }

    /**
     * Sends the sequences of all these seeds at the same time, each up to a step of its own; then the brokers are restarted, and each goes on.
     *
     * @param attempt from 0; each attempt doubles the time that Kafka gets to apply a change, which is long on a busy machine
     * @param restart ends both brokers and starts them again
     * @return the differences of those that have any, by seed
     */
    public Map<Long, String> acrossRestart(List<Long> seeds, int attempt, Runnable restart) throws IOException {
        Duration patience = MUCH_PATIENCE.multipliedBy(1L << attempt);
        CountDownLatch before = new CountDownLatch(seeds.size());
        CompletableFuture<Void> restarted = new CompletableFuture<>();
        ExecutorService workers = Executors.newFixedThreadPool(seeds.size());
        Map<Long, String> found = new ConcurrentSkipListMap<>();
        try {
            List<CompletableFuture<Void>> all = seeds.stream()
                    .map(seed -> CompletableFuture.runAsync(
                            () -> acrossRestart(seed, patience, before, restarted)
                                    .ifPresent(text -> found.put(seed, text)),
                            workers))
                    .toList();
            before.await();
            restart.run();
            Identity.prepare(kafkaPort);
            Identity.prepare(kagamiPort);
            restarted.complete(null);
            all.forEach(CompletableFuture::join);
            return found;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        } finally {
            restarted.completeExceptionally(new IllegalStateException("the brokers were not restarted"));
            workers.shutdown();
        }
    }

    private Optional<String> acrossRestart(
            long seed, Duration patience, CountDownLatch before, CompletableFuture<Void> restarted) {
        Sequence sequence = Sequence.of(seed);
        List<String> steps = new ArrayList<>(sequence.steps());
        // with so many at once, Kafka takes longer to follow a change of settings
        steps.replaceAll(step -> step.replaceFirst("(?m)^pause \\d+$", "pause 2000"));
        steps.add(new SplittableRandom(seed).nextInt(steps.size()) + 1, "restart all");
        AtomicBoolean arrived = new AtomicBoolean();
        try {
            return run(sequence.title(), steps, patience, allowedAfterRestart, () -> {
                        arrived.set(true);
                        before.countDown();
                        restarted.join();
                    })
                    .map(finding -> "== " + sequence.title() + " of seed " + seed + "\n" + String.join("\n", steps)
                            + "\n\nKafka | Kagami\n" + String.join("\n", finding.lines) + "\n");
        } finally {
            if (!arrived.get()) {
                before.countDown();
            }
        }
    }

    /** What the first step with any difference showed. */
    private record Finding(List<String> lines) {
        boolean isLike(Finding other) {
            return what().equals(other.what());
        }

        /** Offsets and the like depend on the steps before, the codes of errors do not. */
        private String what() {
            String first = lines.get(0).replaceFirst("\\(\\d+\\) ", "");
            return first.contains("rrorCode: ") ? first : first.replaceAll("\\d+", "");
        }
    }

    private Optional<Finding> run(String title, List<String> steps, Duration patience) {
        return run(title, steps, patience, allowed, () -> {
            throw new IllegalStateException("other sequences use the brokers");
        });
    }

    private Optional<Finding> run(
            String title, List<String> steps, Duration patience, Allowed known, Runnable restart) {
        Case sequence =
                Case.parse("", "== " + title + "\n" + String.join("\n", steps)).get(0);
        String id = "r" + runs.incrementAndGet() + "r";
        List<String> differences = CaseRun.untilFirst(
                sequence,
                new Side(kafkaPort, kafkaWords, id),
                new Side(kagamiPort, kagamiWords, id),
                known,
                patience,
                restart);
        List<String> topics =
                Sequence.TOPICS.stream().map(name -> name.replace("%", id)).toList();
        delete(kafkaPort, topics);
        delete(kagamiPort, topics);
        return differences.isEmpty() || differences.stream().anyMatch(ends::covers)
                ? Optional.empty()
                : Optional.of(new Finding(
                        differences.stream().map(line -> line.replace(id, "%")).toList()));
    }

    /** So that a long run leaves no more files than a short one. */
    private static void delete(int port, List<String> topics) {
        try (Wire wire = new Wire(port)) {
            wire.send(
                    ApiKeys.DELETE_TOPICS,
                    (short) 5,
                    new DeleteTopicsRequestData().setTopicNames(topics).setTimeoutMs(5_000));
            wire.receive();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
