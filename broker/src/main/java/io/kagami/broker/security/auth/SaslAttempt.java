package io.kagami.broker.security.auth;

import io.kagami.protocol.Causes;
import io.kagami.protocol.security.PluginFailure;
import io.kagami.protocol.security.ServerMechanism;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** One SASL exchange. Its steps run one at a time, on any thread. */
final class SaslAttempt {
    /** PLAIN and SCRAM messages are short, and SCRAM keeps them until the exchange ends. */
    private static final int PASSWORD_MESSAGE_BYTES_MAX = 4096;

    /** The result of one token. A null token means that the mechanism has nothing to send. */
    sealed interface Step {}

    record Challenge(ByteBuffer token) implements Step {}

    record Complete(ByteBuffer token, KafkaPrincipal principal, OptionalLong expiresAtMs) implements Step {}

    record Rejected(String reason) implements Step {}

    private final ServerMechanism mechanism;
    private final Optional<Function<SaslServer, KafkaPrincipal>> builder;
    private SaslServer server;
    private volatile String claimedUser;

    SaslAttempt(ServerMechanism mechanism, Optional<Function<SaslServer, KafkaPrincipal>> builder) {
        this.builder = builder;
        this.mechanism = mechanism;
    }

    boolean blocks() {
        return mechanism.blocks() || builder.isPresent();
    }

    /** Null until the client has sent a name. */
    String claimedUser() {
        return claimedUser;
    }

    Step evaluate(byte[] token) {
        if (!mechanism.blocks() && token.length > PASSWORD_MESSAGE_BYTES_MAX) {
            return new Rejected("the SASL message exceeds " + PASSWORD_MESSAGE_BYTES_MAX + " bytes");
        }
        try {
            if (server == null) {
                server = mechanism.newServer(user -> claimedUser = user);
            }
            byte[] response = server.evaluateResponse(token);
            ByteBuffer next = response == null ? null : ByteBuffer.wrap(response);
            return server.isComplete()
                    ? new Complete(next, principal(), mechanism.expiresAtMs(server))
                    : new Challenge(next);
        } catch (IOException | RuntimeException e) {
            return new Rejected(Causes.find(e, PluginFailure.class)
                    .map(PluginFailure::getMessage)
                    .orElseGet(() -> mechanism.reason(e)));
        } catch (StackOverflowError e) {
            // Kafka parses SASL messages with regular expressions that recurse on each repetition.
            return new Rejected("the SASL message is too complex");
        } catch (Error e) {
            // A plug-in's code also runs in the methods of the token that it has returned.
            return new Rejected("the verification threw " + e.getClass().getSimpleName());
        }
    }

    private KafkaPrincipal principal() throws IOException {
        return builder.isPresent()
                ? builder.get().apply(server)
                : new KafkaPrincipal(KafkaPrincipal.USER_TYPE, mechanism.user(server));
    }
}
