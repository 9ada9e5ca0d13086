package io.kagami.broker.config;

import io.kagami.broker.core.security.Authorizer;
import io.kagami.protocol.config.ConfigText;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.security.ClientSecurity;
import io.kagami.protocol.security.LoginPlugins;
import io.kagami.protocol.security.SecurityKeys;
import io.kagami.protocol.security.ServerTls;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.security.plain.PlainLoginModule;

/**
 * The settings that secure the broker itself. None of them changes while it runs.
 *
 * @param superUsers those of the server file, even if it has no authorizer
 */
public record SecurityConfig(
        List<ListenerSecurityConfig> listeners,
        Optional<ListenerSecurityConfig> controller,
        Optional<Authorizer> authorizer,
        Set<String> superUsers,
        int failedLoginDelayMs,
        Path auditLog) {
    private static final String STANDARD_AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    private static final String ADMIN = "kagami-admin";

    /** No JAAS entry with this value can be parsed, so a node does not start until it is replaced. */
    private static final String PASSWORD = "<PASSWORD>";

    private static final Set<String> ZOOKEEPER_AUTHORIZERS =
            Set.of("kafka.security.authorizer.AclAuthorizer", "kafka.security.auth.SimpleAclAuthorizer");

    public static SecurityConfig from(StaticConfig config) {
        UnaryOperator<String> file =
                key -> config.shown().containsKey(key) ? config.shown().get(key).inFile() : null;
        String auditLog = BrokerKey.AUDIT_LOG.valueIn(config);
        return new SecurityConfig(
                config.listeners().stream()
                        .map(listener -> new ListenerSecurityConfig(
                                listener.name(),
                                ListenerSecurityConfig.protocolOf(
                                                listener.name(), BrokerKey.SECURITY_MAP.valueIn(config))
                                        .orElseThrow(),
                                file))
                        .toList(),
                controllerName(config.cluster(), BrokerKey.CONTROLLER_LISTENERS.valueIn(config))
                        .map(name -> new ListenerSecurityConfig(
                                name,
                                ListenerSecurityConfig.controllerProtocolOf(
                                                name,
                                                BrokerKey.SECURITY_MAP.valueIn(config),
                                                BrokerKey.LISTENERS.valueIn(config))
                                        .orElseThrow(),
                                file)),
                BrokerKey.AUTHORIZER.valueIn(config).isEmpty()
                        ? Optional.empty()
                        : Optional.of(new Authorizer(
                                superUsers(BrokerKey.SUPER_USERS.valueIn(config)),
                                Boolean.parseBoolean(BrokerKey.ALLOW_IF_NO_ACL.valueIn(config)))),
                superUsers(BrokerKey.SUPER_USERS.valueIn(config)),
                Integer.parseInt(BrokerKey.FAILED_LOGIN_DELAY.valueIn(config)),
                auditLog.isEmpty()
                        ? config.metadataDir().resolve("audit.log")
                        : Platform.current().path(auditLog));
    }

    /** A broker that has no controller listener still logs in with the settings of that name. */
    private static Optional<String> controllerName(ClusterConfig cluster, String names) {
        return cluster.controllerListener() != null || cluster.standalone()
                ? Optional.ofNullable(cluster.controllerListener()).map(BrokerConfig.Listener::name)
                : ValueRule.split(names).stream().findFirst();
    }

    /** How this node logs in to the controller listeners of its peers. */
    public ClientSecurity controllerLogin(Function<String, Optional<ServerTls>> openListeners) {
        return controller
                .map(listener -> listener.peerLogin(ListenerKey.CONTROLLER_MECHANISM, openListeners))
                .orElse(ClientSecurity.PLAINTEXT);
    }

    /** How this broker logs in to the named listener of its peers. */
    public ClientSecurity interBrokerLogin(String name, Function<String, Optional<ServerTls>> openListeners) {
        return listeners.stream()
                .filter(listener -> listener.name().equals(name))
                .findFirst()
                .map(listener -> listener.peerLogin(ListenerKey.INTER_BROKER_MECHANISM, openListeners))
                .orElse(ClientSecurity.PLAINTEXT);
    }

    public boolean offersLogins() {
        return listeners.stream().anyMatch(ListenerSecurityConfig::authenticates);
    }

    public boolean requiresLogins() {
        return linesForLogins().isEmpty();
    }

    /** The authorizer's settings, by the keys of a server file. Empty without one. */
    public Map<String, String> accessSettings() {
        return authorizer
                .map(rules -> Map.of(
                        BrokerKey.AUTHORIZER.key(),
                        STANDARD_AUTHORIZER,
                        BrokerKey.ALLOW_IF_NO_ACL.key(),
                        Boolean.toString(rules.allowIfNoAcl())))
                .orElse(Map.of());
    }

    /** Whether a server with these settings denies what no ACL allows. */
    public static boolean deniesByDefault(Map<String, String> settings) {
        return !settings.getOrDefault(BrokerKey.AUTHORIZER.key(), "").isEmpty()
                && !Boolean.parseBoolean(settings.get(BrokerKey.ALLOW_IF_NO_ACL.key()));
    }

    /**
     * What every command advises when it refuses to put protected topics on this node. The lines keep what the server file has.
     *
     * @param withAuthorizer false if logins are enough
     */
    public String remedy(boolean withAuthorizer) {
        List<String> lines = linesForLogins();
        String steps = lines.isEmpty()
                ? ""
                : "Replace each " + PASSWORD + " with the same new password in double quotes. Afterwards, log in as "
                        + ADMIN + " with the mechanism PLAIN, in a file for --command-config. ";
        if (withAuthorizer) {
            Set<String> users = new TreeSet<>(superUsers);
            users.add("User:" + ADMIN);
            lines.add(BrokerKey.AUTHORIZER.key() + "=" + STANDARD_AUTHORIZER);
            lines.add(
                    BrokerKey.SUPER_USERS.key() + "=" + String.join(";", users).replace("\\", "\\\\"));
            steps += offersLogins() ? "Add your administrators and the nodes' users to super.users. " : "";
        }
        return "Add these lines to the end of each node's server file, while all nodes are stopped:\n  "
                + String.join("\n  ", lines) + "\n" + steps + "See docs/operate/security.md.";
    }

    /**
     * The lines that make every listener require a login; empty if all do. Nodes log in to each other with the first mechanism, and the
     * controller listener cannot use SCRAM, so the administrator has a PLAIN password.
     */
    private List<String> linesForLogins() {
        List<String> protocols = new ArrayList<>();
        List<String> lines = new ArrayList<>();
        for (ListenerSecurityConfig listener :
                Stream.concat(listeners.stream(), controller.stream()).toList()) {
            SecurityProtocol protocol = listener.protocol();
            if (!listener.authenticates()) {
                protocol = listener.usesTls() ? SecurityProtocol.SASL_SSL : SecurityProtocol.SASL_PLAINTEXT;
                String prefix = "listener.name." + listener.name().toLowerCase(Locale.ROOT);
                lines.add(prefix + ".sasl.enabled.mechanisms=PLAIN"
                        + (listeners.contains(listener) ? ",SCRAM-SHA-256,SCRAM-SHA-512" : ""));
                lines.add(
                        prefix + ".plain.sasl.jaas.config=" + PlainLoginModule.class.getName() + " required username=\""
                                + ADMIN + "\" password=" + PASSWORD + " user_" + ADMIN + "=" + PASSWORD + ";");
            }
            protocols.add(listener.name() + ":" + protocol);
        }
        if (!lines.isEmpty()) {
            lines.add(0, BrokerKey.SECURITY_MAP.key() + "=" + String.join(",", protocols));
        }
        return lines;
    }

    private static Set<String> superUsers(String list) {
        return Stream.of(list.split(";"))
                .map(String::strip)
                .filter(user -> !user.isEmpty())
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Why a value in the server file would not secure the broker as it appears to. */
    static Optional<String> refusal(BrokerKey key, String value, Map<String, String> file) {
        boolean authorizer = !file.getOrDefault(BrokerKey.AUTHORIZER.key(), "").isEmpty();
        if (key == BrokerKey.AUTHORIZER
                && authorizer
                && !value.equals(STANDARD_AUTHORIZER)
                && !ZOOKEEPER_AUTHORIZERS.contains(value)) {
            return Optional.of(
                    "is not supported, and ignoring it would weaken security: Kagami runs no authorizer plug-ins. Use "
                            + STANDARD_AUTHORIZER);
        }
        if (key == BrokerKey.ALLOW_IF_NO_ACL && !authorizer && value.equalsIgnoreCase("false")) {
            return Optional.of(
                    "has no effect without an authorizer, and ignoring it would weaken security: set authorizer.class.name="
                            + STANDARD_AUTHORIZER);
        }
        // Only a principal builder can produce another type. A separate controller may list the brokers' super users
        // without having theirs.
        String type = KafkaServerKeys.namesPlugin(file, LoginPlugins.BUILDER)
                        || "controller".equals(file.get(BrokerKey.PROCESS_ROLES.key()))
                ? "[^:]+"
                : "User";
        if (key == BrokerKey.SUPER_USERS
                && authorizer
                && superUsers(value).stream()
                        .anyMatch(user -> !user.matches(type + ":.*") || user.matches("([^:]+):.*[, ](User|\\1):.*"))) {
            return Optional.of("must list principals separated by semicolons, such as User:admin;User:ops");
        }
        return Optional.empty();
    }

    /** Why a dynamic config with a listener prefix is refused, unless {@link #dynamicRefusal} judges it: no listener would apply it. */
    public Optional<String> listenerPrefixRefusal(String key) {
        ListenerKey.Name name = ListenerKey.Name.parse(key);
        if (name.listener() == null) {
            return Optional.empty();
        }
        if (!name.isTlsOrSasl()) {
            return Optional.of(ConfigText.key(key)
                    + " is not supported, because only TLS and SASL settings can differ between listeners. Set "
                    + ConfigText.key(name.key()) + " without the prefix, for all listeners");
        }
        return Stream.concat(listeners.stream(), controller.stream())
                        .anyMatch(listener ->
                                listener.isSecured() && listener.name().equalsIgnoreCase(name.listener()))
                ? Optional.empty()
                : Optional.of(ConfigText.key(key)
                        + " would have no effect, because this broker has no TLS or SASL listener of that name."
                        + " Correct the name, or secure the listener in the server file and restart");
    }

    /**
     * Why a dynamic broker config is refused: it would be stored without securing the listener.
     * Setting a store to its current path, which makes Kafka reload it, is accepted. So are the settings of Kafka's credential renewal,
     * which secure nothing and have no effect here.
     */
    public Optional<String> dynamicRefusal(String key, String value) {
        ListenerKey.Name name = ListenerKey.Name.parse(key);
        if (name.key().startsWith("sasl.") && SecurityKeys.withoutEffect(name.key())) {
            return Optional.empty();
        }
        return Stream.concat(listeners.stream(), controller.stream())
                .filter(listener -> (listener.isSecured()
                                || (name.key().equals(LoginPlugins.BUILDER) && LoginPlugins.isPlugin(value)))
                        && name.isTlsOrSasl()
                        && (name.listener() == null || listener.name().equalsIgnoreCase(name.listener())))
                .filter(listener -> name.definition().isEmpty()
                        || name.key().startsWith(LoginPluginConfig.OWN_PREFIX)
                        || SecurityKeys.isSecret(name.key(), value)
                        || !listener.value(name.mechanism(), name.key()).equals(value))
                .findFirst()
                .map(
                        listener -> ConfigText.key(key)
                                + " cannot be changed dynamically; set it in the server file and restart. To renew a certificate, replace its file, which is reloaded automatically");
    }
}
