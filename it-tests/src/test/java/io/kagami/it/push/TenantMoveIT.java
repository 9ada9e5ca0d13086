package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.TestAcls;
import io.kagami.it.vendors.Profile;
import io.kagami.it.vendors.VendorProxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Moves to a Kafka that forbids transaction markers and gives no right on its cluster, once behind a proxy and once by its own authorizer. */
@FullTier
@ExtendWith(Sources.class)
class TenantMoveIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String LISTENER = "SECURE";

    private static SecuredKafka target;

    @BeforeAll
    static void start() throws Exception {
        target = new SecuredKafka("tenant-target", Sources.NEWEST);
        target.scramListener(LISTENER);
        target.configure(Map.of("log.cleaner.backoff.ms", "500"));
        target.start();
    }

    @AfterAll
    static void stop() {
        target.close();
    }

    @Test
    void behindAProxyThatHidesMarkers(SourceKafka source) throws Exception {
        try (VendorProxy proxy = new VendorProxy(target.plaintext(), Profile.TENANT)) {
            move(source.bootstrap(), "tenant-proxy-", "--to", proxy.bootstrap());
            assertThat(proxy.requested()).contains(ApiKeys.PRODUCE).doesNotContain(ApiKeys.WRITE_TXN_MARKERS);
        }
    }

    @Test
    void withOnlyTheAclsThatTheGuideNames(SourceKafka source) throws Exception {
        Path file = target.scramClient(LISTENER, "mover").write(TestDirs.fresh("tenant-client"));
        Stream.of("READ", "WRITE", "CREATE", "DELETE", "ALTER_CONFIGS")
                .forEach(operation ->
                        TestAcls.create(target.admin(), "ALLOW mover " + operation + " TOPIC tenant-acls-*"));
        TestAcls.create(target.admin(), "ALLOW mover READ GROUP tenant-acls-*");
        target.awaitMetadata();

        move(source.bootstrap(), "tenant-acls-", "--to-config", file.toString());
    }

    private static void move(String from, String prefix, String... to) {
        String plain = prefix + "plain";
        String compacted = prefix + "compacted";
        String transactional = prefix + "transactional";
        String later = prefix + "later";
        Stream.of(plain, transactional, later).forEach(topic -> {
            Fill.create(from, topic, 1, Map.of());
            Fill.batches(from, topic, 1, 3);
        });
        try (Admin admin = Fill.admin(from)) {
            Fill.get(admin.deleteRecords(Map.of(new TopicPartition(plain, 0), RecordsToDelete.beforeOffset(7)))
                    .all());
        }
        fillCompacted(from, compacted);
        transact(from, transactional);
        MoveRun.commit(from, plain, plain, 9);
        MoveRun move = MoveRun.fresh(prefix + "dir");
        List<String> command = Stream.concat(
                        Stream.of("--from", from, "--topics", prefix + ".*", "--yes"), Stream.of(to))
                .toList();

        MoveRun.Report refused = move.run(command.toArray(String[]::new));
        assertThat(refused.refused()).containsExactly("PUSH_NEEDS_MARKERS");
        assertThat(refused.values("errors", "topic")).containsExactly(transactional);
        assertThat(MoveRun.topics(target.plaintext())).noneMatch(topic -> topic.startsWith(prefix));

        move.run(Stream.concat(command.stream(), Stream.of("--exclude", transactional))
                        .toArray(String[]::new))
                .caughtUp();
        transact(from, later);
        Fill.batches(from, plain, 1, 1);
        MoveRun.Report stopped = move.run();
        assertThat(stopped.failed()).containsExactly("PUSH_NEEDS_MARKERS");
        assertThat(stopped.values("errors", "topic")).containsExactly(later);
        assertThat(Eventually.ends(target.plaintext(), List.of(later)).values()).containsExactly(16L);

        move.run("--finish", "--topics", plain + "," + compacted).finished();
        MoveRun.assertMoved(from, target.plaintext(), plain, compacted);
        assertThat(MoveRun.committed(target.plaintext(), plain))
                .isEqualTo(MoveRun.committed(from, plain))
                .hasSize(1);
    }

    private static void transact(String bootstrap, String topic) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(bootstrap, Map.of("transactional.id", topic))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(topic, Fill.bytes("committed")));
            producer.commitTransaction();
        }
    }

    /** The later records have keys of their own, so no cleaner removes anything more. */
    private static void fillCompacted(String bootstrap, String topic) {
        Fill.create(
                bootstrap,
                topic,
                1,
                Map.of("cleanup.policy", "compact", "segment.ms", "100", "min.cleanable.dirty.ratio", "0"));
        Fill.batches(bootstrap, topic, 1, 20);
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(bootstrap, Map.of())) {
            AtomicInteger rolls = new AtomicInteger();
            Eventually.within(PATIENCE).until(() -> {
                Fill.get(producer.send(
                        new ProducerRecord<>(topic, Fill.bytes("roll-" + rolls.incrementAndGet()), new byte[1])));
                return VisibleRecord.read(bootstrap, List.of(topic)).size() == 5 + rolls.get();
            });
        }
    }
}
