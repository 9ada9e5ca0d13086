package io.kagami.broker.group.core;

import static io.kagami.broker.group.core.StreamsRequests.beat;
import static io.kagami.broker.group.core.StreamsRequests.changelog;
import static io.kagami.broker.group.core.StreamsRequests.join;
import static io.kagami.broker.group.core.StreamsRequests.partitions;
import static io.kagami.broker.group.core.StreamsRequests.reading;
import static io.kagami.broker.group.core.StreamsRequests.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.broker.core.group.GroupKey;
import io.kagami.broker.group.core.classic.ForwardedTopics;
import io.kagami.broker.group.core.classic.Outcome;
import io.kagami.broker.group.core.offsets.OffsetRetention;
import io.kagami.broker.group.core.streams.StreamsHeartbeatCheck;
import io.kagami.broker.group.core.streams.StreamsReply;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.partition.shard.core.Allowance;
import io.kagami.mirror.ports.LocalGroups.Arrival;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Endpoint;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskOffset;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatResponse.Status;
import org.junit.jupiter.api.Test;

/** Epochs, tasks and errors are Kafka 4.4.0's, unless a test is about mirrors or memory. */
class StreamsGroupsTest {
    private static final List<Integer> NONE = List.of();
    private static final Subtopology STATELESS = reading("0", "t");
    private static final Subtopology STATEFUL = reading("0", "t").setStateChangelogTopics(changelog("log"));

    private final ShardDriver driver = StreamsRequests.driver();

    StreamsGroupsTest() {
        driver.createTopic("t", 2);
    }

    private StreamsGroupHeartbeatResponseData ok(StreamsGroupHeartbeatRequestData request) {
        StreamsGroupHeartbeatResponseData response = send(driver, request).response();
        assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NONE);
        return response;
    }

    private Errors error(StreamsGroupHeartbeatRequestData request) {
        return Errors.forCode(send(driver, request).response().errorCode());
    }

    private static List<Status> statuses(StreamsGroupHeartbeatResponseData response) {
        return response.status().stream()
                .map(status -> Status.fromCode(status.statusCode()))
                .toList();
    }

    private String state() {
        return driver.shard.describeStreamsGroup("g").groupState();
    }

    private Errors commit(String memberId, int epoch, int partition, Outcome.Producer producer) {
        OffsetCommitRequestData request = ShardDriver.commit("g", memberId, epoch, 5);
        request.topics().get(0).partitions().get(0).setPartitionIndex(partition);
        return Errors.forCode(driver.ask(
                        OffsetCommitResponseData.class,
                        (shard, token, now) -> shard.onCommit(token, request, (short) 9, producer, now))
                .topics()
                .get(0)
                .partitions()
                .get(0)
                .errorCode());
    }

    @Test
    void aTaskMovesOnlyAfterItsRevocationAndOldEpochsCommitOnlyKeptTasks() {
        Outcome.Producer producer = new Outcome.Producer(1, (short) 0);
        assertThat(partitions(ok(join("a", STATELESS)).activeTasks())).containsExactly(0, 1);
        assertThat(ok(join("b", STATELESS)).activeTasks()).isEmpty();
        assertThat(partitions(ok(beat("a", 2, List.of(0, 1), NONE)).activeTasks()))
                .containsExactly(0);
        driver.restart();
        assertThat(ok(beat("b", 3)).activeTasks()).isNull();
        assertThat(commit("a", 2, 1, producer)).isEqualTo(Errors.NONE);
        assertThat(state()).isEqualTo("Reconciling");

        assertThat(ok(beat("a", 2, List.of(0), NONE)).memberEpoch()).isEqualTo(3);
        assertThat(partitions(ok(beat("b", 3)).activeTasks())).containsExactly(1);
        assertThat(state()).isEqualTo("Stable");
        assertThat(commit("a", 2, 1, producer)).isEqualTo(Errors.STALE_MEMBER_EPOCH);
        assertThat(commit("a", 4, 0, null)).isEqualTo(Errors.STALE_MEMBER_EPOCH);
        assertThat(commit("c", 3, 0, producer)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        assertThat(commit("a", 2, 0, producer)).isEqualTo(Errors.NONE);
        assertThat(driver.committed("g").committedOffset()).isEqualTo(-1);
        driver.endTransaction(1, true);
        assertThat(driver.committed("g").committedOffset()).isEqualTo(5);
    }

    @Test
    void aMemberThatAFailoverHasRemovedCannotCommit() {
        int epoch = ok(join("a", STATELESS)).memberEpoch();
        driver.ask(LeaveGroupResponseData.class, (shard, token, now) -> shard.onEviction(token, "g", now));
        driver.restart();
        assertThat(commit("a", epoch, 0, new Outcome.Producer(1, (short) 0))).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        assertThat(state()).isEqualTo("Empty");
    }

    @Test
    void membersThatAreSilentOrKeepRevokedTasksAreRemoved() {
        ok(join("a", STATELESS));
        ok(join("b", STATELESS));
        ok(beat("a", 2, List.of(0, 1), NONE));
        driver.advance(20_000);
        assertThat(error(beat("a", 2))).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        assertThat(partitions(ok(beat("b", 3)).activeTasks())).containsExactly(0, 1);
        driver.restart();
        driver.advance(44_999);
        assertThat(state()).isEqualTo("Stable");
        driver.advance(1);
        assertThat(state()).isEqualTo("Empty");
    }

    @Test
    void membersAreToldTheGroupsIntervalAndLagForTaskOffsets() {
        driver.createTopic("log", 2);
        StreamsRequests.configure(driver, GroupKey.STREAMS_TASK_OFFSET_INTERVAL, 20_000);
        assertThat(ok(join("a", STATEFUL)).taskOffsetIntervalMs()).isEqualTo(20_000);
        StreamsRequests.configure(driver, GroupKey.STREAMS_RECOVERY_LAG, 7);
        assertThat(ok(join("b", STATEFUL)).acceptableRecoveryLag()).isEqualTo(7);
    }

    @Test
    void aTaskChangesItsRoleOnAMemberWithoutLeavingIt() {
        driver.createTopic("log", 2);
        StreamsRequests.configure(driver, GroupKey.STREAMS_STANDBYS, 1);
        ok(join("a", STATEFUL));
        assertThat(partitions(ok(join("b", STATEFUL)).standbyTasks())).containsExactly(0);
        StreamsGroupHeartbeatResponseData demoted = ok(beat("a", 2, List.of(0, 1), NONE));
        assertThat(partitions(demoted.activeTasks())).containsExactly(0);
        assertThat(partitions(demoted.standbyTasks())).containsExactly(1);
        ok(beat("a", 2, List.of(0), List.of(1)));
        ok(beat("b", 3, NONE, List.of(0)));

        ok(beat("a", -1));
        StreamsGroupHeartbeatResponseData promoted = ok(beat("b", 3, List.of(1), List.of(0)));
        assertThat(partitions(promoted.activeTasks())).containsExactly(0, 1);
        assertThat(promoted.standbyTasks()).isEmpty();
    }

    @Test
    void aLostAssignmentIsSentAgain() {
        ok(join("a", STATELESS));
        assertThat(partitions(ok(beat("a", 2, NONE, NONE)).activeTasks())).containsExactly(0, 1);
        assertThat(ok(beat("a", 2, List.of(0, 1), NONE)).activeTasks()).isNull();
    }

    @Test
    void theFirstAssignmentWaitsForFurtherMembers() {
        StreamsRequests.configure(driver, GroupKey.STREAMS_INITIAL_DELAY, 3_000);
        StreamsGroupHeartbeatResponseData first = ok(join("a", STATELESS));
        assertThat(first.memberEpoch()).isEqualTo(1);
        assertThat(statuses(first)).containsExactly(Status.ASSIGNMENT_DELAYED);
        driver.advance(2_999);
        assertThat(ok(join("b", STATELESS)).activeTasks()).isEmpty();
        assertThat(state()).isEqualTo("Assigning");
        driver.advance(1);
        assertThat(state()).isEqualTo("Reconciling");
        assertThat(partitions(ok(beat("a", 1)).activeTasks())).containsExactly(0);
        assertThat(partitions(ok(beat("b", 1)).activeTasks())).containsExactly(1);
    }

    @Test
    void tasksWaitForTheInternalTopics() {
        StreamsReply reply = send(driver, join("a", STATEFUL));
        assertThat(statuses(reply.response())).containsExactly(Status.MISSING_INTERNAL_TOPICS);
        assertThat(reply.topicsToCreate())
                .containsExactly(
                        new CreatableTopic().setName("log").setNumPartitions(2).setReplicationFactor((short) -1));
        assertThat(state()).isEqualTo("NotReady");
        driver.createTopic("log", 2);
        assertThat(partitions(ok(beat("a", 2)).activeTasks())).containsExactly(0, 1);
    }

    @Test
    void aGroupOnForwardedTopicsGetsTasksAndTopicsOnlyWhileItIsAdmitted() {
        driver.shard.onForwarding(new ForwardedTopics(Map.of("t", "m"), Map.of("m", "g"::equals)));
        assertThat(send(driver, join("a", STATEFUL)).topicsToCreate()).isEmpty();
        driver.createTopic("log", 2);
        assertThat(statuses(ok(beat("a", 2)))).containsExactly(Status.ASSIGNMENT_DELAYED);
        assertThat(driver.shard.arrivals("m"))
                .containsExactly(entry("g", new Arrival(false, true, Set.of("t", "log"))));
        assertThat(driver.shard.subscribed("g", Set.of("t"))).isEmpty();

        driver.send((shard, token, now) -> shard.onAdmission(token, "m", "g", true, now));
        StreamsGroupHeartbeatResponseData admitted = ok(beat("a", 3));
        assertThat(partitions(admitted.activeTasks())).containsExactly(0, 1);
        assertThat(driver.shard.subscribed("g", Set.of("t"))).containsExactly("t");

        driver.send((shard, token, now) -> shard.onAdmission(token, "m", "g", false, now));
        assertThat(ok(beat("a", admitted.memberEpoch())).activeTasks()).isEmpty();
        assertThat(driver.shard.arrivals("m"))
                .containsExactly(entry("g", new Arrival(false, false, Set.of("t", "log"))));
    }

    @Test
    void aMemberThatWasRepointedFromASourceIsToldToRejoin() {
        assertThat(error(beat("a", 7))).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
        driver.happens(new MirrorCreated("m", Map.of("bootstrap.servers", "source:9092")));
        assertThat(error(beat("a", 7))).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    }

    @Test
    void offsetsSurviveChangesOfTheProtocolAndOfTheTopology() {
        commit("", -1, 0, null);
        ok(join("a", STATELESS));
        assertThat(driver.askJoin(ShardDriver.join("g", ""), 9).errorCode())
                .isEqualTo(Errors.INCONSISTENT_GROUP_PROTOCOL.code());
        assertThat(error(join("b", STATEFUL))).isEqualTo(Errors.INVALID_REQUEST);
        ok(beat("a", -1));
        assertThat(send(driver, join("b", STATEFUL)).topicsToCreate()).hasSize(1);
        ok(beat("b", -1));
        driver.restart();
        assertThat(driver.shard.list())
                .extracting(ListedGroup::groupType, ListedGroup::protocolType)
                .containsExactly(tuple("streams", "streams"));

        driver.stable("g", 1);
        driver.restart();
        assertThat(driver.shard.list()).extracting(ListedGroup::groupType).containsExactly("classic");
        assertThat(error(join("a", STATELESS))).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
        assertThat(driver.committed("g").committedOffset()).isEqualTo(5);
    }

    @Test
    void offsetsAndTheGroupExpireOnlyWithoutMembers() {
        ok(join("a", STATELESS));
        commit("a", 2, 0, null);
        long laterMs = driver.nowMs + driver.limits.offsetsRetentionMs();
        OffsetRetention retention = (group, topic, partition) -> OffsetRetention.NO_DELAY;
        driver.carryOut(driver.shard.onExpiry("g", retention, laterMs));
        assertThat(driver.committed("g").committedOffset()).isEqualTo(5);
        ok(beat("a", -1));
        driver.carryOut(driver.shard.onExpiry("g", retention, laterMs));
        assertThat(driver.shard.bytes()).isZero();
        assertThat(driver.replayed().groupIds()).isEmpty();
    }

    @Test
    void everyMemberLearnsOfChangedEndpointsAlsoFromANewCoordinator() {
        int alone = ok(join("a", STATELESS)
                        .setUserEndpoint(new Endpoint().setHost("a").setPort(1)))
                .endpointInformationEpoch();
        driver.restart();
        assertThat(ok(beat("a", 2).setEndpointInformationEpoch(alone)).partitionsByUserEndpoint())
                .isNull();
        ok(join("b", STATELESS).setUserEndpoint(new Endpoint().setHost("b").setPort(2)));
        ok(beat("a", 2, List.of(0), NONE));
        ok(beat("b", 3));
        driver.restart();
        assertThat(ok(beat("a", 3).setEndpointInformationEpoch(alone)).partitionsByUserEndpoint())
                .extracting(
                        each -> each.userEndpoint().host(),
                        each -> each.activePartitions().get(0).partitions())
                .containsExactly(tuple("a", List.of(0)), tuple("b", List.of(1)));
    }

    @Test
    void aShutdownRequestLastsUntilTheLastMemberHasLeft() {
        ok(join("a", STATELESS));
        ok(join("b", STATELESS));
        ok(beat("b", -1).setShutdownApplication(true));
        assertThat(statuses(ok(beat("a", 2)))).containsExactly(Status.SHUTDOWN_APPLICATION);
        ok(beat("a", -1));
        assertThat(ok(join("a", STATELESS)).status()).isEmpty();
    }

    @Test
    void withoutRoomMembersKeepTheirTasksAndNothingGrows() {
        ok(join("a", STATELESS));
        long before = driver.shard.bytes();
        driver.allowance = (bytes, existing) -> false;
        assertThat(error(join("b", STATELESS))).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
        assertThat(error(join("a", STATELESS).setGroupId("new"))).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
        StreamsGroupHeartbeatRequestData report =
                beat("a", 2).setTaskOffsets(List.of(new TaskOffset().setSubtopologyId("0")));
        assertThat(ok(report).memberEpoch()).isEqualTo(2);
        assertThat(driver.shard.bytes()).isEqualTo(before);

        driver.allowance = Allowance.UNLIMITED;
        ok(report);
        assertThat(driver.shard.bytes()).isGreaterThan(before);
        ok(beat("a", -1));
        driver.send((shard, token, now) -> shard.onDeleteGroup(token, "g", now));
        assertThat(driver.shard.bytes()).isZero();
    }

    @Test
    void aJoinThatIsNotWrittenLeavesNothing() {
        driver.refuseAppends = Errors.NOT_ENOUGH_REPLICAS;
        assertThat(error(join("a", STATELESS).setShutdownApplication(true)))
                .isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
        assertThat(driver.shard.groupIds()).isEmpty();
        assertThat(driver.shard.bytes()).isZero();
    }

    @Test
    void invalidAndOversizedTopologiesAreRefusedEvenIfTheirTopicsAreMissing() {
        Subtopology loop =
                reading("1").setRepartitionSourceTopics(changelog("r")).setRepartitionSinkTopics(List.of("r"));
        assertThat(List.of(
                        join("a", reading("0", "none"), loop),
                        join("a", reading("0", "__mirror_state")),
                        join("a", reading("0".repeat(256), "t")),
                        join(
                                "a",
                                IntStream.rangeClosed(0, StreamsHeartbeatCheck.SUBTOPOLOGIES_MAX)
                                        .mapToObj(id -> reading("" + id, "t"))
                                        .toArray(Subtopology[]::new)),
                        join(
                                "a",
                                reading(
                                        "0",
                                        Collections.nCopies(5_000, "t".repeat(249))
                                                .toArray(String[]::new)))))
                .map(this::error)
                .containsOnly(Errors.STREAMS_INVALID_TOPOLOGY);
        assertThat(driver.log).isEmpty();
    }
}
