package io.kagami.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class OwnTopicsTest {
    @Test
    void whatIsSetForAllTopicsKeepsNoCoordinatorFromBeingCompacted() {
        Map<String, String> ofBroker =
                Map.of("min.compaction.lag.ms", "9223372036854775807", "segment.bytes", "1048576", "retention.ms", "5");
        assertThat(OwnTopics.defaults("t", ofBroker)).isEqualTo(ofBroker);
        for (String topic : new String[] {"__consumer_offsets", "__transaction_state"}) {
            assertThat(OwnTopics.defaults(topic, ofBroker))
                    .isEqualTo(
                            Map.of("min.compaction.lag.ms", "60000", "segment.bytes", "16777216", "retention.ms", "5"));
        }
    }
}
