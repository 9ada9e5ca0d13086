package io.kagami.broker.network;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DescriptorRoomTest {
    private static final int MOST = 1024;

    private long open = 200;
    private long nanos;
    private int counted;
    private final DescriptorRoom room = new DescriptorRoom(
            MOST,
            () -> {
                counted++;
                return open;
            },
            () -> nanos);

    @Test
    void connectionsLeaveSomeForTheLogs() {
        while (open < 2 * MOST) {
            open++;
            if (room.refusal().isPresent()) {
                break;
            }
        }
        assertThat(open).isEqualTo(MOST - DescriptorRoom.KEPT + 1);
        assertThat(room.refusal())
                .hasValueSatisfying(
                        why -> assertThat(why).contains("961 of the 1024").contains("ulimit -n"));
        assertThat(counted).as("counts of 761 connections").isLessThan(50);
        open--;
        assertThat(room.refusal()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 400, 700, 850})
    void theLargestShareOfTheLogsLeavesRoomForConnections(int openAtStart) {
        open = openAtStart;
        long limit = room.logFilesMax();
        assertThat(limit).isBetween(32L, (long) MOST);
        open += limit + 32;
        assertThat(room.refusal()).isEmpty();
    }

    @Test
    void whatLogsHaveOpenedMeanwhileIsSeen() {
        assertThat(room.refusal()).isEmpty();
        open = MOST - 10;
        nanos += TimeUnit.SECONDS.toNanos(2);
        assertThat(room.refusal()).isPresent();
    }
}
