package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.it.support.Checkout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Runs {@code kagami move} from the lab's source to a second Kafka, as a user does. */
record MoveProcess(Lab lab, ForkedKafka target, String topic, int partitions) {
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
     * @param launched the Java command that the launcher has made
     */
    record Use(Cost whole, Cost copy, double peakMiB, List<String> launched) {}

    /** Removes what an earlier move has left. */
    static MoveProcess fresh(Lab lab, String topic, int partitions) throws Exception {
        MoveProcess move =
                new MoveProcess(lab, lab.keep(Systems.KAFKA, ForkedKafka.class, lab::destination), topic, partitions);
        Directories.fresh(lab.dir("move"));
        move.clearTarget();
        return move;
    }

    String targetAddress() {
        return "127.0.0.1:" + target.port(1);
    }

    /** @param label names its flight recording */
    Use run(String label, int exitCode, String... flags) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Checkout.distribution().resolve("bin/kagami").toString(),
                "move",
                "--from",
                lab.sourceBootstrap(),
                "--to",
                targetAddress(),
                "--topics",
                topic,
                "--dir",
                lab.dir("move").resolve("state").toString(),
                "--yes"));
        command.addAll(List.of(flags));
        Machine.settle();
        double cpuBefore = ProcessUse.endedChildrenCpuSeconds();
        long began = System.nanoTime();
        try (Child child = Child.start(
                "kagami move",
                command,
                KagamiServer.profiling(lab.options(), label),
                lab.dir("move").resolve("output.log"))) {
            awaitFirstRecord(child);
            List<String> launched = child.isAlive() ? ProcessUse.commandLine(child.pid()) : List.of();
            Cost start = child.isAlive()
                    ? new Cost(Wait.secondsSince(began), ProcessUse.cpuSeconds(child.pid()))
                    : new Cost(0, 0);
            double peakMiB = child.awaitExit(exitCode, PATIENCE);
            Cost whole = new Cost(Wait.secondsSince(began), ProcessUse.endedChildrenCpuSeconds() - cpuBefore);
            return new Use(whole, whole.minus(start), peakMiB, launched);
        }
    }

    void awaitFirstRecord(Child child) {
        Path first = lab.dir("move").resolve("state/buffer/" + topic + "-0/00000000000000000000.log");
        Path state = lab.dir("move").resolve("state/move.json");
        Wait.until(
                "the move has fetched a record",
                PATIENCE,
                Duration.ofMillis(5),
                () -> first.toFile().length() > 0 || Files.exists(state) || !child.isAlive());
    }

    /** Fails unless the target has this many offsets, and then deletes them. */
    void requireAndClear(long offsets) throws Exception {
        try (RawClient client = new RawClient(target.port(1))) {
            long copied = client.count(topic, partitions);
            if (copied != offsets) {
                throw new IllegalStateException("the target has " + copied + " offsets, not " + offsets);
            }
        }
        clearTarget();
    }

    private void clearTarget() {
        WarmMirrorMaker.deleteCopy(targetAddress(), topic);
        Wait.until(
                "the target has removed its copy",
                PATIENCE,
                Duration.ofMillis(20),
                () -> Directories.beginning(target.dataOf(1), topic + "-") == 0);
    }
}
