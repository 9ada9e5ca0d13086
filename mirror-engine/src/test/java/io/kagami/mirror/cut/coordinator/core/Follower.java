package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.LogScan;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.core.cut.PieceScan;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.cut.coordinator.core.Source.Entry;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import io.kagami.protocol.status.Notice;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/** Feeds one tracker in the order of a session, while the source goes on between any two requests. */
final class Follower {
    private static final int BROKERS = 2;

    private interface Receiver {
        void accept(String group, Map<PartitionName, GroupPosition> committed, Set<PartitionName> pending);
    }

    final CutTracker tracker;

    private final Source source;
    private final Random random;
    private final int requestSteps;
    private final Map<PartitionName, Long> piecesFrom = new HashMap<>();
    /** By topic, the number of partitions that the tracker has. */
    private final Map<String, Integer> joined = new TreeMap<>();
    /** The end of a retention gap that the log's next scan finds. */
    private final Map<PartitionName, Integer> gaps = new HashMap<>();
    /** By log, the producers with an open piece. */
    private final Map<PartitionName, Set<Long>> open = new HashMap<>();

    private final Set<String> unprepared = new TreeSet<>();
    private final Set<PartitionName> openAtStart = new HashSet<>();
    private final int[] statePositions;
    private final List<Notice> problems = new ArrayList<>();

    /**
     * @param requestSteps the most that the source does during one request, which is also the width of an anchor
     * @param later the topics that join later
     * @param stored null without a predecessor
     * @param rows all offsets of that cut
     */
    Follower(
            Source source,
            Random random,
            int requestSteps,
            Set<String> later,
            ProvenCut stored,
            Collection<GroupOffsets> rows) {
        this.source = source;
        this.random = random;
        this.requestSteps = requestSteps;
        List<PartitionName> founding = source.logs.keySet().stream()
                .filter(at -> !later.contains(at.topic()))
                .toList();
        this.tracker = new CutTracker(founding, later::contains, group -> true);
        for (PartitionName at : founding) {
            joined.put(at.topic(), Source.PARTITIONS);
            piecesFrom.put(at, source.lastStable(at));
            if (source.lastStable(at) < source.logs.get(at).size()) {
                openAtStart.add(at);
            }
            source.run(random.nextInt(2));
            if (isOffsetsLog(at)) {
                tracker.onOffsets(at, piecesFrom.get(at), null, new TreeMap<>());
            }
        }
        request();
        statePositions = stateEnds();
        proposeBookmark();
        if (stored != null) {
            succeed(stored, rows);
        }
        for (int stage = 0; stage < Source.STAGES; stage++) {
            request();
            fetch(stage, tracker::onFetched);
        }
    }

    private void proposeBookmark() {
        tracker.proposeBookmark(
                Uuid.ZERO_UUID,
                new Bookmark.Positions(
                        Uuid.ZERO_UUID,
                        IntStream.of(statePositions).asLongStream().boxed().toList()));
    }

    private void succeed(ProvenCut stored, Collection<GroupOffsets> rows) {
        BookmarkReplay replay = new BookmarkReplay(
                source.logs.keySet().stream()
                        .filter(at -> at.partition()
                                < stored.topics()
                                        .getOrDefault(at.topic(), List.of())
                                        .size())
                        .collect(Collectors.toSet()),
                rows);
        for (int partition = 0; partition < Source.PARTITIONS; partition++) {
            PartitionName at = new PartitionName(InternalRecords.OFFSETS_TOPIC, partition);
            request();
            source.logs.get(at).stream()
                    .skip(stored.bookmark().offsets().byPartition().get(partition))
                    .forEach(entry -> decode(entry, (piece, records) -> replay.replay(at, piece, records)));
            request();
            source.states.get(partition).stream()
                    .skip(stored.bookmark().states().byPartition().get(partition))
                    .forEach(replay::replay);
        }
        tracker.onReplayed(replay);
    }

    /** Whether a transaction that was open in the log at the start still is. */
    boolean isStillOpen(PartitionName at) {
        return openAtStart.contains(at) && source.lastStable(at) == piecesFrom.get(at);
    }

    static boolean isOffsetsLog(PartitionName at) {
        return at.topic().equals(InternalRecords.OFFSETS_TOPIC);
    }

    boolean has(PartitionName at) {
        return at.partition() < joined.getOrDefault(at.topic(), 0);
    }

    /** Adds the next partition of a new topic. */
    void discover(String topic) {
        int partitions = joined.merge(topic, 1, Integer::sum);
        piecesFrom.put(new PartitionName(topic, partitions - 1), 0L);
        if (partitions == 1) {
            tracker.topics().addNew(topic, 1);
        }
        tracker.topics().grow(topic, partitions);
    }

    /** As after a stop and a start. */
    void rejoin(String topic) {
        tracker.topics().remove(topic);
        tracker.topics().addOutside(topic, Source.PARTITIONS);
        joined.put(topic, Source.PARTITIONS);
    }

    /** Returns false if the gap would precede the pieces. */
    boolean purge(PartitionName at, int toOffset) {
        return tracker.scannedOffset(at) >= piecesFrom.get(at) && gaps.putIfAbsent(at, toOffset) == null;
    }

    private void enter() {
        TrackedTopics topics = tracker.topics();
        for (String topic : List.copyOf(unprepared)) {
            if (random.nextInt(3) > 0 && unprepared.remove(topic)) {
                IntStream.range(0, Source.STAGES)
                        .filter(stage -> Source.data(stage, 0).topic().equals(topic))
                        .forEach(stage -> fetch(stage, topics::onFetched));
                topics.onPrepared(topic);
            }
        }
        joined.forEach((topic, partitions) -> {
            if (!topic.equals(InternalRecords.OFFSETS_TOPIC)
                    && partitions == Source.PARTITIONS
                    && topics.canEnter(topic)) {
                source.logs.keySet().stream()
                        .filter(at -> at.topic().equals(topic))
                        .forEach(at -> {
                            piecesFrom.put(at, source.lastStable(at));
                            open.remove(at);
                            request();
                        });
                topics.enter(topic);
                unprepared.add(topic);
            }
        });
    }

    private void request() {
        source.run(random.nextInt(requestSteps + 1));
    }

    private int[] stateEnds() {
        return source.states.stream().mapToInt(List::size).toArray();
    }

    private void fetch(int stage, Receiver receiver) {
        String topic = Source.data(stage, 0).topic();
        Set<PartitionName> pending =
                source.pending.stream().filter(at -> at.topic().equals(topic)).collect(Collectors.toSet());
        Map<PartitionName, GroupPosition> committed = new HashMap<>(source.committed);
        committed.keySet().removeIf(at -> !at.topic().equals(topic) || pending.contains(at));
        receiver.accept(Source.group(stage), committed, pending);
    }

    /**
     * Returns why the tracker cannot continue, if it cannot.
     *
     * @param copy moves {@code copied} along
     * @param failurePercent how often a read of the source ends early
     */
    Optional<Notice> round(long nowMs, Runnable copy, Map<PartitionName, Integer> copied, int failurePercent) {
        proposeBookmark();
        if (random.nextInt(100) >= failurePercent) {
            enter();
            tracker.onEnds(readEnds(nowMs)).ifPresent(problems::add);
            tracker.onComparing();
            tracker.onCompared();
        }
        request();
        copy.run();
        source.logs.forEach((at, log) -> {
            if (isOffsetsLog(at)) {
                readOffsets(at, upTo((int) tracker.scannedOffset(at), log.size(), failurePercent));
            } else if (has(at)) {
                scan(at, copied.get(at));
            }
        });
        request();
        boolean known = true;
        for (int partition = 0; partition < statePositions.length; partition++) {
            int end = source.states.get(partition).size();
            int to = upTo(statePositions[partition], end, failurePercent);
            known &= to == end;
            while (statePositions[partition] < to) {
                int offset = statePositions[partition]++;
                tracker.onState(partition, offset, source.states.get(partition).get(offset), nowMs)
                        .ifPresent(problems::add);
            }
        }
        if (problems.isEmpty()) {
            tracker.advance(known).ifPresent(problems::add);
        }
        for (int stage = 0; stage < Source.STAGES; stage++) {
            if (tracker.unfetchedGroups().contains(Source.group(stage))) {
                request();
                fetch(stage, tracker::onRefetched);
            }
        }
        return problems.stream().findFirst();
    }

    private int upTo(int from, int end, int failurePercent) {
        return random.nextInt(100) < failurePercent ? random.nextInt(from, end + 1) : end;
    }

    /** Broker N leads partition N of every topic. */
    private SourceEnds readEnds(long nowMs) {
        Map<PartitionName, SourceEnds.End> ends = new HashMap<>();
        int[] before = stateEnds();
        int[] justBefore = new int[BROKERS];
        int[] justAfter = new int[BROKERS];
        for (int broker = 0; broker < BROKERS; broker++) {
            request();
            justBefore[broker] = stateEnds()[broker];
            for (PartitionName at : source.logs.keySet()) {
                source.run(random.nextInt(100) < requestSteps ? 1 : 0);
                if (at.partition() == broker) {
                    ends.put(at, new SourceEnds.End(broker, source.logs.get(at).size()));
                }
            }
            justAfter[broker] = stateEnds()[broker];
        }
        request();
        Map<Integer, SourceEnds.Bracket> brackets = new HashMap<>();
        for (int i = 0; i < BROKERS && tracker.counts(); i++) {
            brackets.put(i, new SourceEnds.Bracket(i, before[i], justBefore[i], justAfter[i], stateEnds()[i]));
        }
        return new SourceEnds(nowMs, ends, brackets);
    }

    private void readOffsets(PartitionName at, int toOffset) {
        for (Entry entry : source.logs.get(at).subList((int) tracker.scannedOffset(at), toOffset)) {
            decode(entry, (piece, records) -> tracker.onOffsets(at, entry.header.offset() + 1, piece, records));
        }
    }

    private static void decode(Entry entry, BiConsumer<Piece, SortedMap<Long, OffsetRecord>> receiver) {
        entry.header.sendTo((header, position, control) -> {
            receiver.accept(
                    PieceScan.pieceOf(header, position, control).orElseThrow(),
                    new TreeMap<>(entry.commit == null ? Map.of() : Map.of(entry.header.offset(), entry.commit)));
            return true;
        });
    }

    private void scan(PartitionName at, int toOffset) {
        long scanned = tracker.scannedOffset(at);
        int from = (int) (scanned < 0 ? Math.min(piecesFrom.getOrDefault(at, 0L), toOffset) : scanned);
        List<Piece> pieces = new ArrayList<>();
        Set<Long> producers = open.computeIfAbsent(at, any -> new TreeSet<>());
        boolean padded = gaps.containsKey(at);
        if (padded) {
            producers.forEach(id -> pieces.add(Piece.ofMarker(id, (short) 0, scanned, false)));
            from = gaps.remove(at);
        }
        PieceScan scan = new PieceScan(from, piecesFrom.getOrDefault(at, 0L), Integer.MAX_VALUE);
        source.logs.get(at).subList(from, toOffset).stream()
                .filter(entry -> !entry.compacted)
                .forEach(entry -> entry.header.sendTo(scan));
        boolean sparse = scan.isSparse() || scan.endOffset() < toOffset;
        pieces.addAll(scan.pieces());
        for (Piece piece : pieces) {
            producers.add(piece.producerId());
            producers.removeIf(id -> id == piece.producerId() && piece.hasMarker());
        }
        tracker.onScan(at, new LogScan(toOffset, pieces, sparse, padded, 0, 0, Cuts.NONE))
                .ifPresent(problems::add);
    }
}
