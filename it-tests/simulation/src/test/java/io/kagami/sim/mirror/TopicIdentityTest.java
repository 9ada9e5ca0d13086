package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.errorOf;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceLog;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts of names that the destination already has, and sources whose topics have no ids. */
class TopicIdentityTest extends PartitionScenarios {
    /** Mirrors the topic with a second mirror, "n", and returns that mirror's operator. */
    private Operator mirrorElsewhere(String topic) {
        Operator other = new Operator(world.world, "n", world.auditor);
        world.source.create(topic, 1);
        ok(other.create(Map.of("bootstrap.servers", world.source.bootstrapServers())));
        world.run(1000);
        ok(other.start(topic));
        return other;
    }

    private void mirrorWithoutId() {
        world.source.fetchVersion = 12;
        source = world.source.create("t0", 1, Uuid.ZERO_UUID).partitions.get(0);
        produce(20);
        world.startMirror();
        world.awaitEqual();
    }

    private void assertRecreationFound(long end, StatusCode code, Map<String, String> values) {
        awaitPermanentFailure();
        assertThat(state().error()).matches(notice(code));
        assertThat(state().error().values()).containsAllEntriesOf(values);
        assertThat(copy().end()).isEqualTo(end);
        world.await("the ledger entry", () -> !world.ledger().isEmpty());
        assertThat(world.ledger())
                .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                .containsExactly(tuple(Kind.SOURCE_RECREATED, end, end - 1));
    }

    private static void assertStillFailed(MirrorResponse response) {
        assertThat(errorOf(response)).isEqualTo(MirrorError.INVALID_CLUSTER_MIRROR_STATE.code());
        assertThat(message(response)).contains("partition 0 (", "recreated");
    }

    @Test
    void patternsSkipTheStoppedTopicsOfAnyMirrorAndFailIfNothingMatches() {
        simulate(() -> {
            ok(mirrorElsewhere("promoted-1").stop("promoted-1", Permit.FORCE));
            world.startMirror();
            assertThat(message(world.operator.start("promoted.*")))
                    .contains("to start a stopped topic, give its full name");
            assertThat(world.topic("promoted-1").mirror()).isEqualTo("n");
            assertThat(List.of(
                            world.operator.resume("nothing.*"),
                            world.operator.pause("nothing.*"),
                            world.operator.stop("nothing.*", Permit.FORCE)))
                    .allMatch(response -> response.topics().size() == 1 && errorOf(response) != 0);
        });
    }

    @Test
    void aNameThatIsTakenOrExcludedIsRefusedWithItsReason() {
        simulate(() -> {
            world.configs.putAll(Map.of("topics.include", "none", "topics.exclude", "secret.*"));
            Uuid sourceId = world.source.create("other", 1).id;
            world.source.create("secret-1", 1);
            world.applications.admin.createTopic("other", 1, 1, Map.of());
            mirrorElsewhere("theirs");
            world.startMirror();

            MirrorResponse anotherId = world.operator.start("other");
            assertThat(errorOf(anotherId)).isEqualTo(Errors.INCONSISTENT_TOPIC_ID.code());
            assertThat(message(anotherId)).contains(world.topic("other").id().toString(), sourceId.toString());
            MirrorResponse anotherMirror = world.operator.start("theirs");
            assertThat(errorOf(anotherMirror)).isEqualTo(MirrorError.TOPIC_ALREADY_IN_CLUSTER_MIRROR.code());
            assertThat(message(anotherMirror)).contains("mirror n");
            MirrorResponse excluded = world.operator.start("secret-1");
            assertThat(errorOf(excluded)).isEqualTo(Errors.INVALID_REQUEST.code());
            assertThat(message(excluded)).contains("topics.exclude", "secret.*");
            assertThat(world.operator.describe().topics()).isEmpty();
        });
    }

    @Test
    void aTopicThatCannotBeCreatedIsReportedUntilItCan() {
        simulate(() -> {
            // Names that differ only in '.' and '_' collide.
            world.applications.admin.createTopic("t.1", 1, 1, Map.of());
            world.source.create("t_1", 1);
            create(1);
            world.startMirror();
            world.awaitEqual("t_1");
            world.run(5000);
            assertThat(world.topic("t_1")).isNull();
            assertThat(health().notes()).anyMatch(notice(StatusCode.MIRROR_NOTE, "reason", "t_1 (", "t.1"));
            world.applications.admin.deleteTopic("t.1");
            world.awaitEqual();
            assertThat(health().text()).doesNotContain("t_1");
        });
    }

    @Test
    void anIdThatTheSourceAssignsLaterIsKeptAndAnotherOneIsARecreation() {
        simulate(() -> {
            mirrorWithoutId();
            Uuid id = world.source.env.uuid();
            world.source.topics.get("t0").id = id;
            world.source.fetchVersion = 17;
            produce(1);
            world.await("the id", () -> world.topic("t0").sourceTopicId().equals(id));
            world.awaitEqual();

            long end = copy().end();
            create(1);
            produce(100);
            assertRecreationFound(
                    end,
                    StatusCode.TOPIC_RECREATED,
                    Map.of("topicId", world.source.topics.get("t0").id.toString()));
            assertStillFailed(world.operator.recover("t0"));
            world.operator.pause("t0");
            assertStillFailed(world.operator.resume("t0"));
        });
    }

    @Test
    void withoutIdsALogStartThatDecreasesIsARecreation() {
        simulate(() -> {
            mirrorWithoutId();
            SourceLog old = source;
            old.trim(old.end - 1);
            world.awaitEqual();
            source = world.source.create("t0", 1, Uuid.ZERO_UUID).partitions.get(0);
            source.epochStarts.clear();
            source.lead(old.leader, old.epoch - source.epoch);
            produce(100);
            assertRecreationFound(
                    old.end,
                    StatusCode.SOURCE_OFFSET_DECREASED,
                    Map.of("bound", "log start", "previous", "" + old.start, "offset", "0"));
        });
    }

    private Uuid failOverAndUpgradeSource() {
        ok(world.operator.stop("t0"));
        world.applications.produce("t0", 0);
        world.source.topics.get("t0").id = world.source.env.uuid();
        world.source.fetchVersion = 17;
        return world.source.topics.get("t0").id;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aTopicThatGainsItsIdWhileItIsStoppedIsRestored(int nodes) {
        MirrorWorld.simulate(1, nodes, Map.of(), started -> {
            world = started;
            world.source.fetchVersion = 12;
            world.source
                    .create("t0", 4, Uuid.ZERO_UUID)
                    .partitions
                    .subList(0, 3)
                    .forEach(log -> world.source.produce(log, 5));
            world.startMirror();
            world.awaitEqual();
            Uuid id = failOverAndUpgradeSource();
            world.source.logs("t0").forEach(world.source::produce);

            ok(world.operator.restore("t0", Permit.DRY_RUN));
            assertThat(world.topic("t0").sourceTopicId()).isEqualTo(Uuid.ZERO_UUID);
            ok(world.operator.restore("t0"));

            assertThat(world.topic("t0").sourceTopicId()).isEqualTo(id);
            world.awaitEqual();
        });
    }

    @ParameterizedTest
    @CsvSource({"0, false", "100, false", "100, true"})
    void aTopicThatIsRecreatedWithItsFirstIdDoesNotReplaceTheCopy(int batches, boolean expired) {
        simulate(() -> {
            mirrorWithoutId();
            failOverAndUpgradeSource();
            world.run(1_000);
            long end = copy().end();
            create(1);
            produce(batches);
            source.trim(expired ? source.end : 0);

            assertThat(List.of(
                            world.operator.restore("t0", Permit.DRY_RUN),
                            world.operator.restore("t0"),
                            world.operator.start("t0", Permit.RECOPY)))
                    .allSatisfy(response -> assertThat(response.topics().get(0).causes())
                            .anyMatch(notice(StatusCode.TOPIC_ID_DIFFERS)));
            assertThat(world.writable("t0", 0)).isTrue();
            assertThat(copy().end()).isEqualTo(end);
        });
    }
}
