package io.kagami.broker.security.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.JsonText;
import io.kagami.protocol.Printable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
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

    @Test
    void longTextsAreShortenedAtEveryDepth(@TempDir Path dir) throws IOException {
        String name = "x".repeat(Short.MAX_VALUE);
        String shortened = Printable.shorten(name, 4096);
        try (AuditLoop loop = new AuditLoop(dir.resolve("audit.log"))) {
            new AuditLog(loop, InstantSource.system())
                    .record("event", AuditLog.Actor.local(name), Map.of("nested", Map.of(name, List.of(name))))
                    .toCompletableFuture()
                    .join();
        }
        Map<?, ?> line = (Map<?, ?>) JsonText.read(Files.readString(dir.resolve("audit.log")));
        assertThat(line.get("principal")).isEqualTo(shortened);
        assertThat(line.get("nested")).isEqualTo(Map.of(shortened, List.of(shortened)));
    }
}
