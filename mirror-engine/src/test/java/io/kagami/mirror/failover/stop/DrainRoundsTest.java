package io.kagami.mirror.failover.stop;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.status.Statuses;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class DrainRoundsTest {
    private final MirrorFixture fixture = new MirrorFixture();

    private List<String> obstacles(PartitionStatus status) {
        fixture.cluster.put("lacksSpace", any -> false);
        LocalTopic topic = fixture.topics.get("t");
        DrainRounds rounds =
                new DrainRounds(fixture.mirror, new StatusSnapshot(Map.of("t", List.of(status)), List.of()), Map.of());
        return rounds
                .of(
                        topic,
                        fixture.client.lastMetadata(),
                        Map.of(SourceKey.of(topic, 0), new EndOffsets.End(10, null)),
                        new DrainSilence(fixture.mirror, fixture.source))
                .lastingObstacles(0)
                .stream()
                .map(Notice::code)
                .toList();
    }

    @Test
    void aTopicThatTheSourceDoesNotDescribeCannotBeDrained() {
        PartitionStatus complete = Statuses.mirroring("t", 10, 0, -1);
        assertThat(obstacles(complete)).isEmpty();
        fixture.client.putTopic("t", TOPIC_ID, 1, Errors.TOPIC_AUTHORIZATION_FAILED);
        assertThat(obstacles(complete)).containsExactly(StatusCode.DRAIN_NO_METADATA.name());
        fixture.client.topics.clear();
        assertThat(obstacles(complete)).containsExactly(StatusCode.DRAIN_NO_METADATA.name());
    }

    @Test
    void anOfflineLogIsToldFromALeaderThatHasNotReported() {
        assertThat(obstacles(Statuses.of("t", null, null, -1, -1, null)))
                .containsExactly(StatusCode.LOG_OFFLINE.name());
        assertThat(obstacles(PartitionStatus.unknown(PARTITION, "no leader")))
                .containsExactly(StatusCode.STATE_UNKNOWN.name());
    }
}
