package io.kagami.it.bench;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** The rates that a producer and a consumer reach under a byte quota, once the initial burst is spent. */
record QuotaRow() implements Row {
    static final String NAME = "quota";
    private static final String CLIENT_ID = "limited";
    private static final double BYTES_PER_SECOND = 20e6;
    private static final int BURST_SECONDS = 3;

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI);
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        Pair pair = lab.pair();
        String topic = pair.create(system);
        Map<String, Object> client = pair.client(system, false);
        client.put("client.id", CLIENT_ID);
        try (Admin admin = Admin.create(client)) {
            List<ClientQuotaAlteration.Op> quotas = Stream.of("producer_byte_rate", "consumer_byte_rate")
                    .map(key -> new ClientQuotaAlteration.Op(key, BYTES_PER_SECOND))
                    .toList();
            admin.alterClientQuotas(List.of(
                            new ClientQuotaAlteration(new ClientQuotaEntity(Map.of("client-id", CLIENT_ID)), quotas)))
                    .all()
                    .get();
        }
        int size = lab.options().recordBytes();
        int seconds = lab.options().readSeconds();
        long perSecond = (long) (BYTES_PER_SECOND / size);
        double produced;
        double consumed;
        try (KafkaProducer<byte[], byte[]> producer = Payloads.producer(pair.bootstrap(system), client)) {
            Payloads.send(producer, topic, Pair.PARTITIONS, BURST_SECONDS * perSecond, size);
            long began = System.nanoTime();
            Payloads.send(producer, topic, Pair.PARTITIONS, seconds * perSecond, size);
            produced = 100 * seconds / Wait.secondsSince(began);
        }
        try (KafkaConsumer<byte[], byte[]> consumer =
                new KafkaConsumer<>(client, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(IntStream.range(0, Pair.PARTITIONS)
                    .mapToObj(partition -> new TopicPartition(topic, partition))
                    .toList());
            consumer.seekToBeginning(consumer.assignment());
            long rest = (BURST_SECONDS + seconds) * perSecond - read(consumer, BURST_SECONDS * perSecond);
            long began = System.nanoTime();
            consumed = 100.0 * read(consumer, rest) / perSecond / Wait.secondsSince(began);
        }
        Payloads.delete(pair.bootstrap(system), topic);
        return new TreeMap<>(Map.of(
                "produce % of quota",
                produced,
                "fetch % of quota",
                consumed,
                "deviation %",
                Math.max(Math.abs(produced - 100), Math.abs(consumed - 100))));
    }

    /** Returns the number of records read, which is at least the given one. */
    static long read(KafkaConsumer<byte[], byte[]> consumer, long records) {
        long read = 0;
        while (read < records) {
            int count = consumer.poll(Duration.ofMinutes(1)).count();
            if (count == 0) {
                throw new IllegalStateException("only " + read + " of " + records + " records arrived");
            }
            read += count;
        }
        return read;
    }
}
