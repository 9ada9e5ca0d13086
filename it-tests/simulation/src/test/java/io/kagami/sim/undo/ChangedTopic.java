package io.kagami.sim.undo;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.client.Records;
import io.kagami.sim.mirror.KeptReader;
import io.kagami.sim.source.Cleaner;
import io.kagami.sim.source.ManagedTopic;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** A source topic whose administrator makes mistakes. Each record has a unique value. */
final class ChangedTopic {
    private static final int KEYS = 24;
    private static final String POLICY = ManagedTopic.POLICY;

    enum Mistake {
        DELETE,
        RECREATE,
        RETENTION,
        POLICY,
        DELETE_RECORDS,
        BAD_RECORDS
    }

    record Row(int partition, long offset, String key, String value) {
        /** It rises with each write. */
        int number() {
            return Integer.parseInt(value.substring(1));
        }

        @Override
        public String toString() {
            return value + "@" + partition + ":" + offset;
        }
    }

    /** What the applications get on the source. */
    record State(List<Row> rows, List<Long> offsets, Map<String, String> configs, int replicas) {}

    final String name;
    final int partitions;
    private final UndoWorld world;
    private final Source source;
    private final Random random;
    private final boolean compacted;
    /** Negative without transactions. */
    private final long producerId;

    private int sequence;

    ChangedTopic(UndoWorld world, String name) {
        this.world = world;
        this.source = world.source;
        this.random = world.mirror.random;
        this.name = name;
        this.partitions = 1 + random.nextInt(3);
        this.compacted = random.nextInt(3) == 0;
        this.producerId = random.nextInt(3) == 0 ? name.hashCode() : -1;
        source.create(name, partitions).replicas = 2 + random.nextInt(2);
        source.configs.put(
                name,
                new TreeMap<>(Map.of(
                        POLICY,
                        compacted ? "compact" : "delete",
                        ManagedTopic.RETENTION_MS,
                        "-1",
                        "segment.ms",
                        "1000",
                        "min.cleanable.dirty.ratio",
                        "0.01")));
    }

    List<SourceLog> logs() {
        return source.topics.containsKey(name) ? source.logs(name) : List.of();
    }

    /** The group reads a part of the new records. */
    void use() {
        if (random.nextBoolean()) {
            // With so many keys, their hash shows.
            IntStream.range(0, 3).forEach(round -> produce());
        }
        produce();
        commit();
        produce();
    }

    private void commit() {
        for (int partition = 0; partition < logs().size(); partition++) {
            source.groups.commit(UndoWorld.GROUP, name, partition, logs().get(partition).end, -1);
        }
    }

    void produce() {
        for (int partition = 0; partition < logs().size(); partition++) {
            if (producerId >= 0) {
                SourceLog log = logs().get(partition);
                log.putReplicated(MemoryRecords.withTransactionalRecords(
                        Compression.NONE, producerId, (short) 0, sequence++, newRecord(partition)));
                log.endTransaction(producerId, random.nextBoolean());
            }
            for (int batches = 1 + random.nextInt(3); batches > 0; batches--) {
                logs().get(partition)
                        .putReplicated(MemoryRecords.withRecords(
                                Compression.NONE, newRecord(partition), newRecord(partition)));
            }
        }
    }

    /** The producer hashes its keys over the partitions that the topic has now. */
    private SimpleRecord newRecord(int partition) {
        List<String> keys = IntStream.range(0, KEYS)
                .mapToObj(number -> "k" + number)
                .filter(key -> partitionOf(key, logs().size()) == partition)
                .toList();
        return world.record(keys.get(random.nextInt(keys.size())), "v");
    }

    static int partitionOf(String key, int partitions) {
        return Utils.toPositive(Utils.murmur2(Utils.utf8(key))) % partitions;
    }

    /** Returns false if Kafka would refuse the mistake, or if it would remove nothing. */
    boolean make(Mistake mistake) {
        if (logs().isEmpty() && mistake != Mistake.RECREATE) {
            return false;
        }
        Map<String, String> configs = source.configs.computeIfAbsent(name, topic -> new TreeMap<>());
        boolean deletes = world.target.configs(name).get(POLICY).contains("delete");
        List<Row> rows = state().rows();
        boolean replacesNothing = rows.stream().map(Row::key).distinct().count() == rows.size();
        if ((mistake == Mistake.POLICY && (!deletes || replacesNothing))
                || (mistake == Mistake.DELETE_RECORDS && !deletes)) {
            return false;
        }
        switch (mistake) {
            case DELETE -> source.delete(name);
            case RECREATE -> {
                source.delete(name);
                source.create(name, 1 + random.nextInt(partitions + 1)).replicas = 1;
            }
            case RETENTION -> {
                configs.putAll(Map.of(POLICY, "delete", ManagedTopic.RETENTION_MS, "1000"));
                logs().forEach(log -> purge(log, random.nextInt(3)));
            }
            case POLICY -> {
                configs.put(POLICY, "compact");
                logs().forEach(log -> Cleaner.compact(log, 1));
            }
            case DELETE_RECORDS -> logs().forEach(log -> purge(log, random.nextInt(2)));
            case BAD_RECORDS -> {
                produce();
                commit();
            }
        }
        return true;
    }

    private static void purge(SourceLog log, int leftOffsets) {
        log.trim(log.end - leftOffsets);
        log.trimEpochs();
    }

    State state() {
        List<Row> rows = new ArrayList<>();
        List<Long> offsets = new ArrayList<>();
        for (int partition = 0; partition < logs().size(); partition++) {
            SourceLog log = logs().get(partition);
            rows(partition, ReadCommitted.visible(UndoWorld.batches(log))).stream()
                    .filter(row -> row.offset() >= log.start)
                    .forEach(rows::add);
            GroupPosition position = source.groups
                    .committed
                    .getOrDefault(UndoWorld.GROUP, Map.of())
                    .get(new PartitionName(name, partition));
            offsets.add(position == null ? -1 : position.offset());
        }
        Map<String, String> configs = new TreeMap<>(world.target.configs(name));
        // Kafka ignores the retention of a topic that it only compacts, so a change of it is no mistake.
        configs.keySet()
                .retainAll(
                        configs.getOrDefault(POLICY, "delete").contains("delete")
                                ? Set.of(POLICY, ManagedTopic.RETENTION_MS)
                                : Set.of(POLICY));
        return new State(rows, offsets, configs, logs().isEmpty() ? 0 : source.topics.get(name).replicas);
    }

    /** Omits the rows that the topic's intended policy may remove, given that the later ones follow them. */
    List<Row> live(List<Row> rows, List<Row> later) {
        Map<String, String> latest = new HashMap<>();
        Stream.concat(rows.stream(), later.stream()).forEach(row -> latest.put(row.key(), row.value()));
        return rows.stream()
                .filter(row -> !compacted || latest.get(row.key()).equals(row.value()))
                .toList();
    }

    /** What a consumer and the readers of kept ranges get from Kagami. It makes one attempt. */
    List<Row> onKagami() {
        List<Row> rows = new ArrayList<>(consume());
        KeptReader kept = new KeptReader(world.mirror.operator);
        kept.rangesOf(name).forEach(range -> rows.addAll(rows(range.partition(), kept.read(range, compacted))));
        // A range ends when its records are mirrored back.
        rows.addAll(consume());
        return rows.stream().distinct().toList();
    }

    private List<Row> consume() {
        Records records = world.applications.records;
        world.applications.client.refresh();
        TopicImage topic = world.mirror.topic(name);
        List<Row> rows = new ArrayList<>();
        for (int number = 0; topic != null && number < topic.partitions(); number++) {
            TopicPartition partition = new TopicPartition(name, number);
            rows.addAll(rows(
                    number,
                    records.consume(
                            partition,
                            records.offset(partition, Records.EARLIEST, IsolationLevel.READ_COMMITTED),
                            records.offset(partition, Records.LATEST, IsolationLevel.READ_COMMITTED))));
        }
        return rows;
    }

    /** Omits the empty records that an undo writes to unused offsets. */
    static List<Row> rows(int partition, List<Record> records) {
        return records.stream()
                .filter(record -> record.valueSize() > 0)
                .map(record ->
                        new Row(partition, record.offset(), Utils.utf8(record.key()), Utils.utf8(record.value())))
                .toList();
    }
}
