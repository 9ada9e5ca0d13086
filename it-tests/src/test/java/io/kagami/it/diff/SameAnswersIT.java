package io.kagami.it.diff;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * Kagami answers what Apache Kafka 4.4 answers, field by field. {@code -Ddiff.ports=KAFKA,KAGAMI} takes brokers that run already,
 * {@code -Ddiff.only=TEXT} the cases with that text in file and name.
 */
class SameAnswersIT {
    /** Of both brokers. */
    private static final Map<String, String> CONFIG = Map.of(
            "log.retention.ms", "-1", "offsets.topic.num.partitions", "4", "transaction.state.log.num.partitions", "4");

    private static final String ONLY = System.getProperty("diff.only", "");

    private static BothBrokers brokers;
    private static Comparison comparison;
    private static List<Comparison.Outcome> outcomes;

    @BeforeAll
    static void compare() throws Exception {
        brokers = new BothBrokers("same-answers", CONFIG);
        comparison = new Comparison(brokers.kafkaPort(), brokers.kagamiPort());
        outcomes = comparison.run(ONLY);
    }

    @AfterAll
    static void stop() {
        if (brokers != null) {
            brokers.close();
        }
    }

    @TestFactory
    Stream<DynamicTest> theAnswersAreTheSame() {
        return outcomes.stream()
                .map(outcome -> DynamicTest.dynamicTest(outcome.name(), () -> assertThat(outcome.differences())
                        .as("Kafka | Kagami")
                        .isEmpty()));
    }

    @Test
    void everyVersionOfEveryApiIsTried() {
        assertThat(comparison.untried()).isEmpty();
    }

    @Test
    void everyAllowedDifferenceIsStillThere() {
        assertThat(ONLY.isEmpty() ? comparison.idleAllowances() : List.of()).isEmpty();
    }
}
