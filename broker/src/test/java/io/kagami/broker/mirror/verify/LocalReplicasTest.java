package io.kagami.broker.mirror.verify;

import static io.kagami.broker.Fakes.fake;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.mirror.verify.ReplicaLogs.Range;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.LogReader;
import io.kagami.log.PartitionLog;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalReplicasTest {
    private static final Uuid ID = new Uuid(1, 2);

    private static Range from(long offset) {
        return new Range("t", ID, 0, offset, 4, 1000);
    }

    private static void assertUnavailable(CompletionStage<?> result) {
        assertThatThrownBy(result.toCompletableFuture()::join)
                .cause()
                .extracting(Refused::codeOf)
                .isEqualTo(Errors.REPLICA_NOT_AVAILABLE.code());
    }

    @Test
    void aVerificationTakesEvictedRecordsNeitherForDeletedNorForDamaged(@TempDir Path root) throws IOException {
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
            Partition replica =
                    fake(Partition.class, Map.of("topicId", ID, "readable", true, "settled", true, "view", log.view()));
            LocalReplicas replicas =
                    new LocalReplicas(fake(Partitions.class, Map.of("replica", Optional.of(replica))), Runnable::run);

            for (long offset = 0; offset < 3; offset++) {
                assertUnavailable(replicas.read(from(offset)));
                assertUnavailable(replicas.digest(from(offset)));
                assertUnavailable(replicas.outcomes(from(offset)));
            }
            assertThat(replicas.read(from(3)).toCompletableFuture().join().bytes())
                    .isEqualTo(LogReader.batchAt(log.view(), 3).orElseThrow());
        }
    }
}
