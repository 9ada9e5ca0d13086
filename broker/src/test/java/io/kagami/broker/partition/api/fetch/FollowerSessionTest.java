package io.kagami.broker.partition.api.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.network.Session;
import io.kagami.broker.partition.LeaderNode;
import io.kagami.broker.partition.api.disk.DiskReads;
import io.kagami.broker.partition.replication.ReplicationThrottle;
import io.kagami.protocol.Request;
import io.kagami.protocol.codec.SliceRecords;
import io.netty.util.HashedWheelTimer;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FollowerSessionTest {
    private static final long LAG_MAX_MS = 3_000;
    private static final int FOREVER_MS = 1_000_000;

    private final HashedWheelTimer timer = new HashedWheelTimer();
    private final Session connection = new Session(new InetSocketAddress(0), "TEST");
    private final Queue<Runnable> diskTasks = new ConcurrentLinkedQueue<>();
    private LeaderNode leader;
    private FetchHandler handler;
    private int sessionId;
    private int sessionEpoch;

    @BeforeEach
    void catchUp(@TempDir Path directory) {
        leader = new LeaderNode(directory);
        handler = new FetchHandler(
                leader.partitions(),
                new DiskReads((name, threads) -> diskTasks::add),
                timer,
                1 << 20,
                10,
                1 << 20,
                listener -> new FetchHandler.Here(1, "h", 1),
                InstantSource.fixed(Instant.EPOCH),
                ReplicationThrottle.NONE,
                null);
        connection.recognizeAsBroker();
        fetch(IntStream.range(0, LeaderNode.PARTITIONS)
                .mapToObj(each -> at(each, 0))
                .toArray(FetchPartition[]::new));
        assertThat(fetch()).isEmpty();
        leader.lookups.set(0);
    }

    @AfterEach
    void close() {
        timer.stop();
        leader.close();
    }

    private static FetchPartition at(int partition, long offset) {
        return new FetchPartition()
                .setPartition(partition)
                .setFetchOffset(offset)
                .setLastFetchedEpoch(offset == 0 ? -1 : 0)
                .setLogStartOffset(0)
                .setCurrentLeaderEpoch(0)
                .setPartitionMaxBytes(1 << 20);
    }

    private CompletableFuture<List<PartitionData>> send(FetchRequestData body) {
        body.setSessionId(sessionId).setSessionEpoch(sessionEpoch++).setMinBytes(1);
        body.replicaState().setReplicaId(2).setReplicaEpoch(leader.cluster.epoch(2));
        RequestHeaderData header = new RequestHeaderData().setRequestApiVersion((short) 18);
        return handler.handle(new Request(null, header, body, null, 0), connection)
                .toCompletableFuture()
                .thenApply(message -> {
                    FetchResponseData response = (FetchResponseData) message;
                    assertThat(response.errorCode()).isZero();
                    sessionId = response.sessionId();
                    List<PartitionData> all = response.responses().stream()
                            .flatMap(topic -> topic.partitions().stream())
                            .toList();
                    all.forEach(FetchReader::release);
                    return all;
                });
    }

    private List<PartitionData> fetch(FetchPartition... changed) {
        return send(new FetchRequestData()
                        .setTopics(List.of(
                                new FetchTopic().setTopicId(LeaderNode.TOPIC).setPartitions(List.of(changed)))))
                .join();
    }

    private List<PartitionData> fetchFor(long ms) {
        List<PartitionData> all = new ArrayList<>();
        for (long passedMs = 0; passedMs < ms; passedMs += 500) {
            leader.nowMs.addAndGet(500);
            all.addAll(fetch());
        }
        return all;
    }

    private List<PartitionData> wokenBy(Runnable change) {
        CompletableFuture<List<PartitionData>> waiting = send(new FetchRequestData().setMaxWaitMs(FOREVER_MS));
        assertThat(waiting).isNotDone();
        change.run();
        assertThat(waiting).isDone();
        return waiting.join();
    }

    private boolean changesIsr(int partition) {
        return leader.replica(partition)
                .role()
                .isrChange(leader.cluster.state().brokers(), 0, LAG_MAX_MS)
                .isPresent();
    }

    @Test
    void aRecordCostsThreeReadsAndAnIdlePartitionNone() {
        assertThat(wokenBy(() -> leader.append(7)))
                .extracting(PartitionData::partitionIndex)
                .containsExactly(7);
        assertThat(leader.replica(7).role().isIdle()).isFalse();
        assertThat(fetch(at(7, 1))).extracting(PartitionData::highWatermark).containsExactly(1L);
        assertThat(fetchFor(10_000)).isEmpty();

        assertThat(leader.lookups).hasValue(3);
        assertThat(leader.replica(7).role().isIdle()).isTrue();
    }

    @Test
    void onlyAFetchThatMovesTheHighWatermarkRequestsACheckpoint() {
        leader.append(0);
        leader.checkpointDue.set(false);
        fetchFor(2 * ActivePartitions.PARKED_MAX_MS);
        assertThat(leader.checkpointDue).isFalse();

        fetch(at(0, 1));
        assertThat(leader.checkpointDue).isTrue();
    }

    @Test
    void eachFetchOfClosedFilesNeedsALoadAndIsFollowedByAReadAhead() {
        leader.append(0);
        leader.append(0);
        fetch(at(0, 2));
        IntStream.range(0, 3).forEach(idle -> leader.checkpoint());
        FetchRequestData body = new FetchRequestData()
                .setMaxBytes(1)
                .setTopics(List.of(new FetchTopic().setTopicId(LeaderNode.TOPIC).setPartitions(List.of(at(0, 0)))));
        Request request = new Request(null, new RequestHeaderData().setRequestApiVersion((short) 18), body, null, 0);
        Session consumer = new Session(new InetSocketAddress(0), "TEST");

        for (int i = 0; i < 2; i++) {
            CompletableFuture<ApiMessage> response =
                    handler.handle(request, consumer).toCompletableFuture();
            assertThat(response).isNotDone();
            diskTasks.remove().run();
            assertThat(response).isDone();
            SliceRecords.releaseAll(response.join());
            diskTasks.remove().run();
            assertThat(diskTasks).isEmpty();
        }
    }

    @Test
    void aPartitionThatDidNotFitIsServedNext() {
        leader.append(3);
        leader.append(4);

        assertThat(send(new FetchRequestData().setMaxBytes(1)).join())
                .extracting(PartitionData::partitionIndex)
                .containsExactly(3);
        assertThat(fetch(at(3, 1))).extracting(PartitionData::partitionIndex).containsExactly(4, 3);
    }

    @Test
    void aParkedFollowerIsCaughtUpUntilTheNextAppendAndNoLonger() {
        fetchFor(3 * LAG_MAX_MS);
        leader.append(0);
        fetchFor(LAG_MAX_MS);
        assertThat(changesIsr(0)).isFalse();

        fetchFor(500);
        assertThat(changesIsr(0)).isTrue();
    }

    @Test
    void requestsDoNotCountForAForgottenPartition() {
        send(new FetchRequestData()
                        .setForgottenTopicsData(List.of(new ForgottenTopic()
                                .setTopicId(LeaderNode.TOPIC)
                                .setPartitions(List.of(0)))))
                .join();
        fetchFor(2 * LAG_MAX_MS);
        leader.append(0);

        assertThat(fetch()).isEmpty();
        assertThat(changesIsr(0)).isTrue();
    }

    @Test
    void aMissedWakeUpOnlyDelaysTheRecords() {
        leader.appendUnannounced(19);
        assertThat(fetch()).isEmpty();

        assertThat(fetchFor(ActivePartitions.PARKED_MAX_MS + 5_000))
                .extracting(PartitionData::partitionIndex)
                .containsOnly(19);
    }

    @Test
    void aNewLogStartAndALostLeadershipReachAParkedFollower() {
        leader.append(0);
        fetch(at(0, 1));
        assertThat(fetch()).isEmpty();
        leader.replica(0).deleteRecords(1).toCompletableFuture().join();
        assertThat(fetch()).extracting(PartitionData::logStartOffset).containsExactly(1L);
        assertThat(fetch(at(0, 1).setLogStartOffset(1))).isEmpty();

        leader.cluster.fence(1);
        assertThat(wokenBy(leader::publish))
                .extracting(PartitionData::errorCode)
                .containsOnly(Errors.UNKNOWN_LEADER_EPOCH.code());
    }
}
