package io.kagami.mirror.failover.stop;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.failover.OffsetGap;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StoredGapsTest {
    private static final long PATIENCE_MS = 2_000;

    private final MirrorFixture fixture = new MirrorFixture();
    private final StoredGaps gaps = new StoredGaps(fixture.mirror);
    private final Map<String, ByteBuffer> rows = new HashMap<>();

    @SuppressWarnings("unchecked") // The ports pass their arguments as objects.
    private void acceptWrites() {
        fixture.failovers.put("load", any -> completedFuture(Map.copyOf(rows)));
        fixture.failovers.put("write", arguments -> {
            rows.putAll((Map<String, ByteBuffer>) arguments[2]);
            return completedFuture(null);
        });
    }

    private void assertStores(OffsetGap gap) {
        fixture.result(
                gaps.writeOrRemember(List.copyOf(fixture.topics.values()), topic -> List.of(gap), PATIENCE_MS),
                PATIENCE_MS);
        assertThat(fixture.result(gaps.read(List.of(PARTITION)))).containsEntry(PARTITION, gap);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aGapThatCannotBeWrittenNeitherBlocksTheFailoverNorYieldsToAnEarlierOne(boolean hangs) {
        acceptWrites();
        assertStores(new OffsetGap(10, 1_000, true));

        fixture.failovers.put(
                "write",
                any -> hangs ? new CompletableFuture<>() : CompletableFuture.failedFuture(new IllegalStateException()));
        assertStores(new OffsetGap(5_000, 1_000, true));

        acceptWrites();
        assertStores(new OffsetGap(9_000, 1_000, true));
    }
}
