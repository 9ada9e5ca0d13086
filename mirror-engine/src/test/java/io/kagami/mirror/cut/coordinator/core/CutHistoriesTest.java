package io.kagami.mirror.cut.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.cut.coordinator.core.Source.Entry;
import io.kagami.mirror.cut.core.Header.Kind;
import io.kagami.mirror.cut.core.TailScan;
import io.kagami.mirror.cut.core.TopicStanding;
import io.kagami.mirror.cut.core.TopicStanding.Place;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Fails over to every cut of generated histories, and judges the result only by the values that a read_committed consumer finds. */
@Tag("sampled")
class CutHistoriesTest {
    private static final int SEEDS = Integer.getInteger("kagami.cut.seeds", Boolean.getBoolean("test.full") ? 30 : 8);
    private static final int ROUNDS = 40;

    /** The topics of the last stage. */
    private static final Set<String> NEW_TOPICS = Set.of(
            Source.data(Source.STAGES, 0).topic(),
            Source.changelog(Source.STAGES - 1, 0).topic());

    private record Gap(PartitionName at, int startOffset, int endOffset) {}

    private static final class Run {
        private final long seed;
        private final Random random;
        private final Source source;
        private final int requestSteps;
        private final Map<PartitionName, Integer> copied = new LinkedHashMap<>();
        /** In percent, how often a log copies nothing in a round. A log without an entry copies everything. */
        private final Map<PartitionName, Integer> lags = new HashMap<>();
        /** By input partition, as the stored rows would have them. */
        private final Map<PartitionName, Long> offsets = new HashMap<>();
        /** The same, by topic. */
        private final Map<String, GroupOffsets> rows = new HashMap<>();

        private final Set<String> halted = new TreeSet<>();
        private final List<Gap> gaps = new ArrayList<>();

        private Follower follower;
        /** Whether a new tracker uses the last cut. */
        private boolean succeeds;

        private boolean purges;
        /** How often a topic has come into the cut from outside. */
        private int entries;

        private int failurePercent;
        private boolean compacts;
        private int round;
        private int cuts;
        private ProvenCut last;
        private boolean continued;

        Run(long seed, int version2Percent, int requestSteps) {
            this(seed, version2Percent, requestSteps, Source.STAGES);
        }

        Run(long seed, int version2Percent, int requestSteps, int stages) {
            this.seed = seed;
            this.random = new Random(new Random(seed).nextLong());
            this.source = new Source(random, version2Percent);
            this.requestSteps = requestSteps;
            source.logs.keySet().stream()
                    .filter(at -> !Follower.isOffsetsLog(at))
                    .forEach(at -> copied.put(at, 0));
            source.stages = stages;
            source.run(random.nextInt(600));
            restart();
        }

        void restart() {
            follower = new Follower(
                    source,
                    random,
                    requestSteps,
                    source.stages < Source.STAGES ? NEW_TOPICS : Set.of(),
                    succeeds ? last : null,
                    rows.values());
            continued = false;
            halted.clear();
        }

        void discover(int percent) {
            copied.keySet().stream()
                    .filter(at -> source.stages == Source.STAGES && !follower.has(at) && random.nextInt(100) < percent)
                    .forEach(at -> follower.discover(at.topic()));
        }

        void resume() {
            halted.forEach(topic -> follower.tracker.topics().onCopying(topic, Copying.ACTIVE));
            halted.clear();
        }

        void changeATopic() {
            List<String> topics = copied.keySet().stream()
                    .filter(follower::has)
                    .map(PartitionName::topic)
                    .toList();
            String topic = topics.get(random.nextInt(topics.size()));
            Copying copying = List.of(Copying.values()).get(random.nextInt(Copying.values().length));
            if (copying == Copying.ACTIVE) {
                follower.rejoin(topic);
            } else {
                follower.tracker.topics().onCopying(topic, copying);
                halted.add(topic);
            }
        }

        private void copy() {
            copied.replaceAll((at, from) -> {
                int end = source.logs.get(at).size();
                if (halted.contains(at.topic()) || !follower.has(at)) {
                    return from;
                }
                int consumed = source.committed.containsKey(at)
                        ? (int) source.committed.get(at).offset()
                        : 0;
                if (purges && consumed > from && random.nextInt(8) == 0 && follower.purge(at, consumed)) {
                    gaps.add(new Gap(at, from, consumed));
                    return random.nextInt(consumed, end + 1);
                }
                if (compacts && at.topic().startsWith("changelog") && random.nextInt(30) == 0) {
                    source.compact(at, from);
                }
                if (!lags.containsKey(at)) {
                    return end;
                }
                return random.nextInt(100) < lags.get(at) ? from : random.nextInt(from, end + 1);
            });
        }

        void round() {
            source.run(60);
            Optional<Notice> problem = follower.round(++round, this::copy, copied, failurePercent);
            if (problem.isPresent()) {
                // A marker can be matched with a PrepareCommit whose withdrawal has not been read yet.
                assertThat(problem.get().is(StatusCode.CUT_MISMATCH) && failurePercent > 0)
                        .as("seed %d: %s", seed, problem.get())
                        .isTrue();
                restart();
                return;
            }
            follower.tracker.takeCut(!continued).ifPresent(cut -> {
                if (!continued) {
                    offsets.clear();
                    rows.clear();
                }
                cut.offsets().forEach(group -> {
                    rows.put(group.topic(), group);
                    offsets.keySet().removeIf(at -> at.topic().equals(group.topic()));
                    group.offsets()
                            .forEach((partition, value) ->
                                    offsets.put(new PartitionName(group.topic(), partition), value.offset()));
                });
                continued = true;
                entries += last == null
                        ? 0
                        : (int) cut.topics().keySet().stream()
                                .filter(topic -> !isInside(new PartitionName(topic, 0)))
                                .count();
                last = cut;
                cuts++;
            });
            if (last != null) {
                judge();
            }
        }

        private boolean isInside(PartitionName at) {
            return last.standings()
                            .getOrDefault(at.topic(), TopicStanding.PLAIN)
                            .place()
                    != Place.OUTSIDE;
        }

        /** By offset, the values that are visible after a failover of what has been copied by now. The records of a gap count as copied. */
        private NavigableMap<Long, Long> failOver(PartitionName at) {
            List<PartitionCut> known = last.topics().getOrDefault(at.topic(), List.of());
            PartitionCut cut = at.partition() < known.size() ? known.get(at.partition()) : PartitionCut.EMPTY;
            assertThat(gaps)
                    .as("seed %d: the gaps in the cut that their group has not passed", seed)
                    .noneMatch(gap -> gap.at().equals(at)
                            && cut.endOffset() > gap.startOffset()
                            && offsets.getOrDefault(at, 0L) < gap.endOffset());
            List<Entry> log = source.logs.get(at).subList(0, copied.get(at)).stream()
                    .filter(entry -> !entry.compacted)
                    .toList();
            TailScan tail = new TailScan(cut);
            log.stream()
                    .filter(entry -> entry.header.offset() >= cut.endOffset())
                    .forEach(entry -> entry.header.sendTo(tail));
            long truncation = tail.plan(0, copied.get(at)).truncationOffset();
            long end = truncation < 0 ? copied.get(at) : truncation;
            assertThat(offsets.getOrDefault(at, 0L))
                    .as("seed %d: the offset in %s", seed, at)
                    .isLessThanOrEqualTo(end);

            List<Entry> visible = new ArrayList<>();
            Map<Long, List<Entry>> open = new HashMap<>();
            for (Entry entry :
                    log.stream().takeWhile(each -> each.header.offset() < end).toList()) {
                List<Entry> piece = open.computeIfAbsent(entry.header.producerId(), id -> new ArrayList<>());
                Kind kind = entry.header.kind();
                if (kind == Kind.DATA || kind == Kind.PLAIN) {
                    (kind == Kind.DATA ? piece : visible).add(entry);
                } else {
                    visible.addAll(kind == Kind.COMMIT ? piece : List.of());
                    piece.clear();
                }
            }
            cut.committed().stream()
                    .map(open::get)
                    .filter(piece -> !piece.isEmpty() && piece.get(0).header.offset() < cut.endOffset())
                    .forEach(visible::addAll);
            NavigableMap<Long, Long> values = new TreeMap<>();
            visible.forEach(entry -> values.put(entry.header.offset(), entry.value));
            assertThat(List.copyOf(values.headMap(cut.stableOffset()).keySet()))
                    .as("seed %d: the records below the stable offset of %s", seed, at)
                    .isEqualTo(log.stream()
                            .filter(entry -> entry.visible && entry.header.offset() < cut.stableOffset())
                            .map(entry -> entry.header.offset())
                            .toList());
            return values;
        }

        private void judge() {
            Map<PartitionName, NavigableMap<Long, Long>> logs = new HashMap<>();
            copied.keySet().forEach(at -> logs.put(at, isInside(at) ? failOver(at) : new TreeMap<>()));
            for (int stage = 0; stage < Source.STAGES; stage++) {
                List<Long> consumed = new ArrayList<>();
                List<Long> produced = new ArrayList<>();
                boolean hasInput = isInside(Source.data(stage, 0));
                boolean hasState = isInside(Source.changelog(stage, 0));
                boolean hasOutput = isInside(Source.data(stage + 1, 0));
                long total = 0;
                for (int partition = 0; partition < Source.PARTITIONS; partition++) {
                    PartitionName input = Source.data(stage, partition);
                    Map<Long, Long> taken = logs.get(input).headMap(offsets.getOrDefault(input, 0L));
                    consumed.addAll(taken.values());
                    produced.addAll(logs.get(Source.data(stage + 1, partition)).values());
                    NavigableMap<Long, Long> counts = logs.get(Source.changelog(stage, partition));
                    long count = counts.isEmpty() ? 0 : counts.lastEntry().getValue();
                    total += count;
                    if (hasInput && hasState) {
                        assertThat(count)
                                .as("seed %d, round %d: the state for %s", seed, round, input)
                                .isEqualTo(taken.size());
                    }
                }
                if (hasOutput && hasInput) {
                    assertThat(produced.stream().sorted().toList())
                            .as("seed %d, round %d: the output of stage %d", seed, round, stage)
                            .isEqualTo(consumed.stream().sorted().toList());
                } else if (hasOutput && hasState) {
                    assertThat(produced)
                            .as("seed %d, round %d: stage %d", seed, round, stage)
                            .hasSize((int) total);
                }
            }
        }

        /** Once the source is idle and the mirror has caught up, the cut has everything. */
        void finish(int rounds) {
            source.drain();
            lags.clear();
            compacts = false;
            purges = false;
            for (int i = 0; i < rounds; i++) {
                round();
                failurePercent = 0;
            }
            assertThat(last).as("seed %d", seed).isNotNull();
            assertThat(last.atMs()).as("seed %d", seed).isEqualTo(round);
            assertThat(last.standings().values())
                    .as("seed %d", seed)
                    .allMatch(standing -> standing.place() == Place.CURRENT);
            copied.forEach((at, end) -> assertThat(
                            last.topics().get(at.topic()).get(at.partition()).stableOffset())
                    .as("seed %d: %s", seed, at)
                    .isEqualTo((long) end));
            assertThat(follower.tracker.size()).as("seed %d", seed).isLessThan(20);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 50, 0})
    void everyCutIsExact(int version2Percent) {
        int cuts = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            Run run = new Run(seed, version2Percent, new int[] {0, 2, 10, 60}[seed % 4]);
            run.failurePercent = seed % 3 == 0 ? 20 : 0;
            run.compacts = seed % 5 == 0;
            for (int i = 0; i < ROUNDS; i++) {
                if (i % 10 == 0) {
                    run.lags.clear();
                    run.copied.keySet().stream()
                            .filter(at -> run.random.nextInt(3) == 0)
                            .forEach(at -> run.lags.put(at, run.random.nextInt(80)));
                }
                if (run.random.nextInt(20) == 0) {
                    run.restart();
                }
                run.round();
            }
            cuts += run.cuts;
            run.finish(6);
        }
        assertThat(cuts).isGreaterThan(SEEDS * ROUNDS / 4);
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 50, 0})
    void everyCutIsExactWhileTopicsJoinAndLeave(int version2Percent) {
        int cuts = 0;
        int entries = 0;
        int gaps = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            Run run = new Run(seed, version2Percent, new int[] {0, 2, 10, 30}[seed % 4], Source.STAGES - 1);
            run.failurePercent = seed % 7 == 0 ? 20 : 0;
            run.compacts = seed % 5 == 0;
            run.purges = seed % 3 == 0;
            run.copied.keySet().stream()
                    .filter(at -> run.random.nextInt(5) == 0)
                    .forEach(at -> run.lags.put(at, run.random.nextInt(30)));
            int created = run.random.nextInt(ROUNDS / 2);
            for (int i = 0; i < ROUNDS; i++) {
                run.source.stages = i < created ? Source.STAGES - 1 : Source.STAGES;
                run.discover(40);
                if (run.random.nextInt(8) == 0) {
                    run.changeATopic();
                } else if (run.random.nextInt(4) == 0) {
                    run.resume();
                }
                run.round();
            }
            cuts += run.cuts;
            entries += run.entries;
            gaps += run.gaps.size();
            run.discover(100);
            run.resume();
            run.finish(20);
        }
        assertThat(cuts).isGreaterThan(SEEDS * ROUNDS / 2);
        assertThat(entries).isGreaterThan(SEEDS / 2);
        assertThat(gaps).isGreaterThanOrEqualTo(SEEDS / 2);
    }

    /** A suspended producer has a long transaction, or a commit of which only some markers are written. */
    @ParameterizedTest
    @ValueSource(ints = {100, 50, 0})
    void aSuccessorsCutsAreExactWhileTransactionsStayOpen(int version2Percent) {
        int pastRecords = 0;
        int pastOffsets = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            Run run = new Run(seed, version2Percent, new int[] {0, 2, 10, 30}[seed % 4]);
            run.succeeds = true;
            run.failurePercent = seed % 7 == 0 ? 20 : 0;
            run.compacts = seed % 5 == 0;
            for (int i = 1; i <= 2 * ROUNDS; i++) {
                if (i % 8 == 0) {
                    run.lags.clear();
                    run.copied.keySet().stream()
                            .filter(at -> run.random.nextInt(8) == 0)
                            .forEach(at -> run.lags.put(at, run.random.nextInt(60)));
                    run.source.suspendAProducer();
                }
                if (run.random.nextInt(i % 8 < 2 ? 2 : 20) == 0) {
                    run.source.run(run.random.nextInt(200));
                    run.restart();
                } else if (seed % 3 == 0 && run.random.nextInt(12) == 0) {
                    run.changeATopic();
                }
                run.round();
                List<PartitionName> passed = run.source.logs.keySet().stream()
                        .filter(at -> run.continued && run.isInside(at) && run.follower.isStillOpen(at))
                        .toList();
                pastRecords += passed.isEmpty() ? 0 : 1;
                pastOffsets += passed.stream().anyMatch(Follower::isOffsetsLog) ? 1 : 0;
            }
            run.resume();
            run.finish(20);
        }
        assertThat(pastRecords).isGreaterThan(SEEDS);
        assertThat(pastOffsets).isGreaterThan(SEEDS / 10);
    }

    /** Some markers are several rounds late, and hold back what follows them. */
    @ParameterizedTest
    @CsvSource({"100, 5", "0, 19"})
    void theCutStaysRecentWhileNothingLags(int version2Percent, int roundsMax) {
        List<Long> ages = new ArrayList<>();
        for (int seed = 0; seed < 15; seed++) {
            Run run = new Run(seed, version2Percent, 20);
            for (int i = 0; i < ROUNDS; i++) {
                run.round();
                ages.add(run.round - (run.last == null ? 0 : run.last.atMs()));
            }
        }
        ages.sort(null);
        assertThat(ages.get(ages.size() / 2)).isLessThanOrEqualTo(1);
        assertThat(ages.get(ages.size() - 1)).isLessThanOrEqualTo(roundsMax);
    }
}
