package io.kagami.mirror.cut.coordinator;

import static io.kagami.mirror.MirrorFixture.MIRRORED;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.cut.CutHold;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.cut.WriteTimes;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.cut.coordinator.core.ProvenCut;
import io.kagami.mirror.cut.core.TopicStanding;
import io.kagami.mirror.cut.core.TopicStanding.Place;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The stored cut has "t" and "u" with transactions and "plain" without, each stable below offset 3 and ending at 5. */
class CutSelectionTest {
    private static final PartitionCut PARTITION_CUT = new PartitionCut(0, 3, 5, List.of(), List.of(), null);

    private final MirrorFixture fixture = new MirrorFixture();
    private final StoredCut stored = new StoredCut(fixture.mirror);
    private final Set<String> receipts = new HashSet<>();
    private final CutSelection selection =
            new CutSelection(fixture.mirror, stored, topic -> receipts.contains(topic.name()));
    private final Map<String, TopicStanding> standings = new HashMap<>(
            Map.of("t", new TopicStanding(Place.CURRENT, true), "u", new TopicStanding(Place.CURRENT, true)));

    @BeforeEach
    void addTopics() {
        List.of("u", "plain").forEach(this::mirror);
    }

    private void mirror(String name) {
        Uuid id = KeeperFixture.idOf(name);
        fixture.topics.put(name, new LocalTopic(name, id, 1, MIRRORED, id, 1, -1, 0));
    }

    private void store(List<String> missed, List<String> undiscovered) {
        Map<String, List<PartitionCut>> topics = fixture.topics.keySet().stream()
                .collect(Collectors.toMap(name -> name, name -> List.of(PARTITION_CUT)));
        List<GroupOffsets> groups = Stream.of("plain", "t")
                .map(topic ->
                        new GroupOffsets("g", topic, topic.equals("t"), Map.of(0, GroupPosition.consumer(2, -1, ""))))
                .toList();
        CutScope scope = new CutScope(
                fixture.topics.values().stream().map(CutScope.Topic::of).toList(),
                new NewTopics(List.of("new"), List.of(), List.of()),
                missed,
                undiscovered);
        assertThat(fixture.result(stored.replace(
                        new ProvenCut(0, 0, false, topics, groups, standings, Set.of(), null),
                        scope,
                        "",
                        true,
                        () -> true)))
                .isTrue();
    }

    private void store() {
        store(List.of(), List.of());
    }

    private static List<Notice> naming(StatusCode code, String names) {
        return TopicResults.naming(code, names == null ? List.of() : List.of(names.split(" ")));
    }

    @ParameterizedTest
    @CsvSource({
        "CURRENT, t u plain, , ", "CURRENT, t u, , ", "CURRENT, t, u, ", "CURRENT, plain, , ",
        "BEHIND, t u, , u", "OUTSIDE, t u, u, u", "OUTSIDE, plain, u, u", "OUTSIDE, u, u, u"
    })
    void aFailoverNamesTheTopicsWhoseTransactionsItMayTear(
            Place placeOfU, String stopping, String torn, String behind) {
        standings.put("u", new TopicStanding(placeOfU, true));
        store();
        assertThat(selection.caveats(fixture.topics(stopping)))
                .isEqualTo(new CutSelection.Caveats(
                        naming(StatusCode.CUT_TOPICS_TORN, torn), naming(StatusCode.CUT_TOPICS_BEHIND, behind)));
    }

    @Test
    void itAlsoNamesTheTopicsThatWereNeverMirroredAndThoseThatHaveGrown() {
        store(List.of("missed"), List.of("undiscovered"));
        fixture.addTopic("t", 2);
        assertThat(selection.caveats(fixture.topics("t u")))
                .isEqualTo(new CutSelection.Caveats(
                        naming(StatusCode.CUT_TOPICS_TORN, "missed"),
                        naming(StatusCode.CUT_TOPICS_BEHIND, "t undiscovered")));
        assertThat(fixture.mirror.partitionsOf(fixture.topics.get("t")))
                .map(selection::isNew)
                .containsExactly(false, true);
    }

    @ParameterizedTest
    @CsvSource({"CONSISTENT, true, false", "FORCE, true, true", "FORCE, false, false"})
    void aTransactionalTopicThatHasStoppedWithoutTheCutIsNamed(Permit option, boolean transactional, boolean named) {
        standings.put("t", new TopicStanding(Place.CURRENT, transactional));
        store();
        fixture.setRole(MirrorFixture.stopped(option));
        assertThat(selection.stoppedWithoutCut().isPresent()).isEqualTo(named);
    }

    @Test
    void theOutcomeOfAFailoverStaysUntilItHasItsReceipts() {
        store();
        fixture.setRole(MirrorFixture.stopped(Permit.CONSISTENT));
        fixture.result(stored.update(header -> header.applied("")));
        fixture.result(selection.renew());
        assertThat(stored.header().orElseThrow().isUsed()).isTrue();
        receipts.add("t");
        fixture.result(selection.renew());
        assertThat(stored.header().orElseThrow().isUsed()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"4, 4", "6, 5"})
    void theHoldsKeepWhatTheCutAndItsTransactionalGroupsNeed(long sourceStart, long heldStart) {
        store();
        List.of("new", "outside").forEach(this::mirror);
        Map<Uuid, List<CutHold>> holds =
                new CutHolds(fixture.mirror, selection, null, any -> sourceStart, true).byTopic(false);
        assertThat(fixture.topics("t plain new outside"))
                .flatMap(topic -> holds.get(topic.topicId()))
                .containsExactly(
                        new CutHold(3, 2, heldStart, true),
                        new CutHold(3, 5, heldStart, true),
                        CutHold.NEW,
                        CutHold.NONE);
        assertThat(new CutHolds(fixture.mirror, selection, null, any -> sourceStart, false)
                        .byTopic(false)
                        .values())
                .hasSize(3)
                .noneMatch(each -> each.getFirst().limitsReads());
    }

    private Optional<PastCut> past(String recreated) {
        return PastCut.of(
                fixture.rows,
                fixture.topics.values().stream()
                        .collect(Collectors.toMap(
                                LocalTopic::name,
                                topic -> topic.name().equals(recreated) ? new Uuid(7, 7) : topic.topicId())));
    }

    @Test
    void aBackupUsesACutOnlyIfItHasEveryTopicWithTransactions() {
        assertThat(past("")).isEmpty();
        store();
        assertThat(past("").orElseThrow().partitions()).containsOnlyKeys("t", "u", "plain");
        assertThat(past("plain").orElseThrow().partitions()).containsOnlyKeys("t", "u");
        assertThat(past("plain").orElseThrow().groups())
                .map(GroupOffsets::topic)
                .containsExactly("t");
        assertThat(past("u")).isEmpty();
        standings.clear();
        store();
        assertThat(past("")).isEmpty();
    }

    @Test
    void aBackupUsesNoCutThatIsIncompleteOrHasBeenUsed() {
        store();
        ByteBuffer row = fixture.rows.remove(CutRows.topicRow("plain"));
        assertThat(past("")).isEmpty();
        fixture.rows.put(CutRows.topicRow("plain"), row);
        assertThat(past("")).isPresent();
        fixture.result(stored.update(header -> header.missed("a leader is down")));
        assertThat(past("")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "g, 61000, 999, 1, 0, true, true",
        "g, 61000, 1000, 1, 0, false, true",
        "g, 61000, 0, 0, 1, false, true",
        "g, 61000, 0, 0, 0, false, false",
        ", 61000, 0, 1, 0, false, true"
    })
    void aReviewNamesWhatIsDroppedAndWhoMayHaveReadIt(
            String running, long ageMs, long silentMs, long commits, long plainRecords, boolean read, boolean loses) {
        CutPlan plan = new CutPlan(null, 0, 5, 9, plainRecords, commits, 0, WriteTimes.NONE, Map.of());
        CutReview review = new CutReview(
                null,
                ageMs,
                false,
                Map.of("t", List.of(plan)),
                List.of(),
                Set.of(),
                Stream.ofNullable(running).toList());
        assertThat(review.readBeyond(silentMs).isPresent()).isEqualTo(read);
        assertThat(review.loss().isPresent()).isEqualTo(loses);
    }
}
