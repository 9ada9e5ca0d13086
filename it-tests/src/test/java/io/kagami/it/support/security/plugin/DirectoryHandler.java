package io.kagami.it.support.security.plugin;

import java.io.IOException;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.plain.PlainAuthenticateCallback;
import org.apache.kafka.common.security.scram.ScramCredentialCallback;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;

/** Verifies PLAIN and SCRAM logins against one configured password. The user's name selects a fault. */
public final class DirectoryHandler implements AuthenticateCallbackHandler {
    private String password;
    private String mechanism;

    @Override
    public void configure(Map<String, ?> configs, String saslMechanism, List<AppConfigurationEntry> jaas) {
        password = (String) configs.get("directory.Password");
        mechanism = saslMechanism;
    }

    @Override
    public void handle(Callback[] callbacks) throws IOException {
        String user = ((NameCallback) callbacks[0]).getDefaultName();
        switch (user) {
            case "throws" -> throw new IOException(password);
            case "error" -> throw new AssertionError(password);
            case "hangs" -> new Semaphore(0).acquireUninterruptibly();
            case "slow" ->
                new CompletableFuture<>()
                        .completeOnTimeout(user, 200, TimeUnit.MILLISECONDS)
                        .thenRun(() -> answer(callbacks[1]))
                        .join();
            case "unknown" -> {}
            default -> answer(callbacks[1]);
        }
    }

    private void answer(Callback callback) {
        if (callback instanceof PlainAuthenticateCallback plain) {
            plain.authenticated(password.equals(new String(plain.password())));
            return;
        }
        try {
            ((ScramCredentialCallback) callback)
                    .scramCredential(new ScramFormatter(ScramMechanism.forMechanismName(mechanism))
                            .generateCredential(password, 4096));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {}
}
