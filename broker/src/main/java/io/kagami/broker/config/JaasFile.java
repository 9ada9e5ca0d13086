package io.kagami.broker.config;

import io.kagami.protocol.config.ConfigText;
import io.kagami.protocol.config.JaasText;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.security.URIParameter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.scram.ScramLoginModule;

/**
 * Turns the JVM's JAAS file into the {@code sasl.jaas.config} of each listener and mechanism that has none. As in Kafka, a listener uses the
 * section {@code LISTENER.KafkaServer}, or else {@code KafkaServer}. No message quotes the file, because any word in it may be a password.
 */
public final class JaasFile {
    public static final String PROPERTY = "java.security.auth.login.config";

    private static final String SECTION = "KafkaServer";
    private static final Map<String, String> MODULES = Map.of(
            "PLAIN", PlainLoginModule.class.getName(),
            "SCRAM-SHA-256", ScramLoginModule.class.getName(),
            "SCRAM-SHA-512", ScramLoginModule.class.getName(),
            "OAUTHBEARER", OAuthBearerLoginModule.class.getName(),
            "GSSAPI", "com.sun.security.auth.module.Krb5LoginModule");

    private record Login(String listener, String mechanism, boolean hasPlugin) {
        /** The other mechanisms can admit clients without a JAAS entry. */
        boolean needsEntry() {
            return (mechanism.equals("PLAIN") && !hasPlugin) || mechanism.equals("GSSAPI");
        }

        String key() {
            return new ListenerKey.Name(listener, mechanism, SaslConfigs.SASL_JAAS_CONFIG).toString();
        }
    }

    private JaasFile() {}

    /**
     * @param location the value of {@link #PROPERTY}, or null
     * @throws ConfigFault if a listener cannot do without the file, and it is unusable
     */
    public static Map<String, ServerFile.Entry> entries(
            String location, StaticConfig config, Consumer<String> warnings) {
        List<Login> logins = location == null || location.isBlank() ? List.of() : withoutEntry(config);
        Map<String, ServerFile.Entry> entries = new LinkedHashMap<>();
        if (logins.isEmpty()) {
            return entries;
        }
        String where = ConfigText.escape(location);
        Configuration file;
        try {
            file = read(location);
        } catch (ConfigFault e) {
            // The options of OAUTHBEARER or of a plug-in may restrict who logs in.
            if (logins.stream()
                    .anyMatch(login -> login.hasPlugin() || !login.mechanism().startsWith("SCRAM"))) {
                throw e;
            }
            warnings.accept(e.getMessage());
            return entries;
        }
        for (Login login : logins) {
            String ownSection = login.listener().toLowerCase(Locale.ROOT) + "." + SECTION;
            List<AppConfigurationEntry> section = Optional.ofNullable(file.getAppConfigurationEntry(ownSection))
                    .or(() -> Optional.ofNullable(file.getAppConfigurationEntry(SECTION)))
                    .map(List::of)
                    .orElse(List.of());
            if (section.stream().anyMatch(module -> !MODULES.containsValue(module.getLoginModuleName()))) {
                throw new ConfigFault(where + ": the section " + ownSection + " or " + SECTION
                        + " has a custom login module, which Kagami would not enforce. If a plug-in reads it, move it to "
                        + login.key() + "; otherwise remove it");
            }
            Optional<String> entry = entry(login.mechanism(), section);
            if (entry.isPresent()) {
                entries.put(login.key(), new ServerFile.Entry(entry.get(), where));
            } else if (login.needsEntry()) {
                throw new ConfigFault(where + ": listener " + login.listener() + " uses " + login.mechanism()
                        + ", but the section " + ownSection + " or " + SECTION + " has no "
                        + MODULES.get(login.mechanism()) + ". Add that module, or change sasl.enabled.mechanisms");
            }
        }
        return entries;
    }

    private static List<Login> withoutEntry(StaticConfig config) {
        SecurityConfig security = config.security();
        List<Login> logins = new ArrayList<>();
        security.listeners().forEach(listener -> addLogins(listener, listener.mechanisms(), logins));
        security.controller().filter(ListenerSecurityConfig::usesSasl).ifPresent(listener -> {
            Set<String> mechanisms = new LinkedHashSet<>(
                    config.cluster().controllerListener() != null ? listener.mechanisms() : List.of());
            mechanisms.add(listener.peerMechanism(ListenerKey.CONTROLLER_MECHANISM));
            addLogins(listener, List.copyOf(mechanisms), logins);
        });
        return logins;
    }

    private static void addLogins(ListenerSecurityConfig listener, List<String> mechanisms, List<Login> logins) {
        mechanisms.stream()
                .filter(mechanism -> MODULES.containsKey(mechanism)
                        && listener.value(mechanism, SaslConfigs.SASL_JAAS_CONFIG)
                                .isEmpty())
                .forEach(mechanism -> logins.add(new Login(
                        listener.name(),
                        mechanism,
                        listener.handlerClass(mechanism).isPresent())));
    }

    private static Configuration read(String location) {
        String subject = "-D" + PROPERTY + ": " + ConfigText.escape(location);
        // A leading "=" tells the JVM to use no other file.
        String name = location.replaceFirst("^=", "");
        Path path;
        try {
            path = name.startsWith("file:/") ? Path.of(URI.create(name)) : Path.of(name.replaceFirst("^file:", ""));
        } catch (IllegalArgumentException e) {
            throw new ConfigFault(subject + " is not a valid path", e);
        }
        if (!Files.isRegularFile(path) || !Files.isReadable(path)) {
            throw new ConfigFault(subject + " is not a readable file; correct the path or its permissions");
        }
        try {
            return Configuration.getInstance("JavaLoginConfig", new URIParameter(path.toUri()));
        } catch (NoSuchAlgorithmException e) {
            // The JDK's message quotes the file, so it is not passed on.
            throw new ConfigFault(
                    subject + " is malformed; quote each value, and end each module and each section with a semicolon");
        }
    }

    /** As in Kafka, the first module with an option defines it, and the node's own user name and password can be in any module. */
    private static Optional<String> entry(String mechanism, List<AppConfigurationEntry> section) {
        String module = MODULES.get(mechanism);
        List<AppConfigurationEntry> modules = section.stream()
                .filter(each -> each.getLoginModuleName().equals(module))
                .toList();
        Map<String, Object> options = new TreeMap<>();
        modules.forEach(each -> each.getOptions().forEach(options::putIfAbsent));
        boolean scram = mechanism.startsWith("SCRAM");
        if ((scram || mechanism.equals("PLAIN")) && !options.containsKey("username")) {
            section.stream()
                    .map(AppConfigurationEntry::getOptions)
                    .filter(other -> other.containsKey("username") && other.containsKey("password"))
                    .findFirst()
                    .ifPresent(other ->
                            Stream.of("username", "password").forEach(name -> options.put(name, other.get(name))));
        }
        if (modules.isEmpty() && (!scram || options.isEmpty())) {
            return Optional.empty();
        }
        return Optional.of(entry(mechanism, options));
    }

    /** The {@code sasl.jaas.config} of a mechanism's login module with these options. */
    public static String entry(String mechanism, Map<String, Object> options) {
        return JaasText.entry(MODULES.get(mechanism), options);
    }
}
