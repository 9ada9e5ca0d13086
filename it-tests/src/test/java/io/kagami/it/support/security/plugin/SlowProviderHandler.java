package io.kagami.it.support.security.plugin;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.plain.PlainAuthenticateCallback;

/** A server handler for PLAIN that blocks as if it called an identity provider. Its JAAS options are {@code password} and {@code delayMs}. */
public final class SlowProviderHandler implements AuthenticateCallbackHandler {
    private char[] password;
    private long delayMs;

    @Override
    public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> jaas) {
        Map<String, ?> options = jaas.get(0).getOptions();
        password = options.get("password").toString().toCharArray();
        delayMs = Long.parseLong(options.get("delayMs").toString());
    }

    @Override
    public void handle(Callback[] callbacks) {
        for (Callback callback : callbacks) {
            if (callback instanceof PlainAuthenticateCallback plain) {
                plain.authenticated(callProvider(plain.password()).join());
            }
        }
    }

    private CompletableFuture<Boolean> callProvider(char[] given) {
        return new CompletableFuture<Boolean>()
                .completeOnTimeout(Arrays.equals(password, given), delayMs, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {}
}
