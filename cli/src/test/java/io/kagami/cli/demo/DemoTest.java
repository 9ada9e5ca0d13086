package io.kagami.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.MirrorFinding;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class DemoTest {
    private static TopicPartition first(String topic) {
        return new TopicPartition(topic, 0);
    }

    @Test
    void theDestinationMustReachWhatTheSourceHadAtTheStart() {
        Map<TopicPartition, Long> source =
                Map.of(first("absent"), 5L, first("behind"), 5L, first("equal"), 5L, first("written"), 5L);
        Map<TopicPartition, Long> destination = Map.of(first("behind"), 4L, first("equal"), 5L, first("written"), 9L);

        assertThat(Demo.behind(source, destination))
                .extracting(MirrorFinding::topic)
                .containsExactly("absent", "behind");
    }
}
