package io.kagami.it.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * The time to produce and consume with 10,000 ACLs, against a Kagami without an authorizer.
 * The two take turns in short slices, because the machine's speed varies by more than the cost to be measured.
 */
record AclRow() implements Row {
    static final String NAME = "acls-10000";
    private static final int ACLS = 10_000;
    private static final int SLICES = 128;
    private static final String TOPIC = "payments.europe.settlements.v2";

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
        Map<String, String> authorizer = Map.of(
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "allow.everyone.if.no.acl.found",
                "true");
        try (Load open = new Load(lab, "open", Map.of());
                Load guarded = new Load(lab, "guarded", authorizer);
                Admin admin = Admin.create(Map.of("bootstrap.servers", guarded.server.bootstrap()))) {
            admin.createAcls(IntStream.range(0, ACLS).mapToObj(AclRow::acl).toList())
                    .all()
                    .get();
            List<Double> ratios = new ArrayList<>();
            for (int slice = 0; slice < SLICES; slice++) {
                ratios.add(
                        slice % 2 == 0 ? guarded.seconds() / open.seconds() : 1 / open.seconds() * guarded.seconds());
            }
            // The first half warms up both brokers.
            return Map.of(
                    "cost %",
                    100 * (ratios.stream().skip(SLICES / 2).sorted().toList().get(SLICES / 4) - 1));
        }
    }

    /** The first ACL allows the client. Half of the others cover its topic, with prefixes of every length. */
    private static AclBinding acl(int number) {
        ResourcePattern pattern = number % 2 == 0
                ? new ResourcePattern(
                        ResourceType.TOPIC, TOPIC.substring(0, 1 + number / 2 % TOPIC.length()), PatternType.PREFIXED)
                : new ResourcePattern(ResourceType.TOPIC, "topic-" + number, PatternType.LITERAL);
        return new AclBinding(
                pattern,
                new AccessControlEntry(
                        number == 0 ? "User:ANONYMOUS" : "User:app-" + number,
                        "*",
                        AclOperation.ALL,
                        AclPermissionType.ALLOW));
    }

    /** A broker with a producer and a consumer. */
    private static final class Load implements AutoCloseable {
        private final KagamiServer server;
        private final KafkaProducer<byte[], byte[]> producer;
        private final KafkaConsumer<byte[], byte[]> consumer;
        private final byte[] value;
        private final long records;

        Load(Lab lab, String name, Map<String, String> config) throws Exception {
            server = KagamiServer.start(
                    lab.dir(name), lab.options(), name, lab.options().heap(), config);
            Payloads.create(server.bootstrap(), new NewTopic(TOPIC, 1, (short) 1));
            value = new byte[lab.options().recordBytes()];
            records = Math.max(1, lab.options().brokerRecords() / SLICES);
            producer = Payloads.producer(server.bootstrap(), Map.of());
            consumer = new KafkaConsumer<>(
                    Map.of("bootstrap.servers", server.bootstrap(), "auto.offset.reset", "earliest"),
                    new ByteArrayDeserializer(),
                    new ByteArrayDeserializer());
            consumer.assign(List.of(new TopicPartition(TOPIC, 0)));
        }

        double seconds() {
            long began = System.nanoTime();
            LongStream.range(0, records).forEach(i -> producer.send(new ProducerRecord<>(TOPIC, value)));
            producer.flush();
            QuotaRow.read(consumer, records);
            return Wait.secondsSince(began);
        }

        @Override
        public void close() throws IOException {
            try (server;
                    producer) {
                consumer.close();
            }
        }
    }
}
