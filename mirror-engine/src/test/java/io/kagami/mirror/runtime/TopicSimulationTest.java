package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.runtime.SimSource.SimTopic;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Which topic is which: starts on names that are taken here, sources that give their topics no ids, or not yet. */
class TopicSimulationTest {
    private final SimWorld world = new SimWorld(11);

    private TopicResult start(String word) {
        CompletableFuture<List<TopicResult>> answer = world.start(word);
        world.run(2000);
        assertThat(answer.join()).hasSize(1);
        return answer.join().get(0);
    }

    private LocalTopic here(String name, Uuid id, String mirror, Desired desired) {
        LocalTopic topic = new LocalTopic(name, id, 1, mirror, desired, id, 1, Set.of());
        world.broker.topics.put(name, topic);
        return topic;
    }

    @Test
    void patternsPassOverWhatWasPromotedFromAnyMirrorAndSayWhenNothingMatches() {
        world.configs.put("topics.include", "none");
        world.source.create("promoted-1", 1);
        world.startMirror();
        world.run(3000);
        here("promoted-1", world.source.topics.get("promoted-1").id, "n", Desired.STOPPED);
        assertThat(start("promoted.*").errorMessage()).contains("to start a stopped topic, give its full name");
        assertThat(world.broker.topics.get("promoted-1").mirror()).isEqualTo("n");
        for (Desired to : Desired.values()) {
            CompletableFuture<List<TopicResult>> answer = world.command(to, "nothing.*");
            world.run(1000);
            assertThat(answer.join()).as("to " + to).hasSize(1).allMatch(result -> result.errorCode() != 0);
        }
    }

    @Test
    void aNameThatIsTakenHereIsRefusedByItsReason() {
        world.configs.put("topics.include", "none");
        world.configs.put("topics.exclude", "secret.*");
        for (String name : List.of("other", "theirs", "secret-1")) {
            world.source.create(name, 1);
        }
        world.startMirror();
        world.run(3000);
        LocalTopic other = here("other", Uuid.randomUuid(), null, null);
        here("theirs", world.source.topics.get("theirs").id, "n", Desired.MIRRORING);

        TopicResult anotherId = start("other");
        assertThat(anotherId.errorCode()).isEqualTo(Errors.INCONSISTENT_TOPIC_ID.code());
        assertThat(anotherId.errorMessage())
                .contains(
                        other.topicId().toString(),
                        world.source.topics.get("other").id.toString());
        TopicResult anotherMirror = start("theirs");
        assertThat(anotherMirror.errorCode()).isEqualTo(MirrorError.TOPIC_ALREADY_IN_CLUSTER_MIRROR.code());
        assertThat(anotherMirror.errorMessage()).contains("mirror n");
        TopicResult excluded = start("secret-1");
        assertThat(excluded.errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(excluded.errorMessage()).contains("topics.exclude", "secret.*");
        assertThat(world.broker.logs).isEmpty();
    }

    @Test
    void whatCannotBeCreatedIsToldForEachTopicUntilItCan() {
        world.source.create("t0", 1);
        world.source.create("t1", 1);
        world.broker.refused.put("t1", "no room for it");
        world.startMirror();
        world.run(10_000);
        assertThat(world.broker.topics).containsOnlyKeys("t0");
        assertThat(world.mirror.coordinator().notes())
                .singleElement()
                .asString()
                .contains("t1 (", "no room for it");
        world.broker.refused.clear();
        world.run(10_000);
        assertThat(world.mirror.coordinator().notes()).isEmpty();
        world.assertEqual();
    }

    private SimTopic withoutId() {
        world.source.fetchVersion = 12;
        SimTopic topic = world.source.create("t0", 1, Uuid.ZERO_UUID);
        SimSourceLog log = topic.partitions.get(0);
        for (int i = 0; i < 20; i++) {
            world.source.produce(log);
        }
        world.startMirror();
        world.run(10_000);
        assertThat(here().end).isEqualTo(log.history.lastEntry().getValue().next());
        return topic;
    }

    private SimLog here() {
        return world.broker.logs.values().iterator().next();
    }

    private PartitionState state() {
        return world.broker.states.values().iterator().next();
    }

    @Test
    void anIdThatTheSourceGivesLaterIsKeptAndAnotherOneIsNotTakenForIt() {
        SimTopic topic = withoutId();
        SimSourceLog log = topic.partitions.get(0);
        topic.id = Uuid.randomUuid();
        world.source.fetchVersion = 17;
        world.source.produce(log);
        world.run(10_000);
        assertThat(world.broker.topics.get("t0").sourceTopicId()).isEqualTo(topic.id);
        assertThat(state().phase()).isEqualTo(Phase.MIRRORING);
        assertThat(here().end).isEqualTo(log.history.lastEntry().getValue().next());
        long end = here().end;

        SimTopic anew = world.source.create("t0", 1);
        while (anew.partitions.get(0).end < 2 * end) {
            world.source.produce(anew.partitions.get(0));
        }
        world.run(10_000);
        assertThat(state().errorMessage()).contains("recreated", anew.id.toString());
        assertThat(here().end).isEqualTo(end);
        assertInLedger(end);
        // a command that lets it go on says at once that it does not
        for (boolean paused : List.of(false, true)) {
            if (paused) {
                world.command(Desired.PAUSED, "t0");
                world.run(1000);
            }
            CompletableFuture<List<TopicResult>> told =
                    paused ? world.command(Desired.MIRRORING, "t0") : world.recover("t0");
            world.run(10_000);
            assertThat(told.join()).singleElement().satisfies(result -> {
                assertThat(result.errorCode())
                        .as(result.errorMessage())
                        .isEqualTo(MirrorError.INVALID_CLUSTER_MIRROR_STATE.code());
                assertThat(result.errorMessage()).contains("partition 0 (", "recreated");
            });
        }
    }

    private void assertInLedger(long end) {
        assertThat(world.ledger.entries.values())
                .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                .containsExactly(tuple(LedgerEntry.Kind.SOURCE_RECREATED, end, end - 1));
    }

    /** The same name without id again, with more records than the old one had. */
    private SimSourceLog anew(int epoch) {
        SimSourceLog log =
                world.source.create("t0", 1, Uuid.ZERO_UUID).partitions.get(0);
        log.epochStarts.clear();
        log.epoch = epoch;
        log.epochStarts.put(epoch, 0L);
        while (log.end < 2 * here().end) {
            world.source.produce(log);
        }
        return log;
    }

    private void assertFoundOut(long end, String why) {
        assertThat(state().phase()).isEqualTo(Phase.FAILED);
        assertThat(state().retryAttempt()).as("for good").isNegative();
        assertThat(state().errorMessage()).contains("recreated", why);
        assertThat(here().end).as("nothing of it is appended").isEqualTo(end);
        assertInLedger(end);
    }

    @Test
    void withoutIdsATopicThatIsCreatedAnewShowsInALogThatGoesBack() {
        SimSourceLog log = withoutId().partitions.get(0);
        log.start = log.end - 1;
        world.run(3000);
        long end = here().end;
        SimSourceLog anew = anew(log.epoch);
        anew.leader = log.leader;
        world.run(10_000);
        assertFoundOut(end, "its log start offset decreased from " + log.start + " to 0");
    }
}
