package io.kagami.broker.partition.api.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.NotLocalException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class DownloadWaitsTest {
    @Test
    void aHangingDownloadRetainsNoFinishedFetch() {
        DownloadWaits waits = new DownloadWaits();
        CompletableFuture<Void> download = new CompletableFuture<>();
        NotLocalException miss = NotLocalException.downloading(download);
        List<String> woken = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            waits.await(null, 7, miss, () -> woken.add("finished")).run();
        }
        waits.await(null, 7, miss, () -> woken.add("waiting"));
        assertThat(download.getNumberOfDependents()).isOne();

        download.completeExceptionally(new IllegalStateException());
        waits.await(null, 7, miss, () -> woken.add("late"));

        assertThat(woken).containsExactly("waiting", "late");
    }
}
