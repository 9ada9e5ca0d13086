package io.kagami.mirror.push.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.kagami.mirror.config.EngineOptions;
import io.kagami.mirror.config.Policy;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.SavedTarget;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.core.push.TargetMemory.GroupPartition;
import io.kagami.mirror.core.push.TargetMemory.Recreation;
import io.kagami.mirror.core.push.TargetMemory.SavedOffset;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.peer.PushCalls.Survey;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.push.coordinator.TargetContents.Absent;
import io.kagami.mirror.push.coordinator.TargetContents.Present;
import io.kagami.mirror.push.coordinator.TargetContents.Unread;
import io.kagami.mirror.push.coordinator.TargetReaders.Readers;
import io.kagami.mirror.push.coordinator.TargetTopics.Template;
import io.kagami.mirror.push.coordinator.TargetTopics.Topic;
import io.kagami.mirror.push.coordinator.TopicChoice.Action;
import io.kagami.mirror.push.coordinator.TopicFacts.Options;
import io.kagami.mirror.push.core.Divergence;
import io.kagami.mirror.status.TargetLog;
import io.kagami.mirror.sync.configs.core.SourceReplicas;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushCost;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.Traces;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A topic with two partitions returns to its source, which has three brokers. */
class PlanDecisionsTest {
    private static final Uuid MIRRORED = new Uuid(0, 1);
    private static final Uuid OTHER = new Uuid(0, 2);
    private static final int ALL_RIGHTS = Integer.MIN_VALUE;
    private static final Options PLAIN = new Options(false, false, false, false);
    private static final Options RECREATE = new Options(true, false, false, false);
    private static final Options UNDO = new Options(true, false, false, true);
    private static final LocalTopic LOCAL =
            new LocalTopic("t", MIRRORED, 2, TopicRole.Writable.LOCAL, MIRRORED, 1, -1, 0);
    private static final Notice TAIL = StatusCode.PUSH_TAIL.of("partitions", 0);
    private static final Map<String, String> DEFAULTS = Map.of(
            "cleanup.policy", "delete",
            "retention.ms", "-1",
            "retention.bytes", "-1",
            "delete.retention.ms", "1000",
            "min.compaction.lag.ms", "0",
            "max.compaction.lag.ms", "1000",
            "max.message.bytes", "600000",
            "segment.bytes", "2000000",
            "segment.ms", "500",
            "message.timestamp.type", "CreateTime");

    private final Map<String, String> own = new HashMap<>();
    private Topic target = topic(MIRRORED, 2, ALL_RIGHTS);
    private TargetConfigs described = new TargetConfigs(DEFAULTS, Set.of());
    private Optional<Recreation> interrupted = Optional.empty();
    private TargetLog log = log(10);

    private static Topic topic(Uuid id, int partitions, int operations) {
        return new Topic("t", id, partitions, 1, operations, 0, List.of(0, 1, 2));
    }

    private static TargetLog log(long end, TargetLog.Producer... producers) {
        return new TargetLog(0, 0, end, end, end, List.of(producers));
    }

    private TopicFacts facts(Options options) {
        DestinationConfigs configs = new DestinationConfigs(own, DEFAULTS::get, key -> false, (key, value) -> null);
        return new TopicFacts(
                LOCAL,
                target,
                options,
                Policy.of(EngineOptions.DEFAULT),
                configs,
                false,
                new NewTopicPlan(LOCAL, configs, target, options.undo(), true, 1),
                Optional.empty(),
                interrupted);
    }

    /** @param obstacle that of each partition, or null */
    private TopicChoice choose(Options options, Notice obstacle) {
        Survey survey = new Survey(PushProgress.NEW, PushCost.NONE, obstacle, false);
        Surveys surveys = new Surveys(Collections.nCopies(2, survey), null);
        List<TargetLog> logs = Collections.nCopies(target.partitions(), log);
        return TopicChoice.of(facts(options), new Present(described, logs, new TreeSet<>(), surveys, Optional.empty()));
    }

    private static List<String> refusals(TopicChoice choice) {
        return refusals(PushPlan.of(choice));
    }

    private static List<String> refusals(PushPlan plan) {
        return plan.findings().refusals().stream().map(Notice::code).toList();
    }

    private void interruptedWith(int replicas) {
        target = topic(OTHER, 2, ALL_RIGHTS);
        interrupted =
                Optional.of(new Recreation("c", MIRRORED, replicas, Map.of("retention.ms", "5"), List.of(), Map.of()));
    }

    @ParameterizedTest
    @CsvSource({
        // The target's topic ID and partitions, recreate, undo.
        "0, 0, false, false, ",
        "0, 2, true,  true,  PUSH_UNSUPPORTED",
        "1, 3, true,  false, PUSH_MORE_PARTITIONS",
        "1, 3, false, true,  PUSH_MORE_PARTITIONS",
        "1, 3, true,  true,  "
    })
    void onlyAnUndoReplacesATopicWithMorePartitions(
            long id, int partitions, boolean recreate, boolean undo, String refusal) {
        target = topic(new Uuid(0, id), partitions, ALL_RIGHTS);
        assertThat(facts(new Options(recreate, false, false, undo)).refusal().map(Notice::code))
                .isEqualTo(Optional.ofNullable(refusal));
    }

    @Test
    void aTopicIsRecreatedOnlyIfThatIsNeededAndPermitted() {
        assertThat(choose(RECREATE, null).action()).isEqualTo(Action.CONTINUE);
        assertThat(choose(RECREATE, TAIL).action()).isEqualTo(Action.RECREATE);
        assertThat(choose(PLAIN, TAIL).action()).isEqualTo(Action.NONE);
        assertThat(choose(PLAIN, TAIL).findings().refusals()).containsExactly(TAIL.with("partitions", "0, 1"));
    }

    @Test
    void anObstacleAtOneOffsetNamesItsPartition() {
        Notice unverifiable = new Divergence.Unverifiable(5).notice();
        assertThat(choose(PLAIN, unverifiable).findings().refusals())
                .containsExactly(unverifiable.with(Notice.SUBJECTS, "partition 0"));
    }

    @Test
    void theSuccessorOfADeletedTopicGetsWhatThatHad() {
        interruptedWith(3);
        assertThat(refusals(choose(PLAIN, null))).containsExactly("PUSH_TOPIC_TAKEN");
        assertThat(choose(RECREATE, null).action()).isEqualTo(Action.RECREATE);
        target = topic(Uuid.ZERO_UUID, 0, ALL_RIGHTS);
        Template planned = TopicChoice.of(facts(PLAIN), new Absent(new Template(1, described)))
                .template();
        assertThat(planned.replicas()).isEqualTo(3);
        assertThat(planned.configs().overrides()).isEqualTo(Map.of("retention.ms", "5"));
    }

    @Test
    void anUndoReplacesEvenAnEmptyTopicThatHasAnotherShape() {
        log = log(0);
        target = topic(OTHER, 1, ALL_RIGHTS);
        assertThat(choose(UNDO, null).action()).isEqualTo(Action.RECREATE);
        assertThat(choose(RECREATE, null).action()).isEqualTo(Action.CONTINUE);
    }

    @Test
    void aTopicIsNotDeletedIfItCannotGetItsReplicasBack() {
        own.putAll(SourceReplicas.change(own, 4));
        target = topic(OTHER, 2, ALL_RIGHTS);
        assertThat(refusals(choose(RECREATE, TAIL))).containsExactly("PUSH_TOO_FEW_BROKERS");
        assertThat(refusals(choose(UNDO, null))).containsExactly("PUSH_TOO_FEW_BROKERS");
    }

    @Test
    void anOldMessageFormatIsRefused() {
        described = described.with(Map.of("message.format.version", "0.10.2"), described);
        assertThat(refusals(choose(PLAIN, null))).containsExactly("PUSH_UNSUPPORTED");
    }

    @Test
    void aTopicThatIsInUseMayBeUnrelatedUnlessItsRecordsAreEqual() {
        assertThat(choose(PLAIN, null).mayBeUnrelated()).isFalse();
        assertThat(choose(PLAIN, TAIL).mayBeUnrelated()).isTrue();
        assertThat(TopicChoice.of(facts(PLAIN), new Unread(List.of(log), Optional.of(TAIL)))
                        .mayBeUnrelated())
                .isTrue();
        log = new TargetLog(0, 10, 10, 10, 10, List.of());
        assertThat(choose(PLAIN, null).mayBeUnrelated()).isTrue();
        interruptedWith(1);
        assertThat(choose(PLAIN, TAIL).mayBeUnrelated()).isFalse();
    }

    @Test
    void theRefusalOfAnUnrelatedTopicHidesTheAdviceToRecreateIt() {
        target = topic(OTHER, 2, 0);
        PushPlan plan = PushPlan.of(choose(PLAIN, TAIL))
                .afterOrigin(Optional.of(StatusCode.PUSH_OTHER_TOPIC.of("origin", "elsewhere")))
                .afterRights(true);
        assertThat(plan.result().causes()).extracting(Notice::code).containsExactly("PUSH_OTHER_TOPIC");
    }

    @ParameterizedTest
    @CsvSource({"2, false, DELETE, false", "2, true, DELETE, true", "2, false, ALTER, false", "1, false, ALTER, true"})
    void aRightIsNeededOnlyForItsChange(int partitions, boolean recreates, AclOperation denied, boolean refused) {
        target = topic(MIRRORED, partitions, Integer.MAX_VALUE & ~(1 << denied.code()));
        PushPlan plan = PushPlan.of(choose(RECREATE, recreates ? TAIL : null));
        assertThat(refusals(plan.afterRights(true))).isEqualTo(refused ? List.of("PUSH_DENIED") : List.of());
    }

    @ParameterizedTest
    @CsvSource({
        // The target's end offset, whether it runs Kagami, accepts markers, has gaps, and the bytes of the markers.
        "0,  false, false, true,  0,       PUSH_NEEDS_CLEANER",
        "0,  false, true,  true,  0,       ",
        "10, false, false, true,  0,       ",
        "0,  true,  false, true,  0,       ",
        "0,  false, true,  true,  3000000, PUSH_EXCEEDS_SEGMENT",
        "0,  true,  false, false, 3000000, "
    })
    void aCompactedTopicThatKafkaWouldHarmIsRefused(
            long end, boolean kagami, boolean acceptsMarkers, boolean gaps, long markerBytes, String refusal) {
        own.put("cleanup.policy", "compact");
        log = log(end);
        Surveys surveys = new Surveys(List.of(), kagami ? TargetCleaner.KAGAMI : TargetCleaner.IN_USE);
        Traces traces = new Traces(false, true, false, false, markerBytes);
        PushPlan plan = PushPlan.of(choose(new Options(false, false, acceptsMarkers, false), null))
                .afterNewSurveys(surveys)
                .afterOutlook(new PushOutlook(List.of(new PushCalls.Outlook(traces, gaps, 1_000, 10))));
        assertThat(refusals(plan)).isEqualTo(Stream.ofNullable(refusal).toList());
    }

    @Test
    void aTopicWhoseConfigsHaveChangedSinceThePlanIsNotDeleted() {
        TopicChoice choice = choose(RECREATE, TAIL);
        assertThat(choice.changesBeforeDeletion(described)).contains(Map.of());
        assertThat(choice.changesBeforeDeletion(described.with(Map.of("retention.ms", "5"), described)))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        // The second read's end offset, and its producer with sequence and transaction. The push has the producer ID 7.
        "10, 1, 0, false, false, false",
        "11, 1, 0, false, false, true",
        "11, 1, 0, false, true,  false",
        "11, 1, 1, false, true,  true",
        "11, 7, 1, false, true,  false",
        "10, 1, 0, true,  true,  true"
    })
    void onlyTheWritesOfThePushItselfAreNoActivity(
            long end, long producer, int sequence, boolean open, boolean pushing, boolean active) {
        TargetLog before = log(10, new TargetLog.Producer(producer, 0, 0, 0, open));
        TargetLog now = log(end, new TargetLog.Producer(producer, 0, sequence, 0, open));
        assertThat(TargetWriters.active(List.of(before), List.of(now), Optional.of(7L), pushing)
                        .isPresent())
                .isEqualTo(active);
    }

    @ParameterizedTest
    @CsvSource({
        // An undo has 10 records of each of three partitions. The end offsets of the first and the third, complete,
        // first push.
        "10, 10, true,  true,  ",
        "11, 10, true,  true,  PUSH_ACTIVE_WRITERS",
        "11, 10, true,  false, ",
        "10, 11, true,  false, PUSH_MORE_PARTITIONS",
        "11, 0,  false, true,  ",
        "10, 1,  false, true,  PUSH_MORE_PARTITIONS"
    })
    void noRecordIsDeletedThatIsNeitherAppendedNorSalvaged(
            long firstEnd, long thirdEnd, boolean complete, boolean first, String refusal) {
        SavedTarget kept = new SavedTarget(OTHER, Collections.nCopies(3, new SavedTarget.Range(0, 10)), complete);
        assertThat(TargetSalvage.refusal(kept, OTHER, List.of(firstEnd, 10L, thirdEnd), 2, first)
                        .map(Notice::code))
                .isEqualTo(Optional.ofNullable(refusal));
    }

    @Test
    void aTopicIsNotRecreatedIfItsGroupOffsetsCannotBeStored() {
        Map<GroupPartition, SavedOffset> offsets =
                Map.of(new GroupPartition("g", 0), new SavedOffset(1, "x".repeat(2_000_000)));
        assertThat(haltOf(() -> DroppedOffsets.preview(null, offsets, Readers.NONE)))
                .isEqualTo("PUSH_TOO_MANY_OFFSETS");
    }

    @Test
    void aRunningPushChangesOnlyTheTopicThatItWasPlannedFor() {
        Push.Target planned = new Push.Target(MIRRORED, 7, 0, 0, described);
        PushedTopic pushed = new PushedTopic(
                "t", MIRRORED, new Push("m", 1, 1, Push.Stage.CLOSED, false, planned, List.of(PushProgress.NEW)));
        assertThat(PushPeers.requireTarget(pushed, target)).isSameAs(target);
        assertThat(haltOf(() -> PushPeers.requireTarget(pushed, topic(MIRRORED, 2, 0))))
                .isEqualTo("PUSH_DENIED");
        assertThat(Refused.codeOf(catchThrowable(() -> PushPeers.requireTarget(pushed, topic(OTHER, 2, ALL_RIGHTS)))))
                .isEqualTo(Errors.INCONSISTENT_TOPIC_ID.code());
        PushPeers.requireNoMorePartitions(pushed, 1);
        assertThat(haltOf(() -> PushPeers.requireNoMorePartitions(pushed, 2))).isEqualTo("PUSH_MORE_PARTITIONS");
    }

    private static String haltOf(ThrowingCallable call) {
        return catchThrowableOfType(Halt.class, call).notice().code();
    }
}
