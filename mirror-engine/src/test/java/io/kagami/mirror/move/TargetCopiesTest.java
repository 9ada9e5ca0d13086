package io.kagami.mirror.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.move.StoredMove.Written;
import io.kagami.mirror.move.TargetCopies.Logs;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Fix;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TargetCopiesTest {
    private static final Uuid COPY = new Uuid(1, 1);
    private static final Uuid OTHER = new Uuid(2, 2);
    private static final Written RUNNING = new Written(OTHER, COPY, List.of());

    private static Relay.Topic pushed(PushState state, long confirmed, Notice error) {
        return new Relay.Topic(
                false, List.of(), state.name(), List.of(Samples.row(state.name(), 0, confirmed, error)), List.of());
    }

    private static Optional<Boolean> isOwn(Uuid id, long end, Written written, Relay.Topic topic) {
        return TargetCopies.isOwn(id, List.of(end), written, topic, null);
    }

    @Test
    void aRunningCopyIsOwnOnceTheNodeHasConfirmedAllOfIt() {
        assertThat(isOwn(COPY, 10, RUNNING, pushed(PushState.PUSHING, 10, null)))
                .contains(true);
        assertThat(isOwn(COPY, 11, RUNNING, pushed(PushState.PUSHING, 10, null)))
                .isEmpty();
        assertThat(isOwn(COPY, 10, Written.UNKNOWN, pushed(PushState.CHECKING, 10, null)))
                .isEmpty();
    }

    @Test
    void anotherTopicOfThatNameIsOwnOnlyWhileItIsEmpty() {
        assertThat(isOwn(OTHER, 5, RUNNING, pushed(PushState.PUSHING, 10, null)))
                .contains(false);
        assertThat(isOwn(OTHER, 0, RUNNING, pushed(PushState.PUSHING, 10, null)))
                .contains(true);
        assertThat(isOwn(
                        OTHER,
                        5,
                        Written.UNKNOWN,
                        pushed(PushState.FAILED, 10, new Notice(StatusCode.PUSH_TARGET_REPLACED.name(), Map.of()))))
                .contains(false);
    }

    @Test
    void aFailedCopyIsOwnUpToWhatWasConfirmed() {
        Relay.Topic stalled = pushed(PushState.FAILED, 10, StatusCode.PUSH_SWEEP_STALLED.of("reason", "no cleaner"));
        assertThat(isOwn(COPY, 10, RUNNING, stalled)).contains(true);
        assertThat(isOwn(COPY, 11, RUNNING, stalled)).contains(false);
    }

    @ParameterizedTest
    @ValueSource(strings = {"TOPIC_DELETED", "TOPIC_RECREATED"})
    void noComparisonIsAwaitedOnceTheSourcesTopicIsLost(String code) {
        Relay.Topic lost = new Relay.Topic(
                false,
                List.of(Samples.row("FAILED", 0, 10, new Notice(code, Map.of()))),
                PushState.PUSHING.name(),
                List.of(Samples.row(PushState.CHECKING.name(), 0, 10, null)),
                List.of());

        assertThat(isOwn(COPY, 10, RUNNING, lost)).contains(true);
        assertThat(isOwn(COPY, 11, RUNNING, lost)).contains(false);
        assertThat(isOwn(COPY, 10, Written.UNKNOWN, lost)).contains(false);
    }

    @Test
    void onlyAForeignOrDifferentRecordShowsAnotherWriter() {
        Map<String, Relay.Topic> topics = Map.of(
                "foreign", pushed(PushState.FAILED, 10, StatusCode.PUSH_FOREIGN_WRITE.of("offset", 10)),
                "longer",
                        pushed(
                                PushState.FAILED,
                                10,
                                StatusCode.PUSH_DIFFERS.of("offset", 10, "reason", "its log continues")),
                "stalled", pushed(PushState.FAILED, 10, StatusCode.PUSH_SWEEP_STALLED.of("reason", "no cleaner")),
                "well", pushed(PushState.PUSHING, 10, null));

        assertThat(TargetCopies.writtenByOthers(List.copyOf(topics.keySet()), topics))
                .containsExactlyInAnyOrder("foreign", "longer");
    }

    @Test
    void anEndedCopyMustBeAsItWasLeft() {
        Written ended = new Written(OTHER, COPY, List.of(10L));
        assertThat(isOwn(COPY, 10, ended, Relay.Topic.ABSENT)).contains(true);
        assertThat(isOwn(COPY, 11, ended, Relay.Topic.ABSENT)).contains(false);
        assertThat(isOwn(OTHER, 10, ended, Relay.Topic.ABSENT)).contains(false);
        assertThat(isOwn(COPY, 10, RUNNING, Relay.Topic.ABSENT)).contains(false);
    }

    @Test
    void aFinishedCopyMustEndWhereItsReceiptSays() {
        Relay.Topic finished = pushed(PushState.HANDED_OVER, 10, null);
        Receipt receipt = Samples.receipt("t", 1, 10);
        assertThat(TargetCopies.isOwn(COPY, List.of(10L), RUNNING, finished, receipt))
                .contains(true);
        assertThat(TargetCopies.isOwn(COPY, List.of(11L), RUNNING, finished, receipt))
                .contains(false);
        assertThat(TargetCopies.isOwn(COPY, List.of(10L, 1L), RUNNING, finished, receipt))
                .contains(false);
        assertThat(isOwn(COPY, 10, RUNNING, finished)).contains(false);
    }

    @ParameterizedTest
    @CsvSource({"billing, 10, other, true", "billing, 10, t, false", "billing, 9, other, false", "new, 10, other, false"
    })
    void aTopicIsUnreadWhileItsGroupsAreAsTheHandoverLeftThem(
            String group, long offset, String subscribed, boolean unread) {
        GroupReader.Group found =
                new GroupReader.Group(Map.of(new TopicPartition("t", 0), offset), Set.of(subscribed), false);
        assertThat(LateRecords.isUnread(
                        Samples.receipt("t", 1, 10, "billing"),
                        new GroupReader.Listing(new TreeMap<>(Map.of(group, found)), Set.of())))
                .isEqualTo(unread);
    }

    private static GroupReader.Listing groupsAt(Map<String, Long> offsets) {
        SortedMap<String, GroupReader.Group> groups = new TreeMap<>();
        offsets.forEach((name, offset) ->
                groups.put(name, new GroupReader.Group(Map.of(new TopicPartition("t", 0), offset), Set.of(), false)));
        return new GroupReader.Listing(groups, Set.of());
    }

    @Test
    void lateRecordsAreReportedWithTheGroupsThatHaveChangedOnEitherCluster() {
        Finding finding = Confirmation.explained(
                Finding.Code.SOURCE_CHANGED.of("t", ""),
                "--finish",
                Samples.receipt("t", 1, 10, "auditing", "billing", "shipping"),
                groupsAt(Map.of("auditing", 10L, "billing", 11L, "shipping", 10L)),
                groupsAt(Map.of("auditing", 10L, "billing", 10L, "shipping", 12L)));

        assertThat(finding.text())
                .containsOnlyOnce("billing")
                .containsOnlyOnce("shipping")
                .doesNotContain("auditing");
    }

    @Test
    void anAbandonedTopicIsOfferedANewCopyOnlyIfTheSourceHasIt() {
        assertThat(StartOver.ofAbandoned("t", RUNNING, Optional.of(OTHER)).fix())
                .isEqualTo(Fix.START_OVER);
        assertThat(StartOver.ofAbandoned("t", RUNNING, Optional.of(new Uuid(3, 3)))
                        .fix())
                .isEqualTo(Fix.SAVE_AND_START_OVER);
        assertThat(StartOver.ofAbandoned("t", RUNNING, Optional.empty()).fix()).isEqualTo(Fix.NONE);
    }

    @Test
    void theTargetExceedsASourceThatHasLostEitherEnd() {
        Logs target = new Logs(List.of(2L), List.of(10L));
        assertThat(target.exceeds(new Logs(List.of(2L), List.of(10L)), false)).isFalse();
        assertThat(target.exceeds(new Logs(List.of(0L), List.of(9L)), true)).isTrue();
        assertThat(target.exceeds(new Logs(List.of(3L), List.of(12L)), false)).isTrue();
        assertThat(target.exceeds(new Logs(List.of(3L), List.of(12L)), true)).isFalse();
        assertThat(target.exceeds(new Logs(List.of(), List.of()), true)).isTrue();
    }
}
