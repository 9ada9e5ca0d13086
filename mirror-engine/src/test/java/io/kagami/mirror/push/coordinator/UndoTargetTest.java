package io.kagami.mirror.push.coordinator;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.TopicCopy;
import io.kagami.mirror.push.TargetResponses;
import io.kagami.protocol.status.PushCost;
import io.kagami.protocol.status.Traces;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** An undo must find the refusals of its push and its handover before it stops the topic. */
class UndoTargetTest {
    private final PushFixture fixture = new PushFixture();
    private final UndoTarget target = fixture.undoTarget();
    private Uuid topicId = TOPIC_ID;
    private int replicas = 2;
    private int operations = -1;
    private int groupOperations = -1;
    private boolean members;
    private Errors creation = Errors.TOPIC_ALREADY_EXISTS;
    private Errors markers = Errors.UNKNOWN_TOPIC_OR_PARTITION;
    private PushCalls.Outlook outlook = PushCalls.Outlook.EMPTY;
    private Standing group =
            new Standing(Set.of(), Map.of(new PartitionName("t", 0), GroupPosition.consumer(5, 0, "")));

    @BeforeEach
    void addSource() {
        fixture.stage = Push.Stage.OFF;
        fixture.node.setRole(MirrorFixture.MIRRORED);
        fixture.node.cluster.put("replicationFactor", any -> 1);
        fixture.node.groups.put("standings", any -> completedFuture(Map.of("g", group)));
        fixture.leader.put("outlook", any -> completedFuture(outlook));
        fixture.leader.put("estimate", any -> completedFuture(PushCost.NONE));
        fixture.node.client.on(WriteTxnMarkersRequestData.class, request -> TargetResponses.marked(markers));
        fixture.node.client.on(CreateTopicsRequestData.class, request -> {
            assertThat(request.validateOnly()).isTrue();
            CreateTopicsResponseData response = new CreateTopicsResponseData();
            response.topics()
                    .add(new CreateTopicsResponseData.CreatableTopicResult()
                            .setName("t")
                            .setErrorCode(creation.code()));
            return response;
        });
        fixture.node.client.on(
                DescribeGroupsRequestData.class,
                request -> new DescribeGroupsResponseData()
                        .setGroups(List.of(new DescribeGroupsResponseData.DescribedGroup()
                                .setGroupId("g")
                                .setGroupState(members ? "Stable" : "Empty")
                                .setMembers(
                                        members
                                                ? List.of(new DescribeGroupsResponseData.DescribedGroupMember())
                                                : List.of())
                                .setAuthorizedOperations(groupOperations))));
    }

    private TopicCopy copy() {
        return fixture.node.mirror.copyOf(fixture.node.topics.get("t"));
    }

    private UndoTarget.State state(int partitions) {
        return new UndoTarget.State(
                new TargetTopics.Topic("t", topicId, partitions, replicas, operations, 1, List.of(1, 2)),
                List.of(),
                fixture.configs);
    }

    private String check(boolean acceptsMarkers) {
        return fixture.failure(() -> target.check(copy(), state(1), acceptsMarkers));
    }

    private void configureSource(String key, String value) {
        fixture.configs = fixture.configs.with(Map.of(key, value), fixture.original);
    }

    @ParameterizedTest
    @CsvSource({
        "none, ",
        "no topic ID, PUSH_UNSUPPORTED",
        "old format, PUSH_UNSUPPORTED",
        "own policy, HANDOVER_DELETES",
        "own retention, ",
        "missing broker, UNDO_NOT_BEGUN",
        "no creation, UNDO_DENIED",
        "no markers, UNDO_DENIED",
        "no commit, UNDO_DENIED",
        "share group, HANDOVER_GROUP_TYPES",
        "record of a segment's size, ",
        "larger record, PUSH_RECORD_TOO_LARGE"
    })
    void theCheckRefusesWhatWouldFailAfterTheStop(String condition, String refusal) {
        switch (condition) {
            case "no topic ID" -> topicId = Uuid.ZERO_UUID;
            case "old format" -> configureSource("message.format.version", "0.10.2");
            case "own policy" -> {
                fixture.node.configure("topic.properties.exclude", "cleanup.policy");
                fixture.node.overrides.put("cleanup.policy", "compact");
            }
            case "own retention" -> {
                fixture.node.configure("topic.properties.exclude", "retention.ms");
                configureSource("retention.ms", "999");
            }
            case "missing broker" -> replicas = 3;
            case "no creation" -> creation = Errors.TOPIC_AUTHORIZATION_FAILED;
            case "no markers" -> markers = Errors.CLUSTER_AUTHORIZATION_FAILED;
            case "no commit" -> groupOperations = ~(1 << AclOperation.READ.code());
            case "share group" ->
                group = new Standing(
                        Set.of(),
                        Map.of(new PartitionName("t", 0), ShareState.at(5).toOffset()));
            case "record of a segment's size" -> outlook = new PushCalls.Outlook(Traces.NONE, false, 0, 100_000_000);
            case "larger record" -> outlook = new PushCalls.Outlook(Traces.NONE, false, 0, 100_000_001);
            default -> assertThat(condition).isEqualTo("none");
        }
        TargetConfigs before = fixture.configs;

        assertThat(check(false)).isEqualTo(refusal);
        assertThat(fixture.configs).isEqualTo(before);
    }

    @ParameterizedTest
    @EnumSource(names = {"READ", "WRITE", "DELETE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"})
    void eachRightOnTheTopicIsNeeded(AclOperation missing) {
        operations = ~(1 << missing.code());

        assertThat(check(false)).isEqualTo("UNDO_DENIED");
    }

    @ParameterizedTest
    @CsvSource({"true, false, PUSH_NEEDS_CLEANER", "true, true, ", "false, false, "})
    void gapsBecomeMarkersOnlyIfThatIsAccepted(boolean gaps, boolean accepted, String refusal) {
        fixture.node.overrides.put("cleanup.policy", "compact");
        fixture.brokerConfigs.put("log.cleaner.threads", "0");
        outlook = new PushCalls.Outlook(Traces.NONE, gaps, 0, 0);

        assertThat(check(accepted)).isEqualTo(refusal);
    }

    @ParameterizedTest
    @CsvSource({"false, false, false", "true, false, true", "false, true, true"})
    void aGroupIsActiveIfItHasMembersOnEitherCluster(boolean here, boolean onSource, boolean active) {
        group = new Standing(here ? Set.of("t") : Set.of(), group.offsets());
        members = onSource;

        assertThat(fixture.node.result(target.activeGroups(copy(), state(0))).contains("g"))
                .isEqualTo(active);
    }
}
