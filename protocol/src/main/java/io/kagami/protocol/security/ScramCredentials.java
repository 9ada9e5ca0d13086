package io.kagami.protocol.security;

import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramCredentialUtils;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;

/** Creates SCRAM credentials in Kafka's text form: salt, stored key, server key and iterations. The password cannot be read from it. */
public final class ScramCredentials {
    public static final int ITERATIONS_MIN = 4096;
    public static final int ITERATIONS_MAX = 16_384;

    /** Matches the text form. */
    public static final Pattern TEXT = Pattern.compile(
            "salt=[A-Za-z0-9+/=]{1,1400},stored_key=[A-Za-z0-9+/=]{1,88},server_key=[A-Za-z0-9+/=]{1,88},iterations=[0-9]{1,9}");

    private static final Pattern JAAS_USER = Pattern.compile("\\susername\\s*=\\s*(\"[^\"]*\"|'[^']*'|[^\\s;]+)");
    private static final SecureRandom RANDOM = new SecureRandom();

    /** The current credentials of a cluster. */
    public interface Store {
        /** Credentials by user, then by mechanism name. Returns the same instance until they change. */
        Map<String, Map<String, String>> users();

        /** A lasting secret, which the salts of unknown users derive from. */
        String decoySeed();
    }

    private ScramCredentials() {}

    public static Optional<String> mechanismName(byte type) {
        return Stream.of(ScramMechanism.values())
                .filter(mechanism -> mechanism.type() == type)
                .map(ScramMechanism::mechanismName)
                .findFirst();
    }

    public static byte mechanismType(String name) {
        return ScramMechanism.forMechanismName(name).type();
    }

    public static boolean isScram(String name) {
        return ScramMechanism.isScram(name);
    }

    public static String fromPassword(String mechanism, String password, int iterations) {
        return ScramCredentialUtils.credentialToString(formatter(mechanism).generateCredential(password, iterations));
    }

    public static String fromSaltedPassword(String mechanism, byte[] salt, byte[] saltedPassword, int iterations) {
        return ScramCredentialUtils.credentialToString(
                formatter(mechanism).generateCredential(salt, saltedPassword, iterations));
    }

    public static String fromKeys(byte[] salt, byte[] storedKey, byte[] serverKey, int iterations) {
        return ScramCredentialUtils.credentialToString(new ScramCredential(salt, storedKey, serverKey, iterations));
    }

    /** Whether a login can use the credential. There is no upper limit on iterations, because only the client computes them. */
    public static boolean isValid(String mechanism, String credential) {
        if (!isScram(mechanism)
                || credential == null
                || !TEXT.matcher(credential).matches()) {
            return false;
        }
        try {
            ScramCredential parsed = ScramCredentialUtils.credentialFromString(credential);
            int keyBytes = ScramMechanism.forMechanismName(mechanism) == ScramMechanism.SCRAM_SHA_256 ? 32 : 64;
            return parsed.storedKey().length == keyBytes
                    && parsed.serverKey().length == keyBytes
                    && parsed.iterations() >= ITERATIONS_MIN;
        } catch (IllegalArgumentException notBase64) {
            return false;
        }
    }

    /** The option {@code username} of a JAAS entry. */
    public static Optional<String> userIn(String jaasConfig) {
        return JAAS_USER.matcher(jaasConfig).results().findFirst().map(match -> match.group(1)
                .replaceAll("^[\"']|[\"']$", ""));
    }

    /** What a client sends to a broker in place of the password. */
    public static byte[] saltedPassword(String mechanism, String password, byte[] salt, int iterations) {
        try {
            return formatter(mechanism).saltedPassword(password, salt, iterations);
        } catch (InvalidKeyException e) {
            throw new IllegalArgumentException("the password is not a valid key for " + mechanism, e);
        }
    }

    public static int iterations(String credential) {
        return ScramCredentialUtils.credentialFromString(credential).iterations();
    }

    public static String randomSeed() {
        return ScramFormatter.secureRandomString(RANDOM);
    }

    static ScramFormatter formatter(String mechanism) {
        try {
            return new ScramFormatter(ScramMechanism.forMechanismName(mechanism));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM cannot compute " + mechanism, e);
        }
    }
}
