package io.kagami.broker.partition.api.fetch;

import static io.kagami.broker.Fakes.overriding;
import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static io.kagami.broker.partition.HostedReplica.PLAIN;
import static io.kagami.broker.partition.HostedReplica.batch;
import static io.kagami.broker.partition.HostedReplica.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.network.Access;
import io.kagami.broker.network.Session;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.partition.api.disk.DiskReads;
import io.kagami.broker.partition.core.ReadLease;
import io.kagami.broker.partition.replication.ReplicationThrottle;
import io.kagami.log.DamagedRange;
import io.kagami.log.LogView;
import io.kagami.protocol.Request;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.util.HashedWheelTimer;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ForkJoinPool;
import java.util.stream.LongStream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Who may read and acknowledge what, on a replica with the offsets 0 to 5. */
class FetchRulesTest {
    @AutoClose("stop")
    private final HashedWheelTimer timer = new HashedWheelTimer();

    private final DiskReads disks = new DiskReads((name, threads) -> ForkJoinPool.commonPool());
    private final Session session = new Session(new InetSocketAddress(0), "PLAINTEXT");
    private final FetchRequestData body = new FetchRequestData();

    @TempDir
    Path directory;

    @AutoClose
    private HostedReplica replica;

    private int fetchVersion = 18;
    private ReplicationThrottle throttle = ReplicationThrottle.NONE;

    /** What the replica returns in place of its own results. */
    private final Map<String, Object> results = new HashMap<>();

    private Partitions partitions() {
        return results.isEmpty()
                ? replica.table
                : overriding(
                        Partitions.class,
                        replica.table,
                        Map.of("get", Optional.of(overriding(Replica.class, replica.replica(), results))));
    }

    private void lead(long highWatermark) {
        replica = new HostedReplica(directory, PLAIN, null, 1, 2);
        replica.apply(new TopicRecord.LeaderEpochRaised(PARTITION.topicId(), 0, 1));
        replica.fetch(0, highWatermark);
    }

    private void deny(AclOperation denied) {
        session.restrict(() -> new Access() {
            @Override
            public boolean allows(AclOperation operation, AclResource type, String name) {
                return operation != denied;
            }

            @Override
            public boolean check(AclOperation operation, AclResource type, String name) {
                return allows(operation, type, name);
            }

            @Override
            public boolean allowsWriteToAnyTopic() {
                return true;
            }
        });
    }

    private static Request request(ApiMessage message, int version) {
        return new Request(null, new RequestHeaderData().setRequestApiVersion((short) version), message, null, 0);
    }

    /** Returns the error, the redirect, the divergence or the number of batches. */
    private String fetch(long offset, int leaderEpoch, int lastEpoch) {
        body.setTopics(List.of(new FetchTopic()
                .setTopic("t")
                .setTopicId(PARTITION.topicId())
                .setPartitions(List.of(new FetchPartition()
                        .setFetchOffset(offset)
                        .setCurrentLeaderEpoch(leaderEpoch)
                        .setLastFetchedEpoch(lastEpoch)
                        .setLogStartOffset(0)
                        .setPartitionMaxBytes(1 << 20)))));
        FetchHandler handler = new FetchHandler(
                partitions(),
                disks,
                timer,
                1 << 20,
                10,
                1 << 20,
                listener -> new FetchHandler.Here(1, "h", 1),
                InstantSource.fixed(Instant.EPOCH),
                throttle,
                new RackAwareReader(replica.table, true, 1, 500, new SimpleMeterRegistry()));
        FetchResponseData response = (FetchResponseData) handler.handle(request(body, fetchVersion), session)
                .toCompletableFuture()
                .join();
        PartitionData data = response.responses().getFirst().partitions().getFirst();
        int bytes = data.records().sizeInBytes();
        FetchReader.release(data);
        if (data.errorCode() != 0) {
            assertThat(bytes).isZero();
            return Errors.forCode(data.errorCode()).name();
        }
        if (data.preferredReadReplica() >= 0) {
            return "ask " + data.preferredReadReplica();
        }
        return data.divergingEpoch().epoch() >= 0
                ? "ends at " + data.divergingEpoch().endOffset()
                : bytes > 0 ? "records" : "nothing";
    }

    private void asFollower(int id) {
        body.replicaState().setReplicaId(id).setReplicaEpoch(replica.cluster.epoch(id));
    }

    @ParameterizedTest
    @CsvSource({
        "broker,       2, 4,  1,  0, records,                    4",
        "broker,       2, 6,  1,  0, nothing,                    6",
        "unauthorized, 2, 4,  1,  0, TOPIC_AUTHORIZATION_FAILED, 0",
        "client,       2, 4,  1,  0, UNKNOWN_LEADER_EPOCH,       0",
        "broker,       1, 4,  1,  0, UNKNOWN_LEADER_EPOCH,       0",
        "broker,       3, 4,  1,  0, UNKNOWN_LEADER_EPOCH,       0",
        "broker,       2, 4, -1,  0, NOT_LEADER_OR_FOLLOWER,     0",
        "broker,       2, 4,  0,  0, FENCED_LEADER_EPOCH,        0",
        "broker,       2, 4,  2,  0, UNKNOWN_LEADER_EPOCH,       0",
        "broker,       2, 7,  1, -1, OFFSET_OUT_OF_RANGE,        0",
        "broker,       2, 7,  1,  0, ends at 6,                  0",
        "broker,       2, 4,  1,  1, ends at 6,                  0"
    })
    void onlyAFollowerOfThisEpochWithAPrefixOfTheLogAcknowledges(
            String sender, int id, long offset, int leaderEpoch, int lastEpoch, String expected, long highWatermark) {
        lead(0);
        asFollower(id);
        if (!sender.equals("client")) {
            session.recognizeAsBroker();
        }
        if (sender.equals("unauthorized")) {
            deny(AclOperation.CLUSTER_ACTION);
        }

        assertThat(fetch(offset, leaderEpoch, lastEpoch)).isEqualTo(expected);
        assertThat(replica.replica().highWatermark()).isEqualTo(highWatermark);
    }

    @Test
    void anEpochCountsForFollowersOnlyOnceTheRoleHasIt() {
        lead(0);
        asFollower(2);
        session.recognizeAsBroker();
        errorOf(replica.replica().leaderEpoch(2));

        assertThat(fetch(4, 2, 0)).isEqualTo("UNKNOWN_LEADER_EPOCH");
    }

    @ParameterizedTest
    @CsvSource({"*, false, nothing", "'1:1, 0:1', false, nothing", "'0:2,1:1', false, records", "*, true, records"})
    void theThrottleDelaysOnlyListedReplicasOutsideTheIsr(String listed, boolean inSync, String second) {
        lead(0);
        replica.configure("leader.replication.throttled.replicas", listed);
        if (!inSync) {
            replica.fence(2);
        }
        throttle = new ReplicationThrottle("leader.replication.throttled.replicas", 1, replica.table::image, () -> 0);
        throttle.bytesPerSecond(10);
        asFollower(2);
        session.recognizeAsBroker();

        assertThat(List.of(fetch(0, 1, -1), fetch(2, 1, 0))).containsExactly("records", second);
    }

    @ParameterizedTest
    @CsvSource({
        "2,  1, -1, records",
        "3, -1,  0, records",
        "4,  1,  0, nothing",
        "6,  1,  1, nothing",
        "1,  1, -1, OFFSET_OUT_OF_RANGE",
        "1,  1,  0, OFFSET_OUT_OF_RANGE",
        "7,  1, -1, OFFSET_OUT_OF_RANGE",
        "7,  1,  0, ends at 6",
        "2,  1,  2, OFFSET_OUT_OF_RANGE",
        "2,  0, -1, FENCED_LEADER_EPOCH",
        "2,  2, -1, UNKNOWN_LEADER_EPOCH"
    })
    void aConsumerReadsFromTheLogStartToTheHighWatermark(long offset, int leaderEpoch, int lastEpoch, String expected) {
        lead(4);
        errorOf(replica.replica().deleteRecords(2));

        assertThat(fetch(offset, leaderEpoch, lastEpoch)).isEqualTo(expected);
    }

    @Test
    void aConsumerOfAnEpochThatTheLogLacksLearnsWhereItsPredecessorEnds() {
        lead(6);
        replica.apply(new TopicRecord.LeaderEpochRaised(PARTITION.topicId(), 0, 2));
        errorOf(replica.replica().append(batch(0, 2, 0)));

        assertThat(fetch(4, 2, 1)).isEqualTo("ends at 6");
    }

    @ParameterizedTest
    @CsvSource({"-1, 99, nothing", "9, 9, nothing", "9, 10, OFFSET_OUT_OF_RANGE"})
    void aConsumerOfAMirrorTopicWaitsForOffsetsThatTheSourceMayHave(long sourceEnd, long offset, String expected) {
        replica = new HostedReplica(directory, PLAIN, "m", 1);
        replica.replica().sourceEnd(sourceEnd);

        assertThat(fetch(offset, -1, -1)).isEqualTo(expected);
    }

    @Test
    void aLeaderThatTheNewestMetadataFencesServesNoClient() {
        lead(6);
        replica.table.watch(replica.cluster::state);
        replica.cluster.fence(1);

        assertThat(fetch(0, 1, -1)).isEqualTo("NOT_LEADER_OR_FOLLOWER");
        assertThat(listOffsets(10, -1)).containsExactly("NOT_LEADER_OR_FOLLOWER");
    }

    private void followWithLease() {
        replica = new HostedReplica(directory, PLAIN, null, 2, 1);
        errorOf(replica.replica().replicate(replica.response(ByteBuffer.allocate(0), 4, 0)));
        ReadLease.Renewal renewal = new ReadLease.Renewal();
        renewal.renew(System.nanoTime(), 60_000);
        replica.replica().role().lease().join(renewal);
    }

    @ParameterizedTest
    @CsvSource({
        "nothing, a, 2,  0, records",
        "nothing, a, 4,  0, nothing",
        "nothing, a, 7,  0, ask 2",
        "nothing, b, 2,  0, ask 2",
        "nothing, b, 2, -1, NOT_LEADER_OR_FOLLOWER",
        "nothing, a, 2,  1, NOT_LEADER_OR_FOLLOWER",
        "epoch,   a, 2,  0, FENCED_LEADER_EPOCH",
        "epoch,   a, 2,  1, ask 2",
        "isr,     a, 2,  0, ask 2",
        "disk,    a, 2,  0, ask 2",
        "lease,   a, 2,  0, ask 2",
        "nothing, '', 2, -1, records",
        "nothing, '', 4,  0, nothing",
        "nothing, '', 7,  0, NOT_LEADER_OR_FOLLOWER",
        "nothing, '', 2,  1, UNKNOWN_LEADER_EPOCH",
        "epoch,   '', 2,  0, FENCED_LEADER_EPOCH",
        "epoch,   '', 2,  1, nothing",
        "epoch,   '', 7,  1, NOT_LEADER_OR_FOLLOWER",
        "isr,     '', 2, -1, NOT_LEADER_OR_FOLLOWER",
        "fenced,  '', 2, -1, NOT_LEADER_OR_FOLLOWER",
        "disk,    '', 2, -1, NOT_LEADER_OR_FOLLOWER",
        "lease,   '', 2, -1, NOT_LEADER_OR_FOLLOWER"
    })
    void aFollowerServesOnlyWhileItIsInSyncAndHasItsLease(
            String change, String rack, long offset, int leaderEpoch, String expected) {
        followWithLease();
        switch (change) {
            case "epoch" -> replica.apply(new TopicRecord.LeaderEpochRaised(PARTITION.topicId(), 0, 1));
            case "isr" -> replica.fence(1);
            case "fenced" -> {
                replica.table.watch(replica.cluster::state);
                replica.cluster.fence(1);
            }
            case "disk" -> replica.failDisk();
            case "lease" -> replica.replica().role().suspendLease(System.nanoTime());
            default -> {}
        }
        body.setRackId(rack);

        assertThat(fetch(offset, leaderEpoch, -1)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"10, -1, NOT_LEADER_OR_FOLLOWER", "11, -1, records", "10, -2, records"})
    void anOldClientReadsFromAFollowerOnlyForDebugging(int version, int replicaId, String expected) {
        followWithLease();
        fetchVersion = version;
        body.setReplicaId(replicaId);

        assertThat(fetch(2, -1, -1)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "-1, -1, NOT_LEADER_OR_FOLLOWER, -1",
        "-1,  0, NOT_LEADER_OR_FOLLOWER, -1",
        "-1,  1, UNKNOWN_LEADER_EPOCH,   -1",
        "-2,  1, UNKNOWN_LEADER_EPOCH,   -1",
        "-2,  0, NONE,                    6"
    })
    void aFollowerListsItsLogEndOnlyForDebugging(int replicaId, int leaderEpoch, Errors error, long offset) {
        followWithLease();

        ListOffsetsPartitionResponse latest = latest(replicaId, leaderEpoch);

        assertThat(Errors.forCode(latest.errorCode())).isEqualTo(error);
        assertThat(latest.offset()).isEqualTo(offset);
    }

    @ParameterizedTest
    @CsvSource({", 1", "m, 0"})
    void theEndHasTheLeaderEpochUnlessTheSourceWouldNotKnowThat(String mirror, int epoch) {
        replica = new HostedReplica(directory, PLAIN, mirror, 1);
        replica.apply(new TopicRecord.LeaderEpochRaised(PARTITION.topicId(), 0, 1));
        OffsetForLeaderEpochRequestData request = new OffsetForLeaderEpochRequestData();
        request.topics()
                .add(new OffsetForLeaderTopic()
                        .setTopic("t")
                        .setPartitions(List.of(new OffsetForLeaderPartition().setLeaderEpoch(1))));

        OffsetForLeaderEpochResponseData ends = (OffsetForLeaderEpochResponseData) offsets()
                .offsetForLeaderEpoch(request(request, 4), session)
                .toCompletableFuture()
                .join();

        assertThat(ends.topics().find("t").partitions().getFirst().leaderEpoch())
                .isEqualTo(epoch);
        assertThat(latest(-1, 1).leaderEpoch()).isEqualTo(epoch);
    }

    private OffsetsHandler offsets() {
        return new OffsetsHandler(partitions(), disks, timer, 1 << 20);
    }

    private ListOffsetsPartitionResponse latest(int replicaId, int leaderEpoch) {
        ListOffsetsTopic topic = new ListOffsetsTopic()
                .setName("t")
                .setPartitions(
                        List.of(new ListOffsetsPartition().setTimestamp(-1).setCurrentLeaderEpoch(leaderEpoch)));
        Request request =
                request(new ListOffsetsRequestData().setReplicaId(replicaId).setTopics(List.of(topic)), 10);
        return ((ListOffsetsResponseData) offsets()
                        .listOffsets(request, session)
                        .toCompletableFuture()
                        .join())
                .topics()
                .getFirst()
                .partitions()
                .getFirst();
    }

    @ParameterizedTest
    @CsvSource({"true, ''", "false, a", "false, ''"})
    void noReplicaServesAConsumerWithoutTheRightToRead(boolean leader, String rack) {
        if (leader) {
            lead(6);
        } else {
            followWithLease();
        }
        body.setRackId(rack);
        deny(AclOperation.READ);

        assertThat(fetch(0, -1, -1)).isEqualTo("TOPIC_AUTHORIZATION_FAILED");
    }

    /** Asks for the partition once with each time, and returns the errors or offsets. */
    private List<String> listOffsets(int version, long... times) {
        ListOffsetsTopic topic = new ListOffsetsTopic().setName("t");
        LongStream.of(times).forEach(time -> topic.partitions().add(new ListOffsetsPartition().setTimestamp(time)));
        ListOffsetsResponseData response = (ListOffsetsResponseData) offsets()
                .listOffsets(
                        request(
                                new ListOffsetsRequestData()
                                        .setIsolationLevel(body.isolationLevel())
                                        .setTopics(List.of(topic)),
                                version),
                        session)
                .toCompletableFuture()
                .join();
        return response.topics().getFirst().partitions().stream()
                .map(each -> each.errorCode() == 0
                        ? Long.toString(each.offset())
                        : Errors.forCode(each.errorCode()).name())
                .toList();
    }

    @Test
    void offsetsAreListedOnlyBetweenTheLogStartAndTheHighWatermark() {
        lead(6);
        errorOf(replica.replica()
                .append(new BatchBuilder(Codec.NONE)
                        .append(50, null, new byte[1])
                        .append(20, null, new byte[1])
                        .build()));
        errorOf(replica.replica()
                .append(new BatchBuilder(Codec.NONE)
                        .append(40, null, new byte[1])
                        .build()));
        assertThat(listOffsets(10, -1)).containsExactly("6");
        assertThat(listOffsets(10, 30)).containsExactly("-1");

        replica.fetch(0, 9);
        assertThat(listOffsets(10, 50)).containsExactly("6");
        errorOf(replica.replica().deleteRecords(7));
        assertThat(listOffsets(10, 30)).containsExactly("8");
        assertThat(listOffsets(10, 45)).containsExactly("-1");
        assertThat(listOffsets(10, -1, -2)).containsExactly("INVALID_REQUEST");
    }

    @ParameterizedTest
    @CsvSource({"5, -1, OFFSET_NOT_AVAILABLE", "4, -1, LEADER_NOT_AVAILABLE", "5, 1, OFFSET_NOT_AVAILABLE", "5, -2, 0"})
    void aNewLeaderListsOnlyItsStartUntilItsHighWatermarkIsCurrent(int version, long time, String expected) {
        replica = new HostedReplica(directory, PLAIN, null, 2, 1);
        replica.configure("min.insync.replicas", "2");
        replica.fence(2);

        assertThat(listOffsets(version, time)).containsExactly(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "1, 4, 2, records, 4",
        "1, 4, 4, nothing, 4",
        "0, 4, 4, records, 6",
        "1, -1, 0, nothing, OFFSET_NOT_AVAILABLE"
    })
    void aCommittedReadEndsWhereAFailoverCouldDropRecords(
            byte isolation, long limit, long offset, String fetched, String latest) {
        lead(6);
        results.put("committedReadLimit", limit);
        body.setIsolationLevel(isolation);

        assertThat(fetch(offset, 1, -1)).isEqualTo(fetched);
        assertThat(listOffsets(10, -1)).containsExactly(latest);
    }

    @ParameterizedTest
    @CsvSource({
        "4, 6, PENDING, KAFKA_STORAGE_ERROR",
        "6, 7, PENDING, KAFKA_STORAGE_ERROR",
        "4, 5, PENDING, ends at 6",
        "4, 6, LOST, ends at 6"
    })
    void aFollowerKeepsWhatMayBeTheOnlyCopyOfItsLeadersDamage(
            long from, long to, DamagedRange.State state, String expected) {
        lead(0);
        asFollower(2);
        session.recognizeAsBroker();
        results.put(
                "view",
                overriding(
                        LogView.class,
                        replica.replica().view(),
                        Map.of("damage", List.of(new DamagedRange(from, to, from, state)))));

        assertThat(fetch(7, 1, 0)).isEqualTo(expected);
    }
}
