package io.kagami.it.bench;

import io.kagami.it.support.Fill;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Wire;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** Topics of two partitions with one record each, and what the benchmarks do with all of them. */
record ManyTopics(List<String> names) {
    static final int PER_TOPIC = 2;
    static final Duration PATIENCE = Duration.ofMinutes(12);

    private static final int SLICE = 500;

    static ManyTopics withPartitions(int partitions) {
        return new ManyTopics(IntStream.range(0, partitions / PER_TOPIC)
                .mapToObj(i -> "many-" + i)
                .toList());
    }

    void forEachSlice(Consumer<List<String>> action) {
        for (int from = 0; from < names.size(); from += SLICE) {
            action.accept(names.subList(from, Math.min(names.size(), from + SLICE)));
        }
    }

    void fill(FakeSource source) {
        for (String topic : names) {
            source.create(topic, PER_TOPIC);
            IntStream.range(0, PER_TOPIC).forEach(p -> source.append(topic, p));
        }
    }

    /** Creates the topics in Kafka and waits until every record is acknowledged. */
    void fill(String bootstrap, int replicas) {
        try (Admin admin = admin(bootstrap)) {
            forEachSlice(slice -> Trio.join(admin.createTopics(slice.stream()
                            .map(topic -> new NewTopic(topic, PER_TOPIC, (short) replicas))
                            .toList())
                    .all()));
        }
        int patienceMs = (int) PATIENCE.toMillis();
        Map<String, Object> config =
                Map.of("batch.size", 256, "max.block.ms", patienceMs, "delivery.timeout.ms", patienceMs);
        // A producer fetches the metadata of several new topics together only if their senders wait together.
        ExecutorService senders = Executors.newFixedThreadPool(SLICE);
        try (KafkaProducer<byte[], byte[]> producer = Payloads.producer(bootstrap, config)) {
            var sends = names.stream()
                    .flatMap(topic -> IntStream.range(0, PER_TOPIC)
                            .mapToObj(p -> new ProducerRecord<byte[], byte[]>(topic, p, null, new byte[1])))
                    .map(record -> CompletableFuture.supplyAsync(() -> producer.send(record), senders))
                    .toList();
            var acknowledgements = sends.stream().map(CompletableFuture::join).toList();
            producer.flush();
            acknowledgements.forEach(Fill::get);
        } finally {
            senders.shutdownNow();
        }
    }

    /** Gives each topic a group of the same name. */
    void commit(String bootstrap) {
        try (Admin admin = admin(bootstrap)) {
            forEachSlice(slice -> slice.stream()
                    .map(topic -> admin.alterConsumerGroupOffsets(
                                    topic, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(1)))
                            .all())
                    .toList()
                    .forEach(Trio::join));
        }
    }

    void awaitGroups(String bootstrap) {
        try (Admin admin = admin(bootstrap)) {
            Wait.until(
                    "all groups are synced",
                    PATIENCE,
                    Duration.ofSeconds(2),
                    () -> Trio.join(admin.listGroups().all()).size() == names.size());
        }
    }

    private static Admin admin(String bootstrap) {
        return Admin.create(Map.of(
                "bootstrap.servers",
                bootstrap,
                "default.api.timeout.ms",
                (int) PATIENCE.toMillis(),
                "request.timeout.ms",
                120_000));
    }

    /** Creates the mirror and waits until every record is below a high watermark. */
    void mirror(String source, List<Integer> ports) throws IOException {
        try (HighWatermarks watermarks = HighWatermarks.connect(ports)) {
            KagamiServer.mirror("127.0.0.1:" + ports.get(0), Map.of("bootstrap.servers", source), "many-.*");
            // A poll costs the nodes in proportion to the topics.
            Duration poll = Duration.ofMillis(Math.max(200L, names.size() / 8) * ports.size());
            Wait.until(
                    "all is mirrored",
                    PATIENCE,
                    poll,
                    () -> watermarks.sum(names, PER_TOPIC) == (long) names.size() * PER_TOPIC);
        }
    }

    /** One command must succeed for every topic. */
    void failOver(Wire wire) {
        MirrorResponse response = wire.mirrors(
                PrivateApi.STOP_MIRROR_TOPICS,
                new MirrorTopicsRequest("bench", List.of("all"), List.of(), List.of()),
                MirrorResponse.class);
        wire.check(response.errorCode(), response.errorMessage(), "Cannot fail over");
        response.topics()
                .forEach(topic ->
                        wire.check(topic.errorCode(), topic.errorMessage(), "Cannot fail over " + topic.topic()));
        if (response.topics().size() != names.size()) {
            throw new IllegalStateException(
                    response.topics().size() + " of " + names.size() + " topics have failed over");
        }
    }
}
