package io.kagami.mirror.sync.moves;

import static io.kagami.mirror.MirrorFixture.MIRRORED;
import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.MirrorFixture.stopped;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.StubSource;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.sync.offsets.GroupSync;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import io.kagami.mirror.sync.offsets.WriteBackMarks;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The group "g" has moved with the offset 3 of the forwarded t-0, and has reached 7 on the destination. */
class OffsetWriteBackTest {
    private static final SyncedOffsets.Key KEY = new SyncedOffsets.Key("g", TOPIC_ID, 0);

    private final MirrorFixture fixture = new MirrorFixture();
    private final SyncedGroups synced = new SyncedGroups(fixture.mirror);
    private OffsetWriteBack writeBack = newCoordinator();
    private long own = 7;
    private long onSource = 3;
    private int commits;
    private Errors commitError = Errors.NONE;
    private Runnable afterRead = () -> {};
    private Set<String> subscribed = Set.of("t");

    @BeforeEach
    void move() {
        fixture.setRole(new TopicRole.Forwarded(MIRRORED, false));
        fixture.result(synced.store(Map.of(KEY, new SyncedOffset(3, SyncedOffset.State.SYNCED))));
        fixture.groups.put(
                "standing",
                any -> completedFuture(
                        new Standing(subscribed, Map.of(PARTITION.at(), GroupPosition.consumer(own, -1, "")))));
        fixture.client.on(OffsetFetchRequestData.class, request -> {
            ApiMessage response = StubSource.offsetOfOneGroup("t", onSource);
            afterRead.run();
            return response;
        });
        fixture.client.on(OffsetCommitRequestData.class, this::commit);
        writeBack.onAdmitted("g", Set.of("t"));
    }

    private OffsetWriteBack newCoordinator() {
        OffsetWriteBack next = new OffsetWriteBack(
                fixture.mirror,
                fixture.source,
                new GroupSync(fixture.mirror, fixture.source, synced, fixture.leaders, null),
                synced,
                new WriteBackMarks(fixture.mirror, synced));
        next.track("g", Set.of("t"));
        return next;
    }

    /** A commit that times out takes effect. */
    private ApiMessage commit(OffsetCommitRequestData request) {
        commits++;
        if (commitError != Errors.GROUP_AUTHORIZATION_FAILED) {
            onSource = request.topics().getFirst().partitions().getFirst().committedOffset();
        }
        var row = new OffsetCommitResponseData.OffsetCommitResponsePartition().setErrorCode(commitError.code());
        return new OffsetCommitResponseData()
                .setTopics(List.of(new OffsetCommitResponseData.OffsetCommitResponseTopic()
                        .setName("t")
                        .setPartitions(List.of(row))));
    }

    private long write(long offset) {
        own = offset;
        fixture.result(writeBack.write("g"));
        return onSource;
    }

    @ParameterizedTest
    @CsvSource({"3, false", "7, false", "2, true", "4, true", "8, true"})
    void itReplacesOnlyTheOffsetThatTheGroupHasTakenOver(long found, boolean conflict) {
        onSource = found;
        assertThat(write(7)).isEqualTo(conflict ? found : 7);
        assertThat(writeBack.hasConflict("g")).isEqualTo(conflict);
    }

    @Test
    void aResetToThatOffsetWinsOnceItHasBeenReplaced() {
        write(7);
        assertThat(synced.get(KEY).sourceOffset()).isEqualTo(7);
        onSource = 3;
        assertThat(write(9)).isEqualTo(3);
        fixture.result(writeBack.yieldConflicts(Set.of("other")));
        assertThat(writeBack.hasConflict("g")).isTrue();
        fixture.result(writeBack.yieldConflicts(Set.of("g")));
        assertThat(writeBack.hasConflict("g")).isFalse();
        assertThat(synced.get(KEY)).isEqualTo(new SyncedOffset(3, SyncedOffset.State.PENDING));
    }

    @Test
    void soDoesACommitWhileTheMarkIsStored() {
        afterRead = () -> onSource = 5;
        assertThat(write(7)).isEqualTo(5);
    }

    @ParameterizedTest
    @CsvSource({"false, 7, 9", "true, 7, 9", "true, 3, 9", "true, 5, 5"})
    void aCommitWithoutAResponseIsKnownAsItsOwnAlsoToASuccessor(boolean succeeded, long found, long expected) {
        commitError = Errors.REQUEST_TIMED_OUT;
        write(7);
        commitError = Errors.NONE;
        writeBack = succeeded ? newCoordinator() : writeBack;
        onSource = found;
        assertThat(write(9)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"2, 2", "3, 7", "6, 7", "8, 8"})
    void withoutAMarkASuccessorReplacesWhatLiesBetweenTheSyncedOffsetAndTheGroups(long found, long expected) {
        writeBack = newCoordinator();
        onSource = found;
        assertThat(write(7)).isEqualTo(expected);
    }

    @Test
    void nothingIsWrittenAfterAStop() {
        fixture.setRole(stopped());
        assertThat(write(7)).isEqualTo(3);
    }

    @Test
    void aDeniedCommitIsRepeatedAfterThirtySeconds() {
        commitError = Errors.GROUP_AUTHORIZATION_FAILED;
        write(7);
        assertThat(writeBack.failures()).containsOnlyKeys("g");
        commitError = Errors.NONE;
        fixture.loop.run(29_999);
        assertThat(write(7)).isEqualTo(3);
        fixture.loop.run(1);
        assertThat(write(7)).isEqualTo(7);
        assertThat(writeBack.failures()).isEmpty();
    }

    @Test
    void theLastOffsetsAreWrittenOnceWhenTheMembersHaveLeft() {
        fixture.result(writeBack.onAbsent("g"));
        assertThat(writeBack.groups()).containsExactly("g");
        subscribed = Set.of();
        fixture.result(writeBack.onAbsent("g"));
        assertThat(write(9)).isEqualTo(7);
        assertThat(commits).isOne();
    }
}
