package io.kagami.mirror.cut.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.LogScan;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import io.kagami.mirror.ports.InternalRecords.StateRecord;
import io.kagami.mirror.ports.InternalRecords.Step;
import io.kagami.protocol.status.StatusCode;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@link CutHistoriesTest} does not generate: plain commits, deletions, paused partitions and the size. */
class CutTrackerTest {
    private static final PartitionName IN = new PartitionName("in", 0);
    private static final PartitionName OUT = new PartitionName("out", 0);
    private static final PartitionName OFFSETS = new PartitionName(InternalRecords.OFFSETS_TOPIC, 0);

    private final CutTracker tracker = new CutTracker(List.of(IN, OUT, OFFSETS), at -> false, group -> true);
    private final Map<PartitionName, Long> ends = new HashMap<>(Map.of(IN, 100L, OUT, 0L, OFFSETS, 0L));
    /** What the next round finds, between the ends and the transaction log. */
    private final List<Runnable> offsets = new ArrayList<>();

    private final List<Piece> output = new ArrayList<>();
    private final List<StateRecord> states = new ArrayList<>();
    private PartitionName paused;
    private long inputStart;
    private long stateOffset;
    private long nowMs;
    private short epoch;

    @BeforeEach
    void start() {
        tracker.onOffsets(OFFSETS, 0, null, new TreeMap<>());
        tracker.onFetched("g", Map.of(IN, GroupPosition.consumer(1, -1, "")), Set.of());
    }

    private SourceEnds ends() {
        Map<PartitionName, SourceEnds.End> all = new HashMap<>();
        ends.forEach((at, end) -> all.put(at, new SourceEnds.End(1, end)));
        return new SourceEnds(++nowMs, all, Map.of());
    }

    private Optional<ProvenCut> round(boolean commitsKnown) {
        assertThat(tracker.onEnds(ends())).isEmpty();
        tracker.onComparing();
        tracker.onCompared();
        offsets.forEach(Runnable::run);
        offsets.clear();
        scan(IN, List.of(), inputStart);
        scan(OUT, output, 0);
        output.clear();
        if (commitsKnown) {
            states.forEach(state ->
                    assertThat(tracker.onState(0, stateOffset++, state, nowMs)).isEmpty());
            states.clear();
        }
        assertThat(tracker.advance(commitsKnown)).isEmpty();
        tracker.uncheckedGroups().forEach(group -> tracker.onVisible(group, Map.of()));
        return tracker.takeCut(true);
    }

    private void scan(PartitionName at, List<Piece> pieces, long startOffset) {
        LogScan scan = at.equals(paused)
                ? LogScan.unavailable(Cuts.NONE)
                : new LogScan(ends.get(at), pieces, false, false, startOffset, startOffset, Cuts.NONE);
        assertThat(tracker.onScan(at, scan)).isEmpty();
    }

    private Optional<ProvenCut> settle() {
        round(true);
        return round(true);
    }

    private long next(PartitionName at) {
        return ends.merge(at, 1L, Long::sum) - 1;
    }

    private void commitOffset(String group, GroupPosition value, boolean transactional) {
        long offset = next(OFFSETS);
        Piece piece = transactional ? Piece.ofRecords(1, offset, offset + 1) : null;
        offsets.add(() -> tracker.onOffsets(
                OFFSETS, offset + 1, piece, new TreeMap<>(Map.of(offset, new OffsetRecord(group, IN, value)))));
    }

    private void offsetsMarker(boolean committed) {
        Piece marker = Piece.ofMarker(1, epoch, next(OFFSETS), committed);
        offsets.add(() -> tracker.onOffsets(OFFSETS, marker.markerOffset() + 1, marker, new TreeMap<>()));
    }

    private void state(String id, Step step, PartitionName... partitions) {
        states.add(new StateRecord(id, step, 1, epoch, true, Set.of(partitions)));
    }

    /** Writes the output and the PrepareCommit. */
    private void prepare(String id, PartitionName... partitions) {
        epoch++;
        long offset = next(OUT);
        output.add(Piece.ofRecords(1, offset, offset + 1));
        state(id, Step.PREPARE_COMMIT, partitions);
    }

    private void complete(String id) {
        output.add(Piece.ofMarker(1, epoch, next(OUT), true));
        state(id, Step.COMPLETE_COMMIT);
    }

    private void transaction(String id, GroupPosition offset) {
        commitOffset("g", offset, true);
        prepare(id, OUT, OFFSETS);
        offsetsMarker(true);
        complete(id);
    }

    private static GroupPosition offset(long offset) {
        return GroupPosition.consumer(offset, -1, "");
    }

    private static List<GroupOffsets> at(long offset, boolean transactional) {
        return List.of(new GroupOffsets("g", IN.topic(), transactional, Map.of(0, offset(offset))));
    }

    @Test
    void aPlainCommitWaitsForAnEarlierTransactionThatCouldNotBeReadAtOnce() {
        settle();
        prepare("id", OUT);
        commitOffset("g", offset(50), false);
        round(false);
        assertThat(settle().orElseThrow().offsets()).containsExactlyElementsOf(at(1, false));

        complete("id");
        assertThat(settle().orElseThrow().offsets()).containsExactlyElementsOf(at(50, false));
    }

    @Test
    void thereIsNoCutWhileDeletedInputMayBeThatOfATransactionWhichIsNotKept() {
        settle();
        transaction("id", offset(10));
        settle();
        commitOffset("g", offset(50), true);
        prepare("id", OUT, OFFSETS);
        inputStart = 50;
        assertThat(round(false)).isEmpty();
        assertThat(settle()).isEmpty();
        assertThat(tracker.sourceStarts().applyAsLong(IN)).isZero();

        offsetsMarker(true);
        complete("id");
        assertThat(settle().orElseThrow().offsets()).containsExactlyElementsOf(at(50, true));
        assertThat(tracker.sourceStarts().applyAsLong(IN)).isEqualTo(50);
    }

    @Test
    void thereIsNoCutBeforeAPendingOffsetIsKnown() {
        tracker.onFetched("other", Map.of(), Set.of(IN));
        assertThat(settle()).isEmpty();
        tracker.onRefetched("other", Map.of(), Set.of(IN));
        assertThat(settle()).isEmpty();

        tracker.onRefetched("other", Map.of(IN, offset(7)), Set.of());
        assertThat(tracker.takeCut(true)).isEmpty();
        assertThat(round(true).orElseThrow().offsets())
                .contains(new GroupOffsets("other", IN.topic(), false, Map.of(0, offset(7))));
    }

    @Test
    void aGroupThatCommitsAgainAfterADeletionIsStillTransactional() {
        settle();
        commitOffset("g", null, false);
        round(true);
        transaction("id", offset(101));
        settle();
        ends.put(IN, 101L);

        assertThat(settle().orElseThrow().offsets()).containsExactlyElementsOf(at(101, true));
    }

    @Test
    void aSourceThatHasLostCopiedRecordsEndsTheTracker() {
        settle();
        ends.put(IN, 99L);

        assertThat(tracker.onEnds(ends()).orElseThrow().is(StatusCode.CUT_LOG_TRUNCATED))
                .isTrue();
    }

    @Test
    void aPlainCommitWaitsForAPausedPartitionThatMayHaveItsOutput() {
        long atMs = settle().orElseThrow().atMs();
        paused = OUT;
        next(OUT);
        commitOffset("g", offset(50), false);
        ProvenCut held = settle().orElseThrow();
        assertThat(held.offsets()).containsExactlyElementsOf(at(1, false));
        assertThat(held.atMs()).isEqualTo(atMs);

        paused = null;
        assertThat(settle().orElseThrow().offsets()).containsExactlyElementsOf(at(50, false));
    }

    @Test
    void anIdlePausedPartitionHoldsNothingBack() {
        settle();
        paused = IN;
        for (int i = 0; i < 2_000; i++) {
            prepare("id" + i, OUT);
            complete("id" + i);
            commitOffset("g" + i, offset(1), true);
            offsetsMarker(false);
            commitOffset("g" + i, offset(1), false);
            commitOffset("g" + (i - 1), null, false);
            assertThat(round(true).orElseThrow().atMs()).isEqualTo(nowMs);
        }
        assertThat(tracker.size()).isLessThan(10);
        assertThat(retained()).isLessThan(200);
    }

    /** A session ends at a limit on the size, so the size must count all that grows. */
    private void assertSizeCoversTheMemory(IntConsumer work) {
        for (int i = 0; i < 1_000; i++) {
            work.accept(i);
            round(true);
        }
        assertThat(retained()).isLessThan(1_000 + 20 * tracker.size());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 30_000})
    @Tag("full")
    void theSizeCountsTheCommitsThatWaitForAPausedPartition(int idLength) {
        settle();
        paused = OUT;
        assertSizeCoversTheMemory(i -> transaction(i + "x".repeat(idLength), offset(2)));
        assertThat(tracker.obstacle().orElseThrow().names()).containsExactly("out-0");
    }

    @Test
    void theSizeCountsLongMetadata() {
        settle();
        paused = OUT;
        assertSizeCoversTheMemory(i -> transaction("id", GroupPosition.consumer(2, -1, i + "x".repeat(30_000))));
    }

    @Test
    void theSizeCountsTheOffsetsOfAnOpenTransaction() {
        assertSizeCoversTheMemory(i -> commitOffset("g", offset(2), true));
    }

    @Test
    void theSizeCountsDeletedGroupsWhileNoCutIsProven() {
        paused = OUT;
        assertSizeCoversTheMemory(i -> {
            commitOffset("g" + i, offset(1), false);
            commitOffset("g" + i, null, false);
        });
    }

    /** The objects that the tracker holds. A string counts once more for each 256 characters. */
    private long retained() {
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        List<Object> left = new ArrayList<>(List.of(tracker));
        long objects = 0;
        while (!left.isEmpty()) {
            Object next = left.remove(left.size() - 1);
            if (next == null || next.getClass().isHidden() || !seen.add(next)) {
                continue;
            }
            objects += next instanceof String text ? 1 + text.length() / 256 : 1;
            if (next instanceof Map<?, ?> map) {
                left.addAll(map.keySet());
                left.addAll(map.values());
            } else if (next instanceof Collection<?> all) {
                left.addAll(all);
            } else if (next.getClass().getName().startsWith("io.kagami.")) {
                left.addAll(fieldsOf(next));
            }
        }
        return objects;
    }

    private static List<Object> fieldsOf(Object object) {
        List<Object> values = new ArrayList<>();
        for (Field field : object.getClass().getDeclaredFields()) {
            if (!Modifier.isStatic(field.getModifiers()) && !field.getType().isPrimitive()) {
                field.setAccessible(true);
                try {
                    values.add(field.get(object));
                } catch (IllegalAccessException e) {
                    throw new LinkageError(e.getMessage(), e);
                }
            }
        }
        return values;
    }

    @Test
    void theDeletionOfAnOffsetInATransactionConsumesNothing() {
        settle();
        transaction("id", null);
        assertThat(settle().orElseThrow().topics().get(OUT.topic()).get(0).stableOffset())
                .isEqualTo(2);
        transaction("id", offset(101));
        assertThat(settle().orElseThrow().topics().get(OUT.topic()).get(0).stableOffset())
                .isEqualTo(2);
    }

    @Test
    void inputThatWasDeletedBeforeTheCutsBarrierDoesNotPreventTheCut() {
        settle();
        transaction("id", offset(10));
        settle();
        inputStart = 50;
        assertThat(round(true)).isEmpty();
        assertThat(round(true)).isPresent();
        assertThat(tracker.onEnds(ends())).isEmpty();
        ends.put(OUT, 3L);
        scan(OUT, List.of(), 1);
        assertThat(tracker.advance(true)).isEmpty();
        assertThat(tracker.takeCut(true).orElseThrow().offsets()).containsExactlyElementsOf(at(10, true));
    }
}
