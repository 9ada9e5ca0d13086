package io.kagami.mirror.meters;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RecreatedMetersTest {
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final RecreatedMeters meters = new RecreatedMeters(registry, Tags.empty());

    private double partitions(String topic) {
        return registry.get("kagami.mirror.recreated.partitions")
                .tag("topic", topic)
                .gauge()
                .value();
    }

    @Test
    void theSeriesEndsWithTheLastPartitionOfItsTopic() {
        meters.count("orders", 1);
        meters.count("orders", 1);
        meters.count("orders", -1);
        assertThat(partitions("orders")).isOne();
        meters.count("orders", -1);
        assertThat(registry.getMeters()).isEmpty();
    }

    @Test
    void aTopicBeyondTheLimitTakesThePlaceOfADecidedOne() {
        IntStream.range(0, MirrorMeters.TOPIC_TAGS_MAX).forEach(i -> meters.count("t" + i, 1));
        meters.count("late", 1);
        assertThat(registry.getMeters()).hasSize(MirrorMeters.TOPIC_TAGS_MAX);
        meters.count("t0", -1);
        assertThat(partitions("late")).isOne();
        meters.close();
        assertThat(registry.getMeters()).isEmpty();
    }
}
