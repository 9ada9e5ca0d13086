package io.kagami.mirror.copy.align;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.StubSource;
import io.kagami.mirror.core.Desired;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TruncationGuardTest {
    private final AlignmentFixture fixture = new AlignmentFixture();
    private final StubSource source = fixture.node.client;

    private String check(boolean current) {
        new TruncationGuard(fixture.node.loop, fixture.node.source)
                .check(fixture.part, () -> current, () -> fixture.results.add("proceed"), fixture.failures::add);
        return fixture.outcome();
    }

    @ParameterizedTest
    @CsvSource({
        "1, NONE, true, proceed",
        "1, NONE, false, ''",
        "2, NONE, true, TOPIC_RECREATED",
        "1, UNKNOWN_TOPIC_OR_PARTITION, true, PARTITION_ERROR"
    })
    void theSourceMustStillHaveTheSameTopic(long topicId, Errors error, boolean current, String expected) {
        source.putTopic("t", new Uuid(0, topicId), 1, error);
        assertThat(check(current)).isEqualTo(expected);
    }

    @Test
    void itMustBeTheSameCluster() {
        fixture.node.source.trusted("other");
        assertThat(check(true)).isEqualTo("PARTITION_ERROR");
    }

    @ParameterizedTest
    @CsvSource({
        "destination, MIRRORING, false",
        "destination, PAUSED, false",
        "destination, STOPPED, true",
        "third, MIRRORING, true"
    })
    void itMustNotMirrorTheTopicFromThisCluster(String from, Desired state, boolean proceeds) {
        source.mirrorFrom(from, state);
        check(true);
        assertThat(fixture.results).hasSize(proceeds ? 1 : 0);
        assertThat(fixture.failures).hasSize(proceeds ? 0 : 1);
    }

    @Test
    void aSourceThatDoesNotListItsMirrorsMayDoSo() {
        source.describeMirrors(Errors.COORDINATOR_NOT_AVAILABLE, List.of());
        assertThat(check(true)).isEqualTo("PARTITION_ERROR");
    }
}
