package io.kagami.broker.partition.api.produce;

import io.kagami.broker.network.Session;
import io.kagami.protocol.Printable;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the writes that a read-only topic refuses, because clients based on librdkafka do not show the reason. In each interval it logs a
 * topic and client once, and a limited number of them. Thread-safe.
 */
final class RefusedWriteLog {
    static final long INTERVAL_MS = 60_000;
    static final int LINES_MAX = 20;

    private static final Logger LOG = LoggerFactory.getLogger(RefusedWriteLog.class);

    /** @param id null if the client sent none */
    record Client(String id, Session session) {}

    /** Has no port, so that a client that reconnects is not logged again. */
    private record Writer(String topic, String clientId, String host) {}

    private final InstantSource clock;
    private final Set<Writer> logged = new HashSet<>();
    private long intervalStartMs;
    private long suppressed;

    RefusedWriteLog(InstantSource clock) {
        this.clock = clock;
    }

    synchronized void record(String topic, Client client, String reason) {
        long nowMs = clock.millis();
        if (nowMs < intervalStartMs || nowMs - intervalStartMs >= INTERVAL_MS) {
            intervalStartMs = nowMs;
            logged.clear();
        }
        Session session = client.session();
        String clientId = Objects.requireNonNullElse(client.id(), "");
        if (logged.size() == LINES_MAX
                || !logged.add(new Writer(topic, clientId, session.peer().getHostString()))) {
            suppressed++;
            return;
        }
        LOG.atWarn()
                .addKeyValue("topic", topic)
                .addKeyValue("clientId", Printable.logValue(clientId))
                .addKeyValue("principal", Printable.logValue(session.principal()))
                .addKeyValue("peer", session.peer())
                .addKeyValue("suppressed", suppressed)
                .log("Refused a write: {}", reason);
        suppressed = 0;
    }
}
