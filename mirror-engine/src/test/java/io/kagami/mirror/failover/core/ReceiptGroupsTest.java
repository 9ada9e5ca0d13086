package io.kagami.mirror.failover.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.Printable;
import io.kagami.protocol.ledger.GroupDifference;
import io.kagami.protocol.ledger.Receipt.GroupReceipt;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReceiptGroupsTest {
    private static List<GroupReceipt> rows(String group, int partitions, GroupDifference difference) {
        return IntStream.range(0, partitions)
                .mapToObj(partition -> new GroupReceipt(group, partition, 7, 8, difference))
                .toList();
    }

    @Test
    void twoHundredOrdinaryGroupsOnAHundredPartitionsFit() {
        List<GroupReceipt> all = IntStream.range(0, 200)
                .boxed()
                .flatMap(group -> rows("g".repeat(60) + group, 100, null).stream())
                .toList();
        ReceiptGroups groups = ReceiptGroups.of(all);
        assertThat(groups.omitted()).isZero();
        assertThat(groups.rows().size()).isEqualTo(all.size());
    }

    @Test
    void differencesAreKeptFirstAndTheRestIsCounted() {
        String prefix = "x".repeat(Short.MAX_VALUE - 1);
        List<GroupReceipt> all = new ArrayList<>(rows("a", 40_000, null));
        all.addAll(rows("b", 40_000, GroupDifference.DESTINATION_ONLY));
        all.addAll(rows(prefix + "1", 1, GroupDifference.BEHIND));
        all.addAll(rows(prefix + "2", 1, GroupDifference.AHEAD));
        ReceiptGroups groups = ReceiptGroups.of(all);
        assertThat(groups.bytes()).isLessThanOrEqualTo(ReceiptGroups.BYTES_MAX);
        assertThat(groups.omitted()).isEqualTo(all.size() - groups.rows().size());
        assertThat(groups.rows().stream().map(GroupReceipt::group).distinct())
                .containsExactlyInAnyOrder("b", Printable.shorten(prefix + "1"), Printable.shorten(prefix + "2"));
    }
}
