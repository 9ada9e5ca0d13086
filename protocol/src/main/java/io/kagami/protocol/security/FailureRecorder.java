package io.kagami.protocol.security;

import io.kagami.protocol.Causes;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.LoginException;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;

/** Records why a callback handler got no token. Kafka's OAuth login module replaces that reason with a generic message. */
final class FailureRecorder implements AuthenticateCallbackHandler {
    private final AuthenticateCallbackHandler handler;
    private String reason;

    FailureRecorder(AuthenticateCallbackHandler handler) {
        this.handler = handler;
    }

    @Override
    public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {
        handler.configure(configs, mechanism, entries);
    }

    @Override
    public void handle(Callback[] callbacks) throws IOException, UnsupportedCallbackException {
        try {
            handler.handle(callbacks);
        } catch (IOException | RuntimeException e) {
            reason = "no token was obtained: " + Causes.rootMessage(e);
            throw e;
        }
        for (Callback callback : callbacks) {
            if (callback instanceof OAuthBearerTokenCallback token && "invalid_token".equals(token.errorCode())) {
                // Kafka's description may quote the token.
                reason = "the token is not a JWT with a subject and an expiry";
            }
        }
    }

    void throwRecorded() throws LoginException {
        if (reason != null) {
            throw new LoginException(reason);
        }
    }

    @Override
    public void close() {
        handler.close();
    }
}
