package io.kagami.protocol.security;

import io.kagami.protocol.Printable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import javax.security.auth.spi.LoginModule;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;

/** The login module and options of {@code sasl.jaas.config}. Errors never quote the text, because any part of a malformed entry may be a password. */
final class JaasEntry {
    static final String PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule";
    static final String SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule";
    static final String OAUTH = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule";
    static final String KERBEROS = "com.sun.security.auth.module.Krb5LoginModule";

    private static final String KEY = SaslConfigs.SASL_JAAS_CONFIG;
    private static final Set<String> PUBLIC_OPTIONS =
            Set.of("username", "principal", "serviceName", "keyTab", "ticketCache", "clientId", "scope");

    private static final String PASSWORD_OPTIONS = "username|password|user_.*|tokenauth|serviceName|debug";

    /** By module, the options that are read without a plug-in or restrict nothing. Kafka's HTTP client applies no list of protocols or cipher suites. */
    private static final Map<String, String> KNOWN_OPTIONS = Map.of(
            PLAIN,
            PASSWORD_OPTIONS,
            SCRAM,
            PASSWORD_OPTIONS,
            OAUTH,
            "clientId|clientSecret|scope|extension_.*|unsecuredLogin.*|serviceName|debug"
                    + "|ssl\\.((key|keystore|truststore|keymanager|trustmanager|endpoint|engine|secure)\\..*|protocol|provider)",
            KERBEROS,
            "\\w+");

    private final JaasContext context;

    JaasEntry(Password text) {
        try {
            context = JaasContext.loadClientContext(Map.of(KEY, text));
        } catch (IllegalArgumentException | KafkaException e) {
            throw malformed();
        }
        if (!module().contains(".") || options().keySet().stream().anyMatch(Objects::isNull)) {
            throw malformed();
        }
    }

    private static SecurityFault malformed() {
        return new SecurityFault(KEY
                + " is malformed or names a login module that is not allowed; write one entry with quoted values and a final semicolon, such as: "
                + SCRAM + " required username=\"NAME\" password=\"SECRET\";");
    }

    JaasContext context() {
        return context;
    }

    String module() {
        return context.configurationEntries().get(0).getLoginModuleName();
    }

    Map<String, ?> options() {
        return context.configurationEntries().get(0).getOptions();
    }

    /** Null if the option is not set. */
    String option(String name) {
        return (String) options().get(name);
    }

    /** Option values that messages must not contain. */
    List<String> secrets() {
        return options().keySet().stream()
                .filter(name -> !PUBLIC_OPTIONS.contains(name))
                .map(this::option)
                .filter(value -> !value.equals("true") && !value.equals("false"))
                .toList();
    }

    boolean isBuiltIn() {
        return KNOWN_OPTIONS.containsKey(module());
    }

    /**
     * For an entry that no plug-in receives. An unknown module or option may be a restriction, so it is refused.
     *
     * @param handlerKey the key that would name a plug-in
     */
    void requireRead(String handlerKey) {
        List<String> unread = isBuiltIn()
                ? options().keySet().stream()
                        .filter(name -> !name.matches(KNOWN_OPTIONS.get(module())))
                        .sorted()
                        .toList()
                : List.of(module());
        if (!unread.isEmpty()) {
            throw new SecurityFault(KEY + " has " + Printable.list(unread, Printable::of, 20)
                    + ", which Kagami itself does not enforce; name the plug-in that does in " + handlerKey
                    + ", or remove those that are not required");
        }
    }

    void checkModule(SecurityPolicy policy) {
        if (!LoginModule.class.isAssignableFrom(policy.load(KEY, module()))) {
            throw new SecurityFault(KEY + " names " + module() + ", which is not a JAAS login module");
        }
    }

    /**
     * Checks every option that could read a file or load a class.
     *
     * @param readByPlugin whether a plug-in callback handler also receives the options
     */
    void checkOptions(SecurityPolicy policy, boolean readByPlugin) {
        boolean plugin = readByPlugin || !isBuiltIn();
        List<String> problems = new ArrayList<>();
        options().keySet().forEach(name -> SecurityFault.collect(problems, () -> checkOption(policy, name, plugin)));
        if (module().equals(KERBEROS) && policy.isRestricted()) {
            SecurityFault.collect(problems, () -> requireExplicit("useKeyTab", "keyTab"));
            SecurityFault.collect(problems, () -> requireExplicit("useTicketCache", "ticketCache"));
        }
        SecurityFault.throwIfAny(problems);
    }

    private void checkOption(SecurityPolicy policy, String name, boolean plugin) {
        String label = KEY + " option " + name;
        if (name.equals("keyTab") || name.equals("ticketCache") || SecurityKeys.STORE_LOCATIONS.contains(name)) {
            // Kerberos strips prefixes such as FILE:, so a relative name could mean another file than the one checked.
            if (policy.isRestricted() && !option(name).startsWith("/")) {
                throw new SecurityFault(label + " must be an absolute path on the broker");
            }
            policy.file(label, option(name));
        } else if (name.equals(SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG)) {
            policy.load(label, option(name));
        } else if (name.startsWith("config.providers") || name.equals("security.providers")) {
            // Kafka passes the options of an OAuth login to its config parser, which would instantiate these.
            throw new SecurityFault(label + " is not supported; remove it");
        } else if (plugin && !policy.allowsJaasOption(name)) {
            throw new SecurityFault(
                    label
                            + " is not allowed for a plug-in; add its name to the broker setting mirror.sasl.allowed.jaas.options");
        }
    }

    /** Without a path, Kerberos would use the credentials of the broker's operating system user. */
    private void requireExplicit(String flag, String path) {
        if (Boolean.parseBoolean(option(flag)) && option(path) == null) {
            throw new SecurityFault(
                    KEY + " sets " + flag + " without " + path + "; name a file below mirror.allowed.paths");
        }
    }
}
