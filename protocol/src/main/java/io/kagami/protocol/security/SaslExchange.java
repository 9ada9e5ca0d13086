package io.kagami.protocol.security;

import io.kagami.protocol.Causes;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import javax.security.auth.Subject;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.internals.SecurityManagerCompatibility;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.scram.internals.ScramMessages;
import org.apache.kafka.common.security.scram.internals.ScramSaslClientProvider;
import org.apache.kafka.common.utils.Utils;

/** The client side of one SASL authentication. Its steps may block, so they run on threads of their own, one after the other. */
public final class SaslExchange implements AutoCloseable {
    /** Kafka's own maximum. A peer that asks for more could occupy a core for hours. */
    private static final int SCRAM_ITERATIONS_MAX = 16_384;

    static {
        ScramSaslClientProvider.initialize();
    }

    private final SecuritySettings settings;
    private final SaslLogin login;
    private final String host;
    private Subject subject;
    private AuthenticateCallbackHandler handler;
    private SaslClient client;
    private int challenges;

    SaslExchange(SecuritySettings settings, SaslLogin login, String host) {
        this.settings = settings;
        this.login = login;
        this.host = host;
    }

    public String mechanism() {
        return login.mechanism();
    }

    /** Logs in if necessary and returns the first message. Fails with a {@link SecurityFault}. */
    public CompletableFuture<byte[]> start() {
        return step(() -> {
            subject = login.subject();
            handler = login.newClientHandler();
            String authorizationId = mechanism().equals("GSSAPI")
                    ? subject.getPrincipals().iterator().next().getName()
                    : null;
            return asSubject(() -> {
                client = Sasl.createSaslClient(
                        new String[] {mechanism()},
                        authorizationId,
                        login.serviceName(),
                        host,
                        settings.values(),
                        handler);
                if (client == null) {
                    throw new SaslException("no installed plug-in provides this sasl.mechanism");
                }
                return client.hasInitialResponse() ? client.evaluateChallenge(new byte[0]) : new byte[0];
            });
        });
    }

    /** Returns the next message, or null once the authentication is complete. */
    public CompletableFuture<byte[]> respond(byte[] challenge) {
        if (client.isComplete()) {
            return CompletableFuture.completedFuture(null);
        }
        return step(() -> {
            if (challenges++ == 0
                    && mechanism().startsWith("SCRAM-")
                    && new ScramMessages.ServerFirstMessage(challenge).iterations() > SCRAM_ITERATIONS_MAX) {
                throw new SaslException("the broker asks for more than " + SCRAM_ITERATIONS_MAX + " iterations");
            }
            byte[] response = asSubject(() -> client.evaluateChallenge(challenge));
            return response == null && !client.isComplete() ? new byte[0] : response;
        });
    }

    /** Records that the broker rejected the credentials, and returns the error to report. */
    public SecurityFault rejected(String reason) {
        login.rejected();
        return login.failure(reason);
    }

    private byte[] asSubject(Callable<byte[]> action) {
        return SecurityManagerCompatibility.get().callAs(subject, action);
    }

    private CompletableFuture<byte[]> step(Callable<byte[]> action) {
        return CompletableFuture.supplyAsync(
                () -> {
                    // JAAS finds login modules through the context class loader. The thread ends after this step.
                    Thread.currentThread()
                            .setContextClassLoader(settings.policy().plugins());
                    try {
                        return action.call();
                    } catch (SecurityFault e) {
                        throw e;
                    } catch (Exception | LinkageError e) {
                        throw rejected(Causes.rootMessage(e));
                    }
                },
                ClientSecurity.BLOCKING);
    }

    @Override
    public void close() {
        if (client != null) {
            Utils.closeQuietly(client::dispose, "SASL client");
        }
        if (handler != null) {
            Utils.closeQuietly(handler::close, "SASL callback handler");
        }
    }
}
