package io.kagami.mirror;

import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class WriteLeaseTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final List<String> calls = new ArrayList<>();
    private final WriteLease<String> lease = new WriteLease<>(
            fixture.mirror, 3_000, writer -> calls.add("renewed"), (writer, failure) -> calls.add("failed"));

    private boolean isHeldAfter(long ms) {
        fixture.loop.run(ms);
        return lease.isHeldFor("writer");
    }

    @Test
    void itCountsFromTheRequestForTheMetadataAndNotFromTheResponse() {
        fixture.catchUp = new CompletableFuture<>();
        assertThat(isHeldAfter(0)).isFalse();
        assertThat(isHeldAfter(2_000)).isFalse();
        fixture.catchUp.complete(null);
        fixture.catchUp = new CompletableFuture<>();
        assertThat(isHeldAfter(999)).isTrue();
        assertThat(isHeldAfter(1)).isFalse();
        assertThat(calls).containsExactly("renewed");
    }

    @Test
    void aFailedRenewalExtendsNothing() {
        assertThat(isHeldAfter(0)).isFalse();
        fixture.catchUp = failedFuture(new IllegalStateException("the quorum has no leader"));
        assertThat(isHeldAfter(2_999)).isTrue();
        assertThat(isHeldAfter(1)).isFalse();
        assertThat(isHeldAfter(1_000)).isFalse();
        assertThat(calls).containsExactly("renewed", "failed");
    }
}
