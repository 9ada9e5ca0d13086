package io.kagami.mirror.failover.stop;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.copy.lag.LagMemory;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.core.failover.OffsetGap;
import io.kagami.mirror.cut.coordinator.ReviewFixture;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.status.Statuses;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Judges failovers of the topics of the {@link ReviewFixture}. */
class AssessorTest {
    private static final String ALL = "t u plain";

    private final ReviewFixture node = new ReviewFixture();
    private final MirrorFixture fixture = node.fixture;
    private final Set<String> replaced = new HashSet<>();
    private final Assessor assessor = new Assessor(
            fixture.mirror,
            fixture.source,
            fixture.leaders,
            node.syncs,
            new LagMemory(fixture.mirror),
            node.cuts,
            replaced::contains);
    private final Map<String, PartitionStatus> statuses = new HashMap<>();
    private CopyBack copyBack;

    @BeforeEach
    void mirror() {
        fixture.topics.keySet().forEach(name -> statuses.put(name, Statuses.mirroring(name, 5, -1, -1)));
        fixture.leader.put("statuses", any -> completedFuture(snapshot()));
        fixture.pushes.put(
                "retained", any -> port(RetainedRecords.class, "copyBack", id -> Optional.ofNullable(copyBack)));
        node.store();
    }

    private StatusSnapshot snapshot() {
        return Statuses.snapshot(statuses.values().toArray(PartitionStatus[]::new));
    }

    private static FailoverOptions options(String flags) {
        return new FailoverOptions(
                Stream.ofNullable(flags)
                        .flatMap(all -> Stream.of(all.split(" ")))
                        .map(Flag::named)
                        .collect(Collectors.toSet()),
                OffsetGap.AUTO);
    }

    private CompletableFuture<Assessment> assess(String topics, String flags) {
        return assessor.assess(fixture.topics(topics), snapshot(), options(flags), CompletableFuture::completedFuture);
    }

    /** The code of the refusal of "t", or how it stops and the codes of the warnings. */
    private String outcome(String topics, String flags) {
        Assessment found = fixture.result(assess(topics, flags));
        assertThat(found.names().contains("t")).isNotEqualTo(found.refusals().containsKey("t"));
        return found.refusals().containsKey("t")
                ? found.refusals().get("t").code()
                : ((found.cut() == null ? "ordinary " : "cut ") + codes(found.warnings())).strip();
    }

    private static String codes(List<Notice> notices) {
        return notices.stream().map(Notice::code).collect(Collectors.joining(" "));
    }

    @ParameterizedTest
    @CsvSource({
        ", true, cut",
        "CONSISTENT, true, cut",
        "COVERED_OFFSETS, true, ordinary",
        "LATEST_OFFSETS, true, ordinary",
        "DRAIN, true, ordinary",
        ", false, ordinary CUT_NOT_USED",
        "CONSISTENT, false, CUT_UNPROVEN",
        "CONSISTENT FORCE, false, CUT_UNPROVEN",
        "OFFSET_GAP, true, OFFSET_GAP_RATE_UNKNOWN",
        "OFFSET_GAP, false, OFFSET_GAP_RATE_UNKNOWN",
        "COVERED_OFFSETS OFFSET_GAP, true, OFFSET_GAP_RATE_UNKNOWN"
    })
    void onlyAFailoverWithoutAModeDoesWithoutTheCutThatItHasTried(String flags, boolean stored, String expected) {
        if (!stored) {
            fixture.rows.clear();
        }
        assertThat(outcome(ALL, flags)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "ALIGNMENT, COVERED_OFFSETS, true, STOP_OF_UNALIGNED",
        "ALIGNMENT, COVERED_OFFSETS FORCE, true, ordinary",
        "ALIGNMENT, DRAIN, true, ordinary",
        "ALIGNMENT, , true, cut STOP_INCLUDES_UNALIGNED",
        "ALIGNMENT, , false, STOP_OF_UNALIGNED",
        "START, CONSISTENT, true, STOP_OF_UNALIGNED"
    })
    void anUnalignedLogNeedsForceOrACutOfMirroredRecords(Origin origin, String flags, boolean stored, String expected) {
        if (!stored) {
            fixture.rows.clear();
        }
        statuses.put("t", Statuses.at(0, Statuses.state(Phase.LOG_ALIGNMENT, origin, null), Statuses.log(0, 5), 0));
        assertThat(outcome(ALL, flags)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "true, COVERED_OFFSETS, CUT_WOULD_BE_SPENT",
        "true, COVERED_OFFSETS FORCE, ordinary CUT_WOULD_BE_SPENT",
        "true, DRAIN, ordinary",
        "'', COVERED_OFFSETS, ordinary CUT_WOULD_BE_SPENT",
        "true, , CUT_WOULD_BE_SPENT",
        "true, FORCE, cut CUT_TOPICS_TORN",
        "'', CONSISTENT, CUT_NEEDS_TOPICS"
    })
    void aFailoverThatCostsOthersTheirCutIsRefusedIfTheConfigsAskForThat(
            String consistent, String flags, String expected) {
        fixture.configure("failover.consistent", consistent);
        assertThat(outcome("t", flags)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "COVERED_OFFSETS, 60000, false",
        "COVERED_OFFSETS FORCE, 2000, true",
        "FORCE CONSISTENT, 60000, false",
        "FORCE, 12000, true"
    })
    void onlyWhatCannotRefuseItEndsTheWaitForAHungLeader(String flags, long ms, boolean ends) {
        fixture.configure("failover.consistent", "true");
        node.planning = new CompletableFuture<>();
        CompletableFuture<Assessment> assessment = assess("plain", flags);
        assertThat(fixture.run(assessment, 1_999)).isNotDone();
        assertThat(fixture.run(assessment, ends ? ms - 1_999 : 1).isDone()).isEqualTo(ends);
    }

    @ParameterizedTest
    @CsvSource({
        "CONSISTENT STORED_MODE, 60000, 90000, cut",
        "CONSISTENT STORED_MODE, 60001, 90000, CUT_DISCARDS_MUCH",
        "CONSISTENT STORED_MODE, 90000, 60000, cut",
        "CONSISTENT STORED_MODE, 90000, 60001, CUT_DISCARDS_MUCH",
        "CONSISTENT, 90000, 90000, cut",
        ", 90000, 90000, ordinary CUT_NOT_USED"
    })
    void onlyTheFlagDiscardsMoreThanAMinuteOfCopiedRecords(
            String flags, long spanMs, long lastResponseMs, String expected) {
        node.plans.put("t", ReviewFixture.plan(0, 1, spanMs));
        statuses.put("t", Statuses.measured("t", Phase.MIRRORING, 5, 5, lastResponseMs));
        statuses.put("u", Statuses.measured("u", Phase.MIRRORING, 5, 5, 1_000));
        List.of("plain", "outside")
                .forEach(name -> statuses.put(name, Statuses.measured(name, Phase.MIRRORING, 5, -1, -1)));
        fixture.loop.run(100_000);
        assertThat(outcome(ALL, flags)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"60000, cut", "60001, CUT_STATE_AHEAD"})
    void noFlagDiscardsWhatARunningApplicationMayHaveRead(long ageMs, String expected) {
        node.plans.put("t", ReviewFixture.plan(0, 1, 0));
        node.groups.put("g", new Standing(Set.of("t"), Map.of()));
        fixture.loop.run(ageMs);
        assertThat(outcome(ALL, "CONSISTENT FORCE")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "nothing, , false",
        "quorum, , true",
        "store, , true",
        "replicas, , true",
        "log, , true",
        "quorum, DRAIN, false"
    })
    void aForecastNamesWhatWouldBlockTheStop(String missing, String flags, boolean stalls) {
        fixture.cluster.put("quorumProblem", any -> Optional.of(missing).filter("quorum"::equals));
        fixture.cluster.put(
                "unavailableStores", any -> missing.equals("store") ? List.of("__mirror_state-0") : List.of());
        fixture.cluster.put("unavailablePartitions", any -> missing.equals("replicas") ? List.of("t-0") : List.of());
        statuses.put("t", Statuses.at(0, missing.equals("log") ? null : Statuses.log(0, 5)));
        assertThat(fixture.result(assessor.forecast(fixture.topics(ALL), snapshot(), options(flags)))
                        .stalls()
                        .containsKey("t"))
                .isEqualTo(stalls);
    }

    private List<String> differences(boolean atCut) {
        return assessor.differences(fixture.topics.get("t"), snapshot(), Defects.NONE, atCut, true).stream()
                .map(Notice::code)
                .toList();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        # the node that retains the records, their end, the stop that has restored them up to 5, difference
         , 5, 0,
         , 6, 0, HANDOVER_NOT_IN_POINT
         , 5, 1,
         , 6, 1, HANDOVER_NOT_IN_POINT
         , 6, 9,
        0, 6, 0,
        7, 6, 0, HANDOVER_NOT_RESTORED
        0, 5, 1,
        0, 6, 1, HANDOVER_NOT_RESTORED
        0, 6, 9,
        """)
    void handedOverRecordsThatTheLogWillLackAreADifference(
            Integer holder, long endOffset, long stopId, String expected) {
        copyBack = new CopyBack(
                1,
                new CopyBack.Original(0, 0, endOffset, false, 0),
                new CopyBack.Pushed(0, 1, 0),
                Stream.ofNullable(holder).toList(),
                stopId,
                stopId == 0 ? -1 : 5);
        assertThat(differences(true))
                .filteredOn(code -> code.startsWith("HANDOVER"))
                .isEqualTo(Stream.ofNullable(expected).toList());
    }

    @Test
    void soArePartitionsThatWereNotCopiedAndAKeptPredecessor() {
        List<String> codes = List.of(StatusCode.PARTITIONS_LEFT_OUT.name(), StatusCode.PREDECESSOR_KEPT.name());
        assertThat(differences(true)).doesNotContainAnyElementsOf(codes);
        fixture.client.putTopic("t", TOPIC_ID, 2, Errors.NONE);
        fixture.refreshMetadata();
        replaced.add("t");
        assertThat(differences(true)).containsAll(codes);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void offsetsThatWereNeverSyncedMaySkipRecordsUnlessTheCutSetsThem(boolean atCut) {
        assertThat(assessor.differences(fixture.topics.get("t"), snapshot(), Defects.NONE, atCut, true).stream()
                        .anyMatch(notice -> notice.is(StatusCode.OFFSETS_NOT_SYNCED)
                                && Consequence.of(notice) == Consequence.SKIPS))
                .isEqualTo(!atCut);
    }

    @ParameterizedTest
    @CsvSource({"'', t, 1400", "consistent, t u, 1400", "consistent, t outside, -1", "latest, t, -1"})
    void theAgeOfTheOffsetsIsThatOfTheStoredFailoverAndUnknownIfAnyIs(String mode, String topics, long expected) {
        fixture.configure("failover.mode", mode);
        fixture.result(node.cuts.cutOf(List.of()), 1_000);
        assertThat(fixture.result(assessor.offsetsAgeMs(fixture.topics(topics))))
                .isEqualTo(expected);
    }
}
