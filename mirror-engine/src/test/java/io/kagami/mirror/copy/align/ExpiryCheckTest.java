package io.kagami.mirror.copy.align;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.sync.configs.core.SourceRetention;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The log has the offsets 0 to 9, written at time 1, and the source's has 20 to 29. The time is 1,000,000. */
class ExpiryCheckTest {
    @ParameterizedTest
    @CsvSource({
        "1000, -1, 999099, 0, 20, true",
        "1000, -1, 999100, 0, 20, false",
        "1000, -1, 999100, 0, 21, true",
        "1000, -1, 999100, 10, 20, true",
        "-1, -1, 0, 10, 21, false",
        "-1, 11, 999100, 10, 20, true",
        "-1, 12, 999100, 10, 20, false"
    })
    void recordsThatBothClustersLackHaveExpiredOnlyIfLaterOnesShowIt(
            long ms,
            long batches,
            long stoppedAtMs,
            long mirroredEnd,
            long firstKeptOnSource,
            boolean expected,
            @TempDir Path root) {
        MirrorFixture fixture = new MirrorFixture();
        try (TemporaryLog log = new TemporaryLog(root)) {
            log.fillTo(10);
            LeaderLog led = log.leaderLog();
            fixture.local.put("log", any -> Optional.of(led));
            fixture.client.endOffsets.put(0, 30L);
            fixture.client.startOffsets.put(0, firstKeptOnSource);
            fixture.loop.run(1_000_000);
            RecopyCheck.Log stopped = new RecopyCheck.Log(
                    PARTITION,
                    TOPIC_ID,
                    null,
                    new DivergenceFinder.Found.Point(10, 10, 20, false),
                    new LastPosition(1, "m", 0, mirroredEnd, stoppedAtMs));
            SourceRetention retention =
                    new SourceRetention(ms, batches * led.view().sizeInBytes() / 10);
            assertThat(fixture.result(
                            new ExpiryCheck(fixture.mirror, fixture.source, stopped, retention).isExpiredBelow(20)))
                    .isEqualTo(expected);
        }
    }
}
