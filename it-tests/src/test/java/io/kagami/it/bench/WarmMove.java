package io.kagami.it.bench;

import io.kagami.cli.Shell;
import io.kagami.it.bench.MoveProcess.Cost;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A move that is repeated in the same JVM, as {@link WarmMirrorMaker}'s copy is. Each repetition is the whole command, with a new node. */
final class WarmMove implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(10);

    private final Path wanted;
    private final Child host;
    private double warmSeconds;

    /** @param launched the Java command that the launcher has made for the move */
    WarmMove(Path dir, List<String> launched) throws IOException {
        wanted = Directories.fresh(dir).resolve("wanted");
        List<String> command = new ArrayList<>(launched);
        int main = command.indexOf(Shell.class.getName());
        command.set(
                main - 1,
                command.get(main - 1) + File.pathSeparator + Child.copyClass(MoveHost.class, dir.resolve("classes")));
        command.set(main, MoveHost.class.getName());
        command.add(main + 1, wanted.toString());
        host = Child.start("the warm move", command, Map.of(), dir.resolve("output.log"));
    }

    /** From the first record in the buffer to the end of the command. */
    Cost measure(Lab lab, String topic, long records) throws Exception {
        while (true) {
            MoveProcess move = MoveProcess.fresh(lab, topic, MoveRow.PARTITIONS);
            Machine.settle();
            Files.createFile(wanted);
            move.awaitFirstRecord(host);
            long began = System.nanoTime();
            double cpuBefore = ProcessUse.cpuSeconds(host.pid());
            Wait.until("the move has ended", PATIENCE, Duration.ofMillis(10), () -> {
                host.requireAlive();
                return !Files.exists(wanted);
            });
            Cost cost = new Cost(Wait.secondsSince(began), ProcessUse.cpuSeconds(host.pid()) - cpuBefore);
            move.requireAndClear(records);
            if (warmSeconds >= lab.options().warmUpSeconds()) {
                return cost;
            }
            Progress.say("kagami, warm-up: " + cost);
            warmSeconds += cost.seconds();
        }
    }

    @Override
    public void close() {
        host.close();
    }
}
