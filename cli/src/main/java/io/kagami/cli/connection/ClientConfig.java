package io.kagami.cli.connection;

import io.kagami.protocol.client.SecretInClear;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.config.ClientFile;
import io.kagami.protocol.config.ConfigText;
import io.kagami.protocol.config.KeyReview;
import io.kagami.protocol.config.PropertiesSyntax;
import io.kagami.protocol.config.TextFile;
import io.kagami.protocol.security.ClientSecurity;
import io.kagami.protocol.security.SecurityFault;
import io.kagami.protocol.security.SecurityKeys;
import io.kagami.protocol.security.SecurityPolicy;
import java.io.PrintWriter;
import java.math.BigInteger;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** A properties file of the Java client or of librdkafka, as given to {@code --command-config}. */
public final class ClientConfig {
    static final String REQUEST_TIMEOUT = "request.timeout.ms";

    private final Map<String, String> values;
    private final ClientSecurity security;
    private final String group;
    private final String transactionalId;

    private ClientConfig(Map<String, String> values, ClientSecurity security, String group, String transactionalId) {
        this.transactionalId = transactionalId;
        this.group = group;
        this.values = values;
        this.security = security;
    }

    /**
     * @param file null gives a plaintext configuration
     * @throws Refused with all problems of the file
     */
    public static ClientConfig read(Path file, PrintWriter warnings) {
        if (file == null) {
            return new ClientConfig(Map.of(), ClientSecurity.PLAINTEXT, "", "");
        }
        return read(file, warnings, key -> true);
    }

    /** As {@link #read}, but skips the keys that do not concern the login, because an application has keys of its own. */
    public static ClientConfig ofApplication(Path file, PrintWriter warnings) {
        return read(file, warnings, key -> key.matches("(?i)bootstrap\\.servers|(.*\\.)?(ssl|sasl|security)\\..*"));
    }

    private static ClientConfig read(Path file, PrintWriter warnings, Predicate<String> relevant) {
        Set<String> known = SecurityKeys.names();
        known.addAll(List.of("bootstrap.servers", "client.id", REQUEST_TIMEOUT, SecretInClear.ALLOW_PLAINTEXT));
        ClientFile client =
                new ClientFile(PropertiesSyntax.ofClient(TextFile.read(file), file.toString()), Map.of(), false);
        client.warnings().forEach(warning -> warnings.println("Warning: " + warning));
        Map<String, String> given = new LinkedHashMap<>(client.values());
        given.keySet().removeIf(relevant.negate());
        KeyReview keys = KeyReview.ofClient(given, known);
        List<String> problems = new ArrayList<>(client.errors());
        problems.addAll(keys.errors());
        String timeout = keys.accepted().getOrDefault(REQUEST_TIMEOUT, "1");
        if (!timeout.matches("\\+?0*[1-9]\\d{0,18}") || new BigInteger(timeout).bitLength() >= Long.SIZE) {
            problems.add(REQUEST_TIMEOUT + " must be a number of milliseconds greater than 0, not '"
                    + ConfigText.escape(timeout) + "'");
        }
        if (!keys.accepted()
                .getOrDefault(SecretInClear.ALLOW_PLAINTEXT, "false")
                .matches("true|false")) {
            problems.add(SecretInClear.ALLOW_PLAINTEXT + " must be true or false");
        }
        ClientSecurity security = ClientSecurity.PLAINTEXT;
        try {
            // After a failed translation, this would only report the keys that are missing because of it.
            if (client.errors().isEmpty()) {
                security = ClientSecurity.of(keys.accepted(), SecurityPolicy.local());
            }
        } catch (SecurityFault e) {
            problems.addAll(e.problems());
        }
        if (!problems.isEmpty()) {
            throw new Refused("The client configuration is invalid:\n" + String.join("\n", client.locate(problems)));
        }
        Stream.concat(keys.warnings().stream(), security.warning().stream())
                .forEach(warning -> warnings.println("Warning: " + file + ": " + warning));
        return new ClientConfig(
                keys.accepted(),
                security,
                client.values().getOrDefault("group.id", ""),
                client.values().getOrDefault("transactional.id", "").strip());
    }

    /** The keys that have an effect. Values may be secrets. */
    public Map<String, String> values() {
        return values;
    }

    /** The {@code group.id}, or an empty string. */
    public String group() {
        return group;
    }

    /** The {@code transactional.id}, or an empty string. */
    public String transactionalId() {
        return transactionalId;
    }

    public ClientSecurity security() {
        return security;
    }
}
