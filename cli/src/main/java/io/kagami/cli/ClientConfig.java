package io.kagami.cli;

import io.kagami.cli.wire.Refused;
import io.kagami.protocol.config.InvalidConfig;
import io.kagami.protocol.config.KeyReview;
import io.kagami.protocol.config.PropertiesFile;
import io.kagami.protocol.security.ClientSecurity;
import io.kagami.protocol.security.SecurityFault;
import io.kagami.protocol.security.SecurityKeys;
import io.kagami.protocol.security.SecurityPolicy;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A Kafka client properties file, as given to {@code --command-config}. */
public final class ClientConfig {
    private final Map<String, String> values;
    private final ClientSecurity security;

    private ClientConfig(Map<String, String> values, ClientSecurity security) {
        this.values = values;
        this.security = security;
    }

    /**
     * @param file null gives a plaintext configuration
     * @throws Refused with all problems of the file
     */
    public static ClientConfig read(Path file, PrintWriter warnings) {
        if (file == null) {
            return new ClientConfig(Map.of(), ClientSecurity.PLAINTEXT);
        }
        Set<String> known = SecurityKeys.names();
        known.addAll(List.of("bootstrap.servers", "client.id", "request.timeout.ms"));
        KeyReview keys = KeyReview.ofClient(properties(file, warnings), known);
        if (!keys.errors().isEmpty()) {
            throw new Refused(file + ": " + String.join("; ", keys.errors()));
        }
        try {
            ClientSecurity security = ClientSecurity.of(keys.accepted(), SecurityPolicy.local());
            Stream.concat(keys.warnings().stream(), security.warning().stream())
                    .forEach(warning -> warnings.println("Warning: " + file + ": " + warning));
            return new ClientConfig(keys.accepted(), security);
        } catch (SecurityFault e) {
            throw new Refused(file + ": " + e.getMessage(), e);
        }
    }

    /** The values of any properties file, with config providers resolved; empty for null. The map is the caller's. */
    static Map<String, String> properties(Path file, PrintWriter warnings) {
        if (file == null) {
            return new TreeMap<>();
        }
        try {
            PropertiesFile properties = PropertiesFile.read(file);
            properties.warnings().forEach(warning -> warnings.println("Warning: " + warning));
            return new TreeMap<>(properties.values());
        } catch (InvalidConfig e) {
            throw new Refused(e.getMessage(), e);
        }
    }

    /** The keys that have an effect. Values may be secrets. */
    public Map<String, String> values() {
        return values;
    }

    public ClientSecurity security() {
        return security;
    }
}
