package io.kagami.mirror.core.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.push.KeySurvey.NewKey;
import io.kagami.mirror.core.push.KeySurvey.Obstacle;
import io.kagami.mirror.core.push.KeySurvey.OldKey;
import io.kagami.mirror.core.push.KeySurvey.OldKeys;
import io.kagami.mirror.push.leader.KeyHashing;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeySurveyTest {
    private static final Set<KeyHash> JAVA = Set.of(KeyHash.MURMUR2);
    private static final int HASHED = 4;

    private static List<NewKey> newKeys(long from, long to, long timeMs) {
        return LongStream.range(from, to)
                .mapToObj(digest -> new NewKey(digest, timeMs, timeMs, Map.of(KeyHash.MURMUR2, HASHED)))
                .toList();
    }

    /** Keys that the new topic lacks. */
    private static List<OldKey> oldKeys(int count, long timeMs, Set<KeyHash> hashes) {
        return LongStream.range(0, count)
                .mapToObj(number -> new OldKey(-1_000 * timeMs - number, timeMs, hashes))
                .toList();
    }

    /** The CRC of 123456789 is cbf43926, and the FNV-1a of foobar is bf9cf968. Kafka's murmur2 of foobar is -790332482. */
    @ParameterizedTest
    @CsvSource({"CRC32, 123456789, 262", "FNV1A, foobar, 576", "FNV1A_REFERENCE, foobar, 72", "MURMUR2, foobar, 166"})
    void eachHashTreatsItsSignAsItsClientDoes(KeyHash hash, String key, int partition) {
        assertThat(KeyHashing.partitionOf(hash, Utils.utf8(key), 1_000)).isEqualTo(partition);
    }

    @ParameterizedTest
    @CsvSource({"6, UNKNOWN_KEY", "7,"})
    void aHashCountsOnlyIfChanceCannotExplainIt(int keys, Obstacle obstacle) {
        KeySurvey survey = new KeySurvey(1, 6);
        survey.addNew(0, newKeys(0, 1, 9));
        survey.addOld(0, new OldKeys(JAVA, oldKeys(keys, 1, JAVA), Map.of()));

        assertThat(survey.decide().obstacle()).isEqualTo(obstacle);
    }

    @Test
    void inATopicThatHasGrownAKeyFollowsItsLastRecordOrElseTheHash() {
        KeySurvey survey = new KeySurvey(1, 6);
        survey.addNew(0, newKeys(0, 2, 9));
        survey.addOld(1, new OldKeys(Set.of(), oldKeys(50, 1, Set.of()), Map.of(0L, 1L)));
        survey.addOld(3, new OldKeys(JAVA, oldKeys(10, 2, JAVA), Map.of(0L, 2L)));

        assertThat(survey.decide().placement()).isEqualTo(new KeyPlacement(Map.of(0L, 3, 1L, HASHED), null, false));
    }

    @ParameterizedTest
    @CsvSource({"true,", "false, TOO_MANY_KEYS"})
    void moreKeysThanItListsNeedAHashThatExplainsEverything(boolean explained, Obstacle obstacle) {
        KeySurvey survey = new KeySurvey(1, 6);
        survey.addNew(0, newKeys(0, KeySurvey.KEYS_MAX + 1, 9));
        survey.addOld(0, new OldKeys(explained ? JAVA : Set.of(), oldKeys(50, 1, JAVA), Map.of()));

        assertThat(survey.wanted()).hasSize(KeySurvey.KEYS_MAX);
        assertThat(survey.decide().obstacle()).isEqualTo(obstacle);
    }

    @ParameterizedTest
    @CsvSource({"9,", "7, UNORDERED"})
    void aKeyInTwoPartitionsMustHaveItsLaterRecordsInTheHigherOne(long secondMs, Obstacle obstacle) {
        KeySurvey survey = new KeySurvey(2, 6);
        survey.addNew(0, newKeys(0, 1, 8));
        survey.addNew(1, newKeys(0, 1, secondMs));
        survey.addOld(0, new OldKeys(JAVA, oldKeys(50, 1, JAVA), Map.of()));

        assertThat(survey.decide().obstacle()).isEqualTo(obstacle);
    }

    @Test
    void withTheOldPartitionCountAnyPartitionerIsTrustedUnlessAKeyContradictsIt() {
        KeySurvey survey = new KeySurvey(6, 6);
        survey.addNew(2, newKeys(0, 3, 9));
        survey.addOld(2, new OldKeys(Set.of(), List.of(), Map.of(0L, 1L)));
        assertThat(survey.decide().placement()).isEqualTo(KeyPlacement.STAY);

        survey.addOld(5, new OldKeys(Set.of(), List.of(), Map.of(1L, 1L)));
        assertThat(survey.decide().obstacle()).isEqualTo(Obstacle.UNKNOWN_KEY);
    }

    @Test
    void aListedKeyKeepsItsPartitionWhenTheTailGrows() {
        KeyPlacement first = new KeyPlacement(Map.of(1L, 2), null, false);

        assertThat(first.then(new KeyPlacement(Map.of(1L, 3, 2L, 3), null, false))
                        .listed())
                .isEqualTo(Map.of(1L, 2, 2L, 3));
    }
}
