package io.kagami.mirror.core;

import static io.kagami.mirror.core.Phase.EPOCH_FENCING;
import static io.kagami.mirror.core.Phase.FAILED;
import static io.kagami.mirror.core.Phase.LOG_ALIGNMENT;
import static io.kagami.mirror.core.Phase.MIRRORING;
import static io.kagami.mirror.core.Phase.PAUSED;
import static io.kagami.mirror.core.Phase.PAUSING;
import static io.kagami.mirror.core.Phase.STOPPED;
import static io.kagami.mirror.core.Phase.STOPPING;
import static io.kagami.mirror.core.Phase.ULE_RECOVERY;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Decision.Illegal;
import io.kagami.mirror.core.Decision.Step;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class LifecycleTableTest {
    private static final Notice CAUSE = StatusCode.TAIL_DIFFERS.of();
    private static final Notice BROKEN = StatusCode.LOG_OFFLINE.of();

    /** The specification's table, written a second time: target, then the states it may be entered from; "none" = never seen. */
    private static final Map<Phase, String> SPECIFIED = Map.of(
            LOG_ALIGNMENT, "none STOPPED FAILED PAUSED",
            EPOCH_FENCING, "LOG_ALIGNMENT MIRRORING",
            ULE_RECOVERY, "MIRRORING PAUSED",
            MIRRORING, "LOG_ALIGNMENT EPOCH_FENCING ULE_RECOVERY PAUSED FAILED",
            PAUSING, "none MIRRORING LOG_ALIGNMENT EPOCH_FENCING ULE_RECOVERY FAILED",
            PAUSED, "PAUSING",
            STOPPING, "none LOG_ALIGNMENT EPOCH_FENCING ULE_RECOVERY MIRRORING PAUSING PAUSED STOPPING FAILED",
            STOPPED, "none STOPPING",
            FAILED, "none LOG_ALIGNMENT EPOCH_FENCING ULE_RECOVERY MIRRORING PAUSING PAUSED STOPPING FAILED");

    private static PartitionState in(Phase phase) {
        return new PartitionState(phase, 5, null, 0, phase == FAILED ? BROKEN : null);
    }

    private static PartitionState in(Phase phase, Origin origin, int attempt) {
        return new PartitionState(phase, 5, origin, attempt, phase == FAILED ? BROKEN : null);
    }

    /** Every state a partition can be in, none included, with every origin and attempt count that matters. */
    private static List<PartitionState> everyState() {
        List<PartitionState> states = new ArrayList<>();
        states.add(null);
        states.add(new PartitionState(MIRRORING, 5, null, true, false, 0, null, 0));
        states.add(new PartitionState(EPOCH_FENCING, 5, null, false, true, 0, null, 0));
        for (Phase phase : Phase.values()) {
            List<Origin> origins = new ArrayList<>(Arrays.asList(Origin.values()));
            origins.add(null);
            for (Origin before : origins) {
                for (int attempt : new int[] {-1, 0, 3}) {
                    states.add(in(phase, before, attempt));
                }
            }
        }
        return states;
    }

    /** Every event in every state: where it leads; "=" stays, "-" is refused. FAILED and PAUSED are those that were MIRRORING before. */
    private static final String CELLS =
            """
            event                none          LOG_ALIGNMENT EPOCH_FENCING ULE_RECOVERY  MIRRORING     PAUSING       PAUSED        STOPPING      STOPPED       FAILED
            onDesired:MIRRORING  LOG_ALIGNMENT =             =             =             =             =             MIRRORING     =             LOG_ALIGNMENT =
            onDesired:PAUSED     PAUSING       PAUSING       PAUSING       PAUSING       PAUSING       =             =             =             -             PAUSING
            onDesired:STOPPED    STOPPING      STOPPING      STOPPING      STOPPING      STOPPING      STOPPING      STOPPING      =             =             STOPPING
            onDesired:empty      STOPPED       STOPPING      STOPPING      STOPPING      STOPPING      STOPPING      STOPPING      =             =             STOPPING
            onAligned:true       -             EPOCH_FENCING -             -             -             -             -             -             -             -
            onAligned:false      -             MIRRORING     -             -             -             -             -             -             -             -
            onDiverged           -             -             -             -             ULE_RECOVERY  -             -             -             -             -
            onConverged          -             -             -             MIRRORING     -             -             -             -             -             -
            onEpochTooLow        -             -             -             -             EPOCH_FENCING -             -             -             -             -
            onEpochRaised        -             -             MIRRORING     -             -             -             -             -             -             -
            onProgress           -             -             -             -             =             -             -             -             -             -
            onRecopied           -             -             -             -             =             -             -             -             -             -
            onQuiet              -             -             -             -             -             PAUSED        -             =             -             -
            onHandedOver         -             -             -             -             -             -             -             STOPPED       -             -
            onAlreadyWritable    -             -             -             -             -             -             -             STOPPED       -             -
            onFailure:permanent  FAILED        FAILED        FAILED        FAILED        FAILED        FAILED        FAILED        -             -             =
            onFailure:retryable  FAILED        FAILED        FAILED        FAILED        FAILED        FAILED        FAILED        -             -             =
            onFailure:realign    FAILED        FAILED        FAILED        FAILED        FAILED        FAILED        FAILED        -             -             =
            onFailure:storage    FAILED        FAILED        FAILED        FAILED        FAILED        FAILED        FAILED        -             -             =
            onRetryDue:MIRRORING -             -             -             -             -             -             -             -             -             MIRRORING
            onRetryDue:PAUSED    -             -             -             -             -             -             -             -             -             PAUSING
            onRetryDue:STOPPED   -             -             -             -             -             -             -             -             -             STOPPING
            onRecover:MIRRORING  -             =             =             =             =             =             =             =             =             LOG_ALIGNMENT
            onRecover:PAUSED     -             =             =             =             =             =             =             =             =             =
            onRecover:STOPPED    -             =             =             =             =             =             =             =             =             =
            onRecoverRequest     -             =             =             =             =             -             -             -             -             LOG_ALIGNMENT
            onRecopy:MIRRORING   -             =             FAILED        FAILED        FAILED        =             =             =             =             LOG_ALIGNMENT
            onRecopy:PAUSED      -             =             =             =             =             =             =             =             =             =
            onRecopy:STOPPED     -             =             =             =             =             =             =             =             =             =
            """;

    /** What each state does when it is entered, and again when it is evaluated after a restart or by a new leader. */
    private static final Map<Phase, Class<? extends Effect>> ACTIONS = Map.of(
            LOG_ALIGNMENT, Effect.Align.class,
            EPOCH_FENCING, Effect.RaiseEpoch.class,
            ULE_RECOVERY, Effect.Converge.class,
            MIRRORING, Effect.Fetch.class,
            PAUSING, Effect.Quiesce.class,
            STOPPING, Effect.Quiesce.class,
            STOPPED, Effect.Release.class,
            FAILED, Effect.StopFetch.class);

    private static Map<String, Function<PartitionState, Decision>> events() {
        Map<String, Function<PartitionState, Decision>> events = new LinkedHashMap<>();
        for (Desired wanted : Desired.values()) {
            events.put("onDesired:" + wanted, s -> Lifecycle.onDesired(s, wanted, false, 10));
            events.put("onRetryDue:" + wanted, s -> Lifecycle.onRetryDue(s, wanted));
            events.put("onRecover:" + wanted, s -> Lifecycle.onRecover(s, wanted));
            events.put("onRecopy:" + wanted, s -> Lifecycle.onRecopy(s, wanted));
        }
        events.put("onDesired:empty", s -> Lifecycle.onDesired(s, Desired.STOPPED, true, 10));
        events.put("onAligned:true", s -> Lifecycle.onAligned(s, true));
        events.put("onAligned:false", s -> Lifecycle.onAligned(s, false));
        events.put("onDiverged", Lifecycle::onDiverged);
        events.put("onConverged", Lifecycle::onConverged);
        events.put("onEpochTooLow", Lifecycle::onEpochTooLow);
        events.put("onEpochRaised", Lifecycle::onEpochRaised);
        events.put("onProgress", Lifecycle::onProgress);
        events.put("onRecopied", Lifecycle::onRecopied);
        events.put("onRecoverRequest", s -> Lifecycle.onRecoverRequest(s, 9, false));
        events.put("onQuiet", Lifecycle::onQuiet);
        events.put("onHandedOver", Lifecycle::onHandedOver);
        events.put("onAlreadyWritable", Lifecycle::onAlreadyWritable);
        events.put(
                "onFailure:permanent", s -> Lifecycle.onFailure(s, Failure.permanent(CAUSE), RetryPolicy.DEFAULT, 0.5));
        events.put(
                "onFailure:retryable", s -> Lifecycle.onFailure(s, Failure.retryable(CAUSE), RetryPolicy.DEFAULT, 0.5));
        events.put("onFailure:realign", s -> Lifecycle.onFailure(s, Failure.realign(CAUSE), RetryPolicy.DEFAULT, 0.5));
        events.put("onFailure:storage", s -> Lifecycle.onFailure(s, Failure.storage(CAUSE), RetryPolicy.DEFAULT, 0.5));
        return events;
    }

    @Test
    void everyEventInEveryStateHasItsCell() {
        Map<String, Function<PartitionState, Decision>> events = events();
        Set<String> methods = Arrays.stream(Lifecycle.class.getDeclaredMethods())
                .filter(method -> Modifier.isPublic(method.getModifiers()) && method.getReturnType() == Decision.class)
                .map(Method::getName)
                .collect(Collectors.toSet());
        assertThat(events.keySet().stream().map(name -> name.split(":")[0]))
                .as("events of the lifecycle; a new one needs a line")
                .containsAll(methods);
        List<String[]> lines =
                CELLS.lines().map(line -> line.strip().split(" +")).toList();
        List<String> columns = new ArrayList<>(List.of("event", "none"));
        Arrays.stream(Phase.values()).forEach(phase -> columns.add(phase.name()));
        assertThat(lines.get(0)).as("a new state needs a column").containsExactlyElementsOf(columns);
        assertThat(lines.stream().skip(1).map(line -> line[0])).containsExactlyInAnyOrderElementsOf(events.keySet());
        for (String[] line : lines.subList(1, lines.size())) {
            assertThat(line).as(line[0]).hasSameSizeAs(columns);
            for (int column = 1; column < line.length; column++) {
                Phase from = column == 1 ? null : Phase.valueOf(columns.get(column));
                assertCell(line[0] + " in " + columns.get(column), from, events.get(line[0]), line[column]);
            }
        }
    }

    private static void assertCell(String what, Phase from, Function<PartitionState, Decision> event, String expected) {
        Origin before = from == PAUSED || from == FAILED ? Origin.FETCH : null;
        Decision decision = event.apply(from == null ? null : in(from, before, from == FAILED ? 3 : 0));
        if (expected.equals("-")) {
            assertThat(decision).as(what).isInstanceOf(Illegal.class);
            return;
        }
        assertThat(decision).as(what).isInstanceOf(Step.class);
        Step step = (Step) decision;
        Phase to = expected.equals("=") ? from : Phase.valueOf(expected);
        assertThat(step.next().phase()).as(what).isEqualTo(to);
        boolean evaluated = what.startsWith("onDesired");
        if (to == from && to == FAILED && evaluated) {
            assertThat(step.effects()).as(what).hasOnlyElementsOfType(Effect.RetryAfter.class);
        } else if ((to != from || evaluated) && ACTIONS.containsKey(to)) {
            assertThat(step.effects()).as(what).hasAtLeastOneElementOfType(ACTIONS.get(to));
        }
    }

    @Test
    void theTableIsTheSpecifiedOneInEveryCell() {
        for (Phase to : Phase.values()) {
            Set<String> allowed = Set.of(SPECIFIED.get(to).split(" "));
            assertThat(Lifecycle.legal(null, to)).as("none to " + to).isEqualTo(allowed.contains("none"));
            for (Phase from : Phase.values()) {
                boolean expected = from == to || allowed.contains(from.name());
                assertThat(Lifecycle.legal(from, to)).as(from + " to " + to).isEqualTo(expected);
            }
        }
    }

    @Test
    void noEventLeavesTheTableWhateverTheState() {
        for (PartitionState state : everyState()) {
            for (Decision decision : everyEvent(state)) {
                if (decision instanceof Step step) {
                    Phase from = state == null ? null : state.phase();
                    assertThat(Lifecycle.legal(from, step.next().phase()))
                            .as(state + " to " + step.next())
                            .isTrue();
                    if (step.next().phase() == FAILED) {
                        assertThat(step.next().errorMessage())
                                .as(step.next().toString())
                                .isNotBlank();
                    }
                } else {
                    assertThat(((Illegal) decision).reason()).isNotBlank();
                }
            }
        }
    }

    private static List<Decision> everyEvent(PartitionState s) {
        List<Decision> decisions = new ArrayList<>();
        for (Desired wanted : Desired.values()) {
            decisions.add(Lifecycle.onDesired(s, wanted, true, 10));
            decisions.add(Lifecycle.onDesired(s, wanted, false, 10));
            decisions.add(Lifecycle.onRetryDue(s, wanted));
        }
        decisions.add(Lifecycle.onAligned(s, true));
        decisions.add(Lifecycle.onAligned(s, false));
        decisions.add(Lifecycle.onEpochTooLow(s));
        decisions.add(Lifecycle.onEpochRaised(s));
        decisions.add(Lifecycle.onDiverged(s));
        decisions.add(Lifecycle.onConverged(s));
        decisions.add(Lifecycle.onRecover(s, Desired.MIRRORING));
        decisions.add(Lifecycle.onRecopy(s, Desired.MIRRORING));
        decisions.add(Lifecycle.onProgress(s));
        decisions.add(Lifecycle.onQuiet(s));
        decisions.add(Lifecycle.onHandedOver(s));
        for (Failure failure : List.of(Failure.permanent(CAUSE), Failure.retryable(CAUSE), Failure.realign(CAUSE))) {
            decisions.add(Lifecycle.onFailure(s, failure, RetryPolicy.DEFAULT, 0.5));
        }
        return decisions;
    }

    @Test
    void onlyAnExplicitStartLeavesStopped() {
        PartitionState stopped = in(STOPPED);
        for (Decision decision : everyEvent(stopped)) {
            boolean left = decision instanceof Step step && step.next().phase() != STOPPED;
            assertThat(left)
                    .as(decision.toString())
                    .isEqualTo(decision instanceof Step step && step.next().phase() == LOG_ALIGNMENT);
        }
        Step start = (Step) Lifecycle.onDesired(stopped, Desired.MIRRORING, false, 10);
        assertThat(start.next().phase()).isEqualTo(LOG_ALIGNMENT);
        assertThat(start.effects()).containsExactly(new Effect.Align());
    }

    @Test
    void aStopBeatsEveryOtherState() {
        for (Phase phase : Phase.values()) {
            Step step = (Step) Lifecycle.onDesired(in(phase), Desired.STOPPED, false, 10);
            assertThat(step.next().phase()).isEqualTo(phase == STOPPED ? STOPPED : STOPPING);
            assertThat(step.effects()).containsExactly(phase == STOPPED ? new Effect.Release() : new Effect.Quiesce());
        }
        assertThat(((Step) Lifecycle.onDesired(null, Desired.STOPPED, true, 10))
                        .next()
                        .phase())
                .isEqualTo(STOPPED);
        assertThat(((Step) Lifecycle.onDesired(null, Desired.STOPPED, false, 10))
                        .next()
                        .phase())
                .isEqualTo(STOPPING);
    }

    @Test
    void pauseIsRefusedWhenStopped() {
        assertThat(Lifecycle.onDesired(in(STOPPED), Desired.PAUSED, false, 10)).isInstanceOf(Illegal.class);
    }

    @Test
    void aPauseRemembersWhatItInterruptedAndResumeGoesBackThere() {
        Map<Phase, Phase> resumesTo = Map.of(
                MIRRORING, MIRRORING,
                ULE_RECOVERY, ULE_RECOVERY,
                LOG_ALIGNMENT, LOG_ALIGNMENT,
                EPOCH_FENCING, LOG_ALIGNMENT,
                FAILED, FAILED);
        Map<Phase, Origin> origins = Map.of(
                MIRRORING, Origin.FETCH,
                ULE_RECOVERY, Origin.UNCLEAN_ELECTION,
                LOG_ALIGNMENT, Origin.ALIGNMENT,
                EPOCH_FENCING, Origin.EPOCH_BUMP,
                FAILED, Origin.FAILURE);
        resumesTo.forEach((before, after) -> {
            Step pausing = (Step) Lifecycle.onDesired(in(before), Desired.PAUSED, false, 10);
            assertThat(pausing.next().phase()).isEqualTo(PAUSING);
            Step paused = (Step) Lifecycle.onQuiet(pausing.next());
            assertThat(paused.next().phase()).isEqualTo(PAUSED);
            assertThat(paused.next().origin()).isEqualTo(origins.get(before));
            Step resumed = (Step) Lifecycle.onDesired(paused.next(), Desired.MIRRORING, false, 10);
            assertThat(resumed.next().phase()).isEqualTo(after);
            if (before == FAILED) {
                assertThat(resumed.next().retryAttempt()).isEqualTo(-1);
                assertThat(resumed.next().error()).isEqualTo(BROKEN);
            }
        });
    }

    @Test
    void theRetryCountIsNotConsumedByReEvaluation() {
        Step step = (Step) Lifecycle.onDesired(in(FAILED, Origin.FETCH, 3), Desired.MIRRORING, false, 77);
        assertThat(step.next()).isEqualTo(in(FAILED, Origin.FETCH, 3));
        assertThat(step.effects()).containsExactly(new Effect.RetryAfter(77));
        Step permanent = (Step) Lifecycle.onDesired(in(FAILED, Origin.FETCH, -1), Desired.MIRRORING, false, 77);
        assertThat(permanent.effects()).isEmpty();
    }

    @Test
    void aRetryGoesBackToMirroringOnlyIfTheFailureLeftTheLogIntact() {
        assertThat(retryOf(Failure.retryable(CAUSE))).isEqualTo(MIRRORING);
        assertThat(retryOf(Failure.realign(CAUSE))).isEqualTo(LOG_ALIGNMENT);
    }

    private static Phase retryOf(Failure failure) {
        Step failed = (Step) Lifecycle.onFailure(in(MIRRORING), failure, RetryPolicy.DEFAULT, 0.5);
        return ((Step) Lifecycle.onRetryDue(failed.next(), Desired.MIRRORING))
                .next()
                .phase();
    }

    @Test
    void attemptsCountUpToTheLimitAndAnAppendResetsThem() {
        RetryPolicy twice = new RetryPolicy(100, 1000, 2);
        PartitionState s = in(MIRRORING);
        for (int attempt = 1; attempt <= 2; attempt++) {
            Step failed = (Step) Lifecycle.onFailure(s, Failure.retryable(CAUSE), twice, 0.5);
            assertThat(failed.next().retryAttempt()).isEqualTo(attempt);
            s = ((Step) Lifecycle.onRetryDue(failed.next(), Desired.MIRRORING)).next();
            assertThat(s.retryAttempt()).isEqualTo(attempt);
        }
        Step last = (Step) Lifecycle.onFailure(s, Failure.retryable(CAUSE), twice, 0.5);
        assertThat(last.next().retryAttempt()).isEqualTo(-1);
        assertThat(last.next().error()).isEqualTo(CAUSE.with(Notice.ATTEMPTS, 2));
        assertThat(last.effects()).containsExactly(new Effect.StopFetch());
        assertThat(((Step) Lifecycle.onProgress(s)).next().retryAttempt()).isZero();
    }

    @Test
    void aFirstAlignmentStaysTheFirstOverFailuresPausesAndRestartsUntilItEnds() {
        PartitionState first = ((Step) Lifecycle.onDesired(in(STOPPED), Desired.MIRRORING, false, 10)).next();
        assertThat(Lifecycle.firstAlignment(first)).isTrue();
        assertThat(Lifecycle.firstAlignment(next(Lifecycle.onDesired(first, Desired.MIRRORING, false, 10))))
                .isTrue();
        for (Failure failure : List.of(Failure.permanent(CAUSE), Failure.retryable(CAUSE), Failure.realign(CAUSE))) {
            PartitionState failed = next(Lifecycle.onFailure(first, failure, RetryPolicy.DEFAULT, 0.5));
            assertThat(Lifecycle.firstAlignment(next(Lifecycle.onRecover(failed, Desired.MIRRORING))))
                    .isTrue();
            if (!failure.permanent()) {
                assertThat(Lifecycle.firstAlignment(next(Lifecycle.onRetryDue(failed, Desired.MIRRORING))))
                        .isTrue();
            }
            PartitionState paused =
                    next(Lifecycle.onQuiet(next(Lifecycle.onDesired(failed, Desired.PAUSED, false, 10))));
            assertThat(Lifecycle.firstAlignment(next(Lifecycle.onDesired(paused, Desired.MIRRORING, false, 10))))
                    .isTrue();
        }
        PartitionState mirroring = next(Lifecycle.onAligned(first, false));
        PartitionState later = next(Lifecycle.onFailure(mirroring, Failure.realign(CAUSE), RetryPolicy.DEFAULT, 0.5));
        PartitionState again = next(Lifecycle.onRetryDue(later, Desired.MIRRORING));
        assertThat(Lifecycle.firstAlignment(again)).isFalse();
        assertThat(Lifecycle.onCommand(again)).as("no permit counts").isFalse();
        assertThat(mirroring.unsettled()).isFalse();
    }

    @Test
    void whatAnOperatorPermitsWithRecoverCountsForThatAlignmentAndItsRetriesOnly() {
        PartitionState failed =
                next(Lifecycle.onFailure(in(MIRRORING), Failure.permanent(CAUSE), RetryPolicy.DEFAULT, 0.5));
        PartitionState asked = next(Lifecycle.onRecover(failed, Desired.MIRRORING));
        assertThat(Lifecycle.onCommand(asked)).isTrue();
        assertThat(Lifecycle.firstAlignment(asked)).isFalse();
        PartitionState retried = next(Lifecycle.onRetryDue(
                next(Lifecycle.onFailure(asked, Failure.retryable(CAUSE), RetryPolicy.DEFAULT, 0.5)),
                Desired.MIRRORING));
        assertThat(Lifecycle.onCommand(retried)).isTrue();
        PartitionState mirroring = next(Lifecycle.onAligned(retried, false));
        PartitionState later = next(Lifecycle.onRetryDue(
                next(Lifecycle.onFailure(mirroring, Failure.realign(CAUSE), RetryPolicy.DEFAULT, 0.5)),
                Desired.MIRRORING));
        assertThat(Lifecycle.onCommand(later)).isFalse();
    }

    @Test
    void anAttemptToMendAFailureMakesNoStopHarderOrEasier() {
        for (Origin before : new Origin[] {
            null,
            Origin.FETCH,
            Origin.EPOCH_BUMP,
            Origin.ALIGNMENT,
            Origin.UNCLEAN_ELECTION,
            Origin.START,
            Origin.FAILURE
        }) {
            PartitionState failed = in(FAILED, before, 3);
            boolean unsettled = before == Origin.ALIGNMENT || before == Origin.UNCLEAN_ELECTION;
            assertThat(failed.unsettled()).as("failed from " + before).isEqualTo(unsettled);
            for (Decision again : List.of(
                    Lifecycle.onRecover(failed, Desired.MIRRORING), Lifecycle.onRetryDue(failed, Desired.MIRRORING))) {
                assertThat(next(again).unsettled()).as(again.toString()).isEqualTo(unsettled);
            }
        }
        assertThat(next(Lifecycle.onDesired(in(STOPPED), Desired.MIRRORING, false, 10))
                        .unsettled())
                .as("a start")
                .isTrue();
    }

    @Test
    void aRecoveryFromAnUncleanElectionThatFailsIsRememberedUntilAnAlignmentEnds() {
        for (Failure failure : List.of(Failure.retryable(CAUSE), Failure.realign(CAUSE), Failure.storage(CAUSE))) {
            PartitionState failed = next(Lifecycle.onFailure(in(ULE_RECOVERY), failure, RetryPolicy.DEFAULT, 0.5));
            PartitionState again = next(Lifecycle.onRetryDue(failed, Desired.MIRRORING));
            assertThat(again.phase()).isEqualTo(LOG_ALIGNMENT);
            assertThat(Lifecycle.afterUnclean(again)).isTrue();
            assertThat(Lifecycle.onCommand(again)).as("no permit counts").isFalse();
            PartitionState once = next(Lifecycle.onFailure(again, failure, RetryPolicy.DEFAULT, 0.5));
            assertThat(Lifecycle.afterUnclean(next(Lifecycle.onRetryDue(once, Desired.MIRRORING))))
                    .isTrue();
            PartitionState paused =
                    next(Lifecycle.onQuiet(next(Lifecycle.onDesired(again, Desired.PAUSED, false, 10))));
            assertThat(next(Lifecycle.onDesired(paused, Desired.MIRRORING, false, 10))
                            .phase())
                    .isEqualTo(ULE_RECOVERY);
            PartitionState mirroring = next(Lifecycle.onAligned(again, false));
            PartitionState later =
                    next(Lifecycle.onFailure(mirroring, Failure.realign(CAUSE), RetryPolicy.DEFAULT, 0.5));
            assertThat(Lifecycle.afterUnclean(next(Lifecycle.onRetryDue(later, Desired.MIRRORING))))
                    .isFalse();
        }
    }

    @Test
    void theRecoverOfAFailedAlignmentStaysUnsettledOverRetriesAndPauses() {
        PartitionState diverged = new PartitionState(FAILED, 1, Origin.ALIGNMENT, -1, BROKEN);
        PartitionState recovering = next(Lifecycle.onRecover(diverged, Desired.MIRRORING));
        PartitionState failed = next(Lifecycle.onFailure(recovering, Failure.realign(CAUSE), RetryPolicy.DEFAULT, 0.5));
        assertThat(failed.unsettled()).isTrue();
        assertThat(Lifecycle.recoversFailedAlignment(next(Lifecycle.onRetryDue(failed, Desired.MIRRORING))))
                .isTrue();
        for (PartitionState interrupted : List.of(recovering, failed)) {
            PartitionState paused =
                    next(Lifecycle.onQuiet(next(Lifecycle.onDesired(interrupted, Desired.PAUSED, false, 10))));
            assertThat(paused.unsettled()).isTrue();
            assertThat(Lifecycle.recoversFailedAlignment(
                            next(Lifecycle.onDesired(paused, Desired.MIRRORING, false, 10))))
                    .isTrue();
            assertThat(next(Lifecycle.onFailure(interrupted, Failure.permanent(CAUSE), RetryPolicy.DEFAULT, 0.5))
                            .origin())
                    .isEqualTo(Origin.ALIGNMENT);
        }
    }

    @Test
    void aDivergenceIsFollowedThroughUleRecoveryWhichARestartRunsAgain() {
        Step diverged = (Step) Lifecycle.onDiverged(in(MIRRORING));
        assertThat(diverged.next().phase()).isEqualTo(ULE_RECOVERY);
        assertThat(diverged.effects()).containsExactly(new Effect.StopFetch(), new Effect.Converge());
        Step again = (Step) Lifecycle.onDesired(diverged.next(), Desired.MIRRORING, false, 10);
        assertThat(again.next().phase()).isEqualTo(ULE_RECOVERY);
        assertThat(again.effects()).containsExactly(new Effect.Converge());
        assertThat(diverged.next().unsettled()).isTrue();
        Step converged = (Step) Lifecycle.onConverged(again.next());
        assertThat(converged.next().phase()).isEqualTo(MIRRORING);
        assertThat(converged.effects()).containsExactly(new Effect.Fetch());
    }

    @Test
    void aPauseDoesNotSettleAFailedAlignment() {
        PartitionState failed = in(FAILED, Origin.ALIGNMENT, -1);

        PartitionState paused = next(Lifecycle.onQuiet(next(Lifecycle.onDesired(failed, Desired.PAUSED, false, 10))));

        assertThat(paused.unsettled()).isTrue();
        assertThat(next(Lifecycle.onDesired(paused, Desired.MIRRORING, false, 10)))
                .isEqualTo(failed);
    }

    private static PartitionState next(Decision decision) {
        return ((Step) decision).next();
    }

    @Test
    void noRetryAtAllMakesEveryFailurePermanent() {
        Step failed =
                (Step) Lifecycle.onFailure(in(MIRRORING), Failure.retryable(CAUSE), new RetryPolicy(100, 1000, 0), 0.5);
        assertThat(failed.next().retryAttempt()).isEqualTo(-1);
    }

    @Test
    void everyEffectIsProducedBySomeEvent() {
        Set<String> produced = new TreeSet<>();
        for (PartitionState state : everyState()) {
            for (Decision decision : everyEvent(state)) {
                if (decision instanceof Step step) {
                    step.effects().forEach(e -> produced.add(e.getClass().getSimpleName()));
                }
            }
        }
        Set<String> all = Arrays.stream(Effect.class.getPermittedSubclasses())
                .map(Class::getSimpleName)
                .collect(Collectors.toCollection(TreeSet::new));
        assertThat(produced).isEqualTo(all);
    }
}
