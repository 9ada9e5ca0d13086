package io.kagami.protocol.security;

import io.kagami.protocol.Causes;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.common.config.SslConfigs;

/** Loads trusted certificates and the client's key from PEM, JKS or PKCS12: inline, embedded or in a file. The content determines the format. */
final class KeyMaterial {
    private static final Pattern PEM_BLOCK = Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([^-]*+)-----END");
    private static final String TRUST_STORE = SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG;
    private static final String KEY_STORE = SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG;
    private static final String INLINE_TRUST = SslConfigs.SSL_TRUSTSTORE_CERTIFICATES_CONFIG;
    private static final String INLINE_KEY = SslConfigs.SSL_KEYSTORE_KEY_CONFIG;
    private static final String INLINE_CHAIN = SslConfigs.SSL_KEYSTORE_CERTIFICATE_CHAIN_CONFIG;

    /** The contents of store files and of reloaded PEM text, by config key. */
    record Stores(Map<String, ByteBuffer> files) {}

    private final SecuritySettings settings;
    private final Stores stores;

    KeyMaterial(SecuritySettings settings) {
        this(settings, new Stores(Map.of()));
    }

    /** @param stores used in place of the files */
    KeyMaterial(SecuritySettings settings, Stores stores) {
        this.settings = settings;
        this.stores = stores;
        requireOne(TRUST_STORE, INLINE_TRUST);
        requireOne(KEY_STORE, INLINE_KEY);
        if (settings.has(INLINE_KEY) != settings.has(INLINE_CHAIN)) {
            throw new SecurityFault(INLINE_KEY + " and " + INLINE_CHAIN + " must be set together");
        }
        for (String key : List.of(SslConfigs.SSL_TRUSTSTORE_TYPE_CONFIG, SslConfigs.SSL_KEYSTORE_TYPE_CONFIG)) {
            if (!Set.of("JKS", "PKCS12", "PEM").contains(settings.text(key).toUpperCase(Locale.ROOT))) {
                throw new SecurityFault(key + " must be JKS, PKCS12 or PEM, not " + settings.text(key));
            }
        }
    }

    private void requireOne(String location, String inline) {
        if (settings.has(location) && settings.has(inline)) {
            throw new SecurityFault(location + " and " + inline + " are both set; remove one of them");
        }
    }

    /** Reads the store files once, so that what is checked is what is used. */
    Stores readStores() {
        Map<String, ByteBuffer> files = new HashMap<>();
        for (String key : SecurityKeys.STORE_LOCATIONS) {
            if (settings.has(key) && !settings.text(key).startsWith(SecurityKeys.EMBEDDED)) {
                files.put(key, ByteBuffer.wrap(read(key)));
            }
        }
        return new Stores(Map.copyOf(files));
    }

    /** Adds and returns the trusted certificates. Without any, the JVM's trust store applies. */
    List<Certificate> addTrust(SslContextBuilder builder) {
        String key = settings.has(INLINE_TRUST) ? INLINE_TRUST : TRUST_STORE;
        try {
            KeyStore store = null;
            if (settings.has(key)) {
                byte[] content = read(key);
                store = isPem(content)
                        ? certificates(key, content)
                        : open(key, content, SslConfigs.SSL_TRUSTSTORE_PASSWORD_CONFIG);
                if (store.size() == 0) {
                    throw new SecurityFault(key + " has no readable certificate; "
                            + (settings.has(SslConfigs.SSL_TRUSTSTORE_PASSWORD_CONFIG)
                                    ? "import the CA with keytool, or name its PEM file"
                                    : "set ssl.truststore.password"));
                }
            }
            TrustManagerFactory factory =
                    TrustManagerFactory.getInstance(settings.text(SslConfigs.SSL_TRUSTMANAGER_ALGORITHM_CONFIG));
            factory.init(store);
            builder.trustManager(factory);
            List<Certificate> trusted = new ArrayList<>();
            for (String alias : store == null ? List.<String>of() : Collections.list(store.aliases())) {
                Optional.ofNullable(store.getCertificate(alias)).ifPresent(trusted::add);
            }
            return trusted;
        } catch (GeneralSecurityException | IOException e) {
            throw new SecurityFault(key + " cannot be loaded: " + settings.redact(Causes.rootMessage(e)));
        }
    }

    private static KeyStore certificates(String key, byte[] pem) throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        for (Certificate certificate :
                CertificateFactory.getInstance("X.509").generateCertificates(blocks(key, pem, "CERTIFICATE"))) {
            store.setCertificateEntry("ca-" + store.size(), certificate);
        }
        return store;
    }

    /** Adds the client certificate, if one is configured, and returns the certificate chain of each key. */
    List<List<Certificate>> addKey(SslContextBuilder builder) {
        if (settings.has(INLINE_KEY)) {
            return addPemKey(
                    builder, INLINE_KEY, read(INLINE_KEY), blocks(INLINE_CHAIN, read(INLINE_CHAIN), "CERTIFICATE"));
        }
        if (!settings.has(KEY_STORE)) {
            return List.of();
        }
        byte[] content = read(KEY_STORE);
        return isPem(content)
                ? addPemKey(builder, KEY_STORE, content, blocks(KEY_STORE, content, "CERTIFICATE"))
                : addStoredKey(builder, content);
    }

    private List<List<Certificate>> addPemKey(SslContextBuilder builder, String key, byte[] pem, InputStream chain) {
        String text = new String(pem, StandardCharsets.ISO_8859_1);
        if (text.contains("Proc-Type:")) {
            throw new SecurityFault(
                    key
                            + " has an encrypted key that is not in PKCS#8 format; convert it with: openssl pkcs8 -topk8 -v2 aes256 -in OLD.key -out NEW.key");
        }
        InputStream privateKey = blocks(key, pem, "PRIVATE KEY");
        boolean encrypted = text.contains("BEGIN ENCRYPTED PRIVATE KEY");
        try {
            if (text.contains("BEGIN RSA PRIVATE KEY") || text.contains("BEGIN EC PRIVATE KEY")) {
                privateKey = Pkcs8.convert(
                        privateKey,
                        CertificateFactory.getInstance("X.509")
                                .generateCertificate(chain)
                                .getPublicKey());
                chain.reset();
            }
            builder.keyManager(chain, privateKey, encrypted ? settings.text(SslConfigs.SSL_KEY_PASSWORD_CONFIG) : null);
            chain.reset();
            return List.of(List.copyOf(CertificateFactory.getInstance("X.509").generateCertificates(chain)));
        } catch (IllegalArgumentException | GeneralSecurityException | IOException e) {
            throw new SecurityFault(key + " cannot be loaded: " + e.getMessage() + " Check "
                    + (encrypted ? "ssl.key.password" : "the PEM text") + "; a PEM key must be RSA, DSA or EC"
                    + (encrypted
                            ? "; re-encrypt a 3DES key with: openssl pkcs8 -topk8 -v2 aes256 -in OLD.key -out NEW.key"
                            : ""));
        }
    }

    private List<List<Certificate>> addStoredKey(SslContextBuilder builder, byte[] content) {
        String storePassword = SslConfigs.SSL_KEYSTORE_PASSWORD_CONFIG;
        if (!settings.has(storePassword)) {
            throw new SecurityFault(KEY_STORE + " needs " + storePassword);
        }
        try {
            KeyStore store = open(KEY_STORE, content, storePassword);
            List<List<Certificate>> chains = new ArrayList<>();
            for (String alias : Collections.list(store.aliases())) {
                if (store.entryInstanceOf(alias, KeyStore.PrivateKeyEntry.class)
                        && store.getCertificate(alias) != null) {
                    chains.add(List.of(store.getCertificateChain(alias)));
                }
            }
            if (chains.isEmpty()) {
                throw new SecurityFault(
                        KEY_STORE + " has no private key; a store of CA certificates belongs in " + TRUST_STORE);
            }
            KeyManagerFactory factory =
                    KeyManagerFactory.getInstance(settings.text(SslConfigs.SSL_KEYMANAGER_ALGORITHM_CONFIG));
            factory.init(
                    store,
                    settings.text(
                                    settings.has(SslConfigs.SSL_KEY_PASSWORD_CONFIG)
                                            ? SslConfigs.SSL_KEY_PASSWORD_CONFIG
                                            : storePassword)
                            .toCharArray());
            builder.keyManager(factory);
            return chains;
        } catch (UnrecoverableKeyException e) {
            throw new SecurityFault("the key in " + KEY_STORE + " cannot be decrypted; check ssl.key.password");
        } catch (GeneralSecurityException e) {
            throw new SecurityFault(KEY_STORE + " cannot be loaded: " + settings.redact(Causes.rootMessage(e)));
        }
    }

    private KeyStore open(String key, byte[] content, String passwordKey) throws GeneralSecurityException {
        // The JDK's PKCS12 store reads JKS as well.
        KeyStore store = KeyStore.getInstance("PKCS12");
        try {
            store.load(
                    new ByteArrayInputStream(content),
                    settings.has(passwordKey) ? settings.text(passwordKey).toCharArray() : null);
            return store;
        } catch (IOException | RuntimeException e) {
            throw new SecurityFault(
                    e.getCause() instanceof UnrecoverableKeyException
                            ? key + " cannot be opened with this " + passwordKey + "; correct the password"
                            : key + " is not a JKS, PKCS12 or PEM store, or is damaged");
        }
    }

    private byte[] read(String key) {
        if (stores.files().containsKey(key)) {
            return stores.files().get(key).array();
        }
        String value = settings.text(key);
        if (!SecurityKeys.STORE_LOCATIONS.contains(key)) {
            return value.getBytes(StandardCharsets.UTF_8);
        }
        try (InputStream in = value.startsWith(SecurityKeys.EMBEDDED)
                ? Base64.getDecoder()
                        .wrap(new ByteArrayInputStream(
                                value.substring(SecurityKeys.EMBEDDED.length()).getBytes(StandardCharsets.US_ASCII)))
                : Files.newInputStream(settings.policy().file(key, value))) {
            byte[] content = in.readNBytes(SecurityKeys.STORE_BYTES_MAX + 1);
            if (content.length > SecurityKeys.STORE_BYTES_MAX) {
                throw new SecurityFault(
                        key + " is larger than 1 MiB; keep only the certificates that this cluster needs");
            }
            return content;
        } catch (IOException e) {
            throw new SecurityFault(key + " cannot be read: " + e.getMessage());
        }
    }

    private static boolean isPem(byte[] content) {
        return new String(content, StandardCharsets.ISO_8859_1).contains("-----BEGIN ");
    }

    /** The PEM blocks of one kind, with the line breaks restored that a properties file removes. */
    private static InputStream blocks(String key, byte[] pem, String kind) {
        StringBuilder found = new StringBuilder();
        Matcher block = PEM_BLOCK.matcher(new String(pem, StandardCharsets.ISO_8859_1));
        while (block.find()) {
            if (block.group(1).endsWith(kind)) {
                found.append("-----BEGIN " + kind + "-----\n")
                        .append(block.group(2).replaceAll("\\s", ""))
                        .append("\n-----END " + kind + "-----\n");
            }
        }
        if (found.isEmpty()) {
            throw new SecurityFault(key + " has no complete " + kind
                    + " block; in a properties file, end each line of PEM text with a backslash");
        }
        return new ByteArrayInputStream(found.toString().getBytes(StandardCharsets.ISO_8859_1));
    }
}
