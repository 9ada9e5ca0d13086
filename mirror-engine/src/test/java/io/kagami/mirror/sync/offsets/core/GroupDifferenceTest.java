package io.kagami.mirror.sync.offsets.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.offsets.SyncedOffset.State;
import io.kagami.protocol.ledger.GroupDifference;
import io.kagami.protocol.status.StatusCode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupDifferenceTest {
    /** The source's offset is 10. */
    @ParameterizedTest
    @CsvSource({
        "SYNCED,  10, false,",
        "SYNCED,  10, true,  SKIPPED",
        "SYNCED,  11, false, AHEAD",
        "PENDING, 11, false, AHEAD",
        "SYNCED,   9, false, BEHIND",
        "SYNCED,  -1, false, BEHIND",
        "CLAMPED,  9, false, CLAMPED",
        "CLAMPED, 10, false,",
        "GONE,    10, true,  GONE",
        "GONE,    -1, false,",
        ",         0, false, DESTINATION_ONLY",
        ",        -1, true,",
    })
    void classifies(State state, long destination, boolean subscribed, GroupDifference expected) {
        SyncedOffset last = state == null ? null : new SyncedOffset(10, state);
        assertThat(GroupDifferences.of(last, destination, subscribed)).isEqualTo(expected);
    }

    /** The source's offset is 10. */
    @ParameterizedTest
    @CsvSource({
        "SYNCED, 11, false,",
        ", 0, false,",
        "SYNCED, 9, true,",
        "SYNCED, 9, false, BEHIND",
        "CLAMPED, 9, true, CLAMPED",
        "GONE, 0, false, GONE"
    })
    void progressOnAForwardedTopicIsNoDifference(
            State state, long destination, boolean subscribed, GroupDifference expected) {
        SyncedOffset last = state == null ? null : new SyncedOffset(10, state);
        assertThat(GroupDifferences.ofForwarded(last, destination, subscribed)).isEqualTo(expected);
    }

    @Test
    void onlyAGroupThatDoesNotFollowTheSourceIsUnexpected() {
        assertThat(GroupDifference.values())
                .filteredOn(difference -> !difference.isExpected())
                .extracting(difference -> difference.notice("g"))
                .containsExactly(
                        StatusCode.GROUPS_SKIPPED.of("groups", "g"),
                        StatusCode.GROUPS_AHEAD.of("groups", "g"),
                        StatusCode.GROUPS_BEHIND.of("groups", "g"));
    }
}
