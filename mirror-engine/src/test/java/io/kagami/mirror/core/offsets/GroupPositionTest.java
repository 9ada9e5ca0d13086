package io.kagami.mirror.core.offsets;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupPositionTest {
    private static final ShareState STATE =
            ShareState.of(40, List.of(new ShareState.Range(42, 49, ShareState.Delivery.ACKNOWLEDGED, 1)), -1);
    private static final GroupPosition SHARE = STATE.toOffset();
    private static final GroupPosition CONSUMER = GroupPosition.consumer(40, 3, STATE.metadata());

    @ParameterizedTest
    @CsvSource({
        "CONSUMER, '', ''",
        "CONSUMER, text, text",
        "CONSUMER, kagami.share:, kagami.share:!kagami.share:",
        "CONSUMER, kagami.share:!x, kagami.share:!kagami.share:!x",
        "SHARE, kagami.share:, kagami.share:",
        "SHARE, kagami.share:UA4AQqFy, kagami.share:UA4AQqFy"
    })
    void theStoredTextKeepsTheType(GroupPosition.Type type, String metadata, String stored) {
        GroupPosition position = new GroupPosition(40, 3, metadata, type);
        assertThat(position.storedMetadata()).isEqualTo(stored);
        assertThat(GroupPosition.fromStored(40, 3, stored)).isEqualTo(position);
        assertThat(position.leaderEpoch()).isEqualTo(type == GroupPosition.Type.SHARE ? -1 : 3);
    }

    @Test
    void aConsumersMetadataIsNeverInterpreted() {
        assertThat(CONSUMER.isShare()).isFalse();
        assertThat(CONSUMER.endOffset()).isEqualTo(40);
        assertThat(CONSUMER.asShare()).isEqualTo(ShareState.at(40).toOffset());
        assertThat(SHARE.endOffset()).isEqualTo(50);
        assertThat(SHARE.asShare()).isEqualTo(SHARE);
    }

    @Test
    void theTypeOutlivesTheMetadata() {
        assertThat(CONSUMER.withoutMetadata()).isEqualTo(GroupPosition.consumer(40, 3, null));
        assertThat(SHARE.withoutMetadata()).isEqualTo(ShareState.at(40).toOffset());
    }

    @Test
    void aTruncationRewindsOnlyWhatIsAboveIt() {
        assertThat(CONSUMER.below(40, 1)).isEqualTo(CONSUMER);
        assertThat(CONSUMER.below(39, 1)).isEqualTo(GroupPosition.consumer(39, 1, STATE.metadata()));
        assertThat(SHARE.below(50, 1)).isEqualTo(SHARE);
        assertThat(SHARE.below(45, 1).shareState().doneCount()).isEqualTo(3);
        assertThat(SHARE.below(39, 1)).isEqualTo(ShareState.at(39).toOffset());
    }

    @Test
    void aCommitAcknowledgesNothingBeyondTheLog() {
        GroupRules.Log log = new GroupRules.Log(0, 45, 5);
        assertThat(SHARE.movedTo(40, log, offset -> 2))
                .isEqualTo(STATE.below(45).toOffset());
        assertThat(SHARE.movedTo(41, log, offset -> 2))
                .isEqualTo(ShareState.at(41).toOffset());
        assertThat(CONSUMER.movedTo(40, log, offset -> 2)).isEqualTo(CONSUMER);
        assertThat(CONSUMER.movedTo(41, log, offset -> 2)).isEqualTo(GroupPosition.consumer(41, 2, STATE.metadata()));
    }
}
