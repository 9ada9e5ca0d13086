package io.kagami.broker.partition.api.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.mirror.core.Desired;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PendingFailoversTest {
    @AutoClose
    private HostedReplica replica;

    @BeforeEach
    void start(@TempDir Path directory) {
        replica = new HostedReplica(directory, HostedReplica.PLAIN, "m", 1);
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
}
