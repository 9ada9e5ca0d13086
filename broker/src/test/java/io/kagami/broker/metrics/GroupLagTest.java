package io.kagami.broker.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metrics.GroupLag.Group;
import io.kagami.broker.metrics.GroupLag.Offset;
import java.util.List;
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
        return samples.text().lines().toList();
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
}
