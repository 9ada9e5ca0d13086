package io.kagami.mirror.sync.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.offsets.SyncedOffset.State;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.sync.core.GroupFact.AwaitsUpgrade;
import io.kagami.mirror.sync.core.GroupFact.DeadLetters;
import io.kagami.mirror.sync.core.GroupFact.Gone;
import io.kagami.mirror.sync.core.GroupFact.NoRoom;
import io.kagami.mirror.sync.core.GroupFact.Offset;
import io.kagami.mirror.sync.core.GroupFact.ShareRepeats;
import io.kagami.mirror.sync.core.GroupFact.UnsyncedShare;
import io.kagami.mirror.sync.core.GroupFact.WriteBack;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class GroupFactTest {
    private static final Uuid TOPIC = new Uuid(1, 2);

    private static SyncedOffsets.Key key(int partition) {
        return new SyncedOffsets.Key("g", TOPIC, partition);
    }

    private static void assertRow(GroupFact fact, int partition, long value) {
        assertThat(fact.key()).isEqualTo(key(partition));
        assertThat(fact.encode()).isEqualTo(value);
        assertThat(GroupFact.decode(key(partition), value)).contains(fact);
    }

    private static Offset offset(State state) {
        return new Offset(key(0), new SyncedOffset(7, state));
    }

    @Test
    void theRowsAreThoseOfFormat8() {
        assertRow(offset(State.SYNCED), 0, 7);
        assertRow(offset(State.CLAMPED), 0, -30);
        assertRow(offset(State.PENDING), 0, -31);
        assertRow(offset(State.GONE), 0, -32);
        assertRow(ShareRepeats.none("g", TOPIC), -1, -1);
        assertRow(new AwaitsUpgrade("g", TOPIC, true), -1, 0);
        assertRow(new AwaitsUpgrade("g", TOPIC, false), -1, 1);
        assertRow(new ShareRepeats("g", TOPIC, 1), -1, 2);
        assertRow(new Gone("g", TOPIC, 1_700_000_000_000L), -2, 1_700_000_000_000L);
        assertRow(new NoRoom("g", TOPIC), -3, 0);
        assertRow(new DeadLetters("g", TOPIC), -4, 0);
        assertRow(new UnsyncedShare("g", TOPIC), -5, 0);
        assertRow(WriteBack.of(key(0), -1, 5), -16, 0xFFFF_FFFF_0000_0005L);
        assertRow(WriteBack.of(key(3), 0x1_0000_0002L, 0x1_8000_0000L), -19, 0x2_8000_0000L);
    }

    @Test
    void anUnknownSlotIsIgnored() {
        assertThat(GroupFact.decode(key(-6), 0)).isEmpty();
        assertThat(GroupFact.decode(key(-15), 0)).isEmpty();
    }

    @Test
    void aWriteBackMatchesTheOffsetsBeforeAndAfterIt() {
        WriteBack mark = WriteBack.of(key(0), -1, 0x1_8000_0000L);
        assertThat(List.of(-1L, 0L, 0x1_8000_0000L)).map(mark::matches).containsExactly(true, false, true);
    }

    @Test
    void factsEndWithTheOffsetsThatTheyDescribe() {
        for (GroupFact fact : List.of(
                new ShareRepeats("g", TOPIC, 3),
                new DeadLetters("g", TOPIC),
                WriteBack.of(key(0), 1, 2),
                new Gone("g", TOPIC, 1))) {
            assertThat(GroupFact.obsolete(Stream.of(fact, offset(State.GONE)))).isEmpty();
            assertThat(GroupFact.obsolete(Stream.of(fact))).containsExactly(fact);
        }
        for (GroupFact fact : List.of(ShareRepeats.none("g", TOPIC), new Gone("g", TOPIC, 1))) {
            assertThat(GroupFact.obsolete(Stream.of(fact, offset(State.SYNCED))))
                    .containsExactly(fact);
        }
    }

    @Test
    void theNamesOfGroupsWithoutOffsetsStay() {
        assertThat(GroupFact.obsolete(Stream.of(
                        new NoRoom("g", TOPIC), new UnsyncedShare("g", TOPIC), new AwaitsUpgrade("g", TOPIC, true))))
                .isEmpty();
    }
}
