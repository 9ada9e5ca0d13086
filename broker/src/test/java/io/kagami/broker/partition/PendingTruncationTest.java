package io.kagami.broker.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.Mirroring.Pending;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.Truncation;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PendingTruncationTest {
    private final CompletableFuture<Void> stamped = new CompletableFuture<>();
    private final DirectoryEvidence evidence = new DirectoryEvidence() {
        @Override
        public CompletionStage<Set<Path>> audit(Set<PartitionId> missing) {
            return DirectoryEvidence.NONE.audit(missing);
        }

        @Override
        public CompletionStage<Void> restamp() {
            return stamped;
        }
    };

    @ParameterizedTest
    @CsvSource({"false, false, false", "false, true, true", "true, false, true", "true, true, true"})
    void aChangedOrRestartedLogIsReportedOnlyAfterANewStamp(boolean restarts, boolean changed, boolean waits) {
        PendingTruncation truncation = new PendingTruncation(
                new LocalNode(1, () -> 0, Map.of(), evidence, new AtomicBoolean(), false), () -> {});

        truncation.applied(
                new Pending(restarts ? Truncation.restartAt(0) : new Truncation(5, 1), 7),
                changed,
                () -> CompletableFuture.completedFuture(null));

        assertThat(truncation.durableIndex()).isEqualTo(waits ? -1 : 7);
        stamped.complete(null);
        assertThat(truncation.durableIndex()).isEqualTo(7);
    }
}
