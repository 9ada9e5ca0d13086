package io.kagami.it.support.security.plugin;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;

/** Supplies the JAAS options {@code accessKey} and {@code secretKey} to the client and the server. */
public final class AccessKeyCallbackHandler implements AuthenticateCallbackHandler {
    private static final class CredentialsCallback implements Callback {
        private String credentials;
    }

    private String credentials;

    /** Returns {@code accessKey:secretKey}. Fails with any handler other than this one. */
    static String credentials(CallbackHandler handler) throws SaslException {
        CredentialsCallback callback = new CredentialsCallback();
        try {
            handler.handle(new Callback[] {callback});
        } catch (IOException | UnsupportedCallbackException e) {
            throw new SaslException("The callback handler supplies no access key", e);
        }
        return callback.credentials;
    }

    @Override
    public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {
        Map<String, ?> options = entries.get(0).getOptions();
        credentials = options.get("accessKey") + ":" + options.get("secretKey");
    }

    @Override
    public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
        for (Callback callback : callbacks) {
            if (!(callback instanceof CredentialsCallback request)) {
                throw new UnsupportedCallbackException(callback);
            }
            request.credentials = credentials;
        }
    }

    @Override
    public void close() {}
}
