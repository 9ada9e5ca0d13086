package io.kagami.broker.tools.bucket;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.transaction.core.Txn;
import io.kagami.broker.transaction.core.TxnPhase;
import io.kagami.broker.transaction.core.TxnRecord;
import io.kagami.broker.transaction.core.TxnRecords;
import io.kagami.log.core.LastTransaction;
import io.kagami.log.core.ProducerEntry;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PointTransactionsTest {
    private static final ProducerEntry OPEN =
            new ProducerEntry(7, (short) 3, -1, 0, 10, List.of(), LastTransaction.NONE);

    private final PointTransactions transactions = new PointTransactions();

    private void replay(long producerId, TxnPhase phase, short epoch, short version) {
        TxnRecord record = new TxnRecord(
                "payer",
                new Txn("payer", producerId, -1, -1, epoch, (short) -1, 1_000, phase, Set.of(), 0, 0, version));
        transactions.replay(new BatchBuilder(Codec.NONE)
                .append(1, TxnRecords.key(record), TxnRecords.value(record))
                .build());
    }

    /** Producer 7 has a transaction of epoch 3 open in the partition. */
    @ParameterizedTest
    @CsvSource({
        "7, PREPARE_COMMIT,  3, 1, true",
        "7, PREPARE_COMMIT,  4, 1, false",
        "7, PREPARE_COMMIT,  4, 2, true",
        "7, PREPARE_COMMIT,  3, 2, false",
        "7, PREPARE_ABORT,   3, 1, false",
        "7, ONGOING,         3, 1, false",
        "7, COMPLETE_COMMIT, 3, 1, false",
        "8, PREPARE_COMMIT,  3, 1, false"
    })
    void aRecoveryCommitsOnlyTheTransactionThatWasCommitting(
            long producerId, TxnPhase phase, short epoch, short version, boolean commits) {
        replay(producerId, phase, epoch, version);
        assertThat(transactions.hasCommitted(PARTITION, OPEN)).isEqualTo(commits);

        transactions.forget();
        assertThat(transactions.hasCommitted(PARTITION, OPEN)).isFalse();
    }
}
