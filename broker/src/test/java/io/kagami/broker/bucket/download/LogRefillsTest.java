package io.kagami.broker.bucket.download;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static io.kagami.broker.partition.HostedReplica.batch;
import static io.kagami.broker.partition.HostedReplica.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.collect.StoredHistory;
import io.kagami.broker.bucket.format.ObjectBuilder;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketRecord;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.HeadUpdate;
import io.kagami.broker.metadata.core.LastBatch;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.OffsetRanges;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.broker.partition.Partition;
import io.kagami.log.LogReader;
import io.kagami.log.LogView;
import io.kagami.log.core.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A replica with batches at 0, 2 and 4 wins an unclean election, and the bucket's copy ends at 10. */
class LogRefillsTest {
    private static final int EPOCH = 5;

    private final MemoryStore store = new MemoryStore();
    private final List<ChunkRef> chunks = new ArrayList<>();

    @AutoClose
    private final LogRefills refills = new LogRefills(store);

    @TempDir
    Path directory;

    @AutoClose
    private HostedReplica replica;

    private void chunk(long from, long to, ByteBuffer... batches) throws BucketException {
        ByteBuffer all = ByteBuffer.allocate(1024);
        Stream.of(batches).forEach(all::put);
        ObjectBuilder object = new ObjectBuilder();
        object.add(PARTITION, from, to, all.flip(), Optional.empty());
        chunks.add(StoredHistory.storeChunk(object, store, new ObjectKey("p", 100, from)));
    }

    private void electWithHead(long removedEnd) throws BucketException {
        replica.apply(new BucketRecord.TargetSet(0, new BucketState.Target("file:/b", "p", 1, List.of())));
        long round = replica.cluster.state().index();
        store.put(new PointKey("p", round, 1, 1, true).path(), List.of());
        BucketHead head = new BucketHead(
                0,
                1,
                0,
                10,
                new ChunkList(List.of(), chunks),
                Optional.empty(),
                0,
                new BucketHead.Facts(
                        -1,
                        0,
                        removedEnd,
                        LastBatch.among(batch(8, 2, 1)),
                        OffsetRanges.NONE,
                        BucketHead.Facts.NONE.surplus()));
        replica.apply(new BucketRecord.HeadsCommitted(round, List.of(new HeadUpdate(PARTITION, EPOCH, head, round))));
        replica.table.refillWith(refills);
        replica.cluster.changeIsr(2);
        replica.fence(2);
        replica.apply(new ReplicationChange.LeadersElected(true, List.of(PARTITION)));
        Awaitility.await()
                .pollInterval(Duration.ofMillis(2))
                .until(() -> replica.replica().tenure() != Partition.NOT_LEADER);
    }

    @ParameterizedTest
    @CsvSource({
        "same,      0, -1, 0 2 4 6 8",
        "same,      0,  1, 0 2 4",
        "same,      0,  2, 0 2 4 6",
        "other,     0, -1, 0 2 4 5 6 8",
        "other,     0,  0, 0 2 4",
        "older,     0, -1, 0 2 4 6",
        "compacted, 6, -1, 0 2 4 6 8",
        "compacted, 7, -1, 4 6 8"
    })
    void theLogIsContinuedOrReplacedOnlyByWhatIsReadableAndNotOlder(
            String copy, long removedEnd, int lostChunk, String baseOffsets) throws IOException {
        replica = new HostedReplica(directory, HostedReplica.PLAIN, null, 2, 1);
        replica.apply(new TopicRecord.LeaderEpochRaised(PARTITION.topicId(), 0, EPOCH));
        if (copy.equals("other")) {
            chunk(0, 4, batch(0, 2, 0), batch(2, 2, 0));
            chunk(4, 6, batch(4, 1, 1), batch(5, 1, 1));
        } else if (copy.equals("compacted")) {
            chunk(0, 6, batch(4, 2, 0));
        } else {
            chunk(0, 6, batch(0, 2, 0), batch(2, 2, 0), batch(4, 2, 0));
        }
        chunk(6, 8, batch(6, 2, 1));
        chunk(8, 10, batch(8, 2, 1));
        if (copy.equals("older")) {
            errorOf(replica.replica().replicate(replica.response(batch(6, 2, 2), 0, 0)));
        }
        if (lostChunk >= 0) {
            store.objects.remove(chunks.get(lostChunk).object().key().path());
        }

        electWithHead(removedEnd);

        LogView view = replica.replica().view();
        List<String> found = new ArrayList<>();
        new LogReader(view, LogReader.Check.ALL, 1)
                .scan(0, view.endOffset(), batch -> found.add(Long.toString(BatchHeader.baseOffset(batch, 0))));
        assertThat(found).containsExactly(baseOffsets.split(" "));
    }
}
