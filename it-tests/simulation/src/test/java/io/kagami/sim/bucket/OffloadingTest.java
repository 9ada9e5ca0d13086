package io.kagami.sim.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.LogView;
import io.kagami.sim.bucket.SimBucket.Operation;
import io.kagami.sim.bucket.SimBucket.Result;
import org.junit.jupiter.api.Test;

class OffloadingTest {
    @Test
    void nothingIsEvictedUntilAPointHasIt() {
        OffloadWorld.simulate(3, o -> {
            long end = o.source.end;
            o.bucket.faults = call ->
                    call.operation() == Operation.PUT && call.key().contains("/points/")
                            ? Result.OUTAGE
                            : Result.SUCCESS;
            o.append(20);
            o.mirror.await("the offloaded end", () -> o.head().offloadedEnd() > end + 40);
            o.mirror.run(5_000);
            assertThat(o.views()).extracting(LogView::localStartOffset).allMatch(start -> start <= end);

            o.setBucket(Result.SUCCESS);
            o.evictAll();
            o.assertReadable(o.mirror.applications);
        });
    }
}
