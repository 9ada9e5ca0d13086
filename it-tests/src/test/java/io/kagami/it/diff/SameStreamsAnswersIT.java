package io.kagami.it.diff;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.FullTier;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** As {@link SameAnswersIT}, for streams groups. */
@FullTier
class SameStreamsAnswersIT {
    private static final Map<String, String> CONFIG = Map.of(
            "offsets.topic.num.partitions",
            "4",
            "transaction.state.log.num.partitions",
            "4",
            "group.streams.initial.rebalance.delay.ms",
            "0",
            "group.streams.assignment.interval.ms",
            "0",
            "group.streams.max.size",
            "3");
    private static final String ONLY = System.getProperty("diff.only", "");

    @TestFactory
    Stream<DynamicTest> theResponsesAreTheSame() throws Exception {
        try (BothBrokers brokers = new BothBrokers("same-streams-answers", CONFIG)) {
            Comparison comparison = new Comparison(
                    brokers.kafkaPort(), brokers.kagamiPort(), List.of("streams.txt"), "allowed-streams.txt");
            return Stream.concat(
                    comparison.run(ONLY).stream()
                            .map(outcome ->
                                    DynamicTest.dynamicTest(outcome.name(), () -> assertThat(outcome.differences())
                                            .as("Kafka | Kagami")
                                            .isEmpty())),
                    Stream.of(DynamicTest.dynamicTest("every allowed difference is still there", () -> assertThat(
                                    ONLY.isEmpty() ? comparison.idleAllowances() : List.of())
                            .isEmpty())));
        }
    }
}
