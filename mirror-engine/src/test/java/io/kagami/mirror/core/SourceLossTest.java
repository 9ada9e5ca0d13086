package io.kagami.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.status.Statuses;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SourceLossTest {
    @ParameterizedTest
    @CsvSource({
        "FAILED, TOPIC_DELETED, DELETED, false, true",
        "PAUSED, TOPIC_DELETED, DELETED, false, true",
        "FAILED, TOPIC_RECREATED, RECREATED, false, false",
        "FAILED, SOURCE_OFFSET_DECREASED, RECREATED, false, false",
        "FAILED, LOGS_DIVERGE, , true, true",
        "LOG_ALIGNMENT, TOPIC_DELETED, , true, true",
        "MIRRORING, , , true, true"
    })
    void theLossOfTheSourceTopicReplacesEveryOtherFailure(
            Phase phase, StatusCode error, SourceLoss expected, boolean byDeletion, boolean byRecreation) {
        PartitionState state = Statuses.state(phase, null, error);
        assertThat(SourceLoss.of(state).orElse(null)).isEqualTo(expected);
        assertThat(Stream.of(StatusCode.TOPIC_DELETED, StatusCode.TOPIC_RECREATED, StatusCode.PARTITION_ERROR))
                .map(cause -> SourceLoss.supersedes(new Notice(cause.name(), Map.of()), state))
                .containsExactly(byDeletion, byRecreation, false);
    }
}
