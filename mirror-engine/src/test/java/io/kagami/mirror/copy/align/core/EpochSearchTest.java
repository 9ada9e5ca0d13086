package io.kagami.mirror.copy.align.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.copy.align.core.EpochSearch.Local;
import io.kagami.mirror.copy.align.core.EpochSearch.Step;
import io.kagami.mirror.core.OffsetRules.EpochAnswer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EpochSearchTest {
    /** A log, one epoch per offset; the leader epoch may be above the last record's. */
    private record Log(List<Integer> epochs, int leaderEpoch) {
        int end() {
            return epochs.size();
        }

        int last() {
            return epochs.isEmpty() ? -1 : epochs.get(end() - 1);
        }

        long endOf(int epoch) {
            long end = 0;
            for (int at = 0; at < end(); at++) {
                if (epochs.get(at) <= epoch) {
                    end = at + 1L;
                }
            }
            return end;
        }

        Optional<EpochAnswer> floor(int epoch) {
            return epochs.stream().filter(e -> e <= epoch).max(Integer::compare).map(e -> new EpochAnswer(e, endOf(e)));
        }

        /** As a Kafka leader, whose own epoch has an entry from its election on. */
        EpochAnswer leaderAnswers(int epoch) {
            if (epoch > leaderEpoch) {
                return new EpochAnswer(-1, -1);
            }
            if (epoch == leaderEpoch) {
                return new EpochAnswer(epoch, end());
            }
            return floor(epoch).orElse(new EpochAnswer(epoch, 0));
        }
    }

    private static Log log(int leaderEpoch, int... epochs) {
        List<Integer> list = new ArrayList<>();
        for (int epoch : epochs) {
            list.add(epoch);
        }
        return new Log(list, leaderEpoch);
    }

    private static long cut(Log ours, Log source, long bound) {
        Local local = new Local(0, ours.end(), ours.last(), ours::floor);
        Step step = EpochSearch.begin(local, bound);
        int asked = Integer.MAX_VALUE;
        while (step instanceof Step.Lookup ask) {
            assertThat(ask.epoch()).as("every question is for a lower epoch").isLessThan(asked);
            asked = ask.epoch();
            step = EpochSearch.next(local, ask, source.leaderAnswers(ask.epoch()));
        }
        return ((Step.Common) step).offset();
    }

    private static long cut(Log ours, Log source) {
        return cut(ours, source, Long.MAX_VALUE);
    }

    @Test
    void theTableOfHistories() {
        assertThat(cut(log(0), log(4, 1, 1))).as("nothing here").isZero();
        assertThat(cut(log(9, 1, 1, 2), log(2, 1, 1, 2, 2))).as("behind").isEqualTo(3);
        assertThat(cut(log(9, 1, 1, 1), log(1, 1, 1)))
                .as("same epoch, cut at the source")
                .isEqualTo(2);
        assertThat(cut(log(9, 1, 1, 2, 2), log(3, 1, 1, 3)))
                .as("our epoch 2 never was at the source")
                .isEqualTo(2);
        assertThat(cut(log(9, 1, 1, 5, 5), log(9, 1, 1, 1, 9)))
                .as("epoch 5 lost there, epoch 1 went on")
                .isEqualTo(2);
        assertThat(cut(log(9, 5, 7, 7, 7), log(9, 5, 9, 9)))
                .as("5 -> 7 -> 9, overlapping")
                .isEqualTo(1);
        assertThat(cut(log(9, 2, 4, 6), log(7, 1, 3, 5, 7)))
                .as("nothing in common")
                .isZero();
        assertThat(cut(log(30, 1, 1, 20), log(15, 1, 1, 15)))
                .as("the source never came to our epoch")
                .isEqualTo(2);
        assertThat(cut(log(9, 1, 1, 1, 1), log(9, 1, 1, 1, 1), 3))
                .as("the bound counts although the epochs agree")
                .isEqualTo(3);
        assertThat(cut(log(9, 1, 1, 4, 4), log(15, 1, 1, 1, 15), 2))
                .as("asked for the last epoch below the bound")
                .isEqualTo(2);
    }

    @Test
    void recordsWithoutEpochsAreCommonAsFarAsTheBound() {
        Local old = new Local(10, 50, -1, epoch -> Optional.empty());
        assertThat(EpochSearch.begin(old, 30)).isEqualTo(new Step.Common(30));
        // epochs begin at 40 only, and the log answers for older ones as a leader does
        Local mixed = new Local(10, 50, 3, epoch -> Optional.of(new EpochAnswer(epoch, epoch >= 3 ? 50 : 40)));
        assertThat(EpochSearch.begin(mixed, 30)).isEqualTo(new Step.Common(30));
        Step.Lookup ask = (Step.Lookup) EpochSearch.begin(mixed, 50);
        Step lower = EpochSearch.next(mixed, ask, new EpochAnswer(-1, -1));
        assertThat(lower).isEqualTo(new Step.Lookup(2, 40));
        assertThat(EpochSearch.next(mixed, (Step.Lookup) lower, new EpochAnswer(-1, -1)))
                .isEqualTo(new Step.Common(40));
    }

    @Test
    void anAnswerAboveTheQuestionIsNoAnswer() {
        Local local = new Local(0, 5, 3, epoch -> Optional.of(new EpochAnswer(3, 5)));
        assertThat(EpochSearch.next(local, new Step.Lookup(3, 5), new EpochAnswer(4, 5)))
                .isInstanceOf(Step.Invalid.class);
    }

    /** Replicas of a source: each election takes some replica as it is, cleanly or not; the others follow it in part. */
    @Property(tries = 3000, seed = "1")
    void theCutIsTheLongestCommonPrefixOfAnyTwoReplicasOfOneHistory(@ForAll long seed) {
        Random random = new Random(seed);
        List<List<long[]>> replicas = new ArrayList<>();
        for (int r = 0; r < 4; r++) {
            replicas.add(new ArrayList<>());
        }
        int epoch = random.nextInt(3);
        int leader = 0;
        long id = 0;
        for (int round = 0; round < 12; round++) {
            if (random.nextBoolean()) {
                leader = random.nextInt(3);
                epoch += 1 + random.nextInt(3);
            }
            List<long[]> log = replicas.get(leader);
            for (int n = random.nextInt(4); n > 0; n--) {
                log.add(new long[] {epoch, id++});
            }
            if (random.nextInt(5) == 0 && !log.isEmpty()) {
                // it loses its tail in a crash and leads on in the same epoch, writing nothing more in it
                log.subList(log.size() - 1 - random.nextInt(Math.min(2, log.size())), log.size())
                        .clear();
                epoch++;
            }
            // a follower cuts what the leader does not have and copies some more; number 3 is the mirror and copies
            // only
            int follower = random.nextInt(4);
            if (follower != leader) {
                follow(replicas.get(follower), log, follower == 3, random);
            }
        }
        List<long[]> source = replicas.get(leader);
        List<long[]> mirror = replicas.get(3);
        int common = common(mirror, source);
        assertThat(cut(asLog(mirror, 99), asLog(source, epoch))).isEqualTo(common);
        int bound = random.nextInt(mirror.size() + 1);
        assertThat(cut(asLog(mirror, 99), asLog(source, epoch), bound)).isEqualTo(Math.min(common, bound));
    }

    private static void follow(List<long[]> own, List<long[]> leader, boolean onlyIfItFits, Random random) {
        int common = common(own, leader);
        if (onlyIfItFits && common < own.size()) {
            return;
        }
        own.subList(common, own.size()).clear();
        int copied = random.nextInt(leader.size() - common + 1);
        own.addAll(leader.subList(common, common + copied));
    }

    private static int common(List<long[]> a, List<long[]> b) {
        int at = 0;
        while (at < a.size() && at < b.size() && a.get(at)[1] == b.get(at)[1]) {
            at++;
        }
        return at;
    }

    private static Log asLog(List<long[]> records, int leaderEpoch) {
        return new Log(records.stream().map(r -> (int) r[0]).toList(), leaderEpoch);
    }

    @Test
    void anEpochOlderThanTheHistoryDivergesAtAnUnknownOffset() {
        Local local = new Local(6, 9, 5, epoch -> Optional.of(new EpochAnswer(Math.min(epoch, 5), epoch >= 5 ? 9 : 6)));
        Step.Lookup ask = (Step.Lookup) EpochSearch.begin(local, Long.MAX_VALUE);
        assertThat(EpochSearch.next(local, ask, new EpochAnswer(3, 8))).isEqualTo(new Step.Common(0));
        assertThat(EpochSearch.next(local, ask, new EpochAnswer(3, 4))).isEqualTo(new Step.Common(0));
    }

    @ParameterizedTest
    @CsvSource({"4, 0", "5, 5", "6, 5"})
    void anEmptyLogWithoutEpochsIsCommonUnlessTheSourceIsShorter(long sourceEnd, long common) {
        Local local = new Local(5, 5, -1, epoch -> Optional.empty());

        assertThat(EpochSearch.next(local, new Step.Lookup(3, 5), new EpochAnswer(3, sourceEnd)))
                .isEqualTo(new Step.Common(common));
    }

    @Test
    void anUndefinedEndOffsetLeadsToTheEpochBelowIfTheLogStillHasIt() {
        Log ours = log(2, 1, 1, 2, 2);
        Step.Lookup requested = new Step.Lookup(2, 4);
        EpochAnswer undefined = new EpochAnswer(2, -1);

        assertThat(EpochSearch.next(new Local(1, 4, 2, ours::floor), requested, undefined))
                .isEqualTo(new Step.Lookup(1, 2));
        assertThat(EpochSearch.next(new Local(2, 4, 2, ours::floor), requested, undefined))
                .isEqualTo(new Step.Common(0));
        assertThat(EpochSearch.next(new Local(0, 2, 1, ours::floor), new Step.Lookup(1, 2), new EpochAnswer(-1, -1)))
                .isEqualTo(new Step.Common(0));
    }

    @Test
    void anEmptyLogIsComparedByTheEpochOfItsLastDeletedBatch() {
        Local local = new Local(5, 5, 3, epoch -> Optional.empty());

        assertThat(EpochSearch.begin(local, Long.MAX_VALUE)).isEqualTo(new Step.Lookup(3, 5));
        assertThat(EpochSearch.begin(local, 4)).isEqualTo(new Step.Common(4));
    }
}
