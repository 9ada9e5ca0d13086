package io.kagami.sim.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.MirrorWorld;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class FailingReadsTest {
    private static boolean reports(MirrorWorld mirror) {
        return mirror.operator.check(".*").findings().stream()
                .anyMatch(found -> found.notice().is(StatusCode.BUCKET_READS_FAIL));
    }

    @Test
    void theCheckNamesTheWaitingReadersUntilTheyContinue() {
        OffloadWorld.simulate(1, offloading -> {
            MirrorWorld mirror = offloading.mirror;
            offloading.setBucket(SimBucket.Result.DENIED);
            CompletableFuture<?> history = mirror.operator.async(() -> {
                offloading.assertReadable(new Applications(offloading.world));
                return null;
            });
            mirror.run(5_000);
            assertThat(reports(mirror)).isTrue();

            offloading.setBucket(SimBucket.Result.SUCCESS);
            history.join();
            assertThat(reports(mirror)).isFalse();
        });
    }

    /** A listing does not reveal damage, and no scrub runs. */
    @Test
    void aChunkThatAReaderFindsDamagedIsReplaced() {
        OffloadWorld.simulate(3, offloading -> {
            String key =
                    offloading.head().chunks().recent().get(0).object().key().path();
            offloading.bucket.corrupt(key);
            offloading.assertReadable(offloading.mirror.applications);
            assertThat(offloading.head().chunks().recent())
                    .noneMatch(chunk -> chunk.object().key().path().equals(key));
        });
    }
}
