package io.kagami.mirror.cut.coordinator;

import static io.kagami.mirror.MirrorFixture.MIRRORED;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.cut.coordinator.core.Copying;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The mirror selects all topics, and has "t" when its tracker starts. */
class CutMembersTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private CutMembers members;

    private CompletableFuture<?> start() {
        fixture.configure("topics.include", ".*");
        members = fixture.result(CutMembers.read(fixture.mirror, fixture.source, new StoredCut(fixture.mirror)));
        return fixture.run(members.onTailFound());
    }

    private CompletableFuture<?> refresh() {
        members.onRound(CutScope.mirrored(fixture.mirror));
        return fixture.run(members.refresh());
    }

    private void createOnSource(String name) {
        fixture.client.putTopic(name, TOPIC_ID, 1, Errors.NONE);
    }

    private void mirror(String name, TopicRole role, Uuid sourceTopicId) {
        fixture.client.putTopic(name, sourceTopicId, 1, Errors.NONE);
        fixture.topics.put(name, new LocalTopic(name, TOPIC_ID, 1, role, sourceTopicId, 1, -1, 0));
        assertThat(refresh()).isCompleted();
    }

    private boolean isInside(String name) {
        return !members.tracker().topics().isOutside(name);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyACompleteListingShowsThatATopicIsNewerThanTheCut(boolean tooLarge) {
        createOnSource("old");
        fixture.client.tooLargeToList = tooLarge;
        assertThat(start()).isCompleted();
        assertThat(members.scope().newTopics().contains("old")).isFalse();
        assertThat(members.scope().newTopics().contains("later")).isEqualTo(!tooLarge);
        mirror("later", MIRRORED, TOPIC_ID);
        assertThat(isInside("later")).isEqualTo(!tooLarge);
        assertThat(members.hasLateTopics()).isEqualTo(tooLarge);
        mirror("old", MIRRORED, TOPIC_ID);
        assertThat(isInside("old")).isFalse();
        assertThat(members.hasLateTopics()).isTrue();
        assertThat(members.takeAdded()).isEqualTo(tooLarge ? List.of() : List.of("later"));
    }

    @Test
    void aListingThatBecomesTooLargeEndsTheNewTopics() {
        start();
        fixture.client.tooLargeToList = true;
        fixture.loop.run(600_000);
        mirror("later", MIRRORED, TOPIC_ID);
        assertThat(isInside("later")).isFalse();
    }

    @Test
    void noTopicIsNewThatTheFiltersHadExcludedWhenItWasCreated() {
        fixture.configure("topics.exclude", "hidden");
        start();
        createOnSource("hidden");
        fixture.configure("topics.exclude", "other");
        mirror("hidden", MIRRORED, TOPIC_ID);
        assertThat(isInside("hidden")).isFalse();
    }

    @Test
    void noTopicIsNewThatThisClusterHasWrittenOrThatTheCutHasHad() {
        start();
        mirror("restored", new TopicRole.Mirrored("m", false, Refill.RESTORE, Trigger.NONE, Set.of()), TOPIC_ID);
        mirror("adopted", MIRRORED, new Uuid(7, 7));
        mirror("again", MIRRORED, TOPIC_ID);
        assertThat(isInside("again")).isTrue();
        fixture.topics.remove("again");
        refresh();
        mirror("again", MIRRORED, TOPIC_ID);
        assertThat(List.of("restored", "adopted", "again")).noneMatch(this::isInside);
    }

    @Test
    void aTopicLeavesTheCutIfItWasForwardedBetweenTwoRefreshes() {
        start();
        fixture.setRole(MIRRORED);
        refresh();
        assertThat(isInside("t")).isTrue();
        fixture.setRole(new TopicRole.Forwarded(MIRRORED, false));
        fixture.setRole(MIRRORED);
        refresh();
        assertThat(isInside("t")).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"1, false, , true", "2, false, CUT_WAITS_FOR_TOPICS, true", "2, true, , false"})
    void aPartitionThatIsOlderThanTheTailMustBeMirroredOrOutside(
            int onSource, boolean paused, StatusCode halt, boolean inside) {
        fixture.client.putTopic("t", TOPIC_ID, onSource, Errors.NONE);
        fixture.setRole(new TopicRole.Mirrored("m", paused, Refill.NONE, Trigger.NONE, Set.of()));
        assertThat(fixture.halt(start())).isEqualTo(halt);
        assertThat(isInside("t")).isEqualTo(inside);
    }

    @ParameterizedTest
    @ValueSource(strings = {InternalRecords.OFFSETS_TOPIC, InternalRecords.TRANSACTIONS_TOPIC})
    void aRecreatedInternalTopicEndsTheProof(String name) {
        createOnSource(name);
        start();
        fixture.client.putTopic(name, new Uuid(7, 7), 1, Errors.NONE);
        members.suspect();
        assertThat(fixture.halt(refresh())).isEqualTo(StatusCode.CUT_FAILED);
    }

    @Test
    void barriersWaitTenSecondsForAPausedTopic() {
        start();
        fixture.setRole(new TopicRole.Mirrored("m", true, Refill.NONE, Trigger.NONE, Set.of()));
        refresh();
        fixture.loop.run(9_999);
        members.suspect();
        refresh();
        assertThat(members.copying("t")).isEqualTo(Copying.ACTIVE);
        fixture.loop.run(1);
        refresh();
        assertThat(members.copying("t")).isEqualTo(Copying.PAUSED);
    }

    @Test
    void aRecreatedTopicIsGone() {
        start();
        assertThat(members.isGone("t")).isFalse();
        fixture.client.putTopic("t", new Uuid(7, 7), 1, Errors.NONE);
        fixture.refreshMetadata();
        refresh();
        assertThat(members.isGone("t")).isTrue();
    }

    @Test
    void aTransactionInATopicThatHasFailedOverAloneIsNamedUntilItIsMirroredAgain() {
        fixture.addTopic("u", 1);
        fixture.setRole(MirrorFixture.stopped(Permit.CONSISTENT));
        start();
        members.onTransaction("u");
        members.onTransaction("unknown");
        members.onTransaction("t");
        assertThat(members.scope().missed()).containsExactly("t");
        mirror("t", MIRRORED, TOPIC_ID);
        assertThat(members.scope().missed()).isEmpty();
        assertThat(isInside("t")).isFalse();
        assertThat(members.tracker().topics().hasTransactions("t")).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"false, 1, other", "false, 2, other t", "true, 1, ''", "true, 2, t"})
    void aComparisonNamesTheTopicsWithPartitionsThatTheCutLacks(boolean tooLarge, int onSource, String expected) {
        start();
        fixture.client.tooLargeToList = tooLarge;
        createOnSource("other");
        fixture.client.putTopic("t", TOPIC_ID, onSource, Errors.NONE);
        fixture.result(members.compare());
        assertThat(String.join(" ", members.scope().undiscovered())).isEqualTo(expected);
    }
}
