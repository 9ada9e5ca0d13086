package io.kagami.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.MirrorOperation;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OperationRequestTest {
    @ParameterizedTest
    @CsvSource({
        "FORCE, CONSISTENT, t1, true",
        "FORCE, CONSISTENT, t2, false",
        "FORCE, CONSISTENT, u, false",
        "FORCE, DRY_RUN, t1, false",
        "FORCE, DRAIN, t1, false",
        "LATEST_OFFSETS, OFFSET_GAP, t1, false"
    })
    void onlyARealFailoverForcesTheTopicsThatItSelects(Permit first, Permit second, String topic, boolean expected) {
        assertThat(OperationRequest.stop(
                                "id", new TopicRequest(List.of("t.*"), List.of("t2"), Set.of(first, second)), 0)
                        .forcesStopOf(topic))
                .isEqualTo(expected);
    }

    @Test
    void itsTextHasNoCredentials() {
        assertThat(new OperationRequest(
                                "id",
                                MirrorOperation.Kind.UNDO,
                                new TopicRequest(List.of(), List.of(), Set.of()),
                                0,
                                0,
                                0,
                                Map.of("sasl.jaas.config", "canary"))
                        .toString())
                .doesNotContain("canary");
    }
}
