package io.kagami.mirror.failover.stop;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.PartitionName;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The source's two partitions end at 5 when they are first read. A negative offset is an error. */
class StillEndsTest {
    private final MirrorFixture fixture = new MirrorFixture();

    private StillEnds read(long first, long second, boolean watched) {
        fixture.addTopic("t", 2);
        fixture.client.endOffsets.putAll(Map.of(0, 5L, 1, first));
        CompletableFuture<StillEnds> ends = fixture.run(
                StillEnds.read(fixture.mirror, fixture.source, List.copyOf(fixture.topics.values()), topic -> watched),
                499);
        fixture.client.endOffsets.put(1, second);
        return fixture.result(ends, 2_000);
    }

    @ParameterizedTest
    @CsvSource({
        "5, 5, true, 5, true",
        "5, 6, true, 6, false",
        "5, 4, true, 5, false",
        "5, -1, true, 5, false",
        "-1, 5, true, 5, false",
        "-1, -1, true, , false",
        "5, 5, false, 5, false"
    })
    void aTopicIsStillOnlyIfEachPartitionShowsTheSameEndTwice(
            long first, long second, boolean watched, Long latest, boolean still) {
        StillEnds ends = read(first, second, watched);
        assertThat(ends.latest().get(new PartitionName("t", 1))).isEqualTo(latest);
        assertThat(ends.still().contains("t")).isEqualTo(still);
    }

    @Test
    void anotherClusterShowsNothing() {
        fixture.client.endOffsets.put(0, 5L);
        fixture.source.trusted("other");
        assertThat(fixture.result(
                        StillEnds.read(
                                fixture.mirror, fixture.source, List.copyOf(fixture.topics.values()), topic -> true),
                        2_000))
                .isEqualTo(new StillEnds(Map.of(), Set.of()));
    }
}
