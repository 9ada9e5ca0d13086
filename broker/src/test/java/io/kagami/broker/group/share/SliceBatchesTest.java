package io.kagami.broker.group.share;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.broker.partition.HostedReplica;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.LogSlice;
import io.kagami.log.PartitionLog;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.Reframing;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SliceBatchesTest {
    /** The log has a plain batch, an empty one, and an aborted transaction with its marker. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyBatchesWithRecordsForTheGroupAreDeliverable(boolean readCommitted, @TempDir Path root) throws IOException {
        try (LogDirectory directory = FileLogDirectory.open(root, name -> LogOptions.DEFAULT, InstantSource.system())) {
            PartitionLog log = directory.create(new LogName("t", 0), new UUID(1, 2), LogOptions.DEFAULT);
            log.appendMirrored(HostedReplica.batch(0, 2, 0));
            log.appendMirrored(Reframing.empty(
                    RecordBatches.of(HostedReplica.batch(0, 2, 0)).getFirst(), 2, 3));
            log.appendMirrored(new BatchBuilder(Codec.NONE)
                    .baseOffset(4)
                    .leaderEpoch(0)
                    .producer(7, (short) 0, 0)
                    .transactional()
                    .append(1, null, new byte[1])
                    .build());
            log.appendMirrored(BatchBuilder.endTxnMarker(5, 1, 0, 7, (short) 0, false, 0));
            List<AbortedTransaction> aborted =
                    List.of(new AbortedTransaction().setProducerId(7).setFirstOffset(4));

            try (LogSlice slice = log.view().read(0, 6, 1 << 20, true).orElseThrow()) {
                assertThat(SliceBatches.read(slice, readCommitted ? aborted : null, 9))
                        .extracting(
                                SliceBatches.Batch::first, SliceBatches.Batch::last, SliceBatches.Batch::deliverable)
                        .containsExactly(
                                tuple(0L, 1L, true),
                                tuple(2L, 3L, false),
                                tuple(4L, 4L, !readCommitted),
                                tuple(5L, 5L, false));
            }
        }
    }
}
