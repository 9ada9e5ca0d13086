package io.kagami.mirror.push.leader;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.StubSource;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.copy.fetch.FlightBudget;
import io.kagami.mirror.core.ByteRate;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.mirror.peer.PushCalls.Transactions;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.source.RangeReader;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.records.BatchBuilder;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A leader appends or keeps the source's offsets 10 to 13. Each has a batch of its own, and that of offset 12 is transactional. */
class TailCopyTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final PushContext context = new PushContext(
            fixture.mirror,
            fixture.source,
            new FlightBudget(1 << 20, ByteRate.UNLIMITED),
            RangeReader.ofTarget(fixture.mirror, fixture.source));
    private final List<LedgerEntry> entries = new ArrayList<>();

    /** The keys of the appended or kept records, which are their offsets on the source. */
    private final List<String> keys = new ArrayList<>();

    private TemporaryLog log;
    private int value;
    private boolean aborted;

    @BeforeEach
    void open(@TempDir Path root) {
        log = new TemporaryLog(root);
        fixture.client.onFetch(this::fetch);
        fixture.pushes.put("log", any -> Optional.of(log.leaderLog()));
        fixture.local.put("force", any -> completedFuture(null));
        fixture.local.put("append", arguments -> {
            log.log().append(note(arguments[1]), 0);
            long end = log.log().view().endOffset();
            return completedFuture(new LocalPartitions.Position(0, end, end, 0, 0, 0));
        });
        fixture.local.put("keepTail", arguments -> {
            assertThat(arguments[1]).isEqualTo(false);
            return completedFuture(
                    new Salvaged(0, "path", "", note(arguments[4]).remaining()));
        });
        fixture.ledger.put("salvages", any -> completedFuture(List.copyOf(entries)));
        fixture.ledger.put("add", arguments -> {
            entries.add((LedgerEntry) arguments[0]);
            return completedFuture(arguments[0]);
        });
    }

    @AfterEach
    void close() {
        log.close();
    }

    private PartitionData fetch(long from) {
        ByteBuffer batches = ByteBuffer.allocate(1_000);
        for (long offset = from; offset < 14; offset++) {
            BatchBuilder batch = TemporaryLog.batch(offset, value);
            batches.put((offset == 12 ? batch.producer(5, (short) 0, 0).transactional() : batch).build());
        }
        return StubSource.records(batches.flip())
                .setAbortedTransactions(
                        aborted
                                ? List.of(new FetchResponseData.AbortedTransaction()
                                        .setProducerId(5)
                                        .setFirstOffset(12))
                                : List.of());
    }

    private ByteBuffer note(Object batches) {
        MemoryRecords.readableRecords(((ByteBuffer) batches).duplicate())
                .batches()
                .forEach(batch -> {
                    assertThat(batch.isTransactional()).isFalse();
                    batch.forEach(row -> keys.add(Utils.utf8(row.key())));
                });
        return (ByteBuffer) batches;
    }

    private static TailRange range(long commonOffset, long to, Receipt.AbortedTransaction... open) {
        return new TailRange(2, TOPIC_ID, commonOffset, List.of(open), 10, to);
    }

    /** Returns the next offset. */
    private long append(
            TailRange range, int sourcePartition, long scanOffset, Transactions transactions, boolean dryRun) {
        PushCalls.Append request = new PushCalls.Append(range, sourcePartition, scanOffset, transactions, dryRun, null);
        return fixture.result(new TailAppend(context, PARTITION, request).run(), 1_000)
                .nextOffset();
    }

    private long append(TailRange range) {
        return append(range, 0, 0, Transactions.APPEND, false);
    }

    @ParameterizedTest
    @CsvSource({
        // Whether the source has aborted the transaction, whether it is a dry run, and the stored scan offset.
        "APPEND, false, false, 0,  10 11 12 13, 14",
        "APPEND, true,  false, 0,  10 11 13,    14",
        "SKIP,   false, false, 0,  10 11 13,    14",
        "STOP,   false, false, 0,  10 11,       12",
        "APPEND, false, true,  -1, '',          14",
        "APPEND, false, false, -1, '',          10"
    })
    void anAppendTakesOnlyTheChosenRecords(
            Transactions choice, boolean abort, boolean dryRun, long scanOffset, String appended, long next) {
        aborted = abort;

        assertThat(append(range(10, 14), 0, scanOffset, choice, dryRun)).isEqualTo(next);
        assertThat(String.join(" ", keys)).isEqualTo(appended);
    }

    @ParameterizedTest
    @CsvSource({
        // The common offset and the end, and the producer and first offset of a transaction that the stop has aborted.
        "11, 13, 6, 0,  11 12",
        "13, 14, 5, 12, 12 13",
        "13, 14, 5, 13, 13",
        "13, 14, 6, 12, 13"
    })
    void theTailHasTheRecordsThatWereNotMirroredOrWereAbortedHere(
            long common, long to, long producerId, long firstOffset, String expected) {
        TailRange range = range(common, to, new Receipt.AbortedTransaction(producerId, 0, firstOffset));
        save(range);
        assertThat(String.join(" ", keys)).isEqualTo(expected);

        keys.clear();
        append(range);
        assertThat(String.join(" ", keys)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"0, 12, 10 11", "1, 14, 10 11 10 11 12 13"})
    void aRepeatedStepFindsWhatItHasAppendedFromTheSamePartition(int sourcePartition, long next, String appended) {
        fixture.client.putTopic("t", TOPIC_ID, 2, Errors.NONE);
        append(range(10, 12));

        assertThat(append(range(10, 14), sourcePartition, 0, Transactions.APPEND, false))
                .isEqualTo(next);
        assertThat(String.join(" ", keys)).isEqualTo(appended);
    }

    private long save(TailRange range) {
        return fixture.result(new RemoteSalvage(context, PARTITION).tail(range), 1_000)
                .nextOffset();
    }

    @ParameterizedTest
    @CsvSource({"0, 14, 12, ''", "0, 12, 12, ''", "1, 14, 14, 10 11 12 13", "0, 11, 11, 10"})
    void aSalvageSkipsAnEarlierOneOnlyWhileTheSourceHasItsLastBatch(int valueNow, long to, long next, String kept) {
        save(range(10, 12));
        keys.clear();
        value = valueNow;

        assertThat(save(range(10, to))).isEqualTo(next);
        assertThat(String.join(" ", keys)).isEqualTo(kept);
    }

    @ParameterizedTest
    @CsvSource({"-1, -1", "5, -32768"})
    void theBatchOfAClientIsNoEarlierAppend(long producerId, short epoch) {
        log.log()
                .appendMirrored(
                        TemporaryLog.batch(0, 0).producer(producerId, epoch, 11).build());

        assertThat(append(range(10, 14))).isEqualTo(14);
        assertThat(keys).containsExactly("10", "11", "12", "13");
    }
}
