package io.kagami.broker.auth;

import io.kagami.protocol.security.ServerMechanism;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.OptionalLong;
import javax.security.sasl.SaslServer;

/** One SASL exchange. Its steps run one at a time, on any thread. */
final class SaslAttempt {
    /** PLAIN and SCRAM messages are short, and SCRAM keeps them until the exchange ends. */
    private static final int PASSWORD_MESSAGE_BYTES_MAX = 4096;

    /** The result of one token. A null token means that the mechanism has nothing to send. */
    sealed interface Step {}

    record Challenge(ByteBuffer token) implements Step {}

    record Complete(ByteBuffer token, String user, OptionalLong expiresAtMs) implements Step {}

    record Rejected(String reason) implements Step {}

    private final ServerMechanism mechanism;
    private SaslServer server;
    private volatile String claimedUser;

    SaslAttempt(ServerMechanism mechanism) {
        this.mechanism = mechanism;
    }

    boolean blocks() {
        return mechanism.blocks();
    }

    /** Null until the client has sent a name. */
    String claimedUser() {
        return claimedUser;
    }

    Step evaluate(byte[] token) {
        if (!blocks() && token.length > PASSWORD_MESSAGE_BYTES_MAX) {
            return new Rejected("the SASL message exceeds " + PASSWORD_MESSAGE_BYTES_MAX + " bytes");
        }
        try {
            if (server == null) {
                server = mechanism.newServer(user -> claimedUser = user);
            }
            byte[] response = server.evaluateResponse(token);
            ByteBuffer next = response == null ? null : ByteBuffer.wrap(response);
            return server.isComplete()
                    ? new Complete(next, Objects.requireNonNull(mechanism.user(server)), mechanism.expiresAtMs(server))
                    : new Challenge(next);
        } catch (IOException | RuntimeException e) {
            return new Rejected(mechanism.reason(e));
        } catch (StackOverflowError e) {
            // Kafka parses SASL messages with regular expressions that recurse on each repetition.
            return new Rejected("the SASL message is too complex");
        }
    }
}
