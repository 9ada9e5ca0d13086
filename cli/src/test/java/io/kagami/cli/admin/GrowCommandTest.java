package io.kagami.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.FakeCluster;
import io.kagami.cli.ShellRun;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.AddRaftVoterResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingPartitionReassignment;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingTopicReassignment;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Node 1 is the only voter, and has the only replica of t-0. */
class GrowCommandTest {
    private final ShellRun shell = new ShellRun();
    private final List<String> changes = new ArrayList<>();
    private final Set<String> failing = new HashSet<>();
    private int brokers = 3;
    private int polls;

    /** The number of the one poll that finds a reassignment. */
    private int pendingPoll;

    private int grow(String... options) {
        shell.cluster.serve(brokers, FakeCluster.topic("t", Uuid.ONE_UUID, false));
        shell.cluster.kafka = this::respond;
        return shell.run(
                Stream.concat(Stream.of("cluster", "grow"), Stream.of(options)).toArray(String[]::new));
    }

    private short error(String subject) {
        return (failing.contains(subject) ? Errors.INVALID_REQUEST : Errors.NONE).code();
    }

    private ApiMessage respond(ApiMessage request) {
        return switch (request) {
            case MetadataRequestData _ -> metadata();
            case DescribeQuorumRequestData _ -> quorum();
            case AddRaftVoterRequestData voter -> {
                changes.add("voter" + voter.voterId());
                yield new AddRaftVoterResponseData().setErrorCode(error(changes.getLast()));
            }
            case AlterPartitionReassignmentsRequestData alter -> {
                changes.add("replicas"
                        + alter.topics()
                                .getFirst()
                                .partitions()
                                .getFirst()
                                .replicas()
                                .size());
                yield new AlterPartitionReassignmentsResponseData()
                        .setErrorCode(error("reassignment"))
                        .setResponses(List.of(new ReassignableTopicResponse()
                                .setName("t")
                                .setPartitions(List.of(
                                        new ReassignablePartitionResponse().setErrorCode(error("partition"))))));
            }
            default -> reassignments();
        };
    }

    private ApiMessage metadata() {
        MetadataResponseData response = new MetadataResponseData();
        IntStream.rangeClosed(1, brokers)
                .forEach(id -> response.brokers()
                        .add(new MetadataResponseBroker()
                                .setNodeId(id)
                                .setHost("127.0.0.1")
                                .setPort(id)));
        response.topics()
                .add(new MetadataResponseTopic()
                        .setName("t")
                        .setErrorCode(error("topic"))
                        .setPartitions(List.of(new MetadataResponsePartition().setReplicaNodes(List.of(1)))));
        return response;
    }

    private ApiMessage quorum() {
        List<ReplicaState> nodes = IntStream.rangeClosed(1, brokers)
                .mapToObj(id -> new ReplicaState().setReplicaId(id))
                .toList();
        var partition = new DescribeQuorumResponseData.PartitionData()
                .setErrorCode(error("quorum"))
                .setCurrentVoters(nodes.subList(0, 1))
                .setObservers(nodes.subList(1, brokers).reversed());
        return new DescribeQuorumResponseData()
                .setTopics(List.of(new DescribeQuorumResponseData.TopicData().setPartitions(List.of(partition))));
    }

    private ApiMessage reassignments() {
        var response = new ListPartitionReassignmentsResponseData().setErrorCode(error("listing"));
        if (++polls == pendingPoll) {
            response.topics()
                    .add(new OngoingTopicReassignment().setPartitions(List.of(new OngoingPartitionReassignment())));
            // This ends the pause before the next poll.
            LockSupport.unpark(Thread.currentThread());
        }
        return response;
    }

    @ParameterizedTest
    @CsvSource({
        "2, nothing, 1, ''",
        "3, nothing, 0, voter2 voter3 replicas3",
        "4, nothing, 0, voter2 voter3 replicas3",
        "4, voter2, 0, voter2 voter3 voter4 replicas3",
        "3, voter3, 1, voter2 voter3",
        "3, topic, 1, ''",
        "3, quorum, 1, ''",
        "3, reassignment, 1, voter2 voter3 replicas3",
        "3, partition, 1, voter2 voter3 replicas3",
        "3, listing, 1, voter2 voter3 replicas3"
    })
    void itSucceedsOnlyWithThreeVotersAndThreeReplicas(int running, String failure, int exitCode, String expected) {
        brokers = running;
        failing.add(failure);
        assertThat(grow()).isEqualTo(exitCode);
        assertThat(String.join(" ", changes)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"--dry-run, y, 0, false", "--json, n, 1, false", "--json, y, 0, true", "--yes, n, 0, true"})
    void nothingChangesInADryRunOrAfterANo(String option, String reply, int exitCode, boolean changed) {
        shell.keyboard = prompt -> reply;
        assertThat(grow(option)).isEqualTo(exitCode);
        assertThat(changes).hasSize(changed ? 3 : 0);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void itWaitsWhileAnyBrokerReportsAReassignment(int broker) {
        pendingPoll = broker;
        assertThat(grow()).isZero();
        assertThat(polls).isEqualTo(2 * brokers);
    }
}
