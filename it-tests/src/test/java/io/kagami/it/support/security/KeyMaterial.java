package io.kagami.it.support.security;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;

/** A private key and its certificate, in the formats that Kafka reads. */
public final class KeyMaterial {
    public static final String STORE_PASSWORD = Canary.password("store");

    private final Path dir;
    private final PrivateKey key;
    private final X509Certificate certificate;

    KeyMaterial(Path dir, PrivateKey key, X509Certificate certificate) {
        this.dir = dir;
        this.key = key;
        this.certificate = certificate;
        Canary.track(key.getEncoded());
    }

    public String keyPem() {
        return pem("PRIVATE KEY", key.getEncoded());
    }

    /** In PKCS#1 or SEC1, as cert-manager writes it by default. */
    public String traditionalKeyPem() throws IOException {
        return pem(
                key.getAlgorithm() + " PRIVATE KEY",
                PrivateKeyInfo.getInstance(key.getEncoded()).getPrivateKey().getOctets());
    }

    public X509Certificate certificate() {
        return certificate;
    }

    public String certificatePem() throws GeneralSecurityException {
        return pem("CERTIFICATE", certificate.getEncoded());
    }

    /** Writes a new key store of type PEM, JKS or PKCS12 and returns the {@code ssl.*} configs that select it. */
    public Map<String, String> keyStore(String type) throws IOException, GeneralSecurityException {
        if (type.equals("PEM")) {
            return writePem("keystore", keyPem() + certificatePem());
        }
        // Only JKS supports a key password that differs from the store password in all tools.
        String keyPassword = type.equals("JKS") ? Canary.password("key") : STORE_PASSWORD;
        KeyStore store = emptyStore(type);
        store.setKeyEntry("key", key, keyPassword.toCharArray(), new X509Certificate[] {certificate});
        Map<String, String> configs = new HashMap<>(write("keystore", store));
        configs.put("ssl.key.password", keyPassword);
        Canary.track(Files.readAllBytes(Path.of(configs.get("ssl.keystore.location"))));
        return configs;
    }

    /** Writes a new trust store with the certificate and returns the {@code ssl.*} configs that select it. */
    public Map<String, String> trustStore(String type) throws IOException, GeneralSecurityException {
        if (type.equals("PEM")) {
            return writePem("truststore", certificatePem());
        }
        KeyStore store = emptyStore(type);
        store.setCertificateEntry("ca", certificate);
        return write("truststore", store);
    }

    private Map<String, String> writePem(String kind, String text) throws IOException {
        Path file = Files.writeString(Files.createTempFile(dir, kind, ".pem"), text);
        return Map.of("ssl." + kind + ".type", "PEM", "ssl." + kind + ".location", file.toString());
    }

    private Map<String, String> write(String kind, KeyStore store) throws IOException, GeneralSecurityException {
        Path file = Files.createTempFile(dir, kind, "." + store.getType());
        try (OutputStream out = Files.newOutputStream(file)) {
            store.store(out, STORE_PASSWORD.toCharArray());
        }
        String prefix = "ssl." + kind;
        return Map.of(
                prefix + ".type",
                store.getType(),
                prefix + ".location",
                file.toString(),
                prefix + ".password",
                STORE_PASSWORD);
    }

    private static KeyStore emptyStore(String type) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(type);
        store.load(null, null);
        return store;
    }

    private static String pem(String label, byte[] der) {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        return "-----BEGIN " + label + "-----\n" + body + "\n-----END " + label + "-----\n";
    }
}
