package io.kagami.mirror.sync.moves;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.StubSource;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.status.ForwardStatus;
import io.kagami.mirror.sync.offsets.SeenCommits;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whether the group "g" reads the topic "t" on the source, so that a drain must wait for it. */
class GroupsOnSourceTest {
    private static final long QUIET_MS = ForwardStatus.Writers.QUIET_MS;

    private final MirrorFixture fixture = new MirrorFixture();
    private final SyncedGroups synced = new SyncedGroups(fixture.mirror);
    private final SeenCommits syncs = new SeenCommits(fixture.mirror);
    private int syncRequests;
    private final GroupsOnSource groups = new GroupsOnSource(
            fixture.mirror,
            fixture.source,
            synced,
            syncs.commits,
            new GroupMoves(fixture.mirror, fixture.source, null, synced, null),
            () -> syncRequests++);
    private DescribedGroup group;

    @BeforeEach
    void serve() {
        fixture.client.on(
                ListGroupsRequestData.class,
                request -> new ListGroupsResponseData()
                        .setGroups(List.of(new ListedGroup()
                                .setGroupId("g")
                                .setProtocolType(group.protocolType())
                                .setGroupState(group.groupState()))));
        fixture.client.on(
                DescribeGroupsRequestData.class, request -> new DescribeGroupsResponseData().setGroups(List.of(group)));
    }

    /** @param state or the topic to which its member subscribes */
    private void become(String state) {
        group = new DescribedGroup().setGroupId("g").setGroupState("Stable").setProtocolType("consumer");
        DescribedGroupMember member = new DescribedGroupMember();
        group.members().add(member);
        switch (state) {
            case "empty" -> group.setGroupState("Empty").setMembers(List.of());
            case "standalone" ->
                group.setGroupState("Empty").setMembers(List.of()).setProtocolType("");
            case "opaque" -> group.setProtocolType("connect");
            case "rebalancing" -> group.setGroupState("PreparingRebalance");
            case "denied" -> group.setErrorCode(Errors.GROUP_AUTHORIZATION_FAILED.code());
            default ->
                member.setMemberMetadata(MessageUtil.toVersionPrefixedBytes(
                        (short) 0, new ConsumerProtocolSubscription().setTopics(List.of(state))));
        }
    }

    private void storeOffset() {
        fixture.result(synced.store(
                Map.of(new SyncedOffsets.Key("g", TOPIC_ID, 0), new SyncedOffset(3, SyncedOffset.State.SYNCED))));
    }

    private String use() {
        SourceReaders readers = fixture.result(groups.of(List.of("t"))).get("t");
        if (readers.active().contains("g")) {
            return readers.hasMembers() ? "active" : "committing";
        }
        return readers.undecided().contains("g")
                ? "undecided"
                : readers.unconfirmed().contains("g") ? "unconfirmed" : "none";
    }

    private String useAfter(long ms) {
        fixture.loop.run(ms);
        return use();
    }

    @ParameterizedTest
    @CsvSource({
        "t, false, active",
        "u, true, none",
        "opaque, true, active",
        "opaque, false, unconfirmed",
        "rebalancing, false, active",
        "empty, false, none",
        "empty, true, undecided",
        "standalone, false, undecided"
    })
    void beforeTheFirstSync(String state, boolean hasOffset, String expected) {
        become(state);
        if (hasOffset) {
            storeOffset();
        }
        assertThat(use()).isEqualTo(expected);
        assertThat(syncRequests > 0).isEqualTo(expected.equals("undecided"));
    }

    @ParameterizedTest
    @CsvSource({"empty, none", "standalone, unconfirmed"})
    void aGroupWithoutMembersIsWatchedUntilASyncFindsItQuiet(String state, String whenQuiet) {
        become(state);
        storeOffset();
        syncs.sync();
        fixture.loop.run(QUIET_MS - 1);
        syncs.sync();
        assertThat(use()).isEqualTo("undecided");
        assertThat(useAfter(1)).isEqualTo("undecided");
        syncs.sync();
        assertThat(use()).isEqualTo(whenQuiet);
        syncs.sync("g");
        assertThat(use()).isEqualTo("committing");
    }

    @Test
    void aStandaloneGroupWithoutAnOffsetDoesNotReadASyncedTopic() {
        become("standalone");
        syncs.sync();
        assertThat(use()).isEqualTo("none");
    }

    @Test
    void theLastCommitOfItsMembersDoesNotProveAConsumerWithoutMembership() {
        become("empty");
        storeOffset();
        assertThat(use()).isEqualTo("undecided");
        syncs.sync();
        become("t");
        assertThat(useAfter(1_000)).isEqualTo("active");
        become("empty");
        syncs.sync("g");
        assertThat(useAfter(1_000)).isEqualTo("undecided");
        syncs.sync();
        syncs.sync("g");
        assertThat(use()).isEqualTo("committing");
    }

    @Test
    void aRebalancingGroupWithOtherTopicsIsUndecidedForTenSeconds() {
        fixture.client.on(OffsetFetchRequestData.class, request -> StubSource.offsetOfOneGroup("u", 3));
        become("rebalancing");
        assertThat(use()).isEqualTo("undecided");
        assertThat(useAfter(9_000)).isEqualTo("undecided");
        assertThat(useAfter(1_000)).isEqualTo("unconfirmed");
        assertThat(useAfter(60_000)).isEqualTo("unconfirmed");
        assertThat(useAfter(60_001)).isEqualTo("undecided");
    }

    @ParameterizedTest
    @CsvSource({"t, u, active", "u, t, active", "u, u, unconfirmed", "empty, , active"})
    void itKeepsItsLastSubscriptionAndTheTopicsOfItsOffsets(String before, String committed, String expected) {
        fixture.client.on(OffsetFetchRequestData.class, request -> StubSource.offsetOfOneGroup(committed, 3));
        become(before);
        assertThat(use()).isEqualTo(before.equals("t") ? "active" : "none");
        become("rebalancing");
        assertThat(useAfter(1_000)).isEqualTo(expected);
    }

    @Test
    void aReadIsSharedForASecond() {
        become("u");
        assertThat(use()).isEqualTo("none");
        become("t");
        assertThat(useAfter(999)).isEqualTo("none");
        assertThat(useAfter(1)).isEqualTo("active");
    }

    @Test
    void aGroupThatCannotBeDescribedFailsTheReadUnlessItIsExcluded() {
        become("denied");
        storeOffset();
        assertThat(fixture.error(groups.of(List.of("t")))).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
        fixture.configure("groups.exclude", "g");
        assertThat(useAfter(1_000)).isEqualTo("none");
    }

    @Test
    void aSourceThatHangsFailsTheRead() {
        become("u");
        fixture.client.responding = new CompletableFuture<>();
        CompletableFuture<?> read = groups.of(List.of("t"));
        assertThat(fixture.run(read, 1_499)).isNotDone();
        assertThat(fixture.error(fixture.run(read, 1))).isEqualTo(Errors.REQUEST_TIMED_OUT);
    }
}
