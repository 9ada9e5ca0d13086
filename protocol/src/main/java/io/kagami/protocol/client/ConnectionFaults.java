package io.kagami.protocol.client;

import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.security.ChannelSecurity;
import io.kagami.protocol.security.SecurityFault;
import io.netty.channel.ConnectTimeoutException;
import io.netty.handler.ssl.NotSslRecordException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.SSLException;

/** Explains a failed connection attempt to an operator: the cause, then the remedy. */
final class ConnectionFaults {
    static final String TIMEOUT_REMEDY = "Check the address, firewalls and routes, and that the broker is responsive";

    /** For an address that has accepted the TCP connection, so that the network is not the cause. */
    static final String SILENT_REMEDY =
            "The address accepts connections, so check that it is a Kafka listener, and that broker's load and log";

    /** For a request to a broker that has responded before, so that its address is right. */
    static final String SLOW_REMEDY =
            "The broker had responded before, so check its load, its disks and its log, and whether it is still reachable";

    private static final String CLIENT_CERTIFICATE = "ssl.keystore.location or ssl.keystore.key";

    private ConnectionFaults() {}

    /** @param remedy a sentence; null if there is none, or the reason includes it */
    record Fault(String reason, String remedy) {
        String text() {
            return remedy == null ? reason : reason + ". " + remedy;
        }
    }

    /** For a failure before the TCP connection exists. */
    static Fault ofSocket(Node node, Throwable error) {
        String origin = node.id() < 0 ? "the bootstrap address" : "advertised.listeners";
        String message = Causes.rootMessage(error);
        if (Causes.find(error, SecurityFault.class).isPresent()) {
            return new Fault(message, null);
        }
        if (Causes.find(error, UnknownHostException.class).isPresent()) {
            return new Fault("cannot resolve the host name", "Check DNS and " + origin);
        }
        if (Causes.find(error, ConnectTimeoutException.class).isPresent()) {
            return new Fault("timed out", TIMEOUT_REMEDY);
        }
        if (Causes.find(error, NoRouteToHostException.class).isPresent()) {
            return new Fault("no route to the host", "Check the network and " + origin);
        }
        // The native transport puts the name of its system call before the operating system's text.
        return new Fault(
                message.replaceFirst(".*\\): ", "").toLowerCase(Locale.ROOT),
                "Check that the brokers are running and that " + origin + " is correct");
    }

    /** For a failed TLS handshake. */
    static Fault ofTls(Node node, Throwable error) {
        String message = Printable.text(Causes.rootMessage(error));
        if (Causes.find(error, CertificateExpiredException.class).isPresent()) {
            return new Fault(
                    "the broker's certificate has expired: " + message, "Renew it, or correct this machine's clock");
        }
        if (Causes.find(error, CertificateNotYetValidException.class).isPresent()) {
            return new Fault("the broker's certificate is not valid yet: " + message, "Check this machine's clock");
        }
        if (Causes.find(error, CertificateException.class).isPresent()) {
            // Only the JDK's host name check throws the base class without a cause.
            List<Throwable> causes = Causes.chain(error);
            return causes.get(causes.size() - 1).getClass() == CertificateException.class
                    ? new Fault(
                            "the broker's certificate does not match the host name " + node.host() + ": " + message,
                            "Connect by a name in the certificate, or reissue the certificate")
                    : new Fault(
                            "the broker's certificate is not trusted: " + message,
                            "Add its CA to ssl.truststore.location or ssl.truststore.certificates");
        }
        if (Causes.find(error, SSLException.class)
                .filter(cause -> !(cause instanceof NotSslRecordException))
                .isEmpty()) {
            return new Fault(
                    "the peer did not complete a TLS handshake",
                    "If the listener does not use TLS, set security.protocol to PLAINTEXT or SASL_PLAINTEXT");
        }
        // Neither TLS provider exposes the code of an alert.
        return new Fault(
                "the TLS handshake failed: " + message,
                "If the broker requires a client certificate, set "
                        + CLIENT_CERTIFICATE
                        + " to a valid one that it trusts, with the matching key; otherwise check ssl.enabled.protocols and"
                        + " ssl.cipher.suites, or set ssl.provider=SunJSSE for an Ed25519 broker certificate");
    }

    /**
     * A remedy for a connection that the peer ended before its first ordinary response, or an empty string. Kafka closes such a connection without an
     * error code, so the stage is the only evidence.
     */
    static String earlyCloseHint(ChannelSecurity security, boolean versionsReceived) {
        if (!versionsReceived) {
            return security.usesTls()
                    ? "; if the listener requires a client certificate, check " + CLIENT_CERTIFICATE
                    : "; if the listener uses TLS, set security.protocol to SSL or SASL_SSL";
        }
        return security.usesSasl()
                ? ""
                : "; if the listener requires SASL, set security.protocol="
                        + (security.usesTls() ? "SASL_SSL" : "SASL_PLAINTEXT")
                        + ", sasl.mechanism and sasl.jaas.config";
    }
}
