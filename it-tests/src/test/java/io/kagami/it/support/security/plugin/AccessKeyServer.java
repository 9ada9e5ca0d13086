package io.kagami.it.support.security.plugin;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Map;
import javax.security.auth.callback.CallbackHandler;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import javax.security.sasl.SaslServerFactory;
import org.apache.kafka.common.errors.SaslAuthenticationException;

/** Runs in the source broker. Accepts the configured credentials if the client was given the advertised host name. */
public final class AccessKeyServer implements SaslServer {
    /** Instantiated by the JDK through the provider. */
    public static final class Factory implements SaslServerFactory {
        @Override
        public SaslServer createSaslServer(
                String mechanism, String protocol, String host, Map<String, ?> props, CallbackHandler handler)
                throws SaslException {
            return new AccessKeyServer(AccessKeyCallbackHandler.credentials(handler));
        }

        @Override
        public String[] getMechanismNames(Map<String, ?> props) {
            return new String[] {AccessKeyProvider.MECHANISM};
        }
    }

    private final String credentials;
    private boolean complete;

    private AccessKeyServer(String credentials) {
        this.credentials = credentials;
    }

    @Override
    public byte[] evaluateResponse(byte[] response) {
        if (!new String(response, UTF_8).equals(credentials + "@localhost")) {
            throw new SaslAuthenticationException("Access denied");
        }
        complete = true;
        return "accepted".getBytes(UTF_8);
    }

    @Override
    public String getAuthorizationID() {
        return credentials.substring(0, credentials.indexOf(':'));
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
