package io.kagami.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Admissions;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.network.api.HostPort;
import io.kagami.broker.network.api.Repeats;
import io.kagami.protocol.ApiTable;
import io.kagami.protocol.Request;
import io.netty.buffer.Unpooled;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The admin APIs of node 1, on an image with three brokers. Broker 3 lacks the listener EXTERNAL. */
class ReplicaApisTest {
    @TempDir
    Path directory;

    private RaftCluster cluster;
    private Map<Short, Handler> handlers;
    private String listener = "INTERNAL";

    @BeforeEach
    void start() {
        cluster = RaftCluster.start(directory, 1, null, InstantSource.system(), failure -> {
            throw new AssertionError(failure);
        });
        handlers = MetadataApis.handlers(
                cluster,
                new MetadataOptions(
                        name -> new HostPort("host-1", 9092),
                        true,
                        true,
                        2,
                        (short) 3,
                        Map.of(),
                        Map.of(),
                        (wanted, together) -> Optional.empty(),
                        Map.of()),
                (topic, partition) -> true,
                Admissions.in(directory));
        for (int id = 1; id <= 3; id++) {
            Map<String, Registration.Endpoint> endpoints = new HashMap<>();
            endpoints.put("INTERNAL", new Registration.Endpoint("host-" + id, 9092));
            if (id < 3) {
                endpoints.put("EXTERNAL", new Registration.Endpoint("public-" + id, 9094));
            }
            change(new ReplicationChange.BrokerRegistered(
                    new Registration(
                            id, Uuid.randomUuid(), true, endpoints, "rack-" + id, 2, false, Registration.VERSION),
                    -1));
            unfence(id);
        }
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private void change(ReplicationChange change) {
        cluster.propose(change).toCompletableFuture().join();
    }

    private void fence(int id) {
        change(new ReplicationChange.BrokerFenced(id, cluster.image().brokers().epoch(id)));
    }

    private void unfence(int id) {
        change(new ReplicationChange.BrokerUnfenced(
                id, cluster.image().brokers().epoch(id)));
    }

    private <T> T ask(ApiMessage body, int version, Class<T> response) {
        Request request = new Request(
                ApiTable.find(body.apiKey()),
                new RequestHeaderData().setRequestApiKey(body.apiKey()).setRequestApiVersion((short) version),
                body,
                Unpooled.EMPTY_BUFFER,
                0);
        Session session = new Session(new InetSocketAddress(InetAddress.getLoopbackAddress(), 1), listener);
        return response.cast(handlers.get(body.apiKey())
                .handle(request, session)
                .toCompletableFuture()
                .join());
    }

    /** Parses "1:2 2:3" as the replicas of two partitions. */
    private static List<List<Integer>> assignment(String text) {
        return Arrays.stream(text.split(" ", -1))
                .map(ids ->
                        Arrays.stream(ids.split(":", -1)).map(Integer::valueOf).toList())
                .toList();
    }

    private CreatableTopicResult create(CreatableTopic topic) {
        CreateTopicsRequestData body = new CreateTopicsRequestData();
        body.topics().add(topic.setName("t"));
        return ask(body, 7, CreateTopicsResponseData.class).topics().find("t");
    }

    private CreatableTopicResult create(String replicas) {
        CreatableTopic topic = new CreatableTopic().setNumPartitions(-1).setReplicationFactor((short) -1);
        List<List<Integer>> partitions = assignment(replicas);
        for (int number = partitions.size() - 1; number >= 0; number--) {
            topic.assignments()
                    .add(new CreatableReplicaAssignment()
                            .setPartitionIndex(number)
                            .setBrokerIds(partitions.get(number)));
        }
        return create(topic);
    }

    private List<PartitionImage> partitions() {
        return cluster.image().topics().get("t").partitionImages();
    }

    private MetadataResponseData metadata(int version) {
        return ask(new MetadataRequestData().setTopics(null), version, MetadataResponseData.class);
    }

    private List<MetadataResponsePartition> described(int version) {
        return metadata(version).topics().find("t").partitions();
    }

    @Test
    void metadataShowsActiveBrokersAndOfflineReplicas() {
        create("1:2 1:3 3:2");
        fence(1);
        fence(3);
        MetadataResponseData response = metadata(12);
        assertThat(response.controllerId()).isEqualTo(2);
        assertThat(response.brokers())
                .extracting(MetadataResponseBroker::nodeId, MetadataResponseBroker::host, MetadataResponseBroker::rack)
                .containsExactly(tuple(2, "host-2", "rack-2"));
        assertThat(described(12))
                .extracting(
                        partition -> Errors.forCode(partition.errorCode()),
                        MetadataResponsePartition::leaderId,
                        MetadataResponsePartition::isrNodes,
                        MetadataResponsePartition::offlineReplicas)
                .containsExactly(
                        tuple(Errors.NONE, 2, List.of(2), List.of(1)),
                        tuple(Errors.LEADER_NOT_AVAILABLE, -1, List.of(), List.of(1, 3)),
                        tuple(Errors.NONE, 2, List.of(2), List.of(3)));
        assertThat(described(0).get(0).errorCode()).isEqualTo(Errors.REPLICA_NOT_AVAILABLE.code());
        assertThat(described(0).get(0).replicaNodes()).containsExactly(2);
        assertThat(ask(new DescribeTopicPartitionsRequestData(), 0, DescribeTopicPartitionsResponseData.class)
                        .topics()
                        .find("t")
                        .partitions()
                        .get(1)
                        .eligibleLeaderReplicas())
                .containsExactlyInAnyOrder(1, 3);
    }

    @Test
    void aBrokerWithoutTheClientsListenerIsLeftOut() {
        create("3:2");
        listener = "EXTERNAL";
        assertThat(metadata(12).brokers())
                .extracting(MetadataResponseBroker::host)
                .containsExactly("host-1", "public-2");
        assertThat(described(6).get(0).errorCode()).isEqualTo(Errors.LISTENER_NOT_FOUND.code());
        assertThat(described(5).get(0).errorCode()).isEqualTo(Errors.LEADER_NOT_AVAILABLE.code());
    }

    @Test
    void describeClusterShowsFencedBrokersOnRequest() {
        fence(2);
        DescribeClusterRequestData body = new DescribeClusterRequestData();
        assertThat(ask(body, 2, DescribeClusterResponseData.class).brokers())
                .extracting(DescribeClusterBroker::brokerId)
                .containsExactly(1, 3);
        assertThat(ask(body.setIncludeFencedBrokers(true), 2, DescribeClusterResponseData.class)
                        .brokers())
                .extracting(DescribeClusterBroker::isFenced)
                .containsExactly(false, true, false);
    }

    @Test
    void autoCreationUsesTheDefaultReplicationFactor() {
        MetadataRequestData body = new MetadataRequestData();
        body.topics().add(new MetadataRequestData.MetadataRequestTopic().setName("t"));
        ask(body, 12, MetadataResponseData.class);
        Awaitility.await().until(() -> cluster.image().topics().containsKey("t"));
        assertThat(partitions()).extracting(PartitionImage::replicationFactor).containsExactly(3, 3);
    }

    @ParameterizedTest
    @CsvSource({"-1, NONE, 3", "2, NONE, 2", "4, INVALID_REPLICATION_FACTOR, -1"})
    void theReplicationFactorIsLimitedByTheRegisteredBrokers(short wanted, Errors error, short reported) {
        fence(3);
        CreatableTopicResult result =
                create(new CreatableTopic().setNumPartitions(1).setReplicationFactor(wanted));
        assertThat(result.errorCode()).isEqualTo(error.code());
        assertThat(result.replicationFactor()).isEqualTo(reported);
    }

    @ParameterizedTest
    @CsvSource({
        "1:4, no such broker is registered",
        "2:2, the broker 2 more than once",
        "1 1:2, not consistent with previous partitions",
        "1 3, for partition 1 are fenced"
    })
    void badManualAssignmentsAreRefused(String replicas, String reason) {
        fence(3);
        CreatableTopicResult result = create(replicas);
        assertThat(result.errorCode()).isEqualTo(Errors.INVALID_REPLICA_ASSIGNMENT.code());
        assertThat(result.errorMessage()).contains(reason);
    }

    private Errors grow(int count, String replicas) {
        CreatePartitionsRequestData body = new CreatePartitionsRequestData();
        body.topics()
                .add(new CreatePartitionsTopic()
                        .setName("t")
                        .setCount(count)
                        .setAssignments(
                                replicas == null
                                        ? null
                                        : assignment(replicas).stream()
                                                .map(ids -> new CreatePartitionsAssignment().setBrokerIds(ids))
                                                .toList()));
        return Errors.forCode(ask(body, 3, CreatePartitionsResponseData.class)
                .results()
                .get(0)
                .errorCode());
    }

    @Test
    void newPartitionsKeepTheReplicationFactor() {
        create("2:1 3:1");
        assertThat(grow(3, "1")).isEqualTo(Errors.INVALID_REPLICA_ASSIGNMENT);
        assertThat(grow(3, "3:2")).isEqualTo(Errors.NONE);
        assertThat(partitions()).extracting(PartitionImage::replicas).isEqualTo(assignment("2:1 3:1 3:2"));
        assertThat(grow(4, null)).isEqualTo(Errors.NONE);
        assertThat(partitions().get(3).replicas()).hasSize(2);
    }

    private Errors reassign(List<Integer> target, boolean factorMayChange) {
        AlterPartitionReassignmentsRequestData body = new AlterPartitionReassignmentsRequestData()
                .setAllowReplicationFactorChange(factorMayChange)
                .setTopics(List.of(new ReassignableTopic()
                        .setName("t")
                        .setPartitions(List.of(new ReassignablePartition().setReplicas(target)))));
        return Errors.forCode(ask(body, 1, AlterPartitionReassignmentsResponseData.class)
                .responses()
                .get(0)
                .partitions()
                .get(0)
                .errorCode());
    }

    private List<ListPartitionReassignmentsResponseData.OngoingTopicReassignment> ongoing() {
        return ask(new ListPartitionReassignmentsRequestData(), 0, ListPartitionReassignmentsResponseData.class)
                .topics();
    }

    @Test
    void aRepeatedPartitionIsListedABoundedNumberOfTimes() {
        create("1:2 1:2");
        assertThat(reassign(List.of(3, 2), false)).isEqualTo(Errors.NONE);
        var topic = new ListPartitionReassignmentsRequestData.ListPartitionReassignmentsTopics()
                .setName("t")
                .setPartitionIndexes(Collections.nCopies(100, 0));
        var request = new ListPartitionReassignmentsRequestData().setTopics(List.of(topic, topic));
        assertThat(ask(request, 0, ListPartitionReassignmentsResponseData.class).topics())
                .singleElement()
                .satisfies(listed -> assertThat(listed.partitions()).hasSize(Repeats.RESPONSES_MAX));
    }

    @Test
    void aReassignmentIsListedUntilItIsCancelled() {
        create("1:2 1:2");
        assertThat(reassign(null, true)).isEqualTo(Errors.NO_REASSIGNMENT_IN_PROGRESS);
        assertThat(reassign(List.of(1, 2, 3), false)).isEqualTo(Errors.INVALID_REPLICATION_FACTOR);
        assertThat(reassign(List.of(3, 2), false)).isEqualTo(Errors.NONE);
        assertThat(ongoing().get(0).partitions()).singleElement().satisfies(partition -> {
            assertThat(partition.replicas()).containsExactly(3, 2, 1);
            assertThat(partition.addingReplicas()).containsExactly(3);
            assertThat(partition.removingReplicas()).containsExactly(1);
        });
        assertThat(reassign(null, true)).isEqualTo(Errors.NONE);
        assertThat(ongoing()).isEmpty();
        assertThat(partitions().get(0).replicas()).containsExactlyInAnyOrder(1, 2);
    }

    /** @param numbers null for all partitions */
    private Map<Integer, Errors> elect(ElectionType type, List<Integer> numbers) {
        ElectLeadersRequestData body = new ElectLeadersRequestData().setElectionType(type.value);
        if (numbers == null) {
            body.setTopicPartitions(null);
        } else {
            body.topicPartitions()
                    .add(new ElectLeadersRequestData.TopicPartitions()
                            .setTopic("t")
                            .setPartitions(numbers));
        }
        return ask(body, 2, ElectLeadersResponseData.class).replicaElectionResults().get(0).partitionResult().stream()
                .collect(
                        Collectors.toMap(result -> result.partitionId(), result -> Errors.forCode(result.errorCode())));
    }

    @Test
    void aPreferredElectionNeedsThePreferredReplicaInSync() {
        create("1:2 2:1 3:1");
        assertThat(reassign(List.of(2, 1), true)).isEqualTo(Errors.NONE);
        fence(3);
        assertThat(elect(ElectionType.PREFERRED, List.of(1))).isEqualTo(Map.of(1, Errors.ELECTION_NOT_NEEDED));
        assertThat(elect(ElectionType.PREFERRED, null))
                .isEqualTo(Map.of(0, Errors.NONE, 2, Errors.PREFERRED_LEADER_NOT_AVAILABLE));
        assertThat(partitions()).extracting(PartitionImage::leader).containsExactly(2, 2, 1);
    }

    @Test
    void anUncleanElectionNeedsAnActiveReplica() {
        create("1:2:3");
        fence(1);
        assertThat(elect(ElectionType.UNCLEAN, List.of(0))).containsValue(Errors.ELECTION_NOT_NEEDED);
        fence(2);
        fence(3);
        assertThat(elect(ElectionType.UNCLEAN, List.of(0))).containsValue(Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE);
        unfence(1);
        assertThat(elect(ElectionType.UNCLEAN, List.of(0))).containsValue(Errors.NONE);
        assertThat(partitions().get(0).leader()).isEqualTo(1);
    }

    @Test
    void aLargeRequestIsSplitIntoRecords() {
        create("1:2");
        reassign(List.of(2, 1), true);
        long before = cluster.image().index();
        ElectLeadersRequestData body = new ElectLeadersRequestData();
        body.topicPartitions()
                .add(new ElectLeadersRequestData.TopicPartitions()
                        .setTopic("t")
                        .setPartitions(IntStream.rangeClosed(0, ReplicationChange.PARTITIONS_MAX)
                                .mapToObj(i -> 0)
                                .toList()));
        assertThat(ask(body, 2, ElectLeadersResponseData.class)
                        .replicaElectionResults()
                        .get(0)
                        .partitionResult())
                .allMatch(result -> result.errorCode() == 0);
        assertThat(cluster.image().index() - before)
                .as("a barrier and two records")
                .isEqualTo(3);
    }

    private UnregisterBrokerResponseData unregister(int id) {
        return ask(new UnregisterBrokerRequestData().setBrokerId(id), 0, UnregisterBrokerResponseData.class);
    }

    @Test
    void onlyAStoppedBrokerWithoutReplicasIsUnregistered() {
        create("2:1");
        assertThat(unregister(3).errorMessage()).contains("is running");
        fence(2);
        fence(3);
        assertThat(unregister(2).errorMessage()).contains("still has replicas");
        assertThat(unregister(3).errorCode()).isZero();
        assertThat(unregister(3).errorCode()).isEqualTo(Errors.BROKER_ID_NOT_REGISTERED.code());
    }

    @Test
    void theOnlyBrokerStaysRegistered() {
        for (int id : List.of(2, 3)) {
            fence(id);
            unregister(id);
        }
        assertThat(unregister(1).errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(unregister(1).errorMessage())
                .isEqualTo("Broker ID 1 is the only broker of this cluster and runs, so it stays registered");
    }
}
