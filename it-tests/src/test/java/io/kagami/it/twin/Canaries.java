package io.kagami.it.twin;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.RawKafka;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * No request tells whether retention and the cleaner have finished. So each broker gets two more partitions, with records that they must remove.
 *
 * <ul>
 *   <li>Retention visits every log in each pass. A whole pass lies between the first and the third removal.
 *   <li>The cleaner takes the dirtiest log first. From the second round on, the canary is far cleaner than any log that is due.
 * </ul>
 */
final class Canaries {
    private static final int ROUNDS = 3;
    private static final int BALLAST_BYTES = 200_000;
    private static final AtomicInteger USES = new AtomicInteger();

    private final Site site;
    private final Sender sender;
    private final RawKafka raw;
    private long timestamp = System.currentTimeMillis() - Duration.ofDays(1).toMillis();

    private Canaries(Site site, Sender sender, RawKafka raw) {
        this.site = site;
        this.sender = sender;
        this.raw = raw;
    }

    static void awaitCleaning(Site site) {
        try (Sender sender = new Sender(site, "none");
                RawKafka raw = new RawKafka(site.bootstrap())) {
            new Canaries(site, sender, raw).run();
        }
    }

    private void run() {
        List<TopicPartition> expiring = create(Map.of("cleanup.policy", "delete", "retention.ms", "1000"));
        List<TopicPartition> compacted = create(Map.of(
                "cleanup.policy", "compact",
                "segment.ms", "1000",
                "min.compaction.lag.ms", "0",
                "min.cleanable.dirty.ratio", "0.0"));
        compacted.forEach(partition -> send(partition, "ballast", BALLAST_BYTES));
        for (int round = 0; round < ROUNDS; round++) {
            expiring.forEach(partition -> send(partition, "expired", 1));
            Map<TopicPartition, Long> replaced = new HashMap<>();
            for (TopicPartition partition : compacted) {
                replaced.put(partition, send(partition, "replaced", 1));
                send(partition, "replaced", 1);
                timestamp += Duration.ofMinutes(1).toMillis();
                send(partition, "roll", 1);
            }
            Map<TopicPartition, Long> ends = site.ends(expiring);
            Eventually.within(Site.PATIENCE).alias("retention").until(() -> site.starts(expiring)
                    .equals(ends));
            replaced.forEach((partition, offset) -> Eventually.within(Site.PATIENCE)
                    .alias("the cleaning of " + partition)
                    .until(() -> firstOffset(partition, offset) > offset));
        }
        site.delete(List.of(expiring.get(0).topic(), compacted.get(0).topic()));
    }

    private List<TopicPartition> create(Map<String, String> configs) {
        String topic = "canary-" + USES.incrementAndGet();
        Map<String, String> all = new HashMap<>(configs);
        all.putAll(Map.of(
                "message.timestamp.type", "CreateTime", "min.insync.replicas", "1", "compression.type", "producer"));
        Map<Integer, List<Integer>> replicas = IntStream.range(0, site.brokers())
                .boxed()
                .collect(Collectors.toMap(partition -> partition, partition -> List.of(partition + 1)));
        Fill.create(site.bootstrap(), List.of(new NewTopic(topic, replicas).configs(all)));
        return replicas.keySet().stream()
                .map(partition -> new TopicPartition(topic, partition))
                .toList();
    }

    private long send(TopicPartition partition, String key, int bytes) {
        return sender.send(partition, List.of(new SimpleRecord(timestamp, Fill.bytes(key), new byte[bytes])));
    }

    private long firstOffset(TopicPartition partition, long from) {
        return MemoryRecords.readableRecords(raw.fetch(
                        raw.leaders(partition.topic()).get(partition.partition()),
                        partition.topic(),
                        partition.partition(),
                        from,
                        1_000))
                .records()
                .iterator()
                .next()
                .offset();
    }
}
