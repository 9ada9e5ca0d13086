package io.kagami.mirror.kept.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.status.RemovalReach;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class ListedIdTest {
    private static final String ID = "t/CONFIG_HELD/1f";
    private static final RemovalReach REACH = new RemovalReach(1L << 50, 1L << 60);

    @Test
    void itReturnsAsItWasListed() {
        for (List<RemovalReach> reaches : List.of(List.<RemovalReach>of(), List.of(RemovalReach.NONE, REACH))) {
            ListedId id = new ListedId(ID, reaches);
            assertThat(ListedId.parse(id.toString())).isEqualTo(id);
        }
    }

    @Test
    void thePartitionsThatDoNotFitCountAsNotSeen() {
        String text = new ListedId(ID, Collections.nCopies(5_000, REACH)).toString();

        assertThat(text).hasSizeLessThan(Short.MAX_VALUE);
        assertThat(ListedId.parse(text).reaches()).hasSizeGreaterThan(1_000).containsOnly(REACH);
        assertThat(ListedId.parse(text).reach(4_999)).isEqualTo(RemovalReach.NONE);
    }

    @Test
    void aMalformedReachCountsAsNotSeen() {
        assertThat(ListedId.parse(ID + "+@-1.5,,1.2").reaches())
                .containsExactly(RemovalReach.NONE, RemovalReach.NONE, new RemovalReach(1, 2));
    }
}
