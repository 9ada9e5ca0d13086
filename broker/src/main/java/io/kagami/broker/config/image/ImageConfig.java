package io.kagami.broker.config.image;

import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.config.ConfigOverride;
import io.kagami.broker.config.ListenerKey;
import io.kagami.broker.config.ListenerSecurityConfig;
import io.kagami.broker.config.ServerFile;
import io.kagami.broker.config.StaticConfig;
import io.kagami.broker.metadata.ClusterReader;
import io.kagami.protocol.config.ConfigText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The configuration of a broker in the container image: a server file, then the variables, then the command line. */
public final class ImageConfig {
    private static final Pattern KEY = Pattern.compile("[a-z][\\w-]*(\\.[a-z][\\w-]*)+|\\blisteners(?=:)");
    private static final Pattern SECRET_PROPERTY = Pattern.compile("(?<!\\S)-D([^=\\s]*(?i:password|secret))=(\\S*)");

    /** Where Kafka's images keep their own server files. */
    private static final List<String> UNREAD_FILES = List.of(
            "opt/kafka/config/server.properties",
            "opt/kafka/config/kraft/server.properties",
            "etc/kafka/docker/server.properties",
            "etc/kafka/server.properties",
            "etc/kafka/kraft/server.properties",
            "etc/kafka/kafka.properties",
            "bitnami/kafka/config/kraft/server.properties",
            "opt/bitnami/kafka/config/kraft/server.properties");

    private final Path root;
    private final Map<String, String> environment;
    private final Consumer<String> warnings;
    private Predicate<String> inUsersFile = key -> false;
    private List<ConfigOverride> applied = List.of();
    private Map<String, Map<String, String>> scramUsers = Map.of();

    /** @param root the root directory of the image */
    public ImageConfig(Path root, Map<String, String> environment, Consumer<String> warnings) {
        this.root = root;
        this.environment = environment;
        this.warnings = warnings;
    }

    /**
     * @param givenFile the file on the command line, or null
     * @throws ConfigFault if a variable, the file or an override is invalid
     */
    public <C extends StaticConfig> C load(
            Path givenFile, List<ConfigOverride> commandLine, BiFunction<ServerFile, Path, C> reader)
            throws IOException {
        ImageVariables variables = new ImageVariables(environment, root);
        if (!variables.withoutEffect().isEmpty()) {
            warnings.accept("These variables have no effect in this image: "
                    + ConfigText.escape(String.join(", ", variables.withoutEffect()))
                    + (variables.matching(ImageVariables.JVM_OR_LOGGING).isEmpty()
                            ? ""
                            : ". For the JVM and logging, see KAGAMI_JVM_OPTS and KAGAMI_LOGBACK"));
        }
        List<Path> bitnamiDirectories = List.of(
                variables
                        .get("KAFKA_MOUNTED_CONF_DIR")
                        .map(variable -> ImageVariables.path(variable.name(), root, variable.value()))
                        .orElse(root.resolve("bitnami/kafka/config")),
                root.resolve("opt/bitnami/kafka/config"));
        Optional<Path> bitnamiFile = serverFile(bitnamiDirectories);
        Optional<Path> usersFile = Optional.ofNullable(givenFile)
                .or(() -> serverFile(List.of(root.resolve("mnt/shared/config"))))
                .or(() -> bitnamiFile.filter(file -> variables.isBitnami()));
        boolean imageFile = usersFile.isEmpty();
        ImageDraft draft =
                draft(usersFile.orElse(root.resolve("etc/kagami/kagami.properties")), variables, commandLine);
        applied = draft.overrides();
        inUsersFile = key -> !imageFile && draft.hasForAnyListener(key);

        ImageListeners.derive(draft, variables, imageFile);
        ImageListeners.allowPlaintext(draft, variables);
        if (imageFile) {
            ImageListeners.withdrawDefaults(draft, new ImageDraft(draft.file(), List.of()), warnings);
        }
        if (variables.isBitnami()) {
            applyBitnami(draft, variables, bitnamiDirectories, imageFile);
        }
        ImageVolumes volumes = new ImageVolumes(root, warnings);
        volumes.choose(draft, imageFile);
        applied = draft.overrides();

        C config = reader.apply(new ServerFile(ServerFile.resolve(draft.file(), applied), Set.of()), draft.file());
        volumes.check(config, draft);
        if (imageFile) {
            reportUnread(bitnamiFile, draft, config);
        }
        return config;
    }

    private static Optional<Path> serverFile(List<Path> directories) {
        return directories.stream()
                .map(directory -> directory.resolve("server.properties"))
                .filter(Files::exists)
                .findFirst();
    }

    /** The key of a variable can depend on the listener names, which can come from other variables. */
    private static ImageDraft draft(Path file, ImageVariables variables, List<ConfigOverride> commandLine) {
        ImageDraft first = draft(file, variables, List.of(), commandLine);
        List<String> listeners = Stream.of(
                        BrokerKey.LISTENERS, BrokerKey.ADVERTISED_LISTENERS, BrokerKey.CONTROLLER_LISTENERS)
                .flatMap(key -> first.names(key).stream())
                .toList();
        return draft(file, variables, listeners, commandLine);
    }

    private static ImageDraft draft(
            Path file, ImageVariables variables, List<String> listeners, List<ConfigOverride> commandLine) {
        return new ImageDraft(
                file,
                Stream.concat(variables.configs(listeners).stream(), commandLine.stream())
                        .toList());
    }

    private void applyBitnami(ImageDraft draft, ImageVariables variables, List<Path> directories, boolean imageFile) {
        // Each entry ends with a directory ID, which Kagami's nodes choose themselves.
        variables
                .get("KAFKA_INITIAL_CONTROLLERS")
                .ifPresent(controllers -> draft.setIfAbsent(
                        BrokerKey.QUORUM_VOTERS.key(),
                        controllers.value().replaceAll("(:\\d+):[\\w-]{22}(?=\\s*(,|$))", "$1"),
                        controllers.name()));
        if (isUsed(draft, ListenerSecurityConfig::usesTls, "TLS", variables.matching(BitnamiTls.VARIABLES))) {
            new BitnamiTls(draft, variables, directories).apply(imageFile);
        }
        if (isUsed(draft, ListenerSecurityConfig::usesSasl, "SASL", variables.matching(BitnamiUsers.VARIABLES))) {
            scramUsers = new BitnamiUsers(draft, variables, warnings).apply(imageFile);
        }
    }

    /** Whether a listener uses a protocol. If none does, its variables must not leave the impression of a secured broker. */
    private boolean isUsed(
            ImageDraft draft, Predicate<ListenerSecurityConfig> uses, String protocol, List<String> names) {
        boolean used = !draft.listeners(uses).isEmpty();
        if (used || names.isEmpty()) {
            return used;
        }
        String cause =
                ConfigText.escape(String.join(", ", names)) + ": no effect, because no listener uses " + protocol;
        boolean accepted = draft.overrides(BrokerKey.ALLOW_PLAINTEXT)
                && Boolean.parseBoolean(draft.value(BrokerKey.ALLOW_PLAINTEXT));
        if (!accepted && draft.listeners(ListenerSecurityConfig::isSecured).isEmpty()) {
            throw new ConfigFault(cause + ". Secure a listener with KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP, or set"
                    + " KAFKA_ALLOW_PLAINTEXT=true to accept that");
        }
        warnings.accept(cause);
        return false;
    }

    /** A node that has run on the image's file keeps it, because another could change its ID and directories. */
    private void reportUnread(Optional<Path> bitnamiFile, ImageDraft draft, StaticConfig config) {
        Optional<String> unread = bitnamiFile
                .map(file -> file
                        + " is read only together with a variable of Bitnami's image; to use it, set KAFKA_MOUNTED_CONF_DIR="
                        + file.getParent())
                .or(() -> UNREAD_FILES.stream()
                        .map(root::resolve)
                        .filter(Files::exists)
                        .findFirst()
                        .map(file ->
                                file + " is not read; to use it, mount it as /mnt/shared/config/server.properties"));
        boolean replacedByVariables = bitnamiFile.isEmpty() && draft.overrides(BrokerKey.LISTENERS);
        if (unread.isPresent() && !replacedByVariables && !ClusterReader.isMetadata(config.metadataDir())) {
            throw new ConfigFault(unread.get());
        }
        unread.ifPresent(warnings);
    }

    /** The SCRAM credentials of the users in variables, by user and then by mechanism. Set by {@link #load}. */
    public Map<String, Map<String, String>> scramUsers() {
        return scramUsers;
    }

    /** The system properties in {@code KAFKA_OPTS} that the entry point keeps off the command line. */
    public Map<String, String> secretProperties() {
        return SECRET_PROPERTY
                .matcher(environment.getOrDefault("KAFKA_OPTS", ""))
                .results()
                .collect(Collectors.toMap(match -> match.group(1), match -> match.group(2), (earlier, later) -> later));
    }

    /** Adds a line for each key in an error, which says where its value comes from or which variable would set it. */
    public String withVariables(String error) {
        return error
                + KEY.matcher(error)
                        .results()
                        .map(MatchResult::group)
                        .distinct()
                        .filter(ImageVariables::isKey)
                        .flatMap(this::sources)
                        .map(line -> "\n  " + line)
                        .collect(Collectors.joining());
    }

    private Stream<String> sources(String key) {
        List<ConfigOverride> given = applied.stream()
                .filter(each -> ListenerKey.Name.parse(each.key()).key().equals(key)
                        || each.key().equals(key))
                .filter(each -> !each.origin().equals(ImageListeners.WITHDRAWN))
                .toList();
        if (given.isEmpty() && !inUsersFile.test(key)) {
            return Stream.of("The variable for " + ConfigText.key(key) + " is "
                    + ConfigText.escape(ImageVariables.nameOf(key)) + ".");
        }
        return given.stream()
                .map(each -> ConfigText.key(each.key()) + " comes from " + ConfigText.escape(each.origin()) + ".");
    }
}
