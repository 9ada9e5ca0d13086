package io.kagami.mirror.source;

import static io.kagami.mirror.MirrorFixture.MIRRORED;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.LogMatch;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The copy has two partitions. An ID of 0 stands for none. */
class SourceIdentityTest {
    @ParameterizedTest
    @CsvSource({
        "1, 1, 2, NONE, DIFFERENT, confirmed",
        "1, 2, 2, NONE, SAME, gone",
        "1, 1, 2, UNKNOWN_TOPIC_OR_PARTITION, SAME, gone",
        "1, 1, 2, LEADER_NOT_AVAILABLE, SAME, unknown",
        "0, 0, 1, NONE, SAME, gone",
        "0, 0, 2, NONE, SAME, confirmed",
        "0, 0, 3, NONE, NO_EVIDENCE, confirmed",
        "0, 0, 2, NONE, UNKNOWN, unknown",
        "0, 0, 2, NONE, GONE, gone",
        "0, 2, 2, NONE, SAME, confirmed",
        "0, 2, 2, NONE, DIFFERENT, gone",
        "1, 0, 2, NONE, SAME, confirmed",
        "1, 0, 2, NONE, DIFFERENT, gone"
    })
    void theIdsDecideOrElseTheLogs(
            long copiedId, long idOnSource, int partitions, Errors error, LogMatch logs, String expected) {
        MirrorFixture fixture = new MirrorFixture();
        fixture.topics.put("t", new LocalTopic("t", TOPIC_ID, 2, MIRRORED, new Uuid(0, copiedId), 1, -1, 0));
        fixture.client.putTopic("t", new Uuid(0, idOnSource), partitions, error);
        fixture.source.identity().compareLogsWith(names -> completedFuture(Map.of("t", logs)));
        SourceIdentity.Doubt doubt =
                fixture.result(fixture.source.identity().confirm(List.of("t"))).get("t");
        assertThat(doubt == null ? "confirmed" : doubt.gone() ? "gone" : "unknown")
                .isEqualTo(expected);
    }

    @Test
    void anotherClusterConfirmsNothingAlsoForAStoppingTopic() {
        MirrorFixture fixture = new MirrorFixture();
        fixture.source.trusted("other");
        fixture.setRole(new TopicRole.Stopping(MirrorFixture.stopped().lastStop()));
        assertThat(fixture.result(fixture.source.identity().confirm(List.of("t")))
                        .values())
                .map(SourceIdentity.Doubt::gone)
                .containsExactly(false);
    }
}
