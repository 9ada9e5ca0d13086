package io.kagami.broker.storage.clean;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.clean.Pace;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class IoPaceTest {
    private final IoPace pace = new IoPace(0, System::nanoTime);

    private CompletableFuture<Void> spend(long bytes) {
        return CompletableFuture.runAsync(() -> {
            try {
                pace.spent(bytes);
            } catch (Pace.Stopped e) {
                throw new IllegalStateException(e);
            }
        });
    }

    @Test
    void aRateThatIsRaisedHoldsForWhatWaitsAlready() throws Exception {
        CompletableFuture<Void> copied = spend(1_000_000);
        assertThatThrownBy(() -> copied.get(150, TimeUnit.MILLISECONDS))
                .isInstanceOf(java.util.concurrent.TimeoutException.class);
        pace.bytesPerSecond(Long.MAX_VALUE);
        copied.get(60, TimeUnit.SECONDS);
    }

    @Test
    void noMoreThanTheRateGoesThrough() throws Exception {
        pace.bytesPerSecond(1_000_000);
        long begun = System.nanoTime();
        for (int i = 0; i < 10; i++) {
            pace.spent(50_000);
        }
        assertThat(System.nanoTime() - begun).isGreaterThan(350_000_000L);
    }

    @Test
    void aStopEndsWhatWaits() {
        CompletableFuture<Void> copied = spend(1_000_000);
        pace.stop();
        assertThatThrownBy(() -> copied.get(60, TimeUnit.SECONDS)).hasRootCauseInstanceOf(Pace.Stopped.class);
    }
}
