package io.kagami.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.ports.MirrorPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class RelayBufferTest {
    private static final Uuid TOPIC_ID = new Uuid(1, 1);

    /** The two mirrors name the same partition differently. */
    private static final MirrorPartition FETCHED = new MirrorPartition("old", "t", TOPIC_ID, 0);

    private static final MirrorPartition PUSHED = new MirrorPartition("new", "t", TOPIC_ID, 0);

    private final RelayBuffer buffer = new RelayBuffer();

    @Test
    void aSmallLogIsDroppedOnlyWhileItWaits() {
        buffer.dropFrom(100);
        assertThat(buffer.wantsDrop(PUSHED, 100)).isTrue();
        assertThat(buffer.wantsDrop(PUSHED, 99)).isFalse();

        assertThat(buffer.setWaiting(FETCHED, true)).isTrue();
        assertThat(buffer.setWaiting(FETCHED, true)).isFalse();
        assertThat(buffer.wantsDrop(PUSHED, 99)).isTrue();

        buffer.forget(FETCHED);
        assertThat(buffer.wantsDrop(PUSHED, 99)).isFalse();
    }

    @Test
    void aNeedEndsWhenTheLogHasReachedItsOffset() {
        buffer.need(PUSHED, 10);

        assertThat(buffer.isNeeded(FETCHED, 9)).isTrue();
        assertThat(buffer.isNeeded(FETCHED, 10)).isFalse();
        assertThat(buffer.isNeeded(FETCHED, 9)).isFalse();
    }
}
