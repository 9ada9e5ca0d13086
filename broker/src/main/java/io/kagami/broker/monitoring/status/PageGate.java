package io.kagami.broker.monitoring.status;

import io.kagami.broker.config.StatusPageAccess;
import io.kagami.broker.monitoring.metrics.HttpReply;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.InetAddress;
import java.util.Optional;
import java.util.regex.Pattern;

/** Decides whether a request may see the page. */
final class PageGate {
    /** Names are not resolved: with DNS rebinding, the name of any website can resolve to a loopback address. */
    private static final Pattern LOOPBACK_HOST =
            Pattern.compile("(localhost|127(\\.\\d{1,3}){3}|\\[::1])(:\\d{1,5})?", Pattern.CASE_INSENSITIVE);

    private static final String ENABLE = "To serve it to everyone who can reach this port, without authentication,"
            + " set status.page.enable=true and restart the broker.\n";
    private static final String OTHER_ROUTES = "Other routes: /metrics, /health/live, /health/ready\n";

    private PageGate() {}

    /** @param host the Host header; null if there is none, which no browser does */
    static Optional<HttpReply> refusal(StatusPageAccess access, InetAddress listener, String host) {
        if (access == StatusPageAccess.ENABLED) {
            return Optional.empty();
        }
        if (access == StatusPageAccess.DISABLED) {
            return refuse(HttpResponseStatus.NOT_FOUND, "The status page is off because status.page.enable is false.");
        }
        if (!listener.isLoopbackAddress()) {
            return refuse(
                    HttpResponseStatus.NOT_FOUND,
                    "The status page is off because metrics.listener is not on a loopback address.");
        }
        if (host != null && !LOOPBACK_HOST.matcher(host).matches()) {
            return refuse(
                    HttpResponseStatus.FORBIDDEN,
                    "The status page is served only under the host names localhost, 127.0.0.1 and [::1].");
        }
        return Optional.empty();
    }

    private static Optional<HttpReply> refuse(HttpResponseStatus status, String reason) {
        return Optional.of(HttpReply.text(status, reason + "\n" + ENABLE + OTHER_ROUTES));
    }
}
