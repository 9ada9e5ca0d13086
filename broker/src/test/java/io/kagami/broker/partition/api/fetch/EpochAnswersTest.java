package io.kagami.broker.partition.api.fetch;

import static io.kagami.broker.partition.HostedReplica.batch;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.LogView.EpochEnd;
import io.kagami.log.PartitionLog;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.UUID;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EpochAnswersTest {
    /** Epoch 2 has the offsets 3 and 4, epoch 4 has 5 and 6, and the leader epoch is 6. */
    @ParameterizedTest
    @CsvSource({"-1, -1, -1", "1, 1, 3", "2, 2, 5", "3, 2, 5", "4, 4, 7", "6, 4, 7", "7, -1, -1"})
    void anEpochEndsWhereTheNextOneOfTheLogBegins(int requested, int epoch, long endOffset, @TempDir Path directory) {
        try (LogDirectory logs = FileLogDirectory.open(directory, name -> LogOptions.DEFAULT, InstantSource.system())) {
            PartitionLog log = logs.create(new LogName("t", 0), new UUID(1, 1), LogOptions.DEFAULT);
            log.restartAt(3);
            assertThat(EpochAnswers.endOf(log.view(), 6, 5)).isEqualTo(new EpochEnd(5, 3));
            log.appendMirrored(batch(3, 2, 2));
            log.appendMirrored(batch(5, 2, 4));

            assertThat(EpochAnswers.endOf(log.view(), 6, requested)).isEqualTo(new EpochEnd(epoch, endOffset));
        }
    }
}
