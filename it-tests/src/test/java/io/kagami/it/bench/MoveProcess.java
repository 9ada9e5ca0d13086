package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.it.support.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Runs {@code kagami move} from the lab's source to a second Kafka, as a user does. */
record MoveProcess(Lab lab, ForkedKafka target, List<String> topics) {
    private static final Duration PATIENCE = Duration.ofMinutes(10);

    record Cost(double seconds, double cpuSeconds) {
        Cost minus(Cost earlier) {
            return new Cost(seconds - earlier.seconds, cpuSeconds - earlier.cpuSeconds);
        }
    }

    /**
     * One run of the command.
     *
     * @param whole from the start of its process to its end
     * @param copy from the first record in its buffer to its end
     */
    record Use(Cost whole, Cost copy, double peakMiB) {}

    /** Removes what an earlier move has left. */
    static MoveProcess fresh(Lab lab, String... topics) throws Exception {
        MoveProcess move =
                new MoveProcess(lab, lab.keep(Systems.KAFKA, ForkedKafka.class, lab::destination), List.of(topics));
        Directories.fresh(lab.dir("move"));
        move.clearTarget();
        return move;
    }

    String targetAddress() {
        return "127.0.0.1:" + target.port(1);
    }

    /** @param label names its flight recording */
    Child start(String label, String... flags) throws Exception {
        List<String> arguments = new ArrayList<>(List.of(
                "--from",
                lab.sourceBootstrap(),
                "--to",
                targetAddress(),
                "--topics",
                String.join(",", topics),
                "--yes"));
        arguments.addAll(List.of(flags));
        return launch(arguments, KagamiServer.profiling(lab.options(), label));
    }

    /** Runs a further command of a move that has begun, and returns its seconds. */
    double time(String... arguments) throws IOException {
        long began = System.nanoTime();
        try (Child child = launch(List.of(arguments), Map.of())) {
            child.awaitSuccess(PATIENCE);
            return Wait.secondsSince(began);
        }
    }

    private Child launch(List<String> arguments, Map<String, String> environment) throws IOException {
        List<String> command = new ArrayList<>(
                List.of(Checkout.distribution().resolve("bin/kagami").toString(), "move", "--dir", state().toString()));
        command.addAll(arguments);
        return Child.start("kagami move", command, environment, lab.dir("move").resolve("output.log"));
    }

    private Path state() {
        return lab.dir("move").resolve("state");
    }

    Use run(String label, String... flags) throws Exception {
        Machine.settle();
        double cpuBefore = ProcessUse.endedChildrenCpuSeconds();
        long began = System.nanoTime();
        try (Child child = start(label, flags)) {
            awaitFirstRecord(child);
            Cost start = child.isAlive()
                    ? new Cost(Wait.secondsSince(began), ProcessUse.cpuSeconds(child.pid()))
                    : new Cost(0, 0);
            double peakMiB = child.awaitSuccess(PATIENCE);
            Cost whole = new Cost(Wait.secondsSince(began), ProcessUse.endedChildrenCpuSeconds() - cpuBefore);
            return new Use(whole, whole.minus(start), peakMiB);
        }
    }

    private void awaitFirstRecord(Child child) {
        Path first = state().resolve("buffer/" + topics.getFirst() + "-0/00000000000000000000.log");
        Wait.until(
                "the move has fetched a record",
                PATIENCE,
                Duration.ofMillis(5),
                () -> first.toFile().length() > 0 || Files.exists(state().resolve("move.json")) || !child.isAlive());
    }

    /** Fails unless the target has this many offsets, and then deletes them. */
    void requireAndClear(int partitions, long offsets) throws IOException {
        try (RawClient client = new RawClient(target.port(1))) {
            long copied = client.count(topics, partitions);
            if (copied != offsets) {
                throw new IllegalStateException("the target has " + copied + " offsets, not " + offsets);
            }
        }
        clearTarget();
    }

    void clearTarget() {
        for (String topic : topics) {
            WarmMirrorMaker.deleteCopy(targetAddress(), topic);
            Wait.until(
                    "the target has removed its copy",
                    PATIENCE,
                    Duration.ofMillis(20),
                    () -> Directories.beginning(target.dataOf(1), topic + "-") == 0);
        }
    }
}
