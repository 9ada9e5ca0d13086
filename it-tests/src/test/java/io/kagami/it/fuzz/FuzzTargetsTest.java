package io.kagami.it.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keeps the fuzz targets working, with a fixed set of mutations. */
class FuzzTargetsTest {
    @ParameterizedTest
    @ValueSource(strings = {"frames", "mirrors", "batches"})
    void mutatedSeedsRevealNoBug(String target) {
        Random random = new Random(1);
        assertThat(FuzzSeeds.of(target)).isNotEmpty().allSatisfy(input -> {
            for (int round = 0; round < 10; round++) {
                FuzzTargets.run(target, input);
                input[random.nextInt(input.length)] = (byte) random.nextInt();
            }
        });
    }
}
