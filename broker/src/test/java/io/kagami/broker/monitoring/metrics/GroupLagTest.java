package io.kagami.broker.monitoring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.monitoring.metrics.GroupLag.Group;
import io.kagami.broker.monitoring.metrics.GroupLag.Offset;
import io.kagami.protocol.Printable;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupLagTest {
    /** A group that has committed offset 10 in two partitions. */
    private static Group group(String id) {
        return new Group(id, 1, List.of(new Offset("t", 0, 10), new Offset("t", 1, 10)));
    }

    private static List<String> lines(GroupLag lag, List<Group> groups, long first, long second) {
        Samples samples = new Samples();
        lag.collect(groups, offset -> offset.partition() == 0 ? first : second, samples);
        return ScrapeTest.lines(samples);
    }

    @ParameterizedTest
    @CsvSource({"10,10,0,0", "13,14,7,0", "13,4,3,0", "13,-1,3,1", "10,-1,NaN,1", "-1,-1,NaN,2"})
    void anUnknownLagIsNeverZero(long first, long second, double lag, double unknown) {
        assertThat(lines(new GroupLag(10, false), List.of(group("g")), first, second))
                .contains(
                        "kagami_consumer_group_lag{group=\"g\",topic=\"t\"} " + lag,
                        "kagami_consumer_group_lag_unknown_partitions{group=\"g\"} " + unknown,
                        "kagami_consumer_group_members{group=\"g\"} 1.0")
                .noneMatch(line -> line.contains("partition=\""));
    }

    @Test
    void seriesPerPartitionAreOptional() {
        assertThat(lines(new GroupLag(10, true), List.of(group("g")), 12, GroupLag.UNKNOWN))
                .contains(
                        "kagami_consumer_group_partition_lag{group=\"g\",partition=\"0\",topic=\"t\"} 2.0",
                        "kagami_consumer_group_partition_lag{group=\"g\",partition=\"1\",topic=\"t\"} NaN");
    }

    @Test
    void groupsBeyondTheLimitAreSummed() {
        assertThat(lines(new GroupLag(1, true), List.of(group("c"), group("a"), group("b")), 11, 12))
                .contains(
                        "kagami_consumer_group_lag{group=\"a\",topic=\"t\"} 3.0",
                        "kagami_consumer_group_lag{group=\"(other)\",topic=\"(other)\"} 6.0")
                .noneMatch(line -> line.contains("\"b\"") || line.contains("\"c\""));
    }

    @Test
    void aGroupIdCannotBreakOutOfItsLabel() {
        assertThat(lines(new GroupLag(10, false), List.of(group("a\"} 1\n\\")), 10, 10))
                .contains("kagami_consumer_group_members{group=\"a\\\"} 1\\n\\\\\"} 1.0");
    }

    @Test
    void longGroupIdsAreShortenedAndKeepTheirOwnSeries() {
        String prefix = "x".repeat(Short.MAX_VALUE - 1);
        assertThat(lines(new GroupLag(10, true), List.of(group(prefix + "a"), group(prefix + "b")), 11, 12))
                .doesNotHaveDuplicates()
                .allMatch(line -> line.length() < 400)
                .contains(
                        "kagami_consumer_group_lag{group=\"" + Printable.shorten(prefix + "a") + "\",topic=\"t\"} 3.0",
                        "kagami_consumer_group_lag{group=\"" + Printable.shorten(prefix + "b") + "\",topic=\"t\"} 3.0",
                        "kagami_metrics_omitted_series 0.0");
    }

    @Test
    void aFullMetricOmitsSeriesAndDisplacesNoOther() {
        int partitions = 20_000;
        List<Offset> offsets = IntStream.range(0, partitions)
                .mapToObj(partition -> new Offset("t", partition, 10))
                .toList();
        List<String> lines =
                lines(new GroupLag(10, true), List.of(new Group("\u93e1".repeat(256), 1, offsets)), 11, 11);
        List<String> shown = lines.stream()
                .filter(line -> line.startsWith("kagami_consumer_group_partition_lag"))
                .toList();
        assertThat(shown.size()).isBetween(Samples.FAMILY_BYTES_MAX / 900, Samples.FAMILY_BYTES_MAX / 768);
        assertThat(lines.get(lines.size() - 1))
                .isEqualTo("kagami_metrics_omitted_series " + (double) (partitions - shown.size()));
        assertThat(lines.stream().filter(line -> line.startsWith("kagami_consumer_group_lag{")))
                .singleElement()
                .asString()
                .endsWith(" 20000.0");
    }
}
