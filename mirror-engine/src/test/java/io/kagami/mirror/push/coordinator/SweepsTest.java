package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.push.Fillers;
import io.kagami.mirror.core.push.Push.Stage;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The partition of a compacted topic has fillers. The write that seals it ends at offset 120. */
class SweepsTest {
    private static final int SEAL_BYTES = 2_000_000;
    private static final Fillers UNMEASURED = Fillers.NONE.begun();
    private static final Fillers MEASURED =
            UNMEASURED.with(new Fillers.Proof(new Fillers.Range(0, 119), 1, new Fillers.Range(5, 6), 120));

    private final PushFixture fixture = new PushFixture();
    private final Map<String, String> changed = new HashMap<>();
    private final Sweeps sweeps = new Sweeps(fixture.peers, (topic, found, changes) -> {
        changed.putAll(changes.apply(fixture.configs));
        return completedFuture(null);
    });

    @BeforeEach
    void addFillers() {
        fixture.node.overrides.put("cleanup.policy", "compact");
        fixture.original = fixture.original.with(Map.of("cleanup.policy", "compact"), fixture.original);
        fixture.sealBytes = SEAL_BYTES;
        fixture.progress = fixture.progress.with(MEASURED);
        fixture.report(0, 120, 0, true);
    }

    /** The stage after one step, which takes two seconds. */
    private Stage step() {
        fixture.failure(() -> sweeps.step(fixture.topic()));
        return fixture.stage;
    }

    @ParameterizedTest
    @CsvSource({
        "PUSHING,   none,        MEASURING",
        "PUSHING,   not ready,   PUSHING",
        "PUSHING,   no cleaner,  PUSHING",
        "PUSHING,   follower,    PUSHING",
        "PUSHING,   paused,      PUSHING",
        "PUSHING,   failed,      PUSHING",
        "PUSHING,   swept,       PUSHING",
        "MEASURING, none,        SEALING",
        "MEASURING, unmeasured,  MEASURING",
        "MEASURING, follower,    MEASURING",
        "MEASURING, paused,      PREPARING",
        "SEALING,   none,        SWEEPING",
        "SEALING,   unmeasured,  SEALING",
        "SEALING,   unsealed,    SEALING",
        "SEALING,   uncompacted, SEALING",
        "SEALING,   failed,      PREPARING",
        "SWEEPING,  none,        SWEEPING",
        "SWEEPING,  swept,       PREPARING"
    })
    void theCleanerRunsOnlyOnAMeasuredAndSealedLog(Stage stage, String condition, Stage next) {
        fixture.stage = stage;
        switch (condition) {
            case "not ready" -> fixture.report(0, 120, 0, false);
            case "no cleaner" -> fixture.brokerConfigs.put("log.cleaner.enable", "false");
            case "follower" -> fixture.isr = List.of(1);
            case "paused" -> fixture.paused = true;
            case "failed" -> fixture.progress = fixture.progress.failed(StatusCode.PUSH_TARGET_REPLACED.of());
            case "swept" -> fixture.progress = fixture.progress.with(MEASURED.swept());
            case "unmeasured" -> fixture.progress = fixture.progress.with(UNMEASURED);
            case "unsealed" -> fixture.progress = fixture.progress.at(119, 119);
            case "uncompacted" -> fixture.node.overrides.put("cleanup.policy", "delete");
            default -> assertThat(condition).isEqualTo("none");
        }

        assertThat(step()).isEqualTo(next);
        assertThat(changed.containsKey("cleanup.policy")).isEqualTo(stage == Stage.SEALING && next == Stage.SWEEPING);
        assertThat(changed.containsValue(Integer.toString(SEAL_BYTES)))
                .isEqualTo(stage == Stage.MEASURING && next == Stage.SEALING);
    }

    @Test
    void aSweepIsInterruptedAfterFiveMinutesAndTheNextGetsTwiceTheTime() {
        for (long timeoutMs : List.of(300_000L, 600_000L)) {
            fixture.stage = Stage.SWEEPING;
            step();
            fixture.node.loop.run(timeoutMs - 4_000);
            assertThat(step()).isEqualTo(Stage.SWEEPING);
            assertThat(sweeps.isOverdue("t")).isEqualTo(timeoutMs > 300_000);
            assertThat(step()).isEqualTo(Stage.PREPARING);
        }
    }
}
