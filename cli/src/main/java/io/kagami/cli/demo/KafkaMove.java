package io.kagami.cli.demo;

import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.client.blocking.Groups;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/** The demo of {@code kagami move}, which it runs as a script would. Each step throws {@link DemoFailed} unless its result is the one that it prints. */
record KafkaMove(Demo.Plan plan, Wire source, Wire target, Screen screen, Steps steps) {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final String GROUP = "billing";
    private static final String TOPICS_OF_GROUP = "orders,payments";
    private static final int LATER_RECORDS = 500;
    private static final int UNREAD_RECORDS = 250;
    private static final int CAUGHT_UP = 3;
    private static final long TIMEOUT_MS = 300_000;

    void run() {
        steps.begin("Copying while the applications keep running");
        List<String> copy =
                move(CAUGHT_UP, "--from", source.address(), "--to", target.address(), "--topics", "all", "--yes");
        steps.done("Copied the topics; the applications are still on the source");
        quote(copy);

        steps.begin("Producing and consuming on the source");
        long committed = use(source);
        steps.done("The applications produced " + LATER_RECORDS + " more records, committed offset "
                + Numbers.count(committed) + " and stopped");

        steps.begin("Moving the group " + GROUP + " before its topic");
        List<String> wave = move(ExitCode.DONE, "--finish", "--groups", GROUP);
        requireSameUnread(source, committed, target, "target");
        quote(wave);

        steps.begin("Finishing the move");
        List<String> finish = move(ExitCode.DONE, "--finish");
        steps.done("Finished the move");
        quote(finish);

        requireSameRecords("target");

        steps.begin("Producing and consuming on the target, and rolling " + GROUP + " back with its topics");
        long later = use(target);
        List<String> rollback = move(ExitCode.DONE, "--roll-back", "--topics", TOPICS_OF_GROUP);
        steps.done("Rolled back, with the " + LATER_RECORDS + " records that only the target had");
        quote(rollback);
        requireSameRecords("source");
        steps.begin("Consuming from the source as group " + GROUP);
        requireSameUnread(target, later, source, "source");
    }

    private void requireSameRecords(String copy) {
        steps.begin("Reading the visible records from both clusters");
        Map<TopicPartition, VisibleRecords> all = VisibleRecords.readAll(source, SampleData.topics());
        VisibleRecords.requireEqual(all, VisibleRecords.readAll(target, SampleData.topics()));
        steps.done("The " + copy + " has the same " + VisibleRecords.total(all)
                + " records: offsets, keys, values, headers, timestamps");
    }

    private void requireSameUnread(Wire left, long committed, Wire reached, String name) {
        long offset = new Groups(reached).committed(GROUP).getOrDefault(ORDERS, 0L);
        Map<TopicPartition, VisibleRecords> unread = VisibleRecords.read(left, Map.of(ORDERS, committed));
        VisibleRecords.requireEqual(unread, VisibleRecords.read(reached, Map.of(ORDERS, offset)));
        steps.done("Group " + GROUP + " continued at offset " + Numbers.count(offset) + " on the " + name
                + ": it read the " + VisibleRecords.total(unread) + " remaining records");
    }

    /** Returns the offset that the group has committed. */
    private long use(Wire cluster) {
        BatchBuilder batch = new BatchBuilder(Codec.ZSTD);
        for (int i = 0; i < LATER_RECORDS; i++) {
            batch.append(
                    steps.nowMs(),
                    StandardCharsets.UTF_8.encode("later-" + i),
                    StandardCharsets.UTF_8.encode("{}"),
                    List.of());
        }
        SourceWriter writer = new SourceWriter(cluster);
        writer.findLeaders(ORDERS.topic());
        writer.produce(ORDERS.topic(), ORDERS.partition(), batch.build(), null);
        writer.flush();
        long offset = new Offsets(cluster)
                        .ends(cluster.metadata(List.of(ORDERS.topic())))
                        .get(ORDERS)
                - UNREAD_RECORDS;
        writer.commit(GROUP, ORDERS.topic(), Map.of(ORDERS.partition(), offset));
        return offset;
    }

    /** Returns the command line and its output. */
    private List<String> move(int exitCode, String... options) {
        Path dir = plan.dir().resolve("kagami");
        List<String> command = new ArrayList<>(List.of(
                plan.home().resolve("bin").resolve("kagami").toString(),
                "move",
                "--dir",
                dir.resolve("move").toString()));
        command.addAll(List.of(options));
        Path log = dir.resolve("move-" + Integer.toHexString(List.of(options).hashCode()) + ".log");
        try (ChildJvm move = ChildJvm.start("The move", command, log)) {
            if (move.exitCode(TIMEOUT_MS) != exitCode) {
                throw new DemoFailed("The move failed:\n" + ChildJvm.tail(log, 20));
            }
            List<String> lines =
                    new ArrayList<>(List.of("$ kagami " + String.join(" ", command.subList(1, command.size()))));
            lines.addAll(Files.readAllLines(log));
            return lines;
        } catch (IOException e) {
            throw new DemoFailed("Cannot read " + log + ": " + e.getMessage(), e);
        }
    }

    private void quote(List<String> lines) {
        steps.print("");
        lines.forEach(line -> steps.print(line.isEmpty() ? "" : screen.dim("    " + line)));
        steps.print("");
    }
}
