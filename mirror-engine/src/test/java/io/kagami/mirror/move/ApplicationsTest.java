package io.kagami.mirror.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.move.Finding;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ApplicationsTest {
    private static final Set<String> TOPICS = Set.of(
            "carts",
            "stock",
            "shop-totals-changelog",
            "shop-eu-totals-changelog",
            "eu-carts",
            "debits",
            "credits",
            "clicks",
            "views");

    private static GroupReader.Group reading(String... topics) {
        return new GroupReader.Group(
                Stream.of(topics).collect(Collectors.toMap(topic -> new TopicPartition(topic, 0), topic -> 1L)),
                Set.of(),
                false);
    }

    private static ProducerState producer(long id, int coordinatorEpoch, long ageMs) {
        return new ProducerState()
                .setProducerId(id)
                .setCoordinatorEpoch(coordinatorEpoch)
                .setLastTimestamp(Samples.NOW_MS - ageMs);
    }

    @ParameterizedTest
    @CsvSource({
        "carts, '', carts",
        "carts stock, '', carts stock",
        "shop-totals-changelog, '', shop-totals-changelog",
        "carts stock shop-totals-changelog, '', ''",
        "carts, stock shop-totals-changelog, ''",
        "eu-carts, '', eu-carts",
        "eu-carts shop-eu-totals-changelog, '', ''",
        "debits, '', debits",
        "debits credits, '', ''",
        "clicks, '', ''"
    })
    void aTopicMovesOnlyWithThoseOfItsGroupsAndTransactions(String moving, String excluded, String refused) {
        GroupReader.Listing groups = new GroupReader.Listing(
                new TreeMap<>(Map.of("shop", reading("carts", "stock", "deleted"), "shop-eu", reading("eu-carts"))),
                Set.of());
        List<ProducerState> unrelated = List.of(producer(2, -1, 0), producer(3, 0, 7_200_000));
        Map<TopicPartition, List<ProducerState>> producers = Map.of(
                new TopicPartition("debits", 0),
                List.of(producer(1, 0, 0)),
                new TopicPartition("credits", 0),
                List.of(producer(1, 0, 0)),
                new TopicPartition("clicks", 0),
                unrelated,
                new TopicPartition("views", 0),
                unrelated);

        List<Finding> refusals = Applications.of(
                        TOPICS,
                        groups,
                        Applications.transactional(producers, Samples.NOW_MS),
                        Long::toString,
                        Optional.of(Map.of()))
                .split(List.of(moving.split(" ")), topic -> !excluded.contains(topic));

        assertThat(refusals.stream().map(Finding::topic).collect(Collectors.joining(" ")))
                .isEqualTo(refused);
    }

    private static Applications exactlyOnce(Optional<Map<String, Set<Long>>> committers) {
        return Applications.of(
                TOPICS,
                new GroupReader.Listing(
                        new TreeMap<>(Map.of("shop", reading("carts"), "audit", reading("carts", "views"))), Set.of()),
                Map.of(1L, new TreeSet<>(Set.of("debits", "credits")), 2L, new TreeSet<>(Set.of("clicks"))),
                Long::toString,
                committers);
    }

    @Test
    void aGroupWritesWhatTheProducersOfItsCommitsWrite() {
        Applications applications = exactlyOnce(Optional.of(Map.of("shop", Set.of(1L, 9L), "gone", Set.of(2L))));

        assertThat(applications.writtenBy("shop"))
                .containsExactly("credits", "debits", "shop-eu-totals-changelog", "shop-totals-changelog");
        assertThat(applications.writtenBy("audit")).isEmpty();
        assertThat(applications.hidden()).isEmpty();
        assertThat(applications.split(List.of("debits", "credits"), topic -> topic.equals("carts")))
                .hasSize(2);
        assertThat(applications.without("shop"::equals).split(List.of("debits", "credits"), topic -> true))
                .isEmpty();
        assertThat(exactlyOnce(Optional.empty()).hidden()).containsExactly("clicks", "credits", "debits");
    }

    @Test
    void theSmallestSetsSplitNoApplication() {
        Applications applications = exactlyOnce(Optional.of(Map.of("shop", Set.of(1L))));
        List<String> open = List.of("carts", "clicks", "credits", "debits", "shop-totals-changelog", "views");

        assertThat(applications.sets(open, Applications.Application::writes))
                .containsExactly(
                        List.of("carts"),
                        List.of("clicks"),
                        List.of("views"),
                        List.of("credits", "debits", "shop-totals-changelog"));
        assertThat(applications.sets(open, Applications.Application::topics))
                .containsExactly(
                        List.of("clicks"), List.of("carts", "credits", "debits", "shop-totals-changelog", "views"));
    }
}
