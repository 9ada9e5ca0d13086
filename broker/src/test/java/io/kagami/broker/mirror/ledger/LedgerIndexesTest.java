package io.kagami.broker.mirror.ledger;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.ports.LossLedger.SalvageQuery;
import io.kagami.protocol.ledger.LedgerEntry;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LedgerIndexesTest {
    private static LedgerEntry entry(LedgerEntry.Kind kind, int partition, long firstOffset, long mark) {
        return new LedgerEntry(
                1,
                "m",
                "t",
                PARTITION.topicId(),
                partition,
                kind,
                firstOffset,
                firstOffset + 9,
                mark,
                0,
                "",
                null,
                null);
    }

    /** The offsets 10 to 19, 30 to 39 and 50 to 59 were salvaged with the mark 5. */
    @ParameterizedTest
    @CsvSource({
        "5, 6, 9, [10]",
        "5, 6, 10, '[10, 30]'",
        "5, 6, 19, '[10, 30]'",
        "5, 6, 20, [30]",
        "5, 6, 60, []",
        "6, 9, 10, []",
        "0, 5, 10, []"
    })
    void onlyTheSalvagesOfThePartitionAndItsMarksCoverAnOffset(
            long firstMark, long endMark, long offset, String firstOffsets) {
        SalvageIndex index = new SalvageIndex();
        index.add(entry(LedgerEntry.Kind.TAIL_SALVAGED, 0, 50, 5));
        index.add(entry(LedgerEntry.Kind.TAIL_SALVAGED, 0, 10, 5));
        index.add(entry(LedgerEntry.Kind.TARGET_SALVAGED, 0, 30, 5));
        index.add(entry(LedgerEntry.Kind.TAIL_SALVAGED, 1, 20, 5));
        index.add(entry(LedgerEntry.Kind.DAMAGED, 0, 20, 5));
        index.add(entry(LedgerEntry.Kind.TAIL_SALVAGED, 0, 0, 5));
        index.remove(entry(LedgerEntry.Kind.TAIL_SALVAGED, 0, 0, 5));

        assertThat(index.find(new SalvageQuery(PARTITION.topicId(), 0, firstMark, endMark, offset)).stream()
                        .map(LedgerEntry::firstOffset)
                        .toList())
                .hasToString(firstOffsets);
    }

    @Test
    void theFirstLossOfATopicIsOpenHoweverManyOthersAre() {
        OpenLosses losses = new OpenLosses();
        IntStream.rangeClosed(0, 10_000)
                .forEach(i -> losses.add(new Uuid(1, i), entry(LedgerEntry.Kind.DAMAGED, 0, i, 0)));
        LedgerEntry other =
                new LedgerEntry(1, "m", "u", new Uuid(2, 2), 0, LedgerEntry.Kind.DAMAGED, 0, 0, 0, 0, "", null, null);

        losses.add(new Uuid(2, 2), other);

        assertThat(losses.all()).hasSize(10_001).endsWith(other);
    }
}
