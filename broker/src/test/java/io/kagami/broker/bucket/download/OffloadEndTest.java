package io.kagami.broker.bucket.download;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketRecord;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.HeadUpdate;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.partition.Downloadable;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.PartitionLog;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The bucket stops being the only copy once each replica has said that it has the whole log. */
class OffloadEndTest {
    @ParameterizedTest
    @CsvSource({"6, 0, true", "7, 0, false", "6, 2, false", "0, 0, false"})
    void aReplicaIsWholeOnlyWithAllOffloadedOffsetsOnItsDisk(
            long offloadedEnd, long evictedEnd, boolean whole, @TempDir Path directory) {
        TestCluster metadata = TestCluster.of(1).withTopic("t", 1, 1);
        metadata.apply(new BucketRecord.TargetSet(0, new BucketState.Target("file:/b", "p", 1, List.of())));
        long round = metadata.state().index();
        ChunkList chunks = new ChunkList(
                List.of(), List.of(new ChunkRef(new ObjectRef(new ObjectKey("p", round, 1), 1, 1), 0, 9, 0)));
        BucketHead head = new BucketHead(0, 1, 0, 9, chunks, Optional.empty(), 0, BucketHead.Facts.NONE, offloadedEnd);
        metadata.apply(new BucketRecord.HeadsCommitted(round, List.of(new HeadUpdate(PARTITION, 0, head, round))));

        try (LogDirectory logs =
                FileLogDirectory.open(directory, name -> HostedReplica.PLAIN, InstantSource.system())) {
            PartitionLog log = logs.create(new LogName("t", 0), new UUID(1, 1), HostedReplica.PLAIN);
            LongStream.of(0, 2, 4).forEach(offset -> log.appendMirrored(HostedReplica.batch(offset, 2, 0)));
            log.evictBelow(evictedEnd);
            OffloadEnd end = new OffloadEnd(
                    metadata.asImageSource(), null, () -> List.of(new Downloadable(PARTITION, log, Runnable::run)));

            assertThat(end.whole(List.of(PARTITION))).isCompletedWithValue(whole ? List.of(PARTITION) : List.of());
        }
    }
}
