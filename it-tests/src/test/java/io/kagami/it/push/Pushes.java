package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Operator;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeRequest;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** The operator of one mirror, who moves a fixed set of topics between Kafka and Kagami and checks each step. */
final class Pushes implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofMinutes(3);
    static final Map<String, String> KAGAMI_CONFIG = Map.of(
            "mirror.metadata.refresh.interval.ms",
            "2000",
            "log.cleaner.backoff.ms",
            "200",
            "log.cleaner.dedupe.buffer.size",
            "1048576");

    private final String mirror;
    private final String kagami;
    private final String kafka;
    private final List<String> topics;
    private final Operator operator;

    Pushes(String mirror, String kagami, String kafka, List<String> topics) {
        this(mirror, kagami, kafka, topics, ClientProperties.of("bootstrap.servers", kafka));
    }

    /**
     * Creates the mirror.
     *
     * @param kagami the address of one node
     * @param kafka the plaintext addresses, for the checks
     * @param connection how the mirror reaches Kafka
     */
    Pushes(String mirror, String kagami, String kafka, List<String> topics, ClientProperties connection) {
        this.mirror = mirror;
        this.kagami = kagami;
        this.kafka = kafka;
        this.topics = topics;
        operator = new Operator(kagami);
        operator.create(
                mirror,
                connection.address(),
                connection.values().entrySet().stream()
                        .map(entry -> entry.getKey() + "=" + entry.getValue())
                        .toArray(String[]::new));
    }

    String kagami() {
        return kagami;
    }

    String kafka() {
        return kafka;
    }

    List<TopicResult> attempt(PrivateApi command, String... options) {
        return operator.tell(command, mirror, String.join(",", topics), options);
    }

    /** Runs a command that must succeed for every topic, and returns the codes of its notices. */
    List<StatusCode> run(PrivateApi command, String... options) {
        List<TopicResult> results = operator.done(command, mirror, String.join(",", topics), options);
        assertThat(results).extracting(TopicResult::topic).containsExactlyInAnyOrderElementsOf(topics);
        return results.stream().flatMap(result -> codes(result).stream()).toList();
    }

    static List<StatusCode> codes(TopicResult result) {
        return result.causes().stream()
                .map(cause -> StatusCode.valueOf(cause.code()))
                .toList();
    }

    void mirror() {
        run(PrivateApi.START_MIRROR_TOPICS);
        awaitMirroring();
    }

    void drain() {
        run(PrivateApi.STOP_MIRROR_TOPICS, "drain");
    }

    List<StatusCode> push(String... options) {
        return run(PrivateApi.PUSH_MIRROR_TOPICS, options);
    }

    /** The pushed partitions. */
    Map<TopicPartition, MirrorPartitionDescription> partitions() {
        Map<TopicPartition, MirrorPartitionDescription> partitions = new HashMap<>();
        describe()
                .pushes()
                .forEach(topic -> topic.partitions()
                        .forEach(each -> partitions.put(new TopicPartition(topic.topic(), each.partition()), each)));
        return partitions;
    }

    MirrorDescription describe() {
        return operator.describe(mirror);
    }

    /** Waits for an assertion on the pushed partitions, and gives up as soon as one has failed. */
    void await(Consumer<Map<TopicPartition, MirrorPartitionDescription>> assertion) {
        Eventually.within(PATIENCE).pollInterval(Duration.ofMillis(300)).untilAsserted(() -> {
            Map<TopicPartition, MirrorPartitionDescription> partitions = partitions();
            partitions.forEach((partition, status) -> {
                if (PushState.FAILED.name().equals(status.state())) {
                    throw new IllegalStateException("The push of " + partition + " has failed: " + status);
                }
            });
            assertion.accept(partitions);
        });
    }

    /** Waits until Kafka has confirmed what Kagami has now. */
    void awaitPushed() {
        Map<String, Long> ends = Eventually.ends(kagami, topics);
        await(partitions -> assertThat(partitions)
                .hasSameSizeAs(ends)
                .allSatisfy((partition, status) -> assertThat(status.sourceOffset())
                        .as("%s: %s", partition, status)
                        .isGreaterThanOrEqualTo(ends.get(partition.toString()))));
    }

    Cli.Result cli(String command) {
        return Cli.kagami(
                "mirrors",
                command,
                mirror,
                "--bootstrap-server",
                kagami,
                "--topics",
                String.join(",", topics),
                "--json");
    }

    void verify() {
        Map<?, ?> report = (Map<?, ?>) JsonText.read(cli("verify").ok().out());
        assertThat((List<?>) report.get("partitions")).hasSize(partitions().size());
        assertThat((Long) report.get("bytes")).as("compared bytes").isPositive();
    }

    /** Hands all topics over. In the compared ones, Kafka must then show the records that Kagami showed before. */
    void handOver(List<String> compared) {
        List<VisibleRecord> before = VisibleRecord.read(kagami, compared);
        Map<String, Long> ends = Eventually.ends(kagami, topics);

        assertThat(run(PrivateApi.HAND_OVER_MIRROR_TOPICS)).contains(StatusCode.HANDED_OVER);

        assertThat(Eventually.ends(kafka, topics)).isEqualTo(ends);
        VisibleRecord.assertSame(VisibleRecord.read(kafka, compared), before);
        assertThat(topics)
                .allSatisfy(topic -> assertThat(operator.receipts(topic))
                        .anySatisfy(receipt -> assertThat(receipt).containsEntry("handover", true)));
    }

    /** Kagami mirrors again, and has the same batches as Kafka in the compared topics. */
    void assertStandby(List<String> compared) {
        awaitMirroring();
        assertThat(partitions()).isEmpty();
        compared.forEach(topic -> RawComparer.assertIdentical(kafka, kagami, topic));
    }

    private void awaitMirroring() {
        Eventually.succeeds(
                PATIENCE,
                () -> assertThat(describe().topics())
                        .hasSameSizeAs(topics)
                        .flatMap(MirrorTopicDescription::partitions)
                        .allMatch(partition -> "MIRRORING".equals(partition.state()) && partition.lag() == 0));
        Eventually.mirrored(PATIENCE, kafka, kagami, topics);
    }

    List<Map<String, Object>> ledger() {
        return topics.stream().flatMap(topic -> operator.ledger(topic).stream()).toList();
    }

    /** The kept records that the ledger names. It must have no other entries. */
    List<VisibleRecord> salvaged() {
        return salvaged(ledger(), operator);
    }

    static List<VisibleRecord> salvaged(List<Map<String, Object>> ledger, Operator operator) {
        List<VisibleRecord> records = new ArrayList<>();
        for (Map<String, Object> entry : ledger) {
            assertThat(entry).containsEntry("kind", "TARGET_SALVAGED");
            TopicPartition partition =
                    new TopicPartition((String) entry.get("topic"), ((Number) entry.get("partition")).intValue());
            KeptId id = KeptId.parse((String) ((Map<?, ?>) entry.get("salvaged")).get("path"))
                    .orElseThrow();
            for (long offset = id.fromOffset(); offset >= 0 && offset < id.toOffset(); ) {
                ReadKeptRangeResponse page = operator.ask(
                        PrivateApi.READ_KEPT_RANGE,
                        new ReadKeptRangeRequest(id.range(), offset),
                        ReadKeptRangeResponse.class);
                assertThat(page.errorCode()).as(page.errorMessage()).isZero();
                for (var record : MemoryRecords.readableRecords(page.batches()).records()) {
                    if (record.offset() < id.toOffset()) {
                        records.add(VisibleRecord.of(partition, record));
                    }
                }
                offset = page.nextOffset();
            }
        }
        records.sort(VisibleRecord.ORDER);
        return records;
    }

    @Override
    public void close() {
        operator.close();
    }
}
