package io.kagami.it.cutover;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.security.ClientProperties;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** One of Kafka's share consumers, which acknowledges explicitly. One thread at a time. */
final class ShareWorker implements AutoCloseable {
    record Delivery(int partition, long offset, int count) {}

    private final KafkaShareConsumer<String, String> consumer;
    private final List<Delivery> delivered = new ArrayList<>();
    private final List<Delivery> confirmed = new ArrayList<>();

    ShareWorker(ClientProperties client, String group, String topic) {
        consumer = new KafkaShareConsumer<>(
                client.with("group.id", group)
                        .with("share.acknowledgement.mode", "explicit")
                        .configs(),
                new StringDeserializer(),
                new StringDeserializer());
        consumer.subscribe(List.of(topic));
    }

    /** Polls once, and commits. Returns whether there were records. */
    boolean poll(Function<Delivery, AcknowledgeType> verdict) {
        List<Delivery> accepted = new ArrayList<>();
        int before = delivered.size();
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(500))) {
            Delivery delivery = new Delivery(
                    record.partition(), record.offset(), record.deliveryCount().orElseThrow());
            AcknowledgeType type = verdict.apply(delivery);
            delivered.add(delivery);
            consumer.acknowledge(record, type);
            if (type == AcknowledgeType.ACCEPT) {
                accepted.add(delivery);
            }
        }
        consumer.commitSync().forEach((partition, error) -> accepted.stream()
                .filter(each -> error.isEmpty() && each.partition() == partition.partition())
                .forEach(confirmed::add));
        return delivered.size() > before;
    }

    void pollUntil(Function<Delivery, AcknowledgeType> verdict, Predicate<ShareWorker> done) {
        Eventually.within(Duration.ofSeconds(90)).pollInSameThread().until(() -> {
            poll(verdict);
            return done.test(this);
        });
    }

    List<Delivery> delivered() {
        return delivered;
    }

    /** The deliveries whose acceptance the broker has confirmed. */
    List<Delivery> confirmed() {
        return confirmed;
    }

    @Override
    public void close() {
        consumer.close();
    }
}
