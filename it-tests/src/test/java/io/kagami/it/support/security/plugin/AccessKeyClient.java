package io.kagami.it.support.security.plugin;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Map;
import javax.security.auth.callback.CallbackHandler;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslClientFactory;
import javax.security.sasl.SaslException;

/** Sends the credentials with the broker's host name, and completes when the server has responded. */
public final class AccessKeyClient implements SaslClient {
    /** Instantiated by the JDK through the provider. */
    public static final class Factory implements SaslClientFactory {
        @Override
        public SaslClient createSaslClient(
                String[] mechanisms,
                String authorizationId,
                String protocol,
                String host,
                Map<String, ?> props,
                CallbackHandler handler)
                throws SaslException {
            return new AccessKeyClient(AccessKeyCallbackHandler.credentials(handler) + "@" + host);
        }

        @Override
        public String[] getMechanismNames(Map<String, ?> props) {
            return new String[] {AccessKeyProvider.MECHANISM};
        }
    }

    private final String message;
    private boolean complete;

    private AccessKeyClient(String message) {
        this.message = message;
    }

    @Override
    public boolean hasInitialResponse() {
        return true;
    }

    @Override
    public byte[] evaluateChallenge(byte[] challenge) {
        complete = challenge.length > 0;
        return complete ? null : message.getBytes(UTF_8);
    }

    @Override
    public String getMechanismName() {
        return AccessKeyProvider.MECHANISM;
    }

    @Override
    public boolean isComplete() {
        return complete;
    }

    @Override
    public byte[] unwrap(byte[] incoming, int offset, int length) {
        throw new IllegalStateException("The mechanism has no security layer");
    }

    @Override
    public byte[] wrap(byte[] outgoing, int offset, int length) {
        throw new IllegalStateException("The mechanism has no security layer");
    }

    @Override
    public Object getNegotiatedProperty(String name) {
        return null;
    }

    @Override
    public void dispose() {}
}
