package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Fill;
import io.kagami.it.support.Seed;
import io.kagami.it.support.SteadyLoad;
import io.kagami.it.support.StreamsApp;
import io.kagami.it.support.TransactionalLoad;
import io.kagami.it.support.security.ClientProperties;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.producer.KafkaProducer;

/** The producers, consumer groups and the exactly-once Streams application that make a round trip. */
final class Applications {
    static final String CODECS = "codecs";
    static final String TRANSACTIONS = "transactions";
    static final String APPEND_TIME = "append-time";
    static final String COMPACTED = "compacted";
    private static final String STREAMS_GROUP = "totals";
    private static final int PARTITIONS = 3;
    private static final int SALES = 50;

    /** The topics of {@link #produce}. */
    static final List<String> PRODUCED = List.of(CODECS, TRANSACTIONS, APPEND_TIME, COMPACTED);
    /** Without the repartition topic, from which Streams deletes records only on the cluster where it runs. */
    static final List<String> COMPARED = Stream.concat(
                    PRODUCED.stream(), Stream.of("sales", "totals", "totals-total-changelog"))
            .toList();

    static final List<String> TOPICS = Stream.concat(COMPARED.stream(), Stream.of("totals-by-shop-repartition"))
            .toList();
    static final List<String> GROUPS = List.of(ReadingGroups.JAVA, ReadingGroups.LIBRDKAFKA, STREAMS_GROUP);

    private final Random random = Seed.random("round trip");
    private final ReadingGroups groups = new ReadingGroups(PRODUCED);
    private final Map<String, Long> sums = new HashMap<>();
    private int sales;
    private int rounds;

    static void createTopics(String kafka, int replicas) {
        short factor = (short) replicas;
        Fill.create(
                kafka,
                List.of(
                        new NewTopic(CODECS, PARTITIONS, factor)
                                .configs(Map.of("retention.ms", "864000000", "max.message.bytes", "1000000")),
                        new NewTopic(TRANSACTIONS, PARTITIONS, factor),
                        new NewTopic(APPEND_TIME, 1, factor)
                                .configs(Map.of("message.timestamp.type", "LogAppendTime", "compression.type", "gzip")),
                        new NewTopic(COMPACTED, 1, factor).configs(Writes.RESTING),
                        new NewTopic("sales", 2, factor),
                        new NewTopic("totals", 2, factor)));
    }

    void produce(String bootstrap) {
        Fill.everyKindOfBatch(bootstrap, CODECS, PARTITIONS, random);
        Writes.transactions(bootstrap, TRANSACTIONS, PARTITIONS);
        Writes.oddTimestamps(bootstrap, APPEND_TIME);
        Fill.batches(bootstrap, APPEND_TIME, 1, 3);
        Writes.keys(bootstrap, COMPACTED, "round-" + ++rounds + "-", 1);
    }

    /** Runs every application once, and stops it. */
    void run(String bootstrap) {
        produce(bootstrap);
        groups.read(bootstrap);
        stream(bootstrap, () -> {});
    }

    /** Builds a backlog on Kagami, and calls {@code push} while the producers run. The groups stay behind, inside the pushed range. */
    @SuppressWarnings("try") // The transactional load only has to run.
    void runDuring(String kagami, Runnable push) {
        Writes.compact(kagami, COMPACTED, "overwritten-");
        produce(kagami);
        groups.read(kagami);
        stream(kagami, () -> {
            try (SteadyLoad steady =
                            new SteadyLoad(ClientProperties.of("bootstrap.servers", kagami), CODECS, PARTITIONS, 100);
                    TransactionalLoad unused = new TransactionalLoad(kagami, TRANSACTIONS, PARTITIONS)) {
                steady.awaitProgress();
                push.run();
                produce(kagami);
                steady.awaitProgress();
            }
        });
    }

    private void stream(String bootstrap, Runnable meanwhile) {
        try (StreamsApp app = StreamsApp.start(bootstrap, "round-trip-" + rounds)) {
            sell(bootstrap, app);
            meanwhile.run();
            sell(bootstrap, app);
        }
        // Streams does not leave its group, so a handover would wait for the session timeout.
        try (Admin admin = Fill.admin(bootstrap)) {
            Fill.get(admin.removeMembersFromConsumerGroup(STREAMS_GROUP, new RemoveMembersFromConsumerGroupOptions())
                    .all());
        }
    }

    private void sell(String bootstrap, StreamsApp app) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(bootstrap, Map.of())) {
            StreamsApp.sell(producer, SALES, sums);
        }
        sales += SALES;
        app.awaitTotals(sums);
    }

    void assertExactlyOnce(String bootstrap) {
        groups.assertEachRecordReadOnce(bootstrap);
        assertThat(StreamsApp.totals(bootstrap))
                .as("one total for each sale")
                .hasSize(sales)
                .doesNotHaveDuplicates();
    }

    static Map<String, Long> committedOffsets(String bootstrap) {
        Map<String, Long> offsets = new TreeMap<>();
        try (Admin admin = Fill.admin(bootstrap)) {
            for (String group : GROUPS) {
                Fill.get(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
                        .forEach((partition, committed) -> offsets.put(group + " " + partition, committed.offset()));
            }
        }
        return offsets;
    }
}
