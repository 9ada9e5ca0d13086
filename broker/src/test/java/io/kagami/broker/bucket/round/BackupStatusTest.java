package io.kagami.broker.bucket.round;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.config.BucketConfig;
import io.kagami.broker.metadata.core.BucketRecord;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ConfigRecord;
import io.kagami.broker.metadata.core.Freeze;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class BackupStatusTest {
    private static final Optional<BucketConfig> CONFIG = Optional.of(BucketConfig.of(Map.of("bucket.url", "file:/b")));
    private static final String URL = CONFIG.orElseThrow().url();

    private final TestCluster cluster = TestCluster.of(1);

    private void end(BucketState.Outcome outcome, long timeMs) {
        cluster.apply(new BucketRecord.TargetSet(0, new BucketState.Target(URL, "p", 0, List.of())));
        cluster.apply(new BucketRecord.RoundEnded(cluster.state().index(), outcome, timeMs, List.of()));
    }

    private static List<String> findings(ClusterImage image, long wallMs, long seenAgoMs) {
        return BackupStatus.of(image, CONFIG, wallMs, seenAgoMs).findings().stream()
                .map(found -> found.severity() + " " + found.notice().code())
                .toList();
    }

    @Test
    void aPointIsOldByEitherClock() {
        end(BucketState.Outcome.COMPLETE, 1_000_000);

        assertThat(findings(cluster.state(), 1_119_000, 119_000)).isEmpty();
        assertThat(findings(cluster.state(), 1_121_000, 0)).containsExactly("ERROR BACKUP_OLD");
        assertThat(findings(cluster.state(), 0, 121_000)).containsExactly("ERROR BACKUP_OLD");
    }

    @Test
    void aPartialPointDoesNotCount() {
        end(BucketState.Outcome.PARTIAL, 1);
        assertThat(findings(cluster.state(), 1, 0)).containsExactly("ERROR BACKUP_ABSENT");
    }

    @Test
    void aFrozenClusterSaysSoWithoutAFinding() {
        cluster.apply(new ConfigRecord.BrokerConfigChanged(
                "", Freeze.mark(Map.of(), 1).get("")));

        assertThat(BackupStatus.suspension(cluster.state())).contains(StatusCode.BACKUP_FROZEN.of());
        assertThat(findings(cluster.state(), 1_000_000, 1_000_000)).isEmpty();
    }

    @Test
    void aBrokerWithAnotherDirectoryFailsTheProbe() {
        MemoryStore store = new MemoryStore();
        store.objects.put("shared", new byte[1]);
        BucketAccess access = new BucketAccess(CONFIG, Optional.of(store), null, List::of);

        assertThat(access.probe(2, URL, "shared").toCompletableFuture().join()).isEmpty();
        assertThat(access.probe(2, URL, "other").toCompletableFuture().join())
                .contains(StatusCode.BACKUP_NOT_SHARED.of("coordinator", 2, "url", URL));
    }
}
