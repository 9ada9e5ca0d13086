package io.kagami.broker.partition.api.produce;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kagami.broker.network.Session;
import io.kagami.broker.partition.api.produce.RefusedWriteLog.Client;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class RefusedWriteLogTest {
    private final Logger logger = (Logger) LoggerFactory.getLogger(RefusedWriteLog.class);
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
    private Instant now = Instant.ofEpochSecond(1_000);
    private final RefusedWriteLog log = new RefusedWriteLog(() -> now);
    private int port = 40_000;

    @BeforeEach
    void capture() {
        lines.start();
        logger.addAppender(lines);
    }

    @AfterEach
    void release() {
        logger.detachAppender(lines);
    }

    /** Each write comes from a new connection. */
    private void refuse(String topic, String clientId) {
        Session session = new Session(new InetSocketAddress(InetAddress.getLoopbackAddress(), port++), "PLAINTEXT");
        log.record(topic, new Client(clientId, session), "read-only");
    }

    private List<String> logged(String key) {
        return lines.list.stream()
                .flatMap(line -> line.getKeyValuePairs().stream())
                .filter(pair -> pair.key.equals(key))
                .map(pair -> pair.value.toString())
                .toList();
    }

    @Test
    void aTopicAndClientAreLoggedOncePerInterval() {
        refuse("orders", "kcat");
        refuse("orders", "billing");
        refuse("clicks", "kcat");
        now = now.plusMillis(RefusedWriteLog.INTERVAL_MS - 1);
        refuse("orders", "kcat");
        refuse("orders", "kcat");
        now = now.plusMillis(1);
        refuse("orders", "kcat");

        assertThat(logged("topic")).containsExactly("orders", "orders", "clicks", "orders");
        assertThat(logged("clientId")).containsExactly("kcat", "billing", "kcat", "kcat");
        assertThat(logged("suppressed")).containsExactly("0", "0", "0", "2");
    }

    @Test
    void manyClientsAndLongIdsDoNotFloodTheLog() {
        refuse("orders", null);
        for (int i = 0; i < 1_000; i++) {
            refuse("orders", i + "\n" + "x".repeat(30_000));
        }
        assertThat(logged("clientId"))
                .hasSize(RefusedWriteLog.LINES_MAX)
                .allSatisfy(id -> assertThat(id).hasSizeLessThan(1_000).doesNotContain("\n"));
    }
}
