package io.kagami.it;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;

/** The immutable content of a client.properties file. */
record ClientProperties(Map<String, String> values) {
    static ClientProperties of(String key, String value) {
        return new ClientProperties(Map.of(key, value));
    }

    ClientProperties with(String key, String value) {
        return with(Map.of(key, value));
    }

    ClientProperties with(Map<String, String> overrides) {
        Map<String, String> all = new HashMap<>(values);
        all.putAll(overrides);
        return new ClientProperties(Map.copyOf(all));
    }

    ClientProperties sasl(String mechanism, String jaasConfig) {
        return with("sasl.mechanism", mechanism).with("sasl.jaas.config", jaasConfig);
    }

    String address() {
        return values.get("bootstrap.servers");
    }

    /** Writes a new file into the directory. */
    Path write(Path dir) throws IOException {
        Properties properties = new Properties();
        properties.putAll(values);
        Path file = Files.createTempFile(dir, "client", ".properties");
        try (OutputStream out = Files.newOutputStream(file)) {
            properties.store(out, null);
        }
        return file;
    }

    /** For the constructors of Kafka's clients. */
    Map<String, Object> configs() {
        return new HashMap<>(values);
    }
}
