package io.kagami.it.cutover;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.Reading;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.protocol.JsonText;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** Imitates how Confluent's Schema Registry and Karapace issue IDs: they replay their topic, and continue after its highest ID, deleted or not. */
record SchemaRegistry(ClientProperties client) {
    static final String TOPIC = "_schemas";

    /** Returns the ID of the subject's first version. */
    long register(String subject) {
        NavigableSet<Long> issued = ids();
        long id = issued.isEmpty() ? 1 : issued.last() + 1;
        String key = "{\"keytype\":\"SCHEMA\",\"subject\":\"%s\",\"version\":1,\"magic\":1}".formatted(subject);
        String schema = JsonText.write(Map.of("type", "fixed", "name", subject, "size", 1));
        String value =
                JsonText.write(Map.of("subject", subject, "version", 1, "id", id, "schema", schema, "deleted", false));
        try (var producer = Fill.producer(client.address(), client.configs())) {
            Fill.get(producer.send(new ProducerRecord<>(TOPIC, Fill.bytes(key), Fill.bytes(value))));
        }
        return id;
    }

    NavigableSet<Long> ids() {
        TopicPartition log = new TopicPartition(TOPIC, 0);
        NavigableSet<Long> ids = new TreeSet<>();
        try (var consumer = Reading.consumer(client.address(), client.configs())) {
            consumer.assign(List.of(log));
            long end = consumer.endOffsets(List.of(log)).get(log);
            Eventually.within(MigrationHistory.PATIENCE).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> ids.add(idIn(record.value())));
                return consumer.position(log) >= end;
            });
        }
        return ids;
    }

    private static long idIn(byte[] value) {
        return (Long) ((Map<?, ?>) JsonText.read(new String(value, StandardCharsets.UTF_8))).get("id");
    }
}
