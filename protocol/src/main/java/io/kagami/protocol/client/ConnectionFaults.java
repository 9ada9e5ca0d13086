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
    static final String TIMEOUT_REMEDY = "check the address, firewalls and routes, and that the broker is responsive";

    private static final String CLIENT_CERTIFICATE = "ssl.keystore.location or ssl.keystore.key";

    private ConnectionFaults() {}

    /** For a failure before the TCP connection exists. */
    static String ofSocket(Node node, Throwable error) {
        String origin = node.id() < 0 ? "the bootstrap address" : "advertised.listeners of that broker";
        String message = Causes.rootMessage(error);
        if (Causes.find(error, SecurityFault.class).isPresent()) {
            return message;
        }
        if (Causes.find(error, UnknownHostException.class).isPresent()) {
            return "cannot resolve " + node.host() + ": the name is not known; check DNS and " + origin;
        }
        if (Causes.find(error, ConnectTimeoutException.class).isPresent()) {
            return "cannot connect: timed out; " + TIMEOUT_REMEDY;
        }
        if (Causes.find(error, NoRouteToHostException.class).isPresent()) {
            return "cannot connect: no route to the host; check the network and " + origin;
        }
        // The native transport puts the name of its system call before the operating system's text.
        return "cannot connect: " + message.replaceFirst(".*\\): ", "").toLowerCase(Locale.ROOT)
                + "; check that the broker is running and reachable, and " + origin;
    }

    /** For a failed TLS handshake. */
    static String ofTls(Node node, Throwable error) {
        String message = Printable.text(Causes.rootMessage(error));
        if (Causes.find(error, CertificateExpiredException.class).isPresent()) {
            return "the broker's certificate has expired (" + message + "); renew it, or correct this machine's clock";
        }
        if (Causes.find(error, CertificateNotYetValidException.class).isPresent()) {
            return "the broker's certificate is not valid yet (" + message + "); check this machine's clock";
        }
        if (Causes.find(error, CertificateException.class).isPresent()) {
            // Only the JDK's host name check throws the base class without a cause.
            List<Throwable> causes = Causes.chain(error);
            return causes.get(causes.size() - 1).getClass() == CertificateException.class
                    ? "the broker's certificate does not match the host name " + node.host() + " (" + message
                            + "); connect by a name in the certificate, or reissue the certificate"
                    : "the broker's certificate is not trusted (" + message
                            + "); add its CA to ssl.truststore.location or ssl.truststore.certificates";
        }
        if (Causes.find(error, SSLException.class)
                .filter(cause -> !(cause instanceof NotSslRecordException))
                .isEmpty()) {
            return "the peer did not complete a TLS handshake; if the listener does not use TLS, set security.protocol to PLAINTEXT or SASL_PLAINTEXT";
        }
        // Neither TLS provider exposes the code of an alert.
        return "the TLS handshake failed (" + message + "); if the broker requires a client certificate, set "
                + CLIENT_CERTIFICATE
                + " to a valid one that it trusts, with the matching key; otherwise check ssl.enabled.protocols and"
                + " ssl.cipher.suites, or set ssl.provider=SunJSSE for an Ed25519 broker certificate";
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
