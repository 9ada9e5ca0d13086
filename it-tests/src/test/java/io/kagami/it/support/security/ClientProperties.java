package io.kagami.it.support.security;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;

/** The immutable content of a client.properties file. */
public record ClientProperties(Map<String, String> values) {
    public static ClientProperties of(String key, String value) {
        return new ClientProperties(Map.of(key, value));
    }

    public ClientProperties with(String key, String value) {
        return with(Map.of(key, value));
    }

    public ClientProperties with(Map<String, String> overrides) {
        Map<String, String> all = new HashMap<>(values);
        all.putAll(overrides);
        return new ClientProperties(Map.copyOf(all));
    }

    public ClientProperties sasl(String mechanism, String jaasConfig) {
        return with("sasl.mechanism", mechanism).with("sasl.jaas.config", jaasConfig);
    }

    public String address() {
        return values.get("bootstrap.servers");
    }

    /** Writes a new file into the directory. */
    public Path write(Path dir) throws IOException {
        Properties properties = new Properties();
        properties.putAll(values);
        Path file = Files.createTempFile(dir, "client", ".properties");
        try (OutputStream out = Files.newOutputStream(file)) {
            properties.store(out, null);
        }
        return file;
    }

    /** For the constructors of Kafka's clients. */
    public Map<String, Object> configs() {
        return new HashMap<>(values);
    }
}
