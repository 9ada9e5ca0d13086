package io.kagami.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The mirrors "m" and "twin" copy the source that asks, and "other" another cluster. */
class TopicOriginsTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final TopicOrigins origins = new TopicOrigins(fixture.mirror.cluster(), "source");

    @BeforeEach
    void addMirrors() {
        fixture.cluster.put("sourceClusterIds", any -> Map.of("m", "source", "twin", "source", "other", "elsewhere"));
    }

    private static LocalTopic topic(String mirror, long topicId, long sourceTopicId, long stopId) {
        TopicRole role = new TopicRole.Writable(new TopicRole.Stop(mirror, false, false, false, Set.of()), null);
        return new LocalTopic("t", new Uuid(0, topicId), 1, role, new Uuid(0, sourceTopicId), stopId, -1, 0);
    }

    @ParameterizedTest
    @CsvSource({
        "twin, 1, 2, 3, true",
        "unpinned, 1, 2, 3, true",
        ", 1, 1, 1, false",
        "other, 1, 2, 3, false",
        "other, 1, 2, 1, true",
        "other, 1, 2, 2, true",
        "other, 1, 0, 0, false"
    })
    void aTopicOfAnotherSourceIsACopyOnlyUnderTheSameId(
            String mirror, long topicId, long copiedId, long idOnSource, boolean expected) {
        assertThat(origins.isCopyOf(topic(mirror, topicId, copiedId, 1), new Uuid(0, idOnSource)))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"4, 6, true", "5, 6, false", "4, 4, false", "6, 4, false"})
    void aTopicBelongsToAFailoverOnlyIfNoOtherSourceHasFailedOverBeforeIt(
            long ownStop, long otherStop, boolean expected) {
        fixture.cluster.put("localCreationIndex", any -> OptionalLong.of(5));
        fixture.cluster.put(
                "topicsOf",
                arguments -> List.of(
                        topic((String) arguments[0], 1, 1, arguments[0].equals("other") ? otherStop : ownStop)));
        assertThat(origins.isCreatedAfterFailover(topic(null, 2, 0, 0))).isEqualTo(expected);
    }
}
