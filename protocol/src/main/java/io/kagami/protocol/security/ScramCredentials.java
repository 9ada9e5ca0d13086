package io.kagami.protocol.security;

import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.security.scram.internals.ScramCredentialUtils;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;

/** Creates SCRAM credentials in Kafka's text form: salt, stored key, server key and iterations. The password cannot be read from it. */
public final class ScramCredentials {
    public static final int ITERATIONS_MIN = 4096;
    public static final int ITERATIONS_MAX = 16_384;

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
