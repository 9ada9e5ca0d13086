package io.kagami.protocol.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.math.BigInteger;
import java.security.NoSuchAlgorithmException;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.ScramCredentialCallback;
import org.apache.kafka.common.security.scram.internals.ScramCredentialUtils;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCredentialCallback;

/** SASL/SCRAM. An unknown user gets a decoy credential, so its exchange looks like one with a wrong password. */
final class ScramServerMechanism implements ServerMechanism {
    /** Kafka's tools use a random number of this size, written in base 36, as the salt. */
    private static final int SALT_BITS = 130;

    private final String name;
    private final ScramCredentials.Store store;
    /** Supplies the credentials instead of the store; null without one. */
    private final AuthenticateCallbackHandler plugin;
    /** Keys that no password is known to match. */
    private final ScramCredential unmatchable;

    private Map<String, Map<String, String>> counted;
    private int usualIterations;

    ScramServerMechanism(String name, ScramCredentials.Store store, AuthenticateCallbackHandler plugin) {
        this.plugin = plugin;
        this.name = name;
        this.store = store;
        this.unmatchable = ScramCredentials.formatter(name).generateCredential(ScramCredentials.randomSeed(), 1);
    }

    @Override
    public boolean blocks() {
        return plugin != null;
    }

    @Override
    public void close() {
        if (plugin != null) {
            plugin.close();
        }
    }

    @Override
    public SaslServer newServer(Consumer<String> claimedUser) throws IOException {
        AtomicReference<ScramCredential> supplied = new AtomicReference<>();
        CallbackHandler handler = callbacks -> {
            String user = ((NameCallback) callbacks[0]).getDefaultName();
            claimedUser.accept(user);
            if (callbacks[1] instanceof DelegationTokenCredentialCallback) {
                throw new UnsupportedCallbackException(callbacks[1], "delegation tokens are not supported");
            }
            ScramCredentialCallback lookup = (ScramCredentialCallback) callbacks[1];
            if (plugin == null) {
                supplied.set(credential(user, store.users()));
            } else {
                plugin.handle(callbacks);
                supplied.set(Objects.requireNonNullElse(lookup.scramCredential(), credential(user, Map.of())));
            }
            lookup.scramCredential(supplied.get());
        };
        try {
            return new ScramServer(name, handler, supplied::get);
        } catch (NoSuchAlgorithmException e) {
            throw new SaslException("this JVM cannot compute " + name, e);
        }
    }

    /** Does the same work for known and unknown users. */
    private ScramCredential credential(String user, Map<String, Map<String, String>> users) {
        byte[] hash = ScramCredentials.formatter(name).hash((store.decoySeed() + ":" + user).getBytes(UTF_8));
        String salt = new BigInteger(1, hash)
                .shiftRight(hash.length * Byte.SIZE - SALT_BITS)
                .toString(Character.MAX_RADIX);
        String decoy = ScramCredentialUtils.credentialToString(new ScramCredential(
                salt.getBytes(UTF_8), unmatchable.storedKey(), unmatchable.serverKey(), usualIterations()));
        return ScramCredentialUtils.credentialFromString(
                users.getOrDefault(user, Map.of()).getOrDefault(name, decoy));
    }

    @SuppressWarnings("ReferenceEquality") // an unchanged map is the same instance
    private synchronized int usualIterations() {
        Map<String, Map<String, String>> users = store.users();
        if (users != counted) {
            counted = users;
            Map<Integer, Integer> counts = new TreeMap<>();
            users.values().stream()
                    .filter(credentials -> credentials.containsKey(name))
                    .forEach(credentials ->
                            counts.merge(ScramCredentials.iterations(credentials.get(name)), 1, Integer::sum));
            usualIterations = counts.entrySet().stream()
                    .max(Map.Entry.comparingByValue())
                    .map(Map.Entry::getKey)
                    .orElse(ScramCredentials.ITERATIONS_MIN);
        }
        return usualIterations;
    }
}
