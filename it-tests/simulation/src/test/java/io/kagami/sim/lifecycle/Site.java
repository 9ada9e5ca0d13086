package io.kagami.sim.lifecycle;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.source.Cleaner;
import io.kagami.sim.source.ManagedTopic;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** One of two sources that have the same names of topics and groups, with its mirror. Each record's value is unique, and begins with the mirror's name. */
final class Site {
    static final List<String> TOPICS = List.of("offers", "orders", "outbox", "owners");
    static final String GROUP = "billing";

    /** Every age is far from every retention, so no record expires merely because the seed takes its time. */
    private static final List<Duration> AGES =
            List.of(Duration.ZERO, Duration.ofDays(3), Duration.ofDays(10), Duration.ofDays(10));

    private static final Map<String, List<String>> VALUES = Map.of(
            ManagedTopic.RETENTION_MS,
            List.of("86400000", "86400000", "604800000", "604800000", "-1"),
            ManagedTopic.POLICY,
            List.of("delete", "delete", "delete", "compact", "compact", "compact", "compact,delete"));

    private static final int KEYS = 6;

    final String mirror;
    final Source source;
    final Target target;
    final Operator operator;

    /** The topics that Kagami copies from this site. It copies the others from the other site. */
    final List<String> mirrored;

    /** The age of most records of a topic. Retention removes old ones only if no newer ones precede them. */
    private final Map<String, Duration> usualAges = new TreeMap<>();

    private final Random random;
    private int written;

    Site(String mirror, Source source, Target target, Operator operator, List<String> mirrored, Random random) {
        this.mirror = mirror;
        this.source = source;
        this.target = target;
        this.operator = operator;
        this.mirrored = mirrored;
        this.random = random;
        for (String topic : TOPICS) {
            source.create(topic, 1);
            source.configs.put(topic, new TreeMap<>(Map.of("segment.ms", "1000", "min.cleanable.dirty.ratio", "0.01")));
            change(topic, ManagedTopic.POLICY);
            change(topic, ManagedTopic.RETENTION_MS);
            usualAges.put(topic, Mix.pick(random, AGES));
            if (!mirrored.contains(topic)) {
                produce(topic, Duration.ZERO);
            } else if (random.nextBoolean()) {
                produce(topic);
            }
        }
        clean();
    }

    /** Gives the cleanup policy or the retention another value, and returns it. */
    String change(String topic, String key) {
        Map<String, String> configs = source.configs.computeIfAbsent(topic, name -> new TreeMap<>());
        configs.put(
                key,
                Mix.pick(
                        random,
                        VALUES.get(key).stream()
                                .filter(value -> !value.equals(configs.get(key)))
                                .toList()));
        return configs.get(key);
    }

    /** The owner purges, deletes or recreates the topic, which must exist. A new topic has the same configs. Returns what was done. */
    String removeRecords(String topic) {
        int kind = random.nextInt(4);
        if (kind < 2) {
            log(topic).trim(log(topic).end - random.nextInt(3));
            log(topic).trimEpochs();
            return "purged";
        }
        Map<String, String> configs = new TreeMap<>(source.configs.getOrDefault(topic, Map.of()));
        source.delete(topic);
        if (kind == 2) {
            return "deleted";
        }
        source.create(topic, 1);
        source.configs.put(topic, configs);
        return "recreated";
    }

    /** Half of the keys never recur. */
    MemoryRecords newBatch(Duration age) {
        SimpleRecord[] records = new SimpleRecord[1 + random.nextInt(3)];
        for (int i = 0; i < records.length; i++) {
            written++;
            records[i] = new SimpleRecord(
                    source.env.wallMs() - age.toMillis(),
                    Utils.utf8("k" + (random.nextBoolean() ? KEYS + written : random.nextInt(KEYS))),
                    Utils.utf8(mirror + "-" + written));
        }
        return MemoryRecords.withRecords(Compression.NONE, records);
    }

    void produce(String topic) {
        produce(topic, random.nextInt(6) == 0 ? Mix.pick(random, AGES) : usualAges.get(topic));
    }

    /** The group then reads to the end, and commits with the mirror's name as its metadata. */
    private void produce(String topic, Duration age) {
        SourceLog log = log(topic);
        if (log != null) {
            for (int batches = 1 + random.nextInt(4); batches > 0; batches--) {
                log.putReplicated(newBatch(age));
            }
            source.groups.commit(GROUP, new PartitionName(topic, 0), GroupPosition.consumer(log.end, -1, mirror));
        }
    }

    /** Runs the retention and the cleaner once. */
    void clean() {
        for (String topic : TOPICS) {
            Map<String, String> configs = target.configs(topic);
            SourceLog log = log(topic);
            if (log != null && configs.get(ManagedTopic.POLICY).contains("delete")) {
                long start = Cleaner.startByTime(
                        log, source.env.wallMs(), Long.parseLong(configs.get(ManagedTopic.RETENTION_MS)));
                if (start > log.start) {
                    log.trim(start);
                }
            }
            if (log != null && configs.get(ManagedTopic.POLICY).contains("compact")) {
                Cleaner.compact(log, 1);
            }
        }
    }

    /** Whether the topic exists and its leader runs. */
    boolean serves(String topic) {
        return log(topic) != null && source.nodes.get(log(topic).leader).running();
    }

    /** Null while a push recreates the topic. */
    SourceLog log(String topic) {
        return target.find(topic, 0);
    }

    /** What a new {@code read_committed} consumer gets. */
    List<Record> consume(String topic) {
        SourceLog log = log(topic);
        return log == null
                ? List.of()
                : ReadCommitted.visible(log.history.values().stream()
                                .map(SourceLog.Batch::decode)
                                .toList())
                        .stream()
                        .filter(record -> record.offset() >= log.start)
                        .toList();
    }

    /** Null if the group has no offset. */
    GroupPosition position(String topic) {
        return source.groups.committed.getOrDefault(GROUP, Map.of()).get(new PartitionName(topic, 0));
    }

    @Override
    public String toString() {
        return "the source of " + mirror;
    }
}
