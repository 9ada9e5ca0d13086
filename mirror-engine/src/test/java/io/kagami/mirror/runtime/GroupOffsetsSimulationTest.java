package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.GroupDifference;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Receipt;
import io.kagami.mirror.core.Receipt.GroupReceipt;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.LocalGroups.Committed;
import io.kagami.mirror.sync.GroupComparison;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Group offsets through syncs, drains and failovers. Each test starts with the group billing at offset 5 of t0 and t1. */
class GroupOffsetsSimulationTest {
    private static final At T0 = new At("t0", 0);
    private static final At T1 = new At("t1", 0);
    private static final long ROUND_MS = 8000;

    private final SimWorld world = new SimWorld(1);
    private final SimSourceGroups source = world.source.groups;

    @BeforeEach
    void mirrorTwoTopics() {
        world.source.holes = 0;
        for (At at : List.of(T0, T1)) {
            world.source.create(at.topic(), 1);
            produce(at, 30);
            commitOnSource("billing", at, 5);
        }
        world.startMirror();
        world.run(ROUND_MS);
        assertThat(offset("billing", T0)).isEqualTo(5);
    }

    private SimSourceLog log(At at) {
        return world.source.topics.get(at.topic()).partitions.get(0);
    }

    private void produce(At at, int batches) {
        IntStream.range(0, batches).forEach(i -> world.source.produce(log(at)));
    }

    private void commitOnSource(String group, At at, long offset) {
        source.commit(group, at.topic(), 0, offset, -1);
    }

    private void commitOnDestination(String group, At at, long offset) {
        world.groups.groups.computeIfAbsent(group, g -> new HashMap<>()).put(at, new Committed(offset, -1, ""));
    }

    private long offset(String group, At at) {
        return world.groups.groups.get(group).get(at).offset();
    }

    private void restartWith(String key, String value) {
        world.configs.put(key, value);
        world.crash(false);
        world.run(ROUND_MS);
    }

    private void killSource() {
        world.source.down.addAll(world.source.nodes.keySet());
        world.source.nodes.keySet().forEach(world.client::disconnect);
    }

    private <T> T await(CompletableFuture<T> result) {
        for (int i = 0; i < 4000 && !result.isDone(); i++) {
            world.run(100);
        }
        assertThat(result).isCompleted();
        return result.join();
    }

    private List<String> describe() {
        CompletableFuture<List<String>> notes = new CompletableFuture<>();
        Syncs syncs = world.mirror.syncs();
        world.executor.post(() ->
                syncs.compareGroups(() -> notes.complete(syncs.report().get(0).notes())));
        return await(notes).stream()
                .filter(note -> note.startsWith("differs: "))
                .toList();
    }

    private String stop(At at, Permit... permits) {
        TopicResult result = await(world.stop(Set.of(permits), at.topic())).get(0);
        assertThat(result.errorCode()).as(result.errorMessage()).isZero();
        return result.errorMessage();
    }

    private String refusedDrain(At at) {
        TopicResult result = await(world.stop(Set.of(Permit.DRAIN), at.topic())).get(0);
        assertThat(result.errorCode()).isEqualTo(Errors.REQUEST_TIMED_OUT.code());
        return result.errorMessage();
    }

    private Receipt receipt(At at) {
        LocalTopic topic = world.broker.topics.get(at.topic());
        return world.ledger.receipts.get(List.of(topic.topicId(), topic.desiredIndex()));
    }

    @Test
    void aDeletedGroupKeepsItsOffsetsAndIsNamedUntilItReturns() {
        source.committed.remove("billing");
        assertThat(stop(T0, Permit.DRAIN)).contains("gone from the source", "billing (t0-0 at 5)");
        assertThat(describe()).singleElement().asString().contains("gone", "billing (t1-0 at 5)");
        commitOnSource("billing", T1, 2);
        world.run(ROUND_MS);
        assertThat(offset("billing", T1)).isEqualTo(2);
        assertThat(describe()).isEmpty();
    }

    @Test
    void aGroupWithMembersOnOneTopicIsSyncedForItsOtherTopics() {
        stop(T0, Permit.DRAIN);
        world.groups.subscriptions.put("billing", Set.of("t0"));
        commitOnSource("billing", T1, 20);
        stop(T1, Permit.DRAIN);
        assertThat(offset("billing", T1)).isEqualTo(20);
        assertThat(receipt(T1).differences()).isEmpty();
    }

    @Test
    void aRehearsalIsUndoneWhenTheSourceMovesForward() {
        commitOnDestination("billing", T0, 25);
        commitOnSource("billing", T0, 10);
        world.run(ROUND_MS);
        assertThat(offset("billing", T0)).isEqualTo(10);
        assertThat(describe()).isEmpty();
    }

    @Test
    void afterACrashAnEarlyConsumerKeepsItsProgressAndAResetArrives() {
        commitOnSource("replay", T0, 20);
        world.run(ROUND_MS);
        commitOnDestination("billing", T0, 25);
        world.crash(false);
        commitOnSource("replay", T0, 1);
        assertThat(stop(T0, Permit.DRAIN))
                .contains("ahead of the source: billing (t0-0 at 25, source 5)")
                .doesNotContain("replay");
        assertThat(offset("replay", T0)).isEqualTo(1);
    }

    @Test
    void aChangeThatWasSkippedAppliesWhenTheMembersHaveLeft() {
        world.groups.subscriptions.put("billing", Set.of("t0"));
        commitOnSource("billing", T0, 2);
        world.run(ROUND_MS);
        assertThat(offset("billing", T0)).isEqualTo(5);
        world.groups.subscriptions.clear();
        world.crash(false);
        world.run(ROUND_MS);
        assertThat(offset("billing", T0)).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void differencesAreNamedWithoutTheSource(boolean restart) {
        commitOnSource("deleted", T0, 3);
        world.run(ROUND_MS);
        source.committed.remove("deleted");
        world.groups.subscriptions.put("busy\n", Set.of("t0"));
        commitOnSource("busy\n", T0, 4);
        world.run(ROUND_MS);
        killSource();
        if (restart) {
            world.crash(false);
        }
        world.run(ROUND_MS);
        commitOnDestination("billing", T0, 20);
        assertThat(String.join(" ", describe()))
                .contains("billing (t0-0 at 20", "busy", "deleted")
                .doesNotContain("\n");
        commitOnDestination("billing", T0, 21);
        assertThat(stop(T0, Permit.DRY_RUN)).contains("billing (t0-0 at 21");
        commitOnDestination("billing", T0, 22);
        assertThat(stop(T0)).contains("billing (t0-0 at 22", "busy", "deleted", "may be out of date");
        assertThat(receipt(T0).groups())
                .extracting(GroupReceipt::difference)
                .containsExactly(GroupDifference.AHEAD, GroupDifference.SKIPPED, GroupDifference.GONE);
    }

    @Test
    void eachOffsetInTheReceiptHasItsOwnAge() {
        world.groups.subscriptions.put("billing", Set.of("t0"));
        commitOnSource("billing", T0, 9);
        commitOnSource("current", T0, 9);
        commitOnDestination("local", T0, 1);
        world.run(60_000);
        stop(T0);
        assertThat(receipt(T0).groups())
                .extracting(GroupReceipt::ageMs)
                .satisfiesExactly(
                        skipped -> assertThat(skipped).isBetween(60_000L, 60_000 + ROUND_MS),
                        current -> assertThat(current).isBetween(0L, ROUND_MS),
                        local -> assertThat(local).isEqualTo(-1));
    }

    @Test
    void aFailoverBringsOffsetsIntoRangeAndCompletesClampedOnes() {
        long beyond = log(T0).end + 3;
        commitOnSource("clamped", T0, beyond);
        commitOnSource("high", T0, 20);
        restartWith("groups.sync.interval.ms", "3600000");
        assertThat(offset("clamped", T0)).isEqualTo(beyond - 3);
        produce(T0, 10);
        log(T0).trim(15);
        world.run(ROUND_MS);
        assertThat(offset("billing", T0)).isEqualTo(5);
        commitOnDestination("high", T0, 100_000);
        world.groups.subscriptions.put("high", Set.of("t0"));
        killSource();
        assertThat(stop(T0, Permit.DRY_RUN)).doesNotContain("clamped");
        stop(T0);
        assertThat(offset("billing", T0)).isEqualTo(15);
        assertThat(offset("clamped", T0)).isEqualTo(beyond);
        assertThat(offset("high", T0)).isEqualTo(log(T0).end);
    }

    @Test
    void anUnavailableCoordinatorOnTheDestinationBlocksADrainButNotAFailover() {
        world.groups.unavailable = true;
        assertThat(refusedDrain(T0)).contains("billing cannot be read on the destination");
        assertThat(stop(T0)).contains("may be out of range", "committed offsets are not known");
    }

    @ParameterizedTest
    @ValueSource(strings = {"billing", "first-commit"})
    void aPendingTransactionalCommitHoldsBackOnlyTheDrainOfItsTopic(String group) {
        source.committed.putIfAbsent(group, new HashMap<>());
        source.pending.put(group, T0);
        stop(T1, Permit.DRAIN);
        assertThat(refusedDrain(T0)).contains(group, "UNSTABLE_OFFSET_COMMIT");
        world.sim.after(10_000, () -> {
            source.pending.clear();
            commitOnSource(group, T0, 20);
        });
        stop(T0, Permit.DRAIN);
        assertThat(offset(group, T0)).isEqualTo(20);
    }

    @Test
    void aRevokedAclIsReportedAndBlocksTheDrainOfTheGroupsTopics() {
        commitOnSource("secret", T0, 3);
        world.run(ROUND_MS);
        source.denied.add("secret");
        world.crash(false);
        world.run(ROUND_MS);
        assertThat(world.mirror.source().status()).contains("missing ACL", "group secret");
        assertThat(refusedDrain(T0)).contains("missing ACL", "group secret");
        assertThat(stop(T1, Permit.DRAIN)).contains("missing ACL: secret");
        source.denied.clear();
        assertThat(stop(T0, Permit.DRAIN)).doesNotContain("secret");
        assertThat(world.mirror.source().status()).isEqualTo("connected");
    }

    @Test
    void groupsThatTheFilterNamesAreRequestedByName() {
        source.denied.add("secret");
        restartWith("groups.include", "billing,secret,absent");
        assertThat(refusedDrain(T0)).contains("missing ACL", "group secret").doesNotContain("absent");
        restartWith("groups.exclude", "secret");
        stop(T0, Permit.DRAIN);
        assertThat(receipt(T0).differences()).isEmpty();
    }

    @Test
    void aGroupWithoutACoordinatorIsNotReportedAsGone() {
        source.movedTo.put("billing", -1);
        assertThat(refusedDrain(T0)).contains("no coordinator", "billing");
        assertThat(describe()).isEmpty();
    }

    @Test
    void shareGroupsAreNamed() {
        source.shareGroups.add("workers");
        assertThat(stop(T0, Permit.DRAIN)).contains("share groups are not synced: workers");
        assertThat(describe()).containsExactly("differs: share groups are not synced: workers");
    }

    /** One request or commit at a time would take several times as long in simulated time. */
    @ParameterizedTest
    @ValueSource(ints = {10, 17})
    void thousandsOfGroupsAreSyncedConcurrently(int fetchVersion) {
        world.source.fetchVersion = fetchVersion;
        world.crash(false);
        IntStream.range(0, 3000).forEach(i -> commitOnSource("g" + i, T0, 7));
        world.run(ROUND_MS);
        assertThat(world.groups.groups).hasSize(3001);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aComparisonThatThrowsHoldsUpNoReceipt(boolean inALaterTask) {
        world.groups.brokenStandings = () -> {
            if (inALaterTask) {
                return CompletableFuture.completedFuture(Collections.singletonMap("billing", null));
            }
            throw new IllegalStateException("a bug");
        };
        assertThat(groupOffsets("t0")).isEmpty();

        world.groups.brokenStandings = null;
        assertThat(groupOffsets("t1")).extracting(GroupComparison.Row::offset).containsExactly(5L);
    }

    private List<GroupComparison.Row> groupOffsets(String topic) {
        CompletableFuture<List<GroupComparison.Row>> rows = new CompletableFuture<>();
        world.executor.post(() ->
                world.mirror.syncs().groupOffsets(world.broker.topic(topic).orElseThrow(), rows::complete));
        return await(rows);
    }
}
