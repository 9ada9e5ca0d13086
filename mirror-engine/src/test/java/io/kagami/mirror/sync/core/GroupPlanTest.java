package io.kagami.mirror.sync.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.GroupRules;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.offsets.SyncedOffset.State;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.sync.core.GroupPlan.Commit;
import io.kagami.mirror.sync.core.GroupPlan.Log;
import io.kagami.mirror.sync.core.GroupPlan.Problem;
import io.kagami.mirror.sync.core.GroupPlan.Read;
import io.kagami.mirror.sync.core.GroupPlan.Rewind;
import io.kagami.mirror.sync.core.GroupPlan.Row;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The destination's log has the offsets from 100 to 199. */
class GroupPlanTest {
    private static final PartitionName PARTITION = new PartitionName("t", 0);
    private static final SyncedOffsets.Key KEY = new SyncedOffsets.Key("g", new Uuid(1, 1), 0);

    private final Map<SyncedOffsets.Key, SyncedOffset> stored = new HashMap<>();
    private Rewind rewind = Rewind.ON_CHANGE;
    private boolean subscribed;

    private static GroupPosition consumer(long offset) {
        return GroupPosition.consumer(offset, 3, "at " + offset);
    }

    /** @param epoch -1 unless the group has consumed on the destination */
    private static GroupPosition share(long start, int epoch, long... acknowledged) {
        return ShareState.of(
                        start,
                        LongStream.of(acknowledged)
                                .mapToObj(offset ->
                                        new ShareState.Range(offset, offset, ShareState.Delivery.ACKNOWLEDGED, 1))
                                .toList(),
                        epoch)
                .toOffset();
    }

    private void store(long offset, State state) {
        stored.put(KEY, new SyncedOffset(offset, state));
    }

    private Log log() {
        return new Log(new GroupRules.Log(100, 200, 5), rewind);
    }

    private Standing group(GroupPosition own) {
        return new Standing(Set.of(subscribed ? "t" : "other"), own == null ? Map.of() : Map.of(PARTITION, own));
    }

    private GroupPlan plan(GroupPosition source, GroupPosition own) {
        return plan(List.of(new Read(KEY, PARTITION, source)), List.of(), own);
    }

    private GroupPlan plan(List<Read> reads, List<SyncedOffsets.Key> missing, GroupPosition own) {
        return GroupPlan.plan(
                new GroupPlan.Source(reads, missing), Map.of("g", group(own)), stored::get, Map.of(PARTITION, log()));
    }

    private boolean isInSync(GroupPosition source, GroupPosition own) {
        return GroupPlan.isInSync(new Read(KEY, PARTITION, source), group(own), stored.get(KEY), log());
    }

    private List<GroupPosition> committed(GroupPosition source, GroupPosition own) {
        return plan(source, own).commits().stream()
                .map(commit -> commit.position().movedTo(commit.offset(), log().range(), offset -> 3))
                .toList();
    }

    /** The stored source offset is 150. */
    @ParameterizedTest
    @CsvSource({
        // rewind, subscribed, source, destination, commit, row before it, exact, current, shows a commit on the source
        "ON_CHANGE,   false, 150,    , 150, SYNCED,  true,  true,  false",
        "ON_CHANGE,   false, 151, 150, 151, SYNCED,  true,  true,  true",
        "ON_CHANGE,   false, 200, 150, 200, SYNCED,  true,  true,  true",
        "ON_CHANGE,   false, 201, 150, 200, CLAMPED, false, true,  true",
        "ON_CHANGE,   false,  50, 150, 100, PENDING, true,  true,  false",
        "ON_CHANGE,   false, 150, 180,    , SYNCED,  true,  false, false",
        "ON_CHANGE,   false, 160, 180, 160, PENDING, true,  true,  false",
        "ON_CHANGE,   true,  160, 150,    , PENDING, false, false, true",
        "ON_DECREASE, false, 160, 180,    , SYNCED,  true,  false, false",
        "ON_DECREASE, false, 140, 180, 140, PENDING, true,  true,  false",
        "ALWAYS,      false, 150, 180, 150, PENDING, true,  true,  false",
        "ALWAYS,      false, 150, 150,    , SYNCED,  true,  true,  false",
    })
    void aConsumerFollowsTheSource(
            Rewind rule,
            boolean live,
            long source,
            Long own,
            Long commit,
            State before,
            boolean exact,
            boolean current,
            boolean advance) {
        rewind = rule;
        subscribed = live;
        store(150, State.SYNCED);
        GroupPlan plan = plan(consumer(source), own == null ? null : consumer(own));

        Row row = plan.rows().get(0);
        assertThat(plan.commits())
                .isEqualTo(commit == null ? List.of() : List.of(new Commit(row, commit, consumer(source))));
        assertThat(plan.rowsBefore(topic -> false)).isEqualTo(Map.of(KEY, new SyncedOffset(source, before)));
        assertThat(row.destination()).isEqualTo(own == null ? -1 : own);
        assertThat(row.exact()).isEqualTo(exact);
        assertThat(row.current()).isEqualTo(current);
        assertThat(plan.advances()).hasSize(advance ? 1 : 0);
        assertThat(plan.notices()).isEmpty();
    }

    @Test
    void aFirstOffsetShowsACommitUnlessItIsAShareGroups() {
        assertThat(plan(consumer(0), null).advances()).hasSize(1);
        assertThat(plan(share(150, -1), null).advances()).isEmpty();
    }

    @Test
    void onlyARestoreReplacesTheMetadataOfAnEqualOffset() {
        GroupPosition own = GroupPosition.consumer(150, 3, "rehearsal");
        assertThat(committed(consumer(150), own)).isEmpty();
        rewind = Rewind.ALWAYS;
        assertThat(committed(consumer(150), own)).containsExactly(consumer(150));
        assertThat(committed(share(150, -1), share(150, 4, 152))).containsExactly(share(150, -1));
        subscribed = true;
        assertThat(committed(consumer(150), own)).isEmpty();
    }

    @Test
    void aShareGroupKeepsOnlyItsOwnAcknowledgements() {
        assertThat(committed(share(150, -1, 153), share(150, -1, 153))).isEmpty();
        assertThat(committed(share(150, -1, 153), share(150, -1, 152))).containsExactly(share(150, -1, 153));
        assertThat(committed(share(150, -1, 153), share(150, 4, 152))).containsExactly(share(150, 4, 152, 153));
        assertThat(committed(share(151, -1), share(150, 4, 151, 152))).containsExactly(share(153, 4));
        store(150, State.SYNCED);
        assertThat(committed(share(120, -1), share(150, 4, 152))).containsExactly(share(120, -1));
    }

    @Test
    void acknowledgementsBeyondTheLogWaitForTheirRecords() {
        assertThat(plan(share(150, -1, 199), null).rows())
                .extracting(Row::exact)
                .containsExactly(true);
        GroupPlan plan = plan(share(150, -1, 199, 200), share(150, -1, 199));
        assertThat(plan.rows()).extracting(Row::exact).containsExactly(false);
        assertThat(plan.commits()).isEmpty();
    }

    @Test
    void aGroupOfAnotherTypeIsNamedAndLeftAlone() {
        for (GroupPlan plan : List.of(plan(consumer(160), share(150, -1)), plan(share(160, -1), consumer(150)))) {
            assertThat(plan.notices())
                    .containsExactly(new Problem(PARTITION, StatusCode.SYNC_GROUP_TYPE.of("group", "g")));
            assertThat(plan.rows()).isEmpty();
            assertThat(plan.commits()).isEmpty();
        }
        GroupPosition lookalike =
                GroupPosition.consumer(160, 3, share(160, -1, 300).metadata());
        assertThat(committed(lookalike, consumer(150))).containsExactly(lookalike);
    }

    @Test
    void aTopicThatHasLeftTheMirrorCostsNoOtherItsOffset() {
        Read left =
                new Read(new SyncedOffsets.Key("g", new Uuid(2, 2), 0), new PartitionName("left", 0), consumer(150));
        GroupPlan plan = plan(
                List.of(left, new Read(KEY, PARTITION, consumer(150))),
                List.of(new SyncedOffsets.Key("g", new Uuid(2, 2), 1)),
                null);

        assertThat(plan.notices())
                .containsExactly(new Problem(
                        left.partition(), StatusCode.SYNC_NOT_MIRRORING.of("topic", "left", "partition", 0)));
        assertThat(plan.commits()).map(commit -> commit.row().key()).containsExactly(KEY);
        assertThat(plan.rowsBefore(topic -> false)).containsOnlyKeys(KEY);
    }

    @Test
    void aMissingOffsetIsMarkedAndStaysCommitted() {
        store(150, State.CLAMPED);
        GroupPlan plan = plan(List.of(), List.of(KEY), consumer(140));
        assertThat(plan.rowsBefore(topic -> true)).isEqualTo(Map.of(KEY, new SyncedOffset(150, State.GONE)));
        assertThat(plan.commits()).isEmpty();
    }

    @Test
    void anOffsetThatMayFindNoRoomGetsNoRowInAdvance() {
        assertThat(plan(consumer(150), null).rowsBefore(topic -> true)).isEmpty();
        assertThat(plan(consumer(150), consumer(0)).rowsBefore(topic -> true)).containsOnlyKeys(KEY);
    }

    @Test
    void anOffsetIsInSyncOnlyIfNothingIsLeftToDo() {
        store(150, State.SYNCED);
        assertThat(isInSync(consumer(150), consumer(150))).isTrue();
        assertThat(isInSync(share(150, -1, 152), share(150, -1, 152))).isTrue();
        assertThat(isInSync(share(150, -1, 152), share(150, -1))).isFalse();
        assertThat(isInSync(consumer(150), share(150, -1))).isFalse();
        assertThat(isInSync(consumer(150), consumer(149))).isFalse();
        assertThat(isInSync(consumer(150), null)).isFalse();
        store(150, State.PENDING);
        assertThat(isInSync(consumer(150), consumer(150))).isFalse();
        store(99, State.SYNCED);
        assertThat(isInSync(consumer(99), consumer(99))).isFalse();
        store(150, State.SYNCED);
        rewind = Rewind.ALWAYS;
        assertThat(isInSync(consumer(150), consumer(150))).isFalse();
    }
}
