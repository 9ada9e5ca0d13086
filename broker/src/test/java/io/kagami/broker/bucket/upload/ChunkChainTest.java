package io.kagami.broker.bucket.upload;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.ChunkPrefixes;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.log.AbortedTxn;
import io.kagami.log.LogPrefix;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.ProducerSnapshot;
import io.kagami.log.core.ProducerTable;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ChunkChainTest {
    @TempDir
    Path root;

    private UploadSite site;
    private TestLog log;
    private BucketReader reader;

    @BeforeEach
    void open() {
        site = new UploadSite(root, 10_000);
        log = site.newLog("t");
        reader = new BucketReader(site.stored);
    }

    @AfterEach
    void close() {
        site.close();
    }

    private void write(long producer) {
        log.log.appendMirrored(new BatchBuilder(Codec.NONE)
                .baseOffset(log.end())
                .leaderEpoch(log.epoch)
                .producer(producer, (short) 0, (int) log.end())
                .transactional()
                .append(1, new byte[1], new byte[200])
                .build());
    }

    private void end(long producer, boolean commit) {
        log.log.appendMirrored(BatchBuilder.endTxnMarker(log.end(), 1, log.epoch, producer, (short) 0, commit, 0));
    }

    private List<AbortedTxn> storedAborts() throws IOException {
        List<AbortedTxn> all = new ArrayList<>();
        for (ChunkRef chunk : site.layout(log).runs()) {
            for (AbortedTxn abort : reader.summary(chunk).aborts()) {
                assertThat(chunk.abortedFrom()).isLessThanOrEqualTo(abort.firstOffset());
                if (abort.lastOffset() >= chunk.startOffset() && abort.lastOffset() < chunk.endOffset()) {
                    all.add(abort);
                }
            }
        }
        return all;
    }

    private ProducerTable producersAt(long offset) throws Exception {
        LogPrefix prefix = ChunkPrefixes.prefix(reader, log.id(), site.head(log), 0, offset)
                .orElseThrow();
        assertThat(prefix.range().endOffset()).isEqualTo(offset);
        assertThat(prefix.range().epochs()).isEqualTo(log.view().epochs().truncateFromEnd(offset));
        return ProducerSnapshot.read(prefix.producers(), offset).table();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void theChunksTellTheStateAtEveryOffsetThroughElectionsTruncationsAndFailures(int seed) throws Exception {
        Random random = new Random(seed);
        AtomicInteger puts = new AtomicInteger();
        site.onPut = bytes -> {
            if (puts.incrementAndGet() == 3 * seed) {
                throw new BucketException(BucketException.Kind.UNAVAILABLE, "", "down");
            }
        };
        for (int term = 0; term < 6; term++) {
            if (term % 2 == 1) {
                site.truncate(log, log.end() - random.nextInt(20));
            }
            log.epoch = term;
            log.beginTerm();
            for (int i = 20 + random.nextInt(150); i > 0; i--) {
                if (random.nextInt(6) == 0) {
                    end(random.nextInt(8), random.nextBoolean());
                } else {
                    write(random.nextInt(8));
                }
            }
            site.catchUp();
        }
        site.chunkTails();
        assertThat(storedAborts()).isNotEmpty().hasSameElementsAs(log.view().abortedIn(0, log.end()));
        ProducerTable expected = new ProducerTable();
        for (ByteBuffer batch : log.batches()) {
            expected.onBatch(batch, 0, ControlRecord.of(batch, 0));
            assertThat(producersAt(BatchHeader.lastOffset(batch, 0) + 1)).isEqualTo(expected);
        }
    }

    @Test
    void anAbortCoversStoredRecordsThatCompactionHasRemovedFromTheLog() throws Exception {
        write(7);
        log.append(2, "a");
        site.catchUp();
        site.chunkTails();
        end(7, false);
        log.append(40, "b");
        log.compact(1, 0);
        log.beginTerm();
        site.catchUp();
        assertThat(storedAborts()).containsExactly(new AbortedTxn(7, 0, 5));
    }

    @Test
    void afterALostChunkTheLogSuppliesTheProducers() throws Exception {
        write(7);
        log.append(60, "a");
        site.catchUp();
        site.layout(log)
                .runs()
                .forEach(
                        chunk -> site.stored.objects.remove(chunk.object().key().path()));
        log.append(60, "b");
        site.catchUp();
        site.chunkTails();
        assertThat(producersAt(log.end()).open()).containsOnlyKeys(7L).containsValue(0L);
    }

    @Test
    void idleProducersAreBoundedAndOpenTransactionsAreKept() throws Exception {
        write(0);
        for (int producer = 1; producer <= 600; producer++) {
            write(producer);
            end(producer, true);
        }
        site.catchUp();
        site.chunkTails();
        ProducerTable stored = producersAt(log.end());
        assertThat(stored.open()).containsOnlyKeys(0L);
        assertThat(stored.ids()).hasSizeLessThan(300).contains(600L);
    }
}
