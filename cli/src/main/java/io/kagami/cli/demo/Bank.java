package io.kagami.cli.demo;

import io.kagami.cli.demo.SourceWriter.Producer;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;

/**
 * An exactly-once application on one cluster. It books each transfer as a debit and a credit, in one transaction with its offset, and knows nothing of
 * failovers: it begins at its group's committed offsets. See {@link Books} for the records. Blocks; for one thread.
 */
final class Bank {
    static final int PARTITIONS = 3;

    private static final String NAME = "bank";
    private static final List<Integer> ALL =
            IntStream.range(0, PARTITIONS).boxed().toList();
    private static final int ACCOUNTS = 100;

    private final Wire cluster;
    private final InstantSource clock;
    private final SourceWriter writer;
    private final Producer producer;
    private final Random random = new Random();
    private final Map<Integer, Long> positions = new HashMap<>();
    private final Map<TopicPartition, Integer> sequences = new HashMap<>();
    private long nextId;

    /** The topics must exist. */
    Bank(Wire cluster, InstantSource clock) {
        this.clock = clock;
        this.cluster = cluster;
        this.writer = new SourceWriter(cluster);
        Books.TOPICS.forEach(writer::findLeaders);
        this.producer = writer.initProducer(NAME);
        writer.committed(NAME)
                .forEach(row -> positions.put(
                        row.partition().partition(),
                        cluster.value(row.result(), "Cannot read the offset of " + row.partition())
                                .offset()));
    }

    /** Orders transfers, as the bank's customers do. */
    void order(int count) {
        List<String> transfers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            transfers.add(nextId++ + " account-" + random.nextInt(ACCOUNTS) + " account-" + random.nextInt(ACCOUNTS)
                    + " " + (1 + random.nextInt(50_000)));
        }
        write(Books.TRANSFERS, transfers, null);
        writer.flush();
    }

    /** Books all waiting transfers in one transaction. */
    void book() {
        List<String> debits = new ArrayList<>();
        List<String> credits = new ArrayList<>();
        for (String transfer : poll()) {
            String[] field = transfer.split(" ", -1);
            debits.add(String.join(" ", field[0], field[1], field[3]));
            credits.add(String.join(" ", field[0], field[2], field[3]));
        }
        if (debits.isEmpty()) {
            return;
        }
        writer.addToTransaction(producer, Books.DEBITS, ALL);
        write(Books.DEBITS, debits, producer);
        writer.addToTransaction(producer, Books.CREDITS, ALL);
        write(Books.CREDITS, credits, producer);
        writer.commitInTransaction(producer, NAME, Books.TRANSFERS, positions);
        writer.endTransaction(producer, true);
    }

    private List<String> poll() {
        List<String> transfers = new ArrayList<>();
        new Offsets(cluster).ends(cluster.metadata(List.of(Books.TRANSFERS))).forEach((partition, end) -> {
            long position = positions.getOrDefault(partition.partition(), 0L);
            RawLog log = writer.read(Books.TRANSFERS, partition.partition(), position);
            transfers.addAll(VisibleRecords.values(log, position, end));
            positions.put(partition.partition(), end);
        });
        return transfers;
    }

    /** @param transactional null for plain records */
    private void write(String topic, List<String> entries, Producer transactional) {
        entries.stream()
                .collect(Collectors.groupingBy(
                        entry -> Math.floorMod(account(entry).hashCode(), PARTITIONS)))
                .forEach((partition, some) -> {
                    BatchBuilder batch = new BatchBuilder(Codec.NONE);
                    if (transactional != null) {
                        int next = sequences.merge(new TopicPartition(topic, partition), some.size(), Integer::sum);
                        batch.producer(transactional.id(), transactional.epoch(), next - some.size())
                                .transactional();
                    }
                    some.forEach(entry -> batch.append(
                            clock.millis(),
                            account(entry).getBytes(StandardCharsets.UTF_8),
                            entry.getBytes(StandardCharsets.UTF_8)));
                    writer.produce(topic, partition, batch.build(), transactional);
                });
    }

    private static String account(String entry) {
        return entry.split(" ", -1)[1];
    }
}
