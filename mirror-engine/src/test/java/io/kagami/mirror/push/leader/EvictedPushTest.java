package io.kagami.mirror.push.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.NotLocalException;
import io.kagami.log.PartitionLog;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EvictedPushTest {
    @Test
    void markersReplaceDeletedRecordsButNeverEvictedOnes(@TempDir Path root) {
        LogOptions options = new LogOptions(100, Long.MAX_VALUE, 4096, 4096);
        try (LogDirectory directory = FileLogDirectory.open(root, name -> options, InstantSource.system())) {
            PartitionLog log = directory.create(new LogName("t", 0), new UUID(1, 2), options);
            for (int i = 0; i < 4; i++) {
                log.append(
                        new BatchBuilder(Codec.NONE)
                                .append(1, new byte[0], new byte[10])
                                .build(),
                        0);
            }
            log.advanceStart(1);
            log.evictBelow(3);
            LeaderLog leader = new LeaderLog(log.view(), 4, 4, 0);
            ChunkEncoder encoder = new ChunkEncoder(() -> ByteBuffer.allocate(ChunkEncoder.SLAB_BYTES));

            assertThat(encoder.read(leader, 0, 1000, new Batching(1000, 1000, 0, 0), Filling.markersBelow(4))
                            .writes())
                    .containsExactly(Write.markers(Write.Kind.DELETED, 0, 1));
            assertThatThrownBy(() ->
                            encoder.read(leader, 1, 1000, new Batching(1000, 1000, 0, 0), Filling.markersBelow(4)))
                    .isInstanceOf(NotLocalException.class);
            assertThat(encoder.read(leader, 3, 1000, new Batching(1000, 1000, 0, 0), Filling.markersBelow(4))
                            .writes())
                    .extracting(Write::kind)
                    .containsExactly(Write.Kind.RECORDS);
        }
    }
}
