package io.kagami.mirror.credentials;

import io.kagami.log.disk.FileCheck;
import io.kagami.protocol.security.ClientSecurity;
import io.kagami.protocol.security.SecurityKeys;
import io.kagami.protocol.security.SecurityPolicy;
import io.kagami.protocol.security.ServerChains;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;

/**
 * Encrypts the secrets of mirror configurations, and turns stored configurations into client security. A stored secret is {@code aes-gcm:} and the
 * Base64 of nonce, ciphertext and tag. The mirror name and config key are authenticated with it, so it cannot be copied to another mirror.
 */
public final class MirrorCredentials {
    private static final String PREFIX = "aes-gcm:";
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BYTES = 16;
    /** No mirror can have this name. */
    private static final String BACKUP = "/backup";

    private final KeyFile keyFile;
    private final SecurityPolicy policy;
    private final ServerChains sourceChains = new ServerChains();

    /** Whether other nodes must decrypt what this node encrypts. Any thread. */
    public interface Membership {
        Membership SINGLE_NODE = OptionalInt::empty;

        /** The id of this node if its cluster has other nodes. */
        OptionalInt clusterNodeId();
    }

    public MirrorCredentials(SecurityPolicy.AllowList allowed, List<Path> pluginPath, Membership membership) {
        this.keyFile = new KeyFile(allowed.keyFile(), membership);
        this.policy = SecurityPolicy.restricted(allowed, pluginPath);
    }

    /** Whether a stored value is a secret. */
    public static boolean isEncrypted(String key, String stored) {
        return stored != null
                && stored.startsWith(PREFIX)
                && (SecurityKeys.STORE_LOCATIONS.contains(key) || SecurityKeys.isSecret(key, stored));
    }

    /** Validates a configuration in clear text against the broker's policy, and returns a warning about it. May read files. */
    public Optional<String> validate(Map<String, String> configs) {
        return ClientSecurity.of(configs, policy).warning();
    }

    /** Does not block or throw: problems with the key or the stores fail each connection attempt until they are fixed. */
    public ClientSecurity security(String mirror, Map<String, String> stored) {
        return stored.isEmpty()
                ? ClientSecurity.PLAINTEXT
                : ClientSecurity.deferred(
                        () -> decrypt(mirror, stored), policy, connection -> sourceChains.watch(mirror, connection));
    }

    /** The certificates of the source brokers that this node is connected to, by mirror. */
    public ServerChains sourceChains() {
        return sourceChains;
    }

    /** As {@link #security}, for a client's configuration that was never stored. Nothing in it is decrypted, whatever it looks like. */
    public ClientSecurity securityAsGiven(Map<String, String> configs) {
        return configs.isEmpty() ? ClientSecurity.PLAINTEXT : ClientSecurity.deferred(() -> configs, policy);
    }

    /** Throws if the configuration has secrets and this node may not create the missing key for them. Creates nothing. */
    public void requireKeyFor(Map<String, String> configs) {
        if (configs.entrySet().stream().anyMatch(config -> needsEncryption(config.getKey(), config.getValue()))) {
            keyFile.requireOnCluster();
        }
    }

    /** Includes every value that looks encrypted, so that decrypting a stored value returns exactly what the request contained. */
    private static boolean needsEncryption(String key, String value) {
        return value != null && !value.isBlank() && (SecurityKeys.isSecret(key, value) || isEncrypted(key, value));
    }

    /** A copy with the secrets encrypted; null values stay. */
    public Map<String, String> encrypt(String mirror, Map<String, String> configs) {
        Map<String, String> stored = new HashMap<>(configs);
        stored.replaceAll((key, value) -> needsEncryption(key, value) ? encrypt(mirror, key, value) : value);
        return stored;
    }

    private String encrypt(String mirror, String key, String value) {
        byte[] nonce = new byte[NONCE_BYTES];
        new SecureRandom().nextBytes(nonce);
        try {
            byte[] encrypted = cipher(Cipher.ENCRYPT_MODE, keyFile.encryptionKey(), nonce, mirror, key)
                    .doFinal(value.getBytes(StandardCharsets.UTF_8));
            return PREFIX
                    + Base64.getEncoder()
                            .encodeToString(ByteBuffer.allocate(NONCE_BYTES + encrypted.length)
                                    .put(nonce)
                                    .put(encrypted)
                                    .array());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM cannot encrypt with AES-GCM", e);
        }
    }

    /** A copy with the secrets in clear text. */
    public Map<String, String> decrypt(String mirror, Map<String, String> stored) {
        Map<String, String> configs = new HashMap<>(stored);
        configs.replaceAll((key, value) -> !isEncrypted(key, value)
                ? value
                : keyFile.keys().stream()
                        .flatMap(secret -> decrypt(secret, mirror, key, value).stream())
                        .findFirst()
                        .orElseThrow(() -> keyFile.lacksKeyOf(key)));
        return configs;
    }

    /** Encrypts the secrets of a backup. Throws {@code SecurityFault} without a key. */
    public String seal(String text) {
        return encrypt(BACKUP, "", text);
    }

    /** Empty if the key file lacks the key. */
    public Optional<String> unseal(String stored) {
        return decryptIfPossible(BACKUP, "", stored);
    }

    public boolean decrypts(String mirror, String key, String stored) {
        return decryptIfPossible(mirror, key, stored).isPresent();
    }

    private Optional<String> decryptIfPossible(String mirror, String key, String stored) {
        return keyFile.keysIfReadable().stream()
                .flatMap(secret -> decrypt(secret, mirror, key, stored).stream())
                .findFirst();
    }

    /** Durably adds the keys of another file to this node's. */
    public void copyKeysFrom(Path other) throws IOException {
        keyFile.restore(new KeyFile(other, Membership.SINGLE_NODE).keys());
    }

    /** Reads the key file, so that {@link #scrubKeys} can restore it even if this node never uses a secret. */
    public void rememberKeys() {
        keyFile.keysIfReadable();
    }

    /**
     * Verifies that the key file decrypts every stored secret, and restores the missing keys that this process has seen.
     *
     * @param stored the configuration of each mirror
     * @param ownDirectory a file elsewhere, or a link, is the operator's and is never changed
     */
    public void scrubKeys(Map<String, Map<String, String>> stored, Path ownDirectory, FileCheck check) {
        List<Predicate<SecretKey>> secrets = new ArrayList<>();
        stored.forEach((mirror, configs) -> configs.forEach((key, value) -> {
            if (isEncrypted(key, value)) {
                secrets.add(candidate -> decrypt(candidate, mirror, key, value).isPresent());
            }
        }));
        List<SecretKey> present = keyFile.keysIfReadable();
        secrets.removeIf(secret -> present.stream().anyMatch(secret));
        if (secrets.isEmpty()) {
            return;
        }
        Path file = keyFile.path();
        List<SecretKey> missing = keyFile.remembered().stream()
                .filter(key -> secrets.stream().anyMatch(secret -> secret.test(key)))
                .toList();
        boolean own = file.getParent().equals(ownDirectory.toAbsolutePath()) && !Files.isSymbolicLink(file);
        boolean restored = own && !missing.isEmpty() && check.attempt(file, () -> keyFile.restore(missing));
        if (restored && secrets.stream().allMatch(secret -> missing.stream().anyMatch(secret))) {
            check.onRepaired(file);
        } else {
            check.onUnrepaired(
                    file, "it lacks the key of a stored secret. Restore it, or set the mirrors' secrets again");
        }
    }

    /** Empty if the value was not encrypted with this key for this mirror. */
    private static Optional<String> decrypt(SecretKey secret, String mirror, String key, String value) {
        byte[] bytes = Base64.getDecoder().decode(value.substring(PREFIX.length()));
        try {
            return Optional.of(new String(
                    cipher(Cipher.DECRYPT_MODE, secret, bytes, mirror, key)
                            .doFinal(bytes, NONCE_BYTES, bytes.length - NONCE_BYTES),
                    StandardCharsets.UTF_8));
        } catch (AEADBadTagException e) {
            return Optional.empty();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM cannot decrypt with AES-GCM", e);
        }
    }

    private static Cipher cipher(int mode, SecretKey secret, byte[] nonce, String mirror, String key)
            throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(mode, secret, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce, 0, NONCE_BYTES));
        cipher.updateAAD((mirror + "\n" + key).getBytes(StandardCharsets.UTF_8));
        return cipher;
    }
}
