package io.kagami.mirror.core.offsets;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.offsets.GroupRules.Log;
import io.kagami.mirror.core.offsets.GroupRules.Verdict;
import io.kagami.mirror.core.offsets.SyncedOffset.State;
import java.util.concurrent.atomic.AtomicLong;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupRulesTest {
    private static final Log LOG = new Log(100, 200, 12);

    private static SyncedOffset synced(Long value) {
        return value == null ? null : new SyncedOffset(value, State.SYNCED);
    }

    /** The local log holds [100, 200), leader epoch 12; the batch of an offset has epoch offset / 20. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(
            nullValues = "-",
            value = {
                // what, source, its epoch, seen last, here, committed or -, epoch
                "first time,                     150,  7,   -,   -, 150,  7",
                "same on both sides,             150,  7, 150, 150,   -,  -",
                "forward,                        160,  7, 150, 150, 160,  7",
                "records not here yet,           500,  7,   -,   -, 200,  9",
                "records not here yet but more,  500,  7, 500, 180, 200,  9",
                "up to all that is here,         500,  7, 500, 200,   -,  -",
                "exactly the end,                200,  7,   -,   -, 200,  7",
                "before the start,                50,  2,   -,   -, 100, -1",
                "explicit zero,                    0, -1,   -,   -, 100, -1",
                "ours is ahead,                  150,  7, 150, 180,   -,  -",
                "ours is ahead at the first look,150,  7,   -, 180,   -,  -",
                "forward but still below ours,   160,  7, 150, 180, 160,  7",
                "our log lost its tail,          500,  7, 300, 300,   -,  -",
                "the source went back,           130,  6, 150, 150, 130,  6",
                "the source went back below us,   50,  2, 150, 150, 100, -1",
                "back there but not below ours,  150,  7, 190, 120, 150,  7",
                "an epoch of the future,         150, 13,   -,   -, 150, -1",
                "the epoch of the leader,        150, 12,   -,   -, 150, 12",
                "an old commit without epoch,    150, -1,   -,   -, 150, -1",
            })
    void theSameOffsetClampedAndNeverBackwardsUnlessTheSourceChanged(
            String what, long source, int epoch, Long seen, Long here, Long committed, Integer committedEpoch) {
        Verdict verdict = GroupRules.judge(source, synced(seen), here == null ? -1 : here, false, LOG);
        assertThat(verdict.commit()).as(what).isEqualTo(committed != null);
        if (committed != null) {
            assertThat(verdict.offset()).as(what).isEqualTo(committed);
            assertThat(GroupPosition.consumer(source, epoch, "")
                            .movedTo(verdict.offset(), LOG, o -> (int) o / 20)
                            .leaderEpoch())
                    .as(what)
                    .isEqualTo(committedEpoch);
            assertThat(verdict.back()).as(what).isEqualTo(here != null && here > committed);
        }
    }

    /** The stored source offset is 150. */
    @ParameterizedTest
    @CsvSource({
        // stored, source, destination, subscribed, resulting offset, stored before and after the commit
        "SYNCED,  160, 180, true,  180, PENDING, PENDING",
        "SYNCED,  150, 120, true,  120, SYNCED,  SYNCED",
        "PENDING, 150, 150, true,  150, SYNCED,  SYNCED",
        "PENDING, 150, 180, false, 150, PENDING, SYNCED",
        "SYNCED,  500, 150, false, 200, CLAMPED, CLAMPED",
        "CLAMPED, 150, 120, false, 150, SYNCED,  SYNCED",
        "GONE,    150, 180, false, 180, SYNCED,  SYNCED",
        "GONE,    110, 150, false, 110, PENDING, SYNCED",
    })
    void theStoredStateSaysWhatIsLeftToDo(
            State stored, long source, long destination, boolean subscribed, long offset, State before, State after) {
        Verdict verdict = GroupRules.judge(source, new SyncedOffset(150, stored), destination, subscribed, LOG);
        assertThat(verdict.offset()).isEqualTo(offset);
        assertThat(verdict.before()).isEqualTo(new SyncedOffset(source, before));
        assertThat(verdict.after()).isEqualTo(new SyncedOffset(source, after));
    }

    /** The mirrored records end at 198. */
    @ParameterizedTest
    @CsvSource({
        "SYNCED,   50,  50, true,  100",
        "SYNCED,  300, 300, true,  198",
        "GONE,    300, 300, false, 198",
        "SYNCED,  150, 200, true,  200",
        "SYNCED,  150, 120, true,  120",
        "CLAMPED, 150, 120, true,  150",
        "CLAMPED, 500, 120, true,  198",
        "CLAMPED, 150, 120, false, 120",
    })
    void aStopLeavesTheOffsetInRange(State state, long source, long destination, boolean follows, long expected) {
        assertThat(GroupRules.atStop(new SyncedOffset(source, state), destination, follows, 198, LOG))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "0, SYNCED, 0",
        "7, SYNCED, 7",
        "0, CLAMPED, -2",
        "7, PENDING, -31",
        "9223372036854775807, GONE, -9223372036854775808"
    })
    void theStoredEncodingIsFixed(long offset, State state, long stored) {
        assertThat(new SyncedOffset(offset, state).encode()).isEqualTo(stored);
        assertThat(SyncedOffset.decode(stored)).isEqualTo(new SyncedOffset(offset, state));
    }

    @Property(tries = 2000, seed = "1")
    void whateverTheSourceSaysOursStaysInsideTheLogAndBelowTheLeaderEpoch(
            @ForAll @IntRange(min = 0, max = 60) int source,
            @ForAll @IntRange(min = -1, max = 9) int epoch,
            @ForAll @IntRange(min = -1, max = 60) int seen,
            @ForAll @IntRange(min = -1, max = 60) int here,
            @ForAll @IntRange(min = 0, max = 40) int start,
            @ForAll @IntRange(min = 0, max = 20) int length,
            @ForAll @IntRange(min = 0, max = 6) int leader) {
        AtomicLong asked = new AtomicLong(-1);
        Log log = new Log(start, start + length, leader);
        Verdict verdict = GroupRules.judge(source, seen < 0 ? null : synced((long) seen), here, false, log);
        assertThat(GroupRules.judge(source, verdict.before(), here, false, log))
                .as("after a crash before the commit")
                .isEqualTo(verdict);
        int committedEpoch = !verdict.commit()
                ? -1
                : GroupPosition.consumer(source, epoch, "")
                        .movedTo(verdict.offset(), log, offset -> {
                            asked.set(offset);
                            return 3;
                        })
                        .leaderEpoch();
        if (asked.get() >= 0) {
            assertThat(asked.get()).isBetween((long) start, (long) start + length - 1);
        }
        if (verdict.commit()) {
            assertThat(verdict.offset()).isBetween((long) start, (long) start + length);
            assertThat(committedEpoch).isBetween(-1, leader);
            assertThat(verdict.offset()).isNotEqualTo(here);
            assertThat(here > verdict.offset()).isEqualTo(verdict.back());
            assertThat(!verdict.back() || (seen >= 0 && source != seen)).isTrue();
        }
    }

    @Test
    void onAForwardedTopicOnlyADecreaseOnTheSourceRewinds() {
        GroupRules.Log log = new GroupRules.Log(0, 200, 0);
        SyncedOffset last = new SyncedOffset(100, SyncedOffset.State.SYNCED);
        assertThat(GroupRules.judgeForwarded(140, last, 150, false, log).offset())
                .isEqualTo(150);
        assertThat(GroupRules.judgeForwarded(160, last, 150, false, log).offset())
                .isEqualTo(160);
        assertThat(GroupRules.judgeForwarded(20, last, 150, false, log).offset())
                .isEqualTo(20);
        SyncedOffset whileConsuming =
                GroupRules.judgeForwarded(20, last, 150, true, log).after();
        assertThat(GroupRules.judgeForwarded(20, whileConsuming, 150, false, log)
                        .offset())
                .isEqualTo(20);
    }

    /** The stored source offset is 150. */
    @ParameterizedTest
    @CsvSource({
        // stored state, source, destination, subscribed, resulting offset, stored offset afterwards
        "SYNCED,  140, 180, true,  180, 150",
        "SYNCED,  140, 140, true,  140, 140",
        "SYNCED,  160, 180, true,  180, 160",
        "SYNCED,  150, 180, false, 180, 150",
        "PENDING, 150, 180, false, 150, 150",
        "PENDING, 160, 180, true,  180, 160",
    })
    void aForwardedTopicRemembersADecreaseWhileTheGroupConsumes(
            State stored, long source, long destination, boolean subscribed, long offset, long after) {
        Verdict verdict =
                GroupRules.judgeForwarded(source, new SyncedOffset(150, stored), destination, subscribed, LOG);
        assertThat(verdict.offset()).isEqualTo(offset);
        assertThat(verdict.after()).isEqualTo(synced(after));
    }

    @ParameterizedTest
    @CsvSource({
        "150, 150, false, false",
        "150, 151, false, true",
        "150, 120, true, true",
        "50, 100, false, false",
        "50, 101, false, true"
    })
    void aGroupHasMovedIfNoSyncExplainsItsOffset(long source, long destination, boolean subscribed, boolean moved) {
        assertThat(GroupRules.hasMoved(synced(source), destination, subscribed, 100))
                .isEqualTo(moved);
    }

    @Test
    void aConsumingGroupOfAForwardedTopicRemembersOnlyADecreaseThatItLacks() {
        assertThat(GroupRules.judgeForwarded(140, synced(150L), 180, true, LOG).after())
                .isEqualTo(synced(150L));
        assertThat(GroupRules.judgeForwarded(140, synced(150L), 140, true, LOG).after())
                .isEqualTo(synced(140L));
        assertThat(GroupRules.judgeForwarded(140, null, 180, true, LOG).after()).isEqualTo(synced(140L));
    }
}
