package io.kagami.broker.config.image;

import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.config.JaasFile;
import io.kagami.broker.config.ListenerKey;
import io.kagami.broker.config.ListenerSecurityConfig;
import io.kagami.broker.config.ValueRule;
import io.kagami.broker.config.image.ImageVariables.Variable;
import io.kagami.protocol.security.ScramCredentials;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.config.SaslConfigs;

/** Turns Bitnami's user variables into JAAS entries and SCRAM credentials. Unlike in older Bitnami images, no password has a default. */
final class BitnamiUsers {
    static final Pattern VARIABLES = Pattern.compile("KAFKA_(CLIENT|BROKER|INTER_BROKER|CONTROLLER)_(USER|PASSWORD)S?");

    private static final String MECHANISMS = "sasl.enabled.mechanisms";
    private static final String PLAIN = "PLAIN";

    /** Passwords by user name, and the variables that give them. */
    private record Users(Map<String, String> passwords, String origin) {
        @Override
        public String toString() {
            return origin;
        }
    }

    private final ImageDraft draft;
    private final ImageVariables variables;
    private final Consumer<String> warnings;
    private final Map<String, Map<String, String>> scram = new HashMap<>();

    BitnamiUsers(ImageDraft draft, ImageVariables variables, Consumer<String> warnings) {
        this.draft = draft;
        this.variables = variables;
        this.warnings = warnings;
    }

    /**
     * @param imageFile whether Bitnami's default mechanisms apply
     * @return SCRAM credentials by user, then by mechanism
     */
    Map<String, Map<String, String>> apply(boolean imageFile) {
        if (imageFile) {
            draft.setIfAbsent(
                    MECHANISMS,
                    "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
                    "the default of KAFKA_CFG_SASL_ENABLED_MECHANISMS");
        }
        Users clients = clients();
        Users none = new Users(Map.of(), "");
        for (ListenerSecurityConfig listener : draft.listeners(ListenerSecurityConfig::usesSasl)) {
            if (draft.isController(listener.name())) {
                controller(listener, imageFile);
                continue;
            }
            Users node = listener.name().equals(interBrokerListener()) ? node("KAFKA_INTER_BROKER", "user") : none;
            for (String mechanism : listener.mechanisms()) {
                boolean logsIn = !node.equals(none)
                        && mechanism.equals(listener.peerMechanism(ListenerKey.INTER_BROKER_MECHANISM));
                if (logsIn && hasPeers()) {
                    require(listener, mechanism, node);
                }
                if (mechanism.equals(PLAIN)) {
                    if (node.passwords().isEmpty()) {
                        require(listener, PLAIN, clients);
                    }
                    setEntry(listener, PLAIN, node, clients);
                } else if (ScramCredentials.isScram(mechanism)) {
                    addScram(mechanism, clients, false);
                    if (logsIn) {
                        addScram(mechanism, node, true);
                        setEntry(listener, mechanism, node, none);
                    }
                }
            }
        }
        return scram;
    }

    /** Clients are not admitted here. */
    private void controller(ListenerSecurityConfig listener, boolean imageFile) {
        String mechanism = listener.peerMechanism(ListenerKey.CONTROLLER_MECHANISM);
        if (imageFile) {
            draft.setIfAbsent(
                    new ListenerKey.Name(listener.name(), null, MECHANISMS).toString(),
                    mechanism,
                    "KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL");
        }
        if (mechanism.equals(PLAIN)) {
            Users node = node("KAFKA_CONTROLLER", "controller_user");
            require(listener, PLAIN, node);
            setEntry(listener, PLAIN, node, new Users(Map.of(), ""));
        }
    }

    private void require(ListenerSecurityConfig listener, String mechanism, Users users) {
        if (users.passwords().isEmpty()
                && (mechanism.equals(PLAIN) || ScramCredentials.isScram(mechanism))
                && !hasEntry(listener, mechanism)
                && System.getProperty(JaasFile.PROPERTY) == null) {
            throw new ConfigFault("a listener uses SASL with " + mechanism
                    + ", and this image has no default password; set " + users);
        }
    }

    private static boolean hasEntry(ListenerSecurityConfig listener, String mechanism) {
        return !listener.value(mechanism, SaslConfigs.SASL_JAAS_CONFIG).isEmpty();
    }

    /** @param node the user with which this node logs in to its peers, if any */
    private void setEntry(ListenerSecurityConfig listener, String mechanism, Users node, Users clients) {
        Map<String, Object> options = new LinkedHashMap<>();
        node.passwords().forEach((user, password) -> options.putAll(Map.of("username", user, "password", password)));
        List<Users> given = Stream.of(clients, node)
                .filter(users -> !users.passwords().isEmpty())
                .toList();
        if (mechanism.equals(PLAIN)) {
            given.forEach(
                    users -> users.passwords().forEach((user, password) -> options.put("user_" + user, password)));
        }
        if (given.isEmpty()) {
            return;
        }
        String origin = String.join(", ", given.stream().map(Users::origin).toList());
        String key = new ListenerKey.Name(listener.name(), mechanism, SaslConfigs.SASL_JAAS_CONFIG).toString();
        if (draft.has(key)) {
            warnings.accept(
                    origin + ": not applied to " + mechanism + " on a listener that has its own sasl.jaas.config");
        } else {
            draft.set(key, JaasFile.entry(mechanism, options), origin);
        }
    }

    private void addScram(String mechanism, Users users, boolean replace) {
        users.passwords()
                .forEach((user, password) -> scram.computeIfAbsent(user, unused -> new HashMap<>())
                        .compute(
                                mechanism,
                                (unused, known) -> known != null && !replace
                                        ? known
                                        : ScramCredentials.fromPassword(
                                                mechanism, password, ScramCredentials.ITERATIONS_MIN)));
    }

    private Users clients() {
        Optional<Variable> users = clientVariable("USER");
        Optional<Variable> passwords = clientVariable("PASSWORD");
        String origin = users.map(Variable::name).orElse("KAFKA_CLIENT_USERS") + " and "
                + passwords.map(Variable::name).orElse("KAFKA_CLIENT_PASSWORDS");
        List<String> secrets = passwords.map(BitnamiUsers::words).orElse(List.of());
        List<String> names = users.map(BitnamiUsers::words).orElse(secrets.isEmpty() ? List.of() : List.of("user"));
        if (names.size() != secrets.size() || names.stream().distinct().count() != names.size()) {
            throw new ConfigFault(origin + " must list distinct users and one password for each. Commas, semicolons"
                    + " and spaces separate the entries, so a password cannot contain them");
        }
        Map<String, String> byName = new LinkedHashMap<>();
        for (int i = 0; i < names.size(); i++) {
            byName.put(names.get(i), secrets.get(i));
        }
        return new Users(byName, origin);
    }

    /** Earlier Bitnami images had the other two names. */
    private Optional<Variable> clientVariable(String kind) {
        return Stream.of("KAFKA_CLIENT_" + kind + "S", "KAFKA_CLIENT_" + kind, "KAFKA_BROKER_" + kind)
                .flatMap(name -> variables.get(name).stream())
                .findFirst();
    }

    private static List<String> words(Variable list) {
        return ValueRule.split(list.value().replaceAll("[;\\s]", ","));
    }

    private Users node(String prefix, String defaultUser) {
        String user = variables.get(prefix + "_USER").map(Variable::value).orElse(defaultUser);
        return variables
                .get(prefix + "_PASSWORD")
                .map(password -> new Users(Map.of(user, password.value()), password.name()))
                .orElse(new Users(Map.of(), prefix + "_PASSWORD"));
    }

    /** The one that {@code ClusterConfigReader} will select. */
    private String interBrokerListener() {
        List<String> listeners = draft.names(BrokerKey.LISTENERS).stream()
                .filter(name -> !draft.isController(name))
                .toList();
        return Stream.of(
                        draft.names(BrokerKey.INTER_BROKER_LISTENER),
                        draft.names(BrokerKey.INTER_BROKER_PROTOCOL),
                        List.of("plaintext"),
                        listeners)
                .flatMap(List::stream)
                .filter(listeners::contains)
                .findFirst()
                .orElse("");
    }

    private boolean hasPeers() {
        return draft.value(BrokerKey.PROCESS_ROLES).equals("broker")
                || Stream.of(BrokerKey.QUORUM_VOTERS, BrokerKey.QUORUM_BOOTSTRAP)
                        .anyMatch(key -> ValueRule.split(draft.value(key)).size() > 1);
    }
}
