package io.kagami.mirror.copy.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.status.RemovalCount;
import io.kagami.mirror.status.RemovalReach;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The log has a, b, c, a, a tombstone of b, and c, written at the times 100 to 600. The time is 1000. */
class RemovalCounterTest {
    private TemporaryLog log;

    @BeforeEach
    void write(@TempDir Path root) {
        log = new TemporaryLog(root);
        for (int offset = 0; offset < 6; offset++) {
            log.log()
                    .appendMirrored(new BatchBuilder(Codec.NONE)
                            .baseOffset(offset)
                            .leaderEpoch(0)
                            .append(
                                    100L * (offset + 1),
                                    new byte[] {(byte) (offset % 3)},
                                    offset == 4 ? null : new byte[0])
                            .build());
        }
    }

    @AfterEach
    void close() {
        log.close();
    }

    /** @param batches how many the size limit holds, or -1 */
    private Map<String, String> configs(String policy, long ms, double batches, long lagMs) {
        long bytes = batches < 0 ? -1 : Math.round(batches * log.log().view().sizeInBytes() / 6);
        return Map.of(
                "cleanup.policy",
                policy,
                "retention.ms",
                Long.toString(ms),
                "retention.bytes",
                Long.toString(bytes),
                "min.compaction.lag.ms",
                Long.toString(lagMs));
    }

    @ParameterizedTest
    @CsvSource({
        "delete, -1, -1, 0, 0, 6, 0, 0", "delete, -1, -1, 0, 2, 6, 2, 2", "delete, 700, -1, 0, 1, 6, 2, 2",
                "delete, 699, -1, 0, 0, 6, 3, 3", "delete, 1, -1, 0, 0, 5, 5, 5",
        "delete, -1, 2, 0, 0, 6, 4, 4", "delete, -1, 2.1, 0, 0, 6, 3, 3", "compact, 1, 1, 0, 0, 6, 0, 4",
                "compact, -1, -1, 0, 0, 4, 0, 1", "compact, -1, -1, 500, 0, 6, 0, 1",
        "compact, -1, -1, 499, 0, 6, 0, 3", "'compact,delete', -1, 2, 0, 0, 6, 4, 5"
    })
    void itCountsWhatRetentionAndCompactionRemoveOfTheStableRecords(
            String policy,
            long ms,
            double batches,
            long lagMs,
            long sourceStart,
            long stableOffset,
            long startOffset,
            long records) {
        RemovalCounter counter = new RemovalCounter(configs(policy, ms, batches, lagMs), 1_000);
        LeaderLog led = new LeaderLog(log.log().view(), 6, stableOffset, 0);
        assertThat(counter.reach(led, sourceStart)).isEqualTo(new RemovalReach(startOffset, stableOffset));
        assertThat(counter.count(led, sourceStart)).isEqualTo(new RemovalCount(records, true));
    }

    @ParameterizedTest
    @CsvSource({"delete, -1, -1, 0", "delete, 700, -1, 2", "delete, 699, 5, 3", "delete, 700, 2, 4", "compact, 1, 1, 0"
    })
    void onlyRetentionMakesRecordsDispensable(String policy, long ms, double batches, long expected) {
        assertThat(RemovalCounter.retainedOffset(log.log().view(), configs(policy, ms, batches, 0), 1_000))
                .isEqualTo(expected);
    }
}
