package io.kagami.mirror.push.coordinator;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.mirror.core.push.TargetMemory;
import io.kagami.mirror.core.push.TargetMemory.GroupPartition;
import io.kagami.mirror.core.push.TargetMemory.SeenOffset;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.protocol.status.Notice;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The group "g" has an offset on both clusters. */
class HandoverOffsetsTest {
    private static final PartitionName AT = new PartitionName("t", 0);
    private static final GroupPartition KEY = new GroupPartition("g", 0);

    private final PushFixture fixture = new PushFixture();
    private final List<Long> commits = new ArrayList<>();
    private Standing standing = standing(120, Set.of(), false);
    private long onTarget = 50;
    private Errors commitError = Errors.NONE;
    private Runnable onCommit = () -> {};
    private HandoverGroups groups;

    @BeforeEach
    void addGroup() {
        remember(50, -1);
        fixture.node.groups.put("standings", any -> completedFuture(Map.of("g", standing)));
        fixture.node.client.on(OffsetFetchRequestData.class, request -> {
            assertThat(request.requireStable()).isTrue();
            var row = new OffsetFetchResponseData.OffsetFetchResponsePartition().setCommittedOffset(onTarget);
            return new OffsetFetchResponseData()
                    .setTopics(List.of(new OffsetFetchResponseData.OffsetFetchResponseTopic()
                            .setName("t")
                            .setPartitions(List.of(row))));
        });
        fixture.node.client.on(OffsetCommitRequestData.class, request -> {
            var committed = request.topics().getFirst().partitions().getFirst();
            assertThat(committed.committedLeaderEpoch()).isEqualTo(-1);
            commits.add(committed.committedOffset());
            onCommit.run();
            var row = new OffsetCommitResponseData.OffsetCommitResponsePartition().setErrorCode(commitError.code());
            return new OffsetCommitResponseData()
                    .setTopics(List.of(new OffsetCommitResponseData.OffsetCommitResponseTopic()
                            .setName("t")
                            .setPartitions(List.of(row))));
        });
    }

    private static Standing standing(long offset, Set<String> subscribed, boolean beforeStop) {
        return new Standing(
                subscribed,
                Map.of(AT, GroupPosition.consumer(offset, 3, "")),
                beforeStop ? Set.of(AT) : Set.of(),
                null);
    }

    private void remember(long seen, long replacement) {
        fixture.memory = TargetMemory.NONE.withOffsets(Map.of(KEY, new SeenOffset(seen, replacement)));
    }

    private void synced(long offset) {
        fixture.node.result(
                fixture.node.mirror.synced().put("m", Map.of(new SyncedOffsets.Key("g", TOPIC_ID, 0), offset)));
    }

    /** The commits that the target has got, and then the failure or the obstacles. */
    private String commit(boolean force, boolean current) {
        groups = new HandoverGroups(fixture.peers, List.of("t"), force);
        List<String> causes = new ArrayList<>();
        String failure = fixture.failure(() ->
                groups.commit(() -> current).thenAccept(found -> found.forEach(each -> causes.add(each.code()))));
        return Stream.of(commits.stream().map(String::valueOf), Stream.ofNullable(failure), causes.stream())
                .flatMap(Function.identity())
                .collect(joining(" "));
    }

    /** As above, followed by the notices of the receipt. */
    private String commit() {
        return Stream.concat(
                        Stream.of(commit(false, true)),
                        groups.notices("t").stream().map(Notice::code))
                .collect(joining(" "))
                .replace("HANDOVER_", "")
                .strip();
    }

    @ParameterizedTest
    @CsvSource({
        // What the push has seen and may have committed, and the present offsets of the target and this cluster.
        "50,  -1, 50,  120, 120",
        "120, -1, 120, 120, ''",
        "50,  -1, -1,  120, 120",
        "50,  -1, 51,  120, OFFSETS_CHANGED",
        "50,  -1, 0,   120, OFFSETS_CHANGED",
        "50,  51, 51,  120, 120",
        "50,  -1, 50,  49,  49 REWINDS",
        "50,  49, 49,  49,  REWINDS"
    })
    void anOffsetThatSomebodyElseHasCommittedStays(long seen, long replacement, long found, long own, String expected) {
        remember(seen, replacement);
        onTarget = found;
        standing = standing(own, Set.of(), false);

        assertThat(commit()).isEqualTo(expected);
        assertThat(groups.moved("t")).isEqualTo(expected.equals("OFFSETS_CHANGED") ? 0 : 1);
    }

    @ParameterizedTest
    @CsvSource({"true, 100, 120 OFFSETS_UNCHECKED", "true, 101, OFFSETS_CHANGED", "false, 101, 120 OFFSETS_UNCHECKED"})
    void anUnseenOffsetIsAChangeOnlyAmongThePushedRecords(boolean othersSeen, long found, String expected) {
        fixture.memory = othersSeen ? TargetMemory.NONE.withOffsets(Map.of()) : TargetMemory.NONE;
        onTarget = found;

        assertThat(commit()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        // The push's possible commit, the synced offset and this cluster's.
        "stop,   -1, 40,  40,  KEEPS_OFFSETS",
        "stop,   -1, 39,  40,  40 REWINDS",
        "stop,   -1, 130, 100, KEEPS_OFFSETS",
        "stop,   50, 40,  40,  40 REWINDS",
        "undo,   -1, 40,  40,  40 REWINDS",
        "frozen, -1, 40,  40,  40 REWINDS",
        "relay,  -1, 40,  40,  40 REWINDS"
    })
    void aGroupThatWasOnlySyncedKeepsItsOffsetAfterAFailover(
            String history, long replacement, long synced, long own, String expected) {
        switch (history) {
            case "undo" -> fixture.node.setRole(PushFixture.pushed(Mark.UNDO));
            case "frozen" -> fixture.node.mirror.settings().setFrozenAt(Instant.EPOCH);
            case "relay" -> relay();
            default -> {}
        }
        remember(50, replacement);
        synced(synced);
        standing = standing(own, Set.of(), false);

        assertThat(commit()).isEqualTo(expected);
    }

    private void relay() {
        fixture.node.setRole(new TopicRole.Relayed(MirrorFixture.MIRRORED, PushFixture.pushed()));
    }

    @ParameterizedTest
    @CsvSource({
        // Where the push has begun, the target's offset, and this cluster's log start offset. Its own offset is 40.
        "100, 100, 0,  KEEPS_OFFSETS",
        "100, 101, 0,  40 REWINDS",
        "100, 30,  40, KEEPS_OFFSETS",
        "100, 30,  39, 40",
        "100, 30,  -1, LEADER_NOT_AVAILABLE",
        "0,   30,  40, 40"
    })
    void anOffsetFromBeforeTheStopNeitherRepeatsNorSkipsTheTargetsOwnRecords(
            long pushedFrom, long found, long start, String expected) {
        fixture.progress = fixture.progress.truncatedTo(pushedFrom);
        fixture.report(start, 120, 0, false);
        remember(found, -1);
        onTarget = found;
        standing = standing(40, Set.of(), true);

        assertThat(commit()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"false, HANDOVER_TRIAL_COMMITS", "true, 120"})
    void aTrialOnTheTargetOfARelayIsReplacedOnlyByForce(boolean force, String expected) {
        relay();
        onTarget = 60;

        assertThat(commit(force, true)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"false, HANDOVER_ACTIVE_GROUPS", "true, 120"})
    void aGroupWithMembersMovesOnlyByForce(boolean force, String expected) {
        standing = standing(120, Set.of("t"), false);

        assertThat(commit(force, true)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"false, 120 UNSTABLE_OFFSET_COMMIT", "true, 120"})
    void aCommitOnThisClusterMeanwhileFailsTheAttempt(boolean force, String expected) {
        onCommit = () -> standing = standing(121, Set.of(), false);

        assertThat(commit(force, true)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "false, NOT_COORDINATOR,   120 HANDOVER_COMMIT_FAILED",
        "true,  UNKNOWN_MEMBER_ID, 120 HANDOVER_COMMIT_FAILED",
        "true,  NOT_COORDINATOR,   120 NOT_COORDINATOR"
    })
    void forceSkipsOnlyAGroupThatTheTargetRefuses(boolean force, Errors error, String expected) {
        commitError = error;

        assertThat(commit(force, true)).isEqualTo(expected);
        assertThat(groups.moved("t")).isZero();
    }

    @Test
    void aCommitIsStoredBeforeItIsSent() {
        List<SeenOffset> stored = new ArrayList<>();
        onCommit = () -> stored.add(fixture.memory.offsets().get(KEY));

        assertThat(commit()).isEqualTo("120");
        assertThat(stored).containsExactly(new SeenOffset(50, 120));
    }

    @Test
    void anOutdatedAttemptChangesNothing() {
        assertThat(commit(false, false)).isEmpty();
        assertThat(fixture.memory.offsets()).containsEntry(KEY, new SeenOffset(50, -1));
    }

    @Test
    void anExcludedGroupDoesNotMove() {
        fixture.node.configure("groups.exclude", "g");

        assertThat(commit()).isEqualTo("SKIPS_GROUPS");
    }

    @ParameterizedTest
    @CsvSource({"120, false", "119, true", "121, true", "-1, true"})
    void theReceiptNamesAGroupWhoseOffsetsDiffer(long found, boolean differs) {
        onTarget = found;
        Set<String> different = new HashSet<>();
        fixture.node.result(new HandoverGroups(fixture.peers, List.of("t")).onTarget(different));

        assertThat(different.contains("g")).isEqualTo(differs);
    }

    /** The group has acknowledged offset 55 on this cluster, which the target cannot take. */
    @ParameterizedTest
    @CsvSource({"40, 40, 50 SHARE_REPEATS", "50, 50, SHARE_REPEATS", "50, 60, OFFSETS_CHANGED"})
    void aShareGroupGetsItsStartOffsetUnlessSomebodyHasChangedThat(long seen, long found, String expected) {
        fixture.node.configure("groups.share.acknowledgements", "false");
        remember(seen, -1);
        ShareState state =
                ShareState.of(50, List.of(new ShareState.Range(55, 55, ShareState.Delivery.ACKNOWLEDGED, 1)), 0);
        standing = new Standing(Set.of(), Map.of(AT, state.toOffset()));
        fixture.node.client.on(DescribeShareGroupOffsetsRequestData.class, request -> {
            var row = new DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition()
                    .setStartOffset(found);
            var topic = new DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic()
                    .setTopicName("t")
                    .setPartitions(List.of(row));
            return new DescribeShareGroupOffsetsResponseData()
                    .setGroups(
                            List.of(new DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup()
                                    .setGroupId("g")
                                    .setTopics(List.of(topic))));
        });
        fixture.node.client.on(AlterShareGroupOffsetsRequestData.class, request -> {
            commits.add(request.topics().find("t").partitions().getFirst().startOffset());
            AlterShareGroupOffsetsResponseData response = new AlterShareGroupOffsetsResponseData();
            response.responses()
                    .add(new AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponseTopic()
                            .setTopicName("t")
                            .setPartitions(List.of(
                                    new AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponsePartition())));
            return response;
        });

        assertThat(commit()).isEqualTo(expected);
    }
}
