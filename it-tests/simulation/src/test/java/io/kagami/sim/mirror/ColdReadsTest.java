package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.partition.api.disk.RequestReads;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Reply;
import io.kagami.sim.client.ShareMember;
import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node with one network thread and two log directories, each of which has one partition of a topic whose records have left the page cache. */
class ColdReadsTest extends PartitionScenarios {
    private static final String TOPIC = "local";
    private static final TopicPartition HUNG = new TopicPartition(TOPIC, 0);
    private static final TopicPartition HEALTHY = new TopicPartition(TOPIC, 1);
    private static final int RECORDS = 3;
    /** Most pages have no batch header, and the next append gets no index entry. */
    private static final List<Integer> RECORD_BYTES = List.of(40_000, 40_000, 4_000);

    private static final long COLD_MS = 13_000;

    private Node node;

    private void withColdRecords(Runnable scenario) {
        withColdRecords("/data/a,/data/b", () -> {
            assertThat(directoryOf(HUNG)).isNotEqualTo(directoryOf(HEALTHY));
            scenario.run();
        });
    }

    private void withColdRecords(String directories, Runnable scenario) {
        settings.putAll(Map.of("num.network.threads", "1", "log.dirs", directories));
        simulate(() -> {
            node = world.world.node(1);
            world.applications.admin.createTopic(TOPIC, 2, 1, Map.of());
            for (int i = 0; i < 2 * RECORDS; i++) {
                TopicPartition partition = new TopicPartition(TOPIC, i % 2);
                SimpleRecord record = new SimpleRecord(Machine.EPOCH_MS, new byte[RECORD_BYTES.get(i / 2)]);
                world.applications.retry(() -> world.applications.records.produce(
                        partition, null, MemoryRecords.withRecords(Compression.NONE, record)));
            }
            world.run(COLD_MS);
            scenario.run();
        });
    }

    private String directoryOf(TopicPartition partition) {
        return node.partitions()
                .get(TOPIC, partition.partition())
                .orElseThrow()
                .view()
                .logDirectory()
                .toString();
    }

    private void hang(Predicate<DiskCall> calls) {
        node.data().under(directoryOf(HUNG)).hang(calls);
    }

    private FetchRequestData fetchRequest(int waitMs, int partitions) {
        return new FetchRequestData()
                .setMaxWaitMs(waitMs)
                .setMinBytes(1)
                .setTopics(List.of(new FetchRequestData.FetchTopic()
                        .setTopicId(world.applications.client.topicId(TOPIC))
                        .setPartitions(IntStream.range(0, partitions)
                                .mapToObj(each ->
                                        new FetchPartition().setPartition(each).setPartitionMaxBytes(1 << 20))
                                .toList())));
    }

    /** Fetches both partitions in one request, and returns those that have records. */
    private List<Integer> fetchBoth() {
        return withRecords(world.applications.client.send(1, fetchRequest(0, 2), FetchResponseData.class));
    }

    private static List<Integer> withRecords(FetchResponseData response) {
        assertThat(response.responses().getFirst().partitions()).allMatch(each -> each.errorCode() == 0);
        return response.responses().getFirst().partitions().stream()
                .filter(each -> each.records().sizeInBytes() > 0)
                .map(FetchResponseData.PartitionData::partitionIndex)
                .toList();
    }

    private Connection connect() {
        return world.applications.client.connect(1);
    }

    private CompletableFuture<Reply> send(Connection connection, ApiMessage request) {
        return world.applications.client.process().call(() -> connection.send(request));
    }

    private static ListOffsetsRequestData searchByTime(TopicPartition partition) {
        return new ListOffsetsRequestData()
                .setReplicaId(-1)
                .setTopics(List.of(new ListOffsetsRequestData.ListOffsetsTopic()
                        .setName(TOPIC)
                        .setPartitions(List.of(new ListOffsetsRequestData.ListOffsetsPartition()
                                .setPartitionIndex(partition.partition())
                                .setTimestamp(0)))));
    }

    @Test
    void aHungReadDelaysOnlyTheRequestsThatNeedIt() {
        hangOneDirectory();
    }

    @Test
    void coldReadersOfTheSameDiskDelayNoReadOfCachedBytes() {
        withColdRecords("/data/a", () -> {
            assertThat(world.applications.records.consume(HEALTHY, 0, RECORDS)).hasSize(RECORDS);
            node.data().holdReads(path -> path.contains("/" + HUNG + "/"));
            List<CompletableFuture<Reply>> cold = IntStream.range(0, 100)
                    .mapToObj(each -> send(connect(), fetchRequest(8_000, 1)))
                    .toList();
            world.run(1_000);

            assertThat(fetchBoth()).containsExactly(1);
            assertThat(cold).noneMatch(CompletableFuture::isDone);

            node.data().repair();
            world.await("the responses", () -> cold.stream().allMatch(CompletableFuture::isDone));
            cold.forEach(reply -> reply.join().close());
        });
    }

    void hangOneDirectory() {
        withColdRecords(() -> {
            mirror(2);
            assertThat(fetchBoth()).containsExactly(0, 1);
            world.run(COLD_MS);
            hang(call -> call == DiskCall.READ);
            CompletableFuture<Reply> fetch = send(connect(), fetchRequest(8_000, 1));
            CompletableFuture<Reply> search = send(connect(), searchByTime(HUNG));

            assertThat(fetchBoth()).containsExactly(1);
            long beganMs = world.nowMs();
            assertThat(fetchBoth()).containsExactly(1);
            assertThat(world.nowMs() - beganMs).isLessThan(RequestReads.GRACE_MS);
            assertThat(world.applications.records.offset(HEALTHY, 0, IsolationLevel.READ_UNCOMMITTED))
                    .isZero();
            long offset = world.applications.produce(TOPIC, HUNG.partition());
            assertThat(world.applications.records.consume(HUNG, offset, offset + 1))
                    .hasSize(1);
            Operator.ok(world.operator.pause("t0"));
            assertThat(fetch).isNotDone();
            assertThat(search).isNotDone();

            node.data().repair();
            world.await("the responses", 200, () -> fetch.isDone() && search.isDone());
            try (Reply fetched = fetch.join();
                    Reply found = search.join()) {
                assertThat(withRecords((FetchResponseData) fetched.body())).containsExactly(0);
                assertThat(((ListOffsetsResponseData) found.body())
                                .topics()
                                .getFirst()
                                .partitions())
                        .singleElement()
                        .matches(row -> row.errorCode() == 0 && row.offset() == 0);
            }
        });
    }

    @Test
    void aDiskOnWhichEveryCallHangsIsStillDescribed() {
        withColdRecords(() -> {
            hang(call -> true);

            assertThat(fetchBoth()).containsExactly(1);
            assertThat(world.applications
                            .client
                            .send(
                                    1,
                                    new DescribeLogDirsRequestData().setTopics(null),
                                    DescribeLogDirsResponseData.class)
                            .results())
                    .hasSize(2)
                    .allMatch(row -> row.errorCode() == 0 && row.totalBytes() > 0 && row.usableBytes() > 0);
            node.data().repair();
        });
    }

    @Test
    @Tag("full")
    void aShareGroupStartsByAgeAndReadsOldRecordsWithoutItsNetworkThread() {
        withColdRecords(() -> {
            ShareMember member = new ShareMember(world.applications.client, "jobs", "m");
            member.configure(Map.of("share.auto.offset.reset", "by_duration:PT1H"));
            world.await("partitions", () -> world.applications.retry(() -> member.join(TOPIC)));
            hang(call -> call == DiskCall.READ);

            assertThat(member.fetch(HUNG, 10, false, 1_000)).isEmpty();
            assertThat(member.fetch(HEALTHY, 2, true, 5_000)).hasSize(2);
            assertThat(member.fetch(HEALTHY, 2, true, 5_000)).hasSize(RECORDS - 2);
            node.data().repair();
            assertThat(member.fetch(HUNG, 10, false, 5_000)).hasSize(RECORDS);
        });
    }

    @Test
    @Tag("full")
    void closedFilesAndTheTransactionIndexAreReadWithoutTheNetworkThread() {
        withColdRecords(() -> {
            world.applications.end(world.applications.begin("tx", TOPIC, 0), false);
            world.applications.produce(TOPIC, 0);
            world.run(COLD_MS);
            node.evictFiles().join();

            assertThat(world.applications.countCommitted(HUNG)).isEqualTo(RECORDS + 1);
        });
    }
}
