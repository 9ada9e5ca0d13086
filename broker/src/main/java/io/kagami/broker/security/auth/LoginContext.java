package io.kagami.broker.security.auth;

import io.kagami.broker.security.audit.AuditLog;
import io.kagami.protocol.security.LoginPlugins;
import io.micrometer.core.instrument.Counter;
import java.time.InstantSource;

/** What the logins of all listeners share. */
record LoginContext(
        LoginPools workers,
        LoginPlugins plugins,
        AuditLog audit,
        Counter failures,
        InstantSource clock,
        int failureDelayMs,
        int requestBytesMax) {
    LoginContext withRequestBytesMax(int bytes) {
        return new LoginContext(workers, plugins, audit, failures, clock, failureDelayMs, bytes);
    }
}
