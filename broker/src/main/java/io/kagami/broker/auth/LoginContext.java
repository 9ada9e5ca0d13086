package io.kagami.broker.auth;

import io.kagami.broker.audit.AuditLog;
import io.micrometer.core.instrument.Counter;
import java.time.InstantSource;

/** What the logins of all listeners share. */
record LoginContext(
        AuthLoop workers,
        AuditLog audit,
        Counter failures,
        InstantSource clock,
        int failureDelayMs,
        int requestBytesMax) {
    LoginContext withRequestBytesMax(int bytes) {
        return new LoginContext(workers, audit, failures, clock, failureDelayMs, bytes);
    }
}
