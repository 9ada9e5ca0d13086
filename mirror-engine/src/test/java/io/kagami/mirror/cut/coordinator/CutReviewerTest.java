package io.kagami.mirror.cut.coordinator;

import static io.kagami.mirror.MirrorFixture.MIRRORED;
import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.stopped;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.GroupRules;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.cut.core.TopicStanding;
import io.kagami.mirror.cut.core.TopicStanding.Place;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.status.FinalLog;
import io.kagami.mirror.status.Statuses;
import io.kagami.mirror.sync.covered.CoveredOffsets;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which failovers may go to the stored cut of the {@link ReviewFixture}. */
class CutReviewerTest {
    private static final String ALL = "t u plain";
    private static final Notice UNREADABLE = StatusCode.CUT_LOG_UNREADABLE.of("partition", "u-0", "reason", "offline");

    private final ReviewFixture node = new ReviewFixture();
    private final MirrorFixture fixture = node.fixture;

    private CompletableFuture<CutReview> review(String topics, boolean forced, boolean byDefault) {
        return node.cuts.review(
                fixture.topics(topics),
                new CutRequest(forced, byDefault),
                any -> Optional.empty(),
                CompletableFuture::completedFuture);
    }

    private StatusCode refusal(CompletableFuture<CutReview> review) {
        Notice refusal = fixture.result(review, 10_000).refusal();
        return refusal == null ? null : StatusCode.valueOf(refusal.code());
    }

    private StatusCode refusal(String topics) {
        return refusal(review(topics, false, false));
    }

    private static TopicRole refilling(Refill refill) {
        return new TopicRole.Mirrored("m", false, refill, Trigger.NONE, Set.of());
    }

    private void forwardForAWhile() {
        fixture.setRole(new TopicRole.Forwarded(MIRRORED, false));
        fixture.setRole(MIRRORED);
    }

    @ParameterizedTest
    @CsvSource({
        "nothing, ",
        "turned off, CUT_DISABLED",
        "forwarded, CUT_FORWARDED",
        "forwarded for a while, CUT_UNPROVEN",
        "deleted, CUT_UNPROVEN",
        "used, CUT_UNPROVEN",
        "other groups, CUT_UNPROVEN",
        "refilled, CUT_TOPICS_REFILLING",
        "unreadable, CUT_LOG_UNREADABLE"
    })
    void evenAForcedFailoverIsRefusedACutThatNoLongerHolds(String change, StatusCode expected) {
        node.store();
        switch (change) {
            case "turned off" -> fixture.configure("failover.consistent", "false");
            case "forwarded" -> fixture.setRole("outside", new TopicRole.Forwarded(MIRRORED, false));
            case "forwarded for a while" -> forwardForAWhile();
            case "deleted" -> fixture.rows.clear();
            case "used" -> fixture.result(node.stored.update(header -> header.applied("")));
            case "other groups" -> fixture.configure("groups.exclude", "other");
            case "refilled" -> fixture.setRole("plain", refilling(Refill.RECOPY));
            case "unreadable" -> node.plans.put("u", CutPlan.refused(UNREADABLE));
            default -> {}
        }
        assertThat(refusal(review(ALL, true, false))).isEqualTo(expected);
    }

    @Test
    void aChangeDuringTheReviewCounts() {
        node.store();
        node.planning = new CompletableFuture<>();
        CompletableFuture<CutReview> review = fixture.run(review(ALL, false, false));
        fixture.setRole(new TopicRole.Forwarded(MIRRORED, false));
        node.planning.complete(null);
        assertThat(refusal(review)).isEqualTo(StatusCode.CUT_FORWARDED);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        # topics, commits in "plain", forced, by default, required by the configs, refused
        t u,   0, false, false, false, false
        t u,   1, false, false, false, true
        plain, 0, false, false, false, false
        plain, 1, false, false, false, true
        t,     0, false, false, false, true
        t,     0, true,  false, false, true
        t,     0, false, true,  false, false
        t,     0, false, true,  true,  true
        t,     0, true,  true,  true,  false
        """)
    void onlyADefaultFailoverDividesTheTopicsWithTransactions(
            String topics, long commits, boolean forced, boolean byDefault, boolean required, boolean refused) {
        if (required) {
            fixture.configure("failover.consistent", "true");
        }
        node.store();
        node.plans.put("plain", ReviewFixture.plan(0, commits, 0));
        assertThat(refusal(review(topics, forced, byDefault))).isEqualTo(refused ? StatusCode.CUT_NEEDS_TOPICS : null);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aForcedFailoverMayLeaveOutATopicThatCannotReachTheCut(boolean forced, boolean refills) {
        node.store();
        if (refills) {
            fixture.setRole("u", refilling(Refill.RESTORE));
        } else {
            node.plans.put("u", CutPlan.refused(UNREADABLE));
        }
        assertThat(refusal(review("t", forced, false))).isEqualTo(forced ? null : StatusCode.CUT_NEEDS_TOPICS);
    }

    @ParameterizedTest
    @CsvSource({"t, 0, CUT_TOPICS_STOPPED", "plain, 0, ", "plain, 1, CUT_TOPICS_STOPPED"})
    void afterATopicWithTransactionsHasStoppedOnlyThoseWithoutAnyReachTheCut(
            String topic, long commits, StatusCode expected) {
        node.store();
        fixture.setRole("u", stopped());
        node.plans.put(topic, ReviewFixture.plan(0, commits, 0));
        assertThat(refusal(review(topic, true, true))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"false, CUT_IN_USE", "true, "})
    void aSecondFailoverWaitsForTheReceiptsOfTheFirst(boolean written, StatusCode expected) {
        node.store();
        fixture.setRole("plain", stopped(Permit.CONSISTENT));
        CompletableFuture<CutReview> review = review("t u", false, false);
        assertThat(fixture.run(review, 9_900)).isNotDone();
        if (written) {
            node.receipts.add("plain");
        }
        assertThat(refusal(review)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"3, 3, ", "3, 4, CUT_LOG_CLEANED", "2, 3, CUT_LOG_CLEANED", "1, 4, "})
    void aGroupMustStillHaveTheInputThatItHadAtTheCut(long groupOffset, long logStart, StatusCode expected) {
        node.groupOffset = groupOffset;
        node.store();
        node.plans.put("t", ReviewFixture.plan(logStart, 0, 0));
        assertThat(refusal(review(ALL, true, false))).isEqualTo(expected);
    }

    @Test
    void forceOverridesABlockedGroupButNotOneThatCanStillCommit() {
        node.store();
        node.groups.put("g", new Standing(Set.of(), Map.of(), Set.of(), GroupPosition.Type.SHARE));
        assertThat(refusal(ALL)).isEqualTo(StatusCode.CUT_GROUPS_BLOCKED);
        assertThat(fixture.result(review(ALL, true, false)).warnings())
                .map(Notice::code)
                .contains(StatusCode.CUT_GROUPS_BLOCKED.name());
        node.groups.put("g", new Standing(Set.of("t"), Map.of()));
        assertThat(fixture.result(review(ALL, false, false)).running()).containsExactly("g");
        fixture.missingFeatures.add(Feature.FORMAT_11);
        assertThat(refusal(review(ALL, true, false))).isEqualTo(StatusCode.CUT_GROUPS_ACTIVE);
    }

    @ParameterizedTest
    @CsvSource({
        "t u, CURRENT, ''",
        "t, CURRENT, CUT_TOPICS_TORN",
        "plain, CURRENT, ''",
        "plain, BEHIND, CUT_TOPICS_BEHIND",
        "outside, CURRENT, CUT_OMITS_TOPICS"
    })
    void theWarningsConcernTheTopicsOfTheFailover(String topics, Place placeOfPlain, String expected) {
        node.standings.put("plain", new TopicStanding(placeOfPlain, false));
        node.store();
        assertThat(fixture.result(review(topics, false, true)).warnings().stream()
                        .map(Notice::code)
                        .collect(Collectors.joining(" ")))
                .isEqualTo(expected);
    }

    @Test
    void aCutThatHasNoneOfTheRemainingTopicsIsNoCut() {
        node.store();
        List.of("t", "u", "plain").forEach(name -> fixture.setRole(name, stopped()));
        assertThat(refusal("outside")).isEqualTo(StatusCode.CUT_UNPROVEN);
    }

    @ParameterizedTest
    @CsvSource({
        "t, 0, true",
        "t u, 0, false",
        "t u, 1, true",
        "plain, 0, false",
        "plain, 1, true",
        "t u plain, 1, false",
        "outside, 0, false"
    })
    void anOrdinaryFailoverSpendsTheCutIfItDividesTransactions(String topics, long commitsInPlain, boolean expected) {
        node.store();
        node.plans.put("plain", ReviewFixture.plan(0, commitsInPlain, 0));
        assertThat(fixture.result(node.cuts.spends(fixture.topics(topics))).isPresent())
                .isEqualTo(expected);
    }

    @Test
    void itSpendsNoCutThatTheOthersCouldNotUse() {
        node.store();
        fixture.setRole("u", refilling(Refill.RECOPY));
        assertThat(fixture.result(node.cuts.spends(fixture.topics("t")))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"plain, true", "outside, true", "t, false", "t u plain, false"})
    void theGroupsOfAnOrdinaryFailoverStayBelowACutThatOthersKeep(String topics, boolean limited) {
        node.store();
        assertThat(refusal(ALL)).isNull();
        assertThat(node.cuts.offsetLimit(fixture.topics(topics)).equals(CoveredOffsets.Limit.NONE))
                .isEqualTo(!limited);
    }

    @Test
    void theCutStaysFromTheReviewUntilTheLastReceipt() {
        node.store();
        CompletableFuture<Void> recorded = new CompletableFuture<>();
        fixture.run(node.cuts.review(
                fixture.topics(ALL), new CutRequest(false, false), any -> Optional.empty(), any -> recorded));
        assertThat(fixture.error(node.cuts.beforeRepair(PARTITION))).isEqualTo(Errors.OPERATION_NOT_ATTEMPTED);
        fixture.setRole(stopped(Permit.CONSISTENT));
        recorded.complete(null);
        assertThat(fixture.error(node.cuts.beforeRepair(PARTITION))).isEqualTo(Errors.OPERATION_NOT_ATTEMPTED);
        node.receipts.add("t");
        assertThat(fixture.error(node.cuts.beforeRepair(PARTITION))).isEqualTo(Errors.NONE);
        assertThat(fixture.rows).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true, CONSISTENT, true", "true, FORCE, false", "false, CONSISTENT, false"})
    void onlyALogThatIsStoppingAtTheCutIsTruncatedToIt(boolean stopping, Permit option, boolean expected) {
        node.store();
        fixture.setRole(stopping ? new TopicRole.Stopping(stopped(option).lastStop()) : stopped(option));
        assertThat(fixture.result(node.cuts.cutOf(List.of(PARTITION))).containsKey(PARTITION))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "t, CONSISTENT, true, true, ''",
        "t, CONSISTENT, false, false, CUT_MISSED",
        "outside, CONSISTENT, true, false, CUT_OMITS_TOPICS",
        "t, FORCE, true, false, CUT_NOT_USED",
        "outside, FORCE, true, false, CUT_NOT_USED",
        "plain, FORCE, true, false, ''",
        "t, DRAIN, true, false, ''"
    })
    void aReceiptClaimsTheCutOnlyForATopicThatHasReachedIt(
            String name, Permit option, boolean applied, boolean claims, String differences) {
        node.store();
        fixture.result(node.stored.update(header -> applied ? header.applied("") : header));
        LocalTopic topic = fixture.setRole(name, stopped(option));
        fixture.result(node.cuts.cutOf(List.of()));
        assertThat(node.cuts.reached(topic, 0).isPresent()).isEqualTo(claims);
        assertThat(node.cuts.differences(topic).stream().map(Notice::code).collect(Collectors.joining(" ")))
                .isEqualTo(differences);
    }

    @ParameterizedTest
    @CsvSource({"t, true", "u, false"})
    void aForcedFailoverOfATopicThatIsStoppingAtTheCutMissesThat(String forced, boolean missed) {
        node.store();
        fixture.setRole(new TopicRole.Stopping(stopped(Permit.CONSISTENT).lastStop()));
        fixture.result(node.cuts.onMissed(StatusCode.CUT_OMITS_TOPICS.of("names", "outside")));
        fixture.result(node.cuts.onForced(List.of(forced)));
        assertThat(CutRows.header(fixture.rows.get(CutRows.HEADER)).isMissed()).isEqualTo(missed);
    }

    @ParameterizedTest
    @CsvSource({"0, false", "1, true"})
    void aTopicThatStopsWithACommitWhichTheCutDoesNotKnowDeletesTheCut(long commits, boolean deleted) {
        node.store();
        node.plans.put("plain", ReviewFixture.plan(0, commits, 0));
        fixture.setRole("plain", new TopicRole.Stopping(stopped().lastStop()));
        fixture.run(node.cuts.beforeWritable(
                List.of(new FinalLog(Statuses.id("plain"), 1, Optional.of(new GroupRules.Log(0, 9, 1)), 7, false))));
        assertThat(fixture.rows.containsKey(CutRows.HEADER)).isEqualTo(!deleted);
    }

    @ParameterizedTest
    @CsvSource({"t, true, true", "plain, true, false", "t, false, false"})
    void aCutIsIncompleteWhileItLacksATopicWithTransactions(String topic, boolean transactional, boolean expected) {
        node.standings.put("outside", new TopicStanding(Place.OUTSIDE, transactional));
        node.store();
        fixture.result(node.cuts.cutOf(List.of()));
        assertThat(node.cuts.incomplete(fixture.topics(topic)).isPresent()).isEqualTo(expected);
    }
}
