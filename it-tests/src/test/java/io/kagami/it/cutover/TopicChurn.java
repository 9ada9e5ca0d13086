package io.kagami.it.cutover;

import static io.kagami.it.cutover.Clusters.MIRROR;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Fill;
import io.kagami.it.support.Operator;
import io.kagami.protocol.MirrorMessages.AlterClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.PrivateApi;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Creates, grows, deletes and excludes topics on Kafka. Every other one shares its transactions with a topic that stays. */
final class TopicChurn implements AutoCloseable {
    private enum Change {
        CREATE,
        GROW,
        DELETE,
        EXCLUDE
    }

    private final Clusters clusters;
    private final String shared;
    private final Random random;
    private final Operator operator;
    private final KafkaProducer<byte[], byte[]> plain;
    private final KafkaProducer<byte[], byte[]> transactional;

    /** The partition counts of the topics in use, by their numbers. */
    private final Map<Integer, Integer> partitions = new TreeMap<>();

    private final List<String> excluded = new ArrayList<>();
    private int created;

    TopicChurn(Clusters clusters, String shared, Random random) {
        this.clusters = clusters;
        this.shared = shared;
        this.random = random;
        this.operator = clusters.operator();
        this.plain = Fill.producer(clusters.kafka().plaintext(), Map.of());
        this.transactional = Fill.producer(clusters.kafka().plaintext(), Map.of("transactional.id", shared));
        transactional.initTransactions();
    }

    private String name(int number) {
        return shared + "-" + number;
    }

    /** Makes one change, and writes to the last partition of each topic in use. */
    void step() {
        Change change = partitions.size() < 2 ? Change.CREATE : Change.values()[random.nextInt(Change.values().length)];
        int number = change == Change.CREATE
                ? created++
                : List.copyOf(partitions.keySet()).get(random.nextInt(partitions.size()));
        String topic = name(number);
        Announce.say(LocalTime.now(ZoneId.systemDefault()) + " " + change + " " + topic);
        Admin admin = clusters.admin(Side.KAFKA);
        switch (change) {
            case CREATE -> {
                partitions.put(number, 1);
                Fill.get(admin.createTopics(List.of(new NewTopic(topic, 1, (short) 3)))
                        .all());
            }
            case GROW ->
                Fill.get(admin.createPartitions(
                                Map.of(topic, NewPartitions.increaseTo(partitions.merge(number, 1, Integer::sum))))
                        .all());
            case DELETE -> {
                partitions.remove(number);
                Fill.get(admin.deleteTopics(List.of(topic)).all());
            }
            case EXCLUDE -> {
                partitions.remove(number);
                excluded.add(topic);
                var request =
                        new AlterClusterMirrorRequest(MIRROR, Map.of("topics.exclude", String.join(",", excluded)));
                assertThat(operator.ask(PrivateApi.ALTER_CLUSTER_MIRROR, request, MirrorResponse.class)
                                .errorCode())
                        .isZero();
            }
        }
        write();
    }

    private void write() {
        byte[] value = Fill.bytes("churn");
        transactional.beginTransaction();
        Fill.get(transactional.send(new ProducerRecord<>(shared, value)));
        partitions.forEach((number, count) -> Fill.get((number % 2 == 0 ? transactional : plain)
                .send(new ProducerRecord<>(name(number), count - 1, null, value))));
        transactional.commitTransaction();
    }

    @Override
    public void close() {
        plain.close(Duration.ZERO);
        transactional.close(Duration.ZERO);
        operator.close();
    }
}
