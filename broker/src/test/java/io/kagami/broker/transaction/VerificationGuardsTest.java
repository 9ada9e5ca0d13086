package io.kagami.broker.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class VerificationGuardsTest {
    private static final TopicPartition HERE = new TopicPartition("t", 0);

    private final VerificationGuards guards = new VerificationGuards();

    private void mark(TopicPartition at, long producerId, int coordinatorEpoch) {
        guards.onMarker(at, new Marker(producerId, (short) 0, false, coordinatorEpoch, (short) 0));
    }

    @Test
    void aMarkerVoidsAllEarlierVerificationsOfItsProducerAndPartitionAndNoOthers() {
        List<VerificationGuards.Guard> earlier = List.of(guards.open(HERE, 7), guards.open(HERE, 7));
        guards.open(HERE, 7).release();
        mark(HERE, 8, 0);
        mark(new TopicPartition("t", 1), 7, 0);
        assertThat(earlier).allMatch(VerificationGuards.Guard::valid);

        mark(HERE, 7, 0);
        assertThat(guards.open(HERE, 7).valid()).isTrue();
        assertThat(earlier).noneMatch(VerificationGuards.Guard::valid);
    }

    @Test
    void aLateMarkerOfADeposedCoordinatorDoesNotHideItsSuccessor() {
        mark(HERE, 7, 2);
        mark(HERE, 7, 1);

        assertThat(List.of(1, 2))
                .filteredOn(epoch -> guards.hasSuccessor(7, epoch))
                .containsExactly(1);
    }
}
