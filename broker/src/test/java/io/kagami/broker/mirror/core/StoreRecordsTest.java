package io.kagami.broker.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.network.rpc.EncodedState;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Phase;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class StoreRecordsTest {
    @Provide
    Arbitrary<StoredState> states() {
        return Combinators.combine(
                        Arbitraries.of(Phase.values()),
                        Arbitraries.integers().greaterOrEqual(0),
                        Arbitraries.of(Phase.values()).injectNull(0.3),
                        Arbitraries.integers().between(-1, Short.MAX_VALUE),
                        Arbitraries.strings().ofMaxLength(50).injectNull(0.3),
                        Arbitraries.integers())
                .as((phase, epoch, previous, attempt, error, leaderEpoch) -> new StoredState(
                        new EncodedState(phase, epoch, previous, attempt, StoreRecords.uncoded(clean(error)), 0)
                                .decode(),
                        leaderEpoch));
    }

    /** Half a surrogate pair has no UTF-8. */
    private static String clean(String text) {
        return text == null ? null : text.replaceAll("\\p{Cs}", "?");
    }

    @Property(tries = 300, seed = "1")
    void aStateSurvivesItsBytesAndNoCutOfThemIsRead(@ForAll("states") StoredState state) {
        byte[] bytes = StoreRecords.value(state);
        assertThat(StoreRecords.state(bytes)).isEqualTo(state);
        for (int length = 0; length < bytes.length; length++) {
            byte[] cut = Arrays.copyOf(bytes, length);
            assertThatThrownBy(() -> StoreRecords.state(cut)).isInstanceOf(IllegalStateException.class);
        }
    }

    @Property(tries = 200, seed = "1")
    void keysAndPositionsSurviveTheirBytes(
            @ForAll long high, @ForAll long low, @ForAll int partition, @ForAll long number) {
        Uuid id = new Uuid(high, low);
        for (StoreKey key : List.of(
                new StoreKey.OfState("mirror", id, number, partition),
                new StoreKey.OfPosition("cluster", id, partition),
                new StoreKey.OfCuts(id, number, partition))) {
            assertThat(StoreRecords.key(StoreRecords.key(key))).isEqualTo(key);
            assertThat(key.shard(50)).isBetween(0, 49);
        }
        LastPosition position = new LastPosition(number, "m", partition, low, high);
        assertThat(StoreRecords.position(StoreRecords.value(position))).isEqualTo(position);
        assertThat(StoreRecords.value(position)).startsWith(0, 0);
        LastPosition withStart = position.withStartOffset(number);
        assertThat(StoreRecords.position(StoreRecords.value(withStart))).isEqualTo(withStart);
        Cuts cuts = Cuts.NONE.with(low, number).with(high, low);
        assertThat(StoreRecords.cuts(StoreRecords.value(cuts))).isEqualTo(cuts);
    }

    @Test
    void bytesOfAnotherProgramStopTheReaderByName() {
        assertThatThrownBy(() -> StoreRecords.key(new byte[] {0, 9})).hasMessageContaining("unknown type");
        byte[] value = StoreRecords.value(new LastPosition(1, "m", 1, 1, 1));
        value[1] = 4;
        assertThatThrownBy(() -> StoreRecords.position(value)).hasMessageContaining("version 4");
        byte[] key = StoreRecords.key(new StoreKey.OfPosition("c", Uuid.ZERO_UUID, 1));
        assertThatThrownBy(() -> StoreRecords.key(Arrays.copyOf(key, key.length + 2)))
                .hasMessageContaining("trailing bytes");
    }

    @Test
    void thePartitionsOfOneTopicAreSpreadAndDoNotMoveWithTheIncarnation() {
        Uuid id = Uuid.fromString("AAAAAAAAQACAAAAAAAAAAQ");
        Set<Integer> used = new HashSet<>();
        for (int p = 0; p < 200; p++) {
            StoreKey first = new StoreKey.OfState("m", id, 4, p);
            assertThat(first.shard(50)).isEqualTo(new StoreKey.OfState("m", id, 9, p).shard(50));
            used.add(first.shard(50));
        }
        assertThat(used).hasSizeGreaterThan(40);
        assertThat(new StoreKey.OfState("m", id, 4, 17).shard(50)).isEqualTo(SHARD_OF_17);
    }

    /** Written down because records on disk depend on it. */
    private static final int SHARD_OF_17 = 0;
}
