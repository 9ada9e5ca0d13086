package io.kagami.mirror.coordinator.cut.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.coordinator.cut.core.Source.Entry;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.Header.Kind;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.cut.TailScan;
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
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Fails over to every cut of generated histories, and judges the result only by the values that a read_committed consumer finds. */
class CutHistoriesTest {
    private static final int SEEDS = Integer.getInteger("kagami.cut.seeds", 30);
    private static final int ROUNDS = 40;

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

        private Follower follower;
        private int failurePercent;
        private boolean compacts;
        private int round;
        private int cuts;
        private ProvenCut last;
        private boolean continued;

        Run(long seed, int version2Percent, int requestSteps) {
            this.seed = seed;
            this.random = new Random(new Random(seed).nextLong());
            this.source = new Source(random, version2Percent);
            this.requestSteps = requestSteps;
            source.logs.keySet().stream()
                    .filter(at -> !Follower.isOffsetsLog(at))
                    .forEach(at -> copied.put(at, 0));
            source.run(random.nextInt(600));
            restart();
        }

        void restart() {
            follower = new Follower(source, random, requestSteps);
            continued = false;
        }

        private void copy() {
            copied.replaceAll((at, from) -> {
                int end = source.logs.get(at).size();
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
                }
                cut.offsets().forEach(group -> {
                    offsets.keySet().removeIf(at -> at.topic().equals(group.topic()));
                    group.offsets()
                            .forEach((partition, value) ->
                                    offsets.put(new PartitionName(group.topic(), partition), value.offset()));
                });
                continued = true;
                last = cut;
                cuts++;
            });
            if (last != null) {
                judge();
            }
        }

        /** By offset, the values that are visible after a failover of what has been copied by now. */
        private NavigableMap<Long, Long> failOver(PartitionName at) {
            PartitionCut cut = last.topics().get(at.topic()).get(at.partition());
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
            copied.keySet().forEach(at -> logs.put(at, failOver(at)));
            for (int stage = 0; stage < Source.STAGES; stage++) {
                List<Long> consumed = new ArrayList<>();
                List<Long> produced = new ArrayList<>();
                for (int partition = 0; partition < Source.PARTITIONS; partition++) {
                    PartitionName input = Source.data(stage, partition);
                    Map<Long, Long> taken = logs.get(input).headMap(offsets.getOrDefault(input, 0L));
                    consumed.addAll(taken.values());
                    produced.addAll(logs.get(Source.data(stage + 1, partition)).values());
                    NavigableMap<Long, Long> counts = logs.get(Source.changelog(stage, partition));
                    assertThat(counts.isEmpty() ? 0 : counts.lastEntry().getValue())
                            .as("seed %d, round %d: the state for %s", seed, round, input)
                            .isEqualTo(taken.size());
                }
                assertThat(produced.stream().sorted().toList())
                        .as("seed %d, round %d: the output of stage %d", seed, round, stage)
                        .isEqualTo(consumed.stream().sorted().toList());
            }
        }

        /** Once the source is idle and the mirror has caught up, the cut has everything. */
        void finish() {
            source.drain();
            lags.clear();
            compacts = false;
            for (int i = 0; i < 6; i++) {
                round();
                failurePercent = 0;
            }
            assertThat(last).as("seed %d", seed).isNotNull();
            assertThat(last.atMs()).as("seed %d", seed).isEqualTo(round);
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
            run.finish();
        }
        assertThat(cuts).isGreaterThan(SEEDS * ROUNDS / 4);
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
