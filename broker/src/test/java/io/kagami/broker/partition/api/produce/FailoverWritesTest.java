package io.kagami.broker.partition.api.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.mirror.core.Desired;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The writes of producers that reach a topic before its failover has finished. */
class FailoverWritesTest {
    @AutoClose
    private HostedReplica replica;

    @BeforeEach
    void start(@TempDir Path directory) {
        replica = new HostedReplica(directory, HostedReplica.PLAIN, "m", 1);
    }

    private static ByteBuffer batch(long producerId, int sequence) {
        return new BatchBuilder(Codec.NONE)
                .producer(producerId, (short) 0, sequence)
                .append(1, null, new byte[1])
                .build();
    }

    @ParameterizedTest
    @CsvSource({"true, false, false", "false, false, true", "true, true, true"})
    void aWriteIsRetriedUnlessTheSourceRespondsAndTheTopicIsStillMirrored(
            boolean responds, boolean stops, boolean retried) {
        PendingFailovers failovers = new PendingFailovers(replica.table);
        CompletableFuture<Boolean> probe = new CompletableFuture<>();
        failovers.probeSourcesWith(mirror -> probe);
        CompletionStage<Boolean> during = failovers.includes("t");

        if (stops) {
            replica.apply(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()));
        }
        probe.complete(responds);

        assertThat(during).isCompletedWithValue(retried);
        assertThat(failovers.includes("t")).isCompletedWithValue(retried);
    }

    @Test
    void noBatchOvertakesARefusedOneOfItsProducer() {
        RefusedProducers refused = new RefusedProducers();
        refused.add(replica.replica(), batch(0, 0));

        assertThat(refused.admit(replica.replica(), batch(1, 1))).isTrue();
        assertThat(refused.admit(replica.replica(), batch(0, 1))).isFalse();
        assertThat(refused.admit(replica.replica(), batch(0, 0))).isTrue();
        assertThat(refused.admit(replica.replica(), batch(0, 2))).isFalse();
        assertThat(refused.admit(replica.replica(), batch(0, 1))).isTrue();
    }
}
