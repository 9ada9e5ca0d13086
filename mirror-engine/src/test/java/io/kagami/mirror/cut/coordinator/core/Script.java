package io.kagami.mirror.cut.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.LogScan;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.cut.core.TopicStanding;
import io.kagami.mirror.cut.core.TopicStanding.Place;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import io.kagami.mirror.ports.InternalRecords.StateRecord;
import io.kagami.mirror.ports.InternalRecords.Step;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A source and a mirror that a test drives step by step. It begins with the topics a, b and c, and expects those whose names begin with "new". */
abstract class Script {
    static final PartitionName A = new PartitionName("a", 0);
    static final PartitionName B = new PartitionName("b", 0);
    static final PartitionName C = new PartitionName("c", 0);
    static final PartitionName NEW = new PartitionName("new", 0);
    static final PartitionName OLD = new PartitionName("old", 0);
    static final PartitionName OFFSETS = new PartitionName(InternalRecords.OFFSETS_TOPIC, 0);

    static final class Log {
        /** Not scanned yet. */
        final List<Piece> pieces = new ArrayList<>();

        long end;
        /** The mirror copies up to here. */
        long limit = Long.MAX_VALUE;

        long start;
        long sourceStart;
        boolean sparse;
        boolean skipped;
        boolean unlisted;
        Cuts truncations = Cuts.NONE;
    }

    final CutTracker tracker = new CutTracker(
            List.of(A, B, C, OFFSETS), topic -> topic.startsWith("new"), group -> !group.equals("excluded"));
    final TrackedTopics topics = tracker.topics();
    final List<Notice> problems = new ArrayList<>();
    /** As the stored rows would have them, by group and topic. */
    final Map<List<String>, GroupOffsets> rows = new HashMap<>();

    private final Map<PartitionName, Log> logs = new HashMap<>();
    private final List<Runnable> offsets = new ArrayList<>();
    private final List<StateRecord> states = new ArrayList<>();
    private final Map<Long, Integer> epochs = new HashMap<>();
    private int statesRead;

    /** Whether the producers use transaction version 2. */
    boolean bumps = true;

    boolean anchors = true;
    boolean readsStates = true;
    boolean compares = true;
    long nowMs;
    /** The last one that was proven. */
    ProvenCut cut;

    Script() {
        tracker.onOffsets(OFFSETS, 0, null, new TreeMap<>());
        tracker.onFetched("g", Map.of(), Set.of());
    }

    Log log(PartitionName at) {
        return logs.computeIfAbsent(at, any -> new Log());
    }

    void lag(PartitionName at) {
        log(at).limit = log(at).end;
    }

    void catchUp(PartitionName at) {
        log(at).limit = Long.MAX_VALUE;
    }

    void delete(PartitionName at) {
        log(at).unlisted = true;
        topics.onCopying(at.topic(), Copying.GONE);
    }

    static GroupPosition position(long offset) {
        return GroupPosition.consumer(offset, -1, "");
    }

    private void appendOffsets(Piece piece, OffsetRecord record) {
        long offset = log(OFFSETS).end++;
        offsets.add(() -> tracker.onOffsets(
                OFFSETS, offset + 1, piece, new TreeMap<>(record == null ? Map.of() : Map.of(offset, record))));
    }

    /** @param offset -1 for a deletion */
    void commitPlain(String group, PartitionName at, long offset) {
        appendOffsets(null, new OffsetRecord(group, at, offset < 0 ? null : position(offset)));
    }

    void sendOffset(long producer, String group, PartitionName at, long offset) {
        appendOffsets(
                Piece.ofRecords(producer, log(OFFSETS).end, log(OFFSETS).end + 1),
                new OffsetRecord(group, at, position(offset)));
    }

    void send(long producer, PartitionName... partitions) {
        for (PartitionName at : partitions) {
            log(at).pieces.add(Piece.ofRecords(producer, log(at).end, ++log(at).end));
        }
    }

    void state(long producer, Step step, PartitionName... partitions) {
        states.add(new StateRecord(
                "id" + producer,
                step,
                producer,
                epochs.getOrDefault(producer, 0).shortValue(),
                bumps,
                Set.of(partitions)));
    }

    void prepare(long producer, PartitionName... partitions) {
        epochs.merge(producer, bumps ? 1 : 0, Integer::sum);
        state(producer, Step.PREPARE_COMMIT, partitions);
    }

    void mark(long producer, boolean committed, PartitionName... partitions) {
        for (PartitionName at : partitions) {
            Piece marker =
                    Piece.ofMarker(producer, epochs.getOrDefault(producer, 0).shortValue(), log(at).end, committed);
            if (at.equals(OFFSETS)) {
                appendOffsets(marker, null);
            } else {
                log(at).pieces.add(marker);
                log(at).end++;
            }
        }
    }

    void complete(long producer, PartitionName... partitions) {
        mark(producer, true, partitions);
        state(producer, Step.COMPLETE_COMMIT);
    }

    void commit(long producer, PartitionName... partitions) {
        prepare(producer, partitions);
        complete(producer, partitions);
    }

    /** Adds two offsets to each partition. */
    void transact(long producer, PartitionName... partitions) {
        send(producer, partitions);
        commit(producer, partitions);
    }

    /** A transaction of the group "g". */
    void process(long producer, PartitionName input, long offset, PartitionName... outputs) {
        send(producer, outputs);
        sendOffset(producer, "g", input, offset);
        commit(producer, Stream.concat(Stream.of(outputs), Stream.of(OFFSETS)).toArray(PartitionName[]::new));
    }

    /** Returns whether a cut is proven. */
    boolean round() {
        List<PartitionName> tracked = List.copyOf(topics.logs().keySet());
        Map<PartitionName, SourceEnds.End> ends = new HashMap<>();
        tracked.stream()
                .filter(at -> !log(at).unlisted)
                .forEach(at -> ends.put(at, new SourceEnds.End(1, log(at).end)));
        SourceEnds.Bracket bracket = new SourceEnds.Bracket(1, 0, states.size(), states.size(), Long.MAX_VALUE);
        tracker.onEnds(new SourceEnds(++nowMs, ends, anchors ? Map.of(0, bracket) : Map.of()))
                .ifPresent(problems::add);
        if (compares && tracker.needsComparison()) {
            tracker.onComparing();
            tracker.onCompared();
        }
        offsets.forEach(Runnable::run);
        offsets.clear();
        tracked.stream().filter(at -> !at.equals(OFFSETS)).forEach(this::scan);
        for (; readsStates && statesRead < states.size(); statesRead++) {
            tracker.onState(0, statesRead, states.get(statesRead), nowMs).ifPresent(problems::add);
        }
        tracker.advance(readsStates).ifPresent(problems::add);
        Optional<ProvenCut> taken = problems.isEmpty() ? tracker.takeCut(false) : Optional.empty();
        taken.ifPresent(next -> {
            cut = next;
            next.offsets().forEach(row -> rows.put(List.of(row.group(), row.topic()), row));
            rows.values().removeIf(row -> row.offsets().isEmpty() && !row.transactional());
        });
        return taken.isPresent();
    }

    private void scan(PartitionName at) {
        Log log = log(at);
        long end = Math.min(log.end, log.limit);
        List<Piece> pieces = log.pieces.stream()
                .filter(piece -> Math.max(piece.firstOffset(), piece.markerOffset()) < end)
                .toList();
        log.pieces.removeAll(pieces);
        tracker.onScan(
                        at,
                        new LogScan(end, pieces, log.sparse, log.skipped, log.start, log.sourceStart, log.truncations))
                .ifPresent(problems::add);
        log.sparse = false;
        log.skipped = false;
    }

    /** Returns whether the last of a few rounds has proven a cut. */
    boolean settle() {
        round();
        round();
        boolean proven = round();
        assertThat(problems).isEmpty();
        return proven;
    }

    /** The next round must prove a cut that is as recent as its barrier. */
    void assertCurrent() {
        assertThat(round()).isTrue();
        assertThat(cut.atMs()).isEqualTo(nowMs);
        assertThat(tracker.isCurrent()).isTrue();
        assertThat(tracker.obstacle()).isEmpty();
    }

    void assertWaits(StatusCode code, String... names) {
        assertThat(tracker.isCurrent()).isFalse();
        assertThat(tracker.obstacle()).contains(new CutObstacle(code, List.of(names)));
    }

    void assertEnded(StatusCode code) {
        round();
        assertThat(problems).singleElement().matches(problem -> problem.is(code));
    }

    PartitionCut part(PartitionName at) {
        return cut.topics().get(at.topic()).get(at.partition());
    }

    long stable(PartitionName at) {
        return part(at).stableOffset();
    }

    TopicStanding standing(PartitionName at) {
        return cut.standings().getOrDefault(at.topic(), TopicStanding.PLAIN);
    }

    Place place(PartitionName at) {
        return standing(at).place();
    }

    void assertTorn(PartitionName at) {
        assertThat(standing(at)).isEqualTo(new TopicStanding(Place.OUTSIDE, true));
        assertThat(cut.topics()).doesNotContainKey(at.topic());
    }

    /** -1 if the cut has none. */
    long offset(String group, PartitionName at) {
        return Optional.ofNullable(rows.get(List.of(group, at.topic())))
                .map(row -> row.offsets().get(at.partition()))
                .map(GroupPosition::offset)
                .orElse(-1L);
    }
}
