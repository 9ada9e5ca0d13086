package io.kagami.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.disk.FileDisk;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RetriesTest {
    @Test
    void logsThatFailInParallelAllBackOff() {
        Retries retries = new Retries();
        List<LogName> logs =
                IntStream.range(0, 20_000).mapToObj(i -> new LogName("t", i)).toList();
        RecoveryLoop.forEach(new FileDisk(), 4, logs, log -> retries.made(log, false, 0));
        assertThat(logs).noneMatch(log -> retries.due(log, 1)).allMatch(log -> retries.due(log, Retries.PAUSE_MAX_MS));
    }
}
