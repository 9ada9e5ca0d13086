package io.kagami.broker.audit;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditLoopTest {
    @Test
    void fullFilesAreRotatedAndTenAreKept(@TempDir Path dir) {
        try (AuditLoop loop = new AuditLoop(dir.resolve("audit.log"), 1)) {
            IntStream.rangeClosed(1, 12).forEach(i -> loop.append(List.of("line " + i))
                    .toCompletableFuture()
                    .join());
        }
        assertThat(dir.resolve("audit.log")).hasContent("line 12");
        assertThat(dir.resolve("audit.log.9")).hasContent("line 3");
        assertThat(dir.resolve("audit.log.10")).doesNotExist();
    }
}
