package io.kagami.mirror.core.copy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.copy.start.core.DiscoveredTopics;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.protocol.ledger.LeftOut;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The decisions behind {@code topics.start.position}. */
class StartPositionTest {
    private static MirrorConfig config(String position) {
        return MirrorConfig.parse(Map.of("bootstrap.servers", "k1:9092", "topics.start.position", position));
    }

    private static StartOffsets stored(String value) {
        return StartOffsets.of(Map.of(StartOffsets.CONFIG, value));
    }

    private static TopicSelector filter(String pattern) {
        return TopicSelector.of(List.of(pattern), List.of());
    }

    @ParameterizedTest
    @CsvSource({
        "earliest, -2",
        "' LATEST ', -1",
        "0, 0",
        "1738310400123, 1738310400123",
        "2025-01-31T08:00:00.123Z, 1738310400123",
        "2025-01-31T09:00+01:00, 1738310400000",
        "9223372036854775807, 9223372036854775807"
    })
    void aValueYieldsItsListOffsetsTimestamp(String value, long timestamp) {
        StartPosition position = config(value).startPosition();
        assertThat(position.timestamp()).isEqualTo(timestamp);
        assertThat(StartPosition.parse(position.toString())).isEqualTo(position);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "now",
                "-1",
                "-2",
                "2025-01-31",
                "2025-01-31T08:00:00",
                "1969-12-31T23:59:59Z",
                "9223372036854775808",
                "+999999999-01-01T00:00Z"
            })
    void otherValuesAreRefused(String value) {
        assertThatThrownBy(() -> config(value))
                .hasMessageContaining("topics.start.position must")
                .hasMessageContaining("\"" + value + "\"");
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "latest or no newer record, 10, 50, -1, 10, 50",
        "a timestamp, 10, 50, 30, 10, 30",
        "a timestamp above the last stable offset, 10, 50, 60, 10, 50",
        "a timestamp before the first record, 10, 50, 10, 0, 0",
        "an empty log, 10, 10, -1, 0, 0",
        "retention between the requests, 60, 50, -1, 0, 0"
    })
    void resolves(String name, long logStart, long lastStable, long atTimestamp, long start, long end) {
        assertThat(LeftOut.resolve(logStart, lastStable, atTimestamp)).isEqualTo(new LeftOut(start, end));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "at the start offset, 50, 'latest;10-50,,0-7'",
        "retention has advanced, 90, 'latest;10-50,,0-7'",
        "the first batch begins lower, 48, 'latest;10-48,,0-7'",
        "recopied, 10, 'latest;,,0-7'"
    })
    void aRangeEndsAtTheLogStartOffset(String name, long logStart, String expected) {
        assertThat(stored("latest;10-50,,0-7").below(Map.of(0, logStart)).configValue())
                .isEqualTo(expected);
    }

    @Test
    void aPartitionThatWasAddedLaterIsCopiedWhole() {
        assertThat(stored("latest;10-50").leftOut(1)).isEqualTo(LeftOut.NONE);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "latest",
                "soon;0-5",
                "latest;5",
                "latest;0-5,x",
                "latest;9-5",
                "latest;0-99999999999999999999",
                "latest;0-5;"
            })
    void aMalformedConfigLeavesNothingOut(String value) {
        assertThat(stored(value).configValue()).isNull();
    }

    @Test
    void latestAppliesToNewlySelectedTopicsOnly() {
        DiscoveredTopics topics = new DiscoveredTopics(null);
        topics.onRound(filter("a.*"), List.of("a1", "a2"));
        topics.onCreated("a1");
        // The creation of a2 has failed, a1 was deleted on the destination, and a3 is new on the source.
        topics.onRound(filter("[ab].*"), List.of("a1", "a2", "a3", "b1"));
        assertThat(List.of("a1", "a2", "a3", "b1", "named"))
                .filteredOn(
                        topic -> topics.positionOf(topic, StartPosition.LATEST).isLatest())
                .containsExactly("a2", "b1", "named");
        assertThat(topics.positionOf("a3", new StartPosition(7))).isEqualTo(new StartPosition(7));
    }
}
