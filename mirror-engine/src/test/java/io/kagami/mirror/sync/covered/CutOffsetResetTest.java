package io.kagami.mirror.sync.covered;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.GroupRows;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.loop.Stages;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** See {@link StoppingGroup}. */
class CutOffsetResetTest {
    private final StoppingGroup group = new StoppingGroup();
    private final MirrorFixture fixture = group.fixture;
    private final List<CutOffsetReset.Outcome> outcomes = new ArrayList<>();
    private final List<Object> fenced = new ArrayList<>();

    private CompletableFuture<Void> reset(Long atCut, boolean transactional, boolean isNew, boolean last) {
        fixture.groups.put("fence", arguments -> Stages.after(() -> fenced.add(arguments[1])));
        GroupRows cut = GroupRows.of(Stream.ofNullable(atCut)
                .map(offset -> new GroupOffsets("g", "t", transactional, Map.of(0, StoppingGroup.position(offset)))));
        return new CutOffsetReset(fixture.mirror, fixture.leaders, group.synced, cut, id -> isNew, topic -> false)
                .run(List.of(StoppingGroup.LOG), last, outcome -> Stages.after(() -> outcomes.add(outcome)));
    }

    private List<String> problems() {
        return outcomes.stream()
                .map(outcome ->
                        outcome.problem() == null ? "" : outcome.problem().code())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "5, true, 8, 8, false, false, 5", "5, true, 8, 9, false, false, 5", "5, true, , -1, false, false, 5",
                "11, true, 15, 8, false, false, 10", "1, true, 8, 8, false, false, 2",
        "5, false, 8, 8, false, false, 5", "5, false, 8, 9, false, false, 9", "5, false, 8, 11, false, false, 10",
                "5, false, 8, 8, true, false, 8", "5, false, , 7, false, false, 7",
        ", false, 8, 8, false, true, 2", ", false, 8, 8, false, false, -1", ", false, , 7, false, false, 7"
    })
    void aGroupGetsItsOffsetAtTheCutUnlessItHasMovedHereWithoutTransactions(
            Long atCut,
            boolean transactional,
            Long onSource,
            long current,
            boolean subscribed,
            boolean isNew,
            long expected) {
        Optional.ofNullable(onSource).ifPresent(offset -> group.sync(offset, SyncedOffset.State.SYNCED));
        group.offset = current;
        group.subscribed = subscribed;
        assertThat(fixture.halt(reset(atCut, transactional, isNew, false))).isNull();
        assertThat(group.offset).isEqualTo(expected);
        assertThat(outcomes).containsExactly(new CutOffsetReset.Outcome(expected < 0 ? "g" : "", null, List.of()));
        assertThat(group.flushes).isOne();
    }

    @ParameterizedTest
    @CsvSource({"5, true", ", false"})
    void aFailedChangeIsRetriedAndFinallyRecorded(Long atCut, boolean transactional) {
        group.sync(8, SyncedOffset.State.SYNCED);
        group.offset = 8;
        group.available = false;
        assertThat(fixture.halt(reset(atCut, transactional, false, false))).isEqualTo(StatusCode.CUT_OFFSETS_FAILED);
        assertThat(fixture.halt(reset(atCut, transactional, false, true))).isNull();
        assertThat(problems()).containsExactly("CUT_OFFSETS_FAILED");
        assertThat(group.synced.get(StoppingGroup.KEY)).isEqualTo(new SyncedOffset(8, SyncedOffset.State.SYNCED));
    }

    @ParameterizedTest
    @CsvSource({"5, true, ''", "6, true, CUT_OFFSETS_FAILED", "5, false, CUT_GROUPS_ACTIVE"})
    void aRunningMemberMustNotHaveCommittedBeforeItsEviction(long offsetAtEviction, boolean upgraded, String problem) {
        group.offset = 8;
        group.subscribed = true;
        fixture.groups.put("evict", any -> Stages.after(() -> group.offset = offsetAtEviction));
        if (!upgraded) {
            fixture.missingFeatures.add(Feature.FORMAT_11);
        }
        fixture.result(reset(5L, true, false, true));
        assertThat(problems()).containsExactly(problem);
        assertThat(fenced).hasSize(upgraded ? 1 : 0);
    }

    @ParameterizedTest
    @CsvSource({"true, 8, true", "true, 9, false", "false, 8, false"})
    void aTransactionalGroupWithoutMembersIsFencedUnlessItHasCommittedHere(
            boolean transactional, long current, boolean expected) {
        group.sync(8, SyncedOffset.State.SYNCED);
        group.offset = current;
        fixture.result(reset(5L, transactional, false, false));
        assertThat(fenced).isEqualTo(expected ? List.of(Map.of(StoppingGroup.LOG.at(), 5L)) : List.of());
    }
}
