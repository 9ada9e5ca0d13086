package io.kagami.broker.storage.repair;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static io.kagami.broker.partition.HostedReplica.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketRecord;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.HeadUpdate;
import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.log.Removals;
import io.kagami.log.repair.Donor;
import io.kagami.mirror.core.Desired;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A mirror's replica asks the bucket for its batch at offset 0. Both have further batches at 2 and 4. */
class BackupDonorTest {
    private record Copy(long otherOffset, long outageMs) implements BackupCopy {
        @Override
        public CompletableFuture<Donor.Chunk> read(PartitionId partition, BucketHead head, long from) {
            long base = from - from % 2;
            ByteBuffer batch = base == otherOffset
                    ? new BatchBuilder(Codec.NONE)
                            .baseOffset(base)
                            .leaderEpoch(0)
                            .append(1, new byte[1], new byte[9])
                            .append(1, new byte[1], new byte[9])
                            .build()
                    : batch(base, 2, 0);
            return outageMs > 0
                    ? CompletableFuture.failedFuture(new TimeoutException())
                    : CompletableFuture.completedFuture(new Donor.Chunk(0, batch, 6, 6, new Removals(0, 0)));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "nothing, -1, 0,      batches",
        "nothing,  2, 0,      omitted",
        "nothing,  4, 0,      omitted",
        "epoch,   -1, 0,      later",
        "head,    -1, 0,      later",
        "nothing, -1, 119999, later",
        "nothing, -1, 120000, omitted",
        "stop,    -1, 1,      omitted"
    })
    void onlyACurrentCopyThatAgreesWithTheLogDonatesAndNoFailoverAwaitsIt(
            String change, long otherOffset, long outageMs, String expected, @TempDir Path directory)
            throws Donor.Unavailable {
        try (HostedReplica replica = new HostedReplica(directory, HostedReplica.PLAIN, "m", 1)) {
            replica.apply(new BucketRecord.TargetSet(0, new BucketState.Target("file:/b", "p", 1, List.of())));
            long round = replica.cluster.state().index();
            BiConsumer<Long, Long> commit = (revision, generation) -> replica.apply(new BucketRecord.HeadsCommitted(
                    round,
                    List.of(new HeadUpdate(
                            PARTITION,
                            0,
                            new BucketHead(
                                    revision,
                                    generation,
                                    0,
                                    6,
                                    ChunkList.EMPTY,
                                    Optional.empty(),
                                    0,
                                    BucketHead.Facts.NONE),
                            round))));
            commit.accept(0L, 1L);
            AtomicBoolean omitted = new AtomicBoolean();
            Donor donor = new BackupDonor(
                    replica.cluster.asImageSource(),
                    new Copy(otherOffset, outageMs),
                    replica.replica(),
                    () -> omitted.set(true));
            switch (change) {
                case "epoch" -> replica.cluster.apply(new TopicRecord.LeaderEpochRaised(PARTITION.topicId(), 0, 1));
                case "head" -> commit.accept(round + 1, 2L);
                case "stop" -> replica.apply(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()));
                default -> {}
            }

            if (expected.equals("later")) {
                assertThatThrownBy(() -> donor.read(0, 2)).isInstanceOf(Donor.Unavailable.class);
            } else {
                assertThat(donor.read(0, 2).batches().hasRemaining()).isEqualTo(expected.equals("batches"));
            }
            assertThat(omitted.get()).isEqualTo(expected.equals("omitted"));
        }
    }
}
