package io.kagami.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.copy.align.core.EpochSearch;
import io.kagami.mirror.core.KnownCommon.Memory;
import io.kagami.mirror.core.OffsetRules.EpochAnswer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KnownCommonTest {
    /** A position is {@code offset@time}, cuts are several of them. */
    private static Memory memory(String stopped, String cuts) {
        Cuts all = Cuts.NONE;
        for (String cut : cuts == null ? new String[0] : cuts.split(" ")) {
            all = all.with(number(cut, 0), number(cut, 1));
        }
        return new Memory(
                Optional.ofNullable(stopped)
                        .map(at -> new LastPosition(number(at, 1), "m", 4, number(at, 0), number(at, 1))),
                all);
    }

    private static long number(String pair, int which) {
        return Long.parseLong(pair.split("@")[which]);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            neither ever mirrored from the other            |         |                 |         |               |
            the same direction as before                    | 100@10  |                 |         |               | 100
            the other direction                             |         |                 | 100@10  |               | 100
            back again, and from there once more            | 200@20  |                 | 100@10  |               | 200
            there, back, and there again                    | 100@10  |                 | 200@20  |               | 200
            a third change: the older one is not the bound  | 200@20  | 100@15          | 100@10  |               | 200
            copied anew from the start and stopped early    | 5@20    | 0@15            | 100@10  |               | 5
            the same, seen from the other side              | 100@10  |                 | 5@20    | 0@15          | 5
            cut for a third cluster since                   |         | 70@15           | 100@10  |               | 70
            the source was cut for a third cluster since    | 100@10  |                 |         | 70@15         | 70
            cut before, and equal again at the stop         |         | 70@5            | 100@10  |               | 100
            of several cuts the deepest since then counts   | 100@10  |                 |         | 20@5 60@12 80@15 | 60
            what an own cut left of it is less than theirs  | 50@10   | 50@30           | 90@20   | 80@15         | 50
            """)
    void theTable(String what, String here, String cutsHere, String there, String cutsThere, Long common) {
        Optional<LastPosition> found = KnownCommon.of(memory(here, cutsHere), memory(there, cutsThere));
        assertThat(found.map(LastPosition::endOffset)).isEqualTo(Optional.ofNullable(common));
    }

    @Test
    void manyCutsAreKeptInFewWordsThatNeverClaimMore() {
        Cuts cuts = Cuts.NONE;
        for (int i = 0; i < 100; i++) {
            cuts = cuts.with(10L * i, i);
        }
        assertThat(cuts.all()).hasSize(Cuts.MAX);
        assertThat(cuts.untouchedSince(0)).isZero();
        for (int i = 0; i < 100; i++) {
            assertThat(cuts.untouchedSince(i)).isLessThanOrEqualTo(10L * i);
        }
        assertThat(cuts.untouchedSince(99)).isEqualTo(990);
        assertThat(cuts.untouchedSince(100)).isEqualTo(Long.MAX_VALUE);
        assertThat(cuts.with(3, 1).all()).as("a clock that was set back").endsWith(new Cuts.Cut(3, 99));
    }

    /** A cluster with the one partition. */
    private static final class Cluster {
        /** Epoch and a number that no other record has. */
        final List<long[]> log = new ArrayList<>();

        final Map<Cluster, LastPosition> stopped = new HashMap<>();
        /** What is really known to be common: who sees all clusters at once needs neither positions nor clocks. */
        final Map<Cluster, Long> known = new HashMap<>();

        Cuts cuts = Cuts.NONE;
        int leaderEpoch;

        int last() {
            return log.isEmpty() ? -1 : (int) log.get(log.size() - 1)[0];
        }

        Memory memory(Cluster of) {
            return new Memory(Optional.ofNullable(stopped.get(of)), cuts);
        }

        void cut(long end, long nowMs, List<Cluster> all) {
            cuts = cuts.with(end, nowMs);
            stopped.replaceAll((of, at) -> at.lowered(end));
            log.subList((int) end, log.size()).clear();
            for (Cluster other : all) {
                known.computeIfPresent(other, (of, at) -> Math.min(at, end));
                other.known.computeIfPresent(this, (of, at) -> Math.min(at, end));
            }
        }

        Optional<EpochAnswer> floor(int epoch) {
            long end = 0;
            int found = -1;
            for (int at = 0; at < log.size(); at++) {
                if (log.get(at)[0] <= epoch) {
                    found = (int) log.get(at)[0];
                    end = at + 1L;
                }
            }
            return found < 0 ? Optional.empty() : Optional.of(new EpochAnswer(found, end));
        }

        EpochAnswer leaderAnswers(int epoch) {
            if (epoch >= leaderEpoch) {
                return epoch == leaderEpoch ? new EpochAnswer(epoch, log.size()) : new EpochAnswer(-1, -1);
            }
            return floor(epoch).orElse(new EpochAnswer(epoch, 0));
        }
    }

    private static long cut(Cluster here, Cluster source, long bound) {
        EpochSearch.Local local = new EpochSearch.Local(0, here.log.size(), here.last(), here::floor);
        EpochSearch.Step step = EpochSearch.begin(local, bound);
        while (step instanceof EpochSearch.Step.Lookup ask) {
            step = EpochSearch.next(local, ask, source.leaderAnswers(ask.epoch()));
        }
        return ((EpochSearch.Step.Common) step).offset();
    }

    /**
     * Clusters that mirror from each other in any order, are written to in between in epochs that may be the same, are stopped when half is copied,
     * and at times copy all anew.
     */
    @Property(tries = 2000, seed = "1")
    void overManyChangesOfDirectionNoMoreAndNoLessIsCutThanWhatDiffers(@ForAll long seed) {
        Random random = new Random(seed);
        List<Cluster> all = new ArrayList<>();
        for (int i = 2 + random.nextInt(2); i > 0; i--) {
            all.add(new Cluster());
        }
        long nowMs = 0;
        long id = 0;
        for (int run = 0; run < 12; run++) {
            for (Cluster each : all) {
                each.leaderEpoch += random.nextInt(2);
                for (int n = random.nextInt(4); n > 0; n--) {
                    each.log.add(new long[] {each.leaderEpoch, id++});
                }
            }
            Cluster here = all.get(random.nextInt(all.size()));
            Cluster source = all.get(random.nextInt(all.size()));
            if (here == source) {
                continue;
            }
            Optional<LastPosition> bound = KnownCommon.of(here.memory(source), source.memory(here));
            assertThat(bound.map(LastPosition::endOffset)).isEqualTo(Optional.ofNullable(here.known.get(source)));
            boolean anew = bound.isEmpty() || random.nextInt(8) == 0;
            long cut = anew ? 0 : cut(here, source, bound.get().endOffset());
            assertThat(cut).isEqualTo(anew ? 0 : bound.get().endOffset());
            for (int at = 0; at < cut; at++) {
                assertThat(here.log.get(at)[1]).isEqualTo(source.log.get(at)[1]);
            }
            nowMs++;
            if (cut < here.log.size()) {
                here.cut(cut, nowMs, all);
            }
            int copied = random.nextInt(source.log.size() - here.log.size() + 1);
            here.log.addAll(List.copyOf(source.log.subList(here.log.size(), here.log.size() + copied)));
            nowMs++;
            long end = here.log.size();
            here.stopped.put(source, new LastPosition(nowMs, "m", here.last(), end, nowMs));
            here.known.put(source, end);
            source.known.put(here, end);
            here.leaderEpoch = Math.max(here.leaderEpoch, here.last()) + 1;
            here.log.add(new long[] {here.leaderEpoch, id++}); // what the stop itself writes
        }
    }
}
