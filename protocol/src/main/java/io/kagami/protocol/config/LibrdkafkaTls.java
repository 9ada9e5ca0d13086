package io.kagami.protocol.config;

import io.kagami.protocol.security.SecurityKeys;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Translates librdkafka's TLS keys. A key that restricts the connection and has no equivalent is refused.
 *
 * @param brokerPaths whether the paths are on the broker, so that they cannot be read here
 */
record LibrdkafkaTls(Translation config, boolean brokerPaths) {
    private static final String CA = "ssl.ca.location";
    private static final String KEY = "ssl.key.location";
    private static final String CERTIFICATE = "ssl.certificate.location";
    private static final String TRUST_STORE = "ssl.truststore.location";

    /** The Java client has no value {@code none}, so this applies to any file. */
    static void hostNameCheck(Translation config) {
        String key = "ssl.endpoint.identification.algorithm";
        if ("none".equalsIgnoreCase(config.values.get(key))) {
            config.values.put(key, "");
            config.warnings.add(key + " is none, so the host names in the brokers' certificates are not checked");
        }
    }

    void translate() {
        trust();
        identity();
        if (!config.flag("enable.ssl.certificate.verification", true)) {
            config.warnings.add("enable.ssl.certificate.verification is ignored, because certificates are always"
                    + " verified; name a private CA in " + CA);
        }
        config.refuse("ssl.crl.location", "remove it if you accept that revoked certificates are not detected");
        config.refuse("ssl.ca.certificate.stores", "export the CA to a PEM file and name it in " + CA);
        for (String key : List.of("ssl.curves.list", "ssl.sigalgs.list")) {
            config.refuse(key, "remove it if you accept the default algorithms");
        }
        for (String key : List.of("ssl.providers", "ssl.engine.location", "ssl.engine.id")) {
            config.refuse(key, "remove it if you do not depend on this OpenSSL module");
        }
    }

    private void trust() {
        config.rename("ssl.ca.pem", "ssl.truststore.certificates");
        String location = config.values.getOrDefault(CA, "");
        if (location.equals("probe")) {
            config.ignore(CA, "the JVM's trust store takes the place of the system's");
        } else if (!brokerPaths && !location.isEmpty() && new File(location).isDirectory()) {
            certificates(config, CA)
                    .map(pem -> Base64.getEncoder().encodeToString(pem.getBytes(StandardCharsets.UTF_8)))
                    .ifPresent(store -> config.put(TRUST_STORE, SecurityKeys.EMBEDDED + store, List.of(CA)));
        } else {
            config.rename(CA, TRUST_STORE);
        }
    }

    private void identity() {
        List<String> key = Stream.of(KEY, "ssl.key.pem").filter(config::has).toList();
        List<String> chain = Stream.of(CERTIFICATE, "ssl.certificate.pem")
                .filter(config::has)
                .toList();
        if (key.isEmpty() != chain.isEmpty()) {
            config.errors.add(
                    key.isEmpty()
                            ? chain.get(0) + " needs its private key in " + KEY + " or ssl.key.pem"
                            : key.get(0) + " needs its certificate in " + CERTIFICATE + " or ssl.certificate.pem");
        } else if (config.has(KEY) && config.values.get(KEY).equals(config.values.get(CERTIFICATE))) {
            config.take(CERTIFICATE);
            config.rename(KEY, "ssl.keystore.location");
        }
        config.rename("ssl.key.pem", "ssl.keystore.key");
        config.rename("ssl.certificate.pem", "ssl.keystore.certificate.chain");
        inline(KEY, "ssl.keystore.key");
        inline(CERTIFICATE, "ssl.keystore.certificate.chain");
    }

    private void inline(String from, String to) {
        String location = config.take(from);
        if (location != null && brokerPaths) {
            config.errors.add(from + " cannot be a file of its own on the broker; put the key and the certificate"
                    + " into one file, or leave out --broker-paths");
        } else if (location != null) {
            read(config, from, location).ifPresent(pem -> config.put(to, pem, List.of(from)));
        }
    }

    /** Removes the key and reads the PEM file or directory that it names. As in OpenSSL, only hashed names count in a directory. */
    static Optional<String> certificates(Translation config, String key) {
        String location = config.take(key);
        // From JDK 25 on, an empty path names the working directory.
        File[] files = location.isEmpty()
                ? null
                : new File(location).listFiles((directory, name) -> name.matches("[0-9a-f]{8}\\.\\d+"));
        if (files == null) {
            return read(config, key, location);
        }
        if (files.length == 0) {
            config.errors.add(key + " is a directory without hashed certificate names; name the CA's file, or run"
                    + " openssl rehash on the directory");
            return Optional.empty();
        }
        return Optional.of(Stream.of(files)
                .sorted()
                .filter(File::isFile)
                .flatMap(file -> read(config, key, file.getPath()).stream())
                .collect(Collectors.joining("\n")));
    }

    private static Optional<String> read(Translation config, String key, String location) {
        if (location.contains("-----BEGIN ")) {
            config.errors.add(key + " must be a path; PEM text belongs in " + key.replace(".location", ".pem"));
            return Optional.empty();
        }
        try {
            return Optional.of(TextFile.read(Path.of(location)));
        } catch (InvalidConfig | InvalidPathException e) {
            config.errors.add(key + " must name a PEM file: " + ConfigText.escape(e.getMessage()));
            return Optional.empty();
        }
    }
}
