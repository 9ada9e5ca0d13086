package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whatever happens, and in whatever order, each promise of {@link Auditor.Promise} holds after every event, and all is copied in the end. */
class SwarmSimulationTest {
    /** Always the same, so that a build fails for what was changed; {@code -Dseeds=N} tries others. */
    private static final List<Long> IN_THE_BUILD =
            LongStream.rangeClosed(1, 500).boxed().toList();

    @Test
    void aTailProofOfAReplacedConnectionAppendsNothingAfterTheMirrorHasClosed() {
        assertThat(Swarm.run(710).broker.appends).isPositive();
    }

    @Test
    void everyPromiseHoldsAfterEveryEventAndWhatCanBeCopiedIsCopiedInTheEnd() {
        int appends = 0;
        int drains = 0;
        int zeroLags = 0;
        int rangesAhead = 0;
        boolean chosen = System.getProperty("seed") != null || System.getProperty("seeds") != null;
        for (long seed : chosen ? SimWorld.seeds(0) : IN_THE_BUILD) {
            SimWorld world = Swarm.run(seed);
            appends += world.broker.appends;
            drains += world.claims.drains;
            rangesAhead += world.source.rangesAhead;
            zeroLags += world.claims.zeroLags;
        }
        assertThat(appends).isPositive();
        if (!chosen) {
            assertThat(rangesAhead).as("ranges fetched ahead of the log end").isGreaterThan(1000);
            assertThat(drains).as("successful drains that were checked").isGreaterThan(100);
            assertThat(zeroLags).as("lags of 0 that were checked").isGreaterThan(1000);
        }
    }

    @Test
    void aSourceLogThatEndsInAHoleDoesNotStallAlignment() {
        assertThat(Swarm.run(16960).broker.appends).isPositive();
    }

    @ParameterizedTest
    @ValueSource(longs = {4045, 8077})
    void aTailCheckWaitsForTheBlockedAppendsOfThePreviousConnection(long seed) {
        assertThat(Swarm.run(seed).broker.appends).isPositive();
    }
}
