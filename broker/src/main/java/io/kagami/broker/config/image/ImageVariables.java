package io.kagami.broker.config.image;

import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.config.ConfigOverride;
import io.kagami.broker.config.ListenerKey;
import io.kagami.protocol.config.ConfigText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** The environment of a container, with the variable names of Apache Kafka's, Confluent's and Bitnami's images. */
final class ImageVariables {
    /** @param fromFile whether the value is the content of a file, which is never searched for references or escapes */
    record Variable(String name, String value, boolean fromFile) {
        ConfigOverride as(String key) {
            return new ConfigOverride(key, fromFile ? value : ImageEscapes.read(key, value), name, fromFile);
        }

        @Override
        public String toString() {
            return ConfigText.escape(name);
        }
    }

    private static final String PREFIX = "KAFKA_";
    private static final String BITNAMI_PREFIX = "KAFKA_CFG_";
    private static final String FILE_SUFFIX = "_FILE";
    private static final int FILE_BYTES_MAX = 1 << 20;

    /** Bitnami's variables that are not configs. */
    private static final Pattern BITNAMI = Pattern.compile("KAFKA_(CLIENT_(USER|PASSWORD)S?"
            + "|(BROKER|INTER_BROKER|CONTROLLER)_(USER|PASSWORD)|CERTIFICATE_PASSWORD"
            + "|TLS_(TYPE|TRUSTSTORE_FILE|(\\w+_)?CLIENT_AUTH)|INITIAL_CONTROLLERS|MOUNTED_CONF_DIR)");

    /** Bitnami's names that do not spell their key. */
    private static final Map<String, String> ALIASES = Map.of(
            "KAFKA_KRAFT_CLUSTER_ID", "cluster.id",
            "KAFKA_LOGS_DIRS", "log.dirs",
            "KAFKA_SEGMENT_BYTES", "log.segment.bytes",
            "KAFKA_MAX_MESSAGE_BYTES", "message.max.bytes");

    /** Each names a file in the secrets directory: a store, or the password of one. */
    private static final Pattern SECRET_FILE =
            Pattern.compile("KAFKA_(LISTENER_NAME_.+_)?SSL_((KEY|TRUST)STORE_(FILENAME|CREDENTIALS)|KEY_CREDENTIALS)");

    private static final Set<String> NOT_FOR_THE_BROKER = Set.of("KAFKA_HEAP_OPTS", "KAFKA_OPTS", "KAFKA_VERSION");

    static final Pattern JVM_OR_LOGGING =
            Pattern.compile("KAFKA_((JMX|LOG4J|TOOLS_LOG4J)_.*|GC_LOG_OPTS|JVM_(PERFORMANCE_)?OPTS)");

    /** They configure the JVM, Log4j, the format step or the client files of the other images. */
    private static final Pattern WITHOUT_EFFECT = Pattern.compile(JVM_OR_LOGGING
            + "|KAFKA_(HOME|DATA_DIRS|ENABLE_KRAFT|KRAFT_VERSION|SKIP_KRAFT_STORAGE_INIT"
            + "|CLIENT_(LISTENER|LISTENER_NAME|SASL_MECHANISMS?)|CFG_MAX_(REQUEST_SIZE|PARTITION_FETCH_BYTES))");

    /** Kubernetes sets these in every pod of a namespace that has a service named kafka or kafka-something. */
    private static final Pattern SERVICE_LINK =
            Pattern.compile(".*_(SERVICE_HOST|SERVICE_PORT(_.*)?|PORT_\\d+_(TCP|UDP)(_.*)?)");

    private final Map<String, Variable> variables = new TreeMap<>();
    private final Path secrets;

    /** @throws ConfigFault if a {@code _FILE} variable names no readable file */
    ImageVariables(Map<String, String> environment, Path root) {
        secrets = root.resolve("etc/kafka/secrets");
        // NAME_FILE follows NAME in this order, and replaces it as in Bitnami's image.
        new TreeMap<>(environment).forEach((name, value) -> {
            if (SERVICE_LINK.matcher(name).matches() || (name.endsWith("_PORT") && value.startsWith("tcp://"))) {
                return;
            }
            if (!namesValueFile(name)) {
                variables.put(name, new Variable(name, value.strip(), false));
            } else if (!value.isBlank()) {
                variables.put(withoutSuffix(name), new Variable(name, read(name, path(name, root, value)), true));
            }
        });
    }

    /** Empty if the variable is unset or blank. */
    Optional<Variable> get(String name) {
        return Optional.ofNullable(variables.get(name))
                .filter(variable -> !variable.value().isEmpty());
    }

    /** The names of the variables that have a value, without any {@code _FILE} suffix. */
    List<String> matching(Pattern names) {
        return variables.keySet().stream()
                .filter(name -> names.matcher(name).matches() && get(name).isPresent())
                .toList();
    }

    List<String> withoutEffect() {
        return variables.keySet().stream()
                .filter(name -> isWithoutEffect(name) && get(name).isPresent())
                .toList();
    }

    /** In Bitnami's image, {@code KAFKA_LOG_DIR} is the directory of Log4j. */
    private boolean isWithoutEffect(String name) {
        return WITHOUT_EFFECT.matcher(name).matches() || (name.equals("KAFKA_LOG_DIR") && isBitnami());
    }

    boolean isBitnami() {
        return variables.keySet().stream()
                .anyMatch(name -> name.startsWith(BITNAMI_PREFIX)
                        || name.equals("KAFKA_ENABLE_KRAFT")
                        || ALIASES.containsKey(name)
                        || BITNAMI.matcher(name).matches());
    }

    /**
     * The variables that stand for one config each.
     *
     * @param listeners the names that a key's listener prefix may have
     * @throws ConfigFault if two variables give a key different values, or a password file cannot be read
     */
    Collection<ConfigOverride> configs(Collection<String> listeners) {
        Map<String, ConfigOverride> configs = new LinkedHashMap<>();
        variables.forEach((name, variable) -> {
            if (isConfig(name)) {
                String key = withListenerName(keyOf(name), listeners);
                configs.merge(key, variable.as(key), ImageVariables::agreed);
            }
        });
        get("CLUSTER_ID")
                .ifPresent(id -> configs.merge(
                        "cluster.id",
                        id.as("cluster.id"),
                        (given, fallback) -> given.value().isEmpty() ? fallback : given));
        for (String name : matching(SECRET_FILE)) {
            Path path = path(name, secrets, variables.get(name).value().replaceFirst("^/+", ""));
            boolean store = name.endsWith("_FILENAME");
            configs.computeIfAbsent(
                    withListenerName(keyOf(name), listeners).replaceFirst("[a-z]+$", store ? "location" : "password"),
                    key -> new ConfigOverride(key, store ? path.toString() : read(name, path), name, true));
        }
        return configs.values();
    }

    private boolean isConfig(String name) {
        return name.startsWith(PREFIX)
                && !NOT_FOR_THE_BROKER.contains(name)
                && !SECRET_FILE.matcher(name).matches()
                && !isWithoutEffect(name)
                && !BITNAMI.matcher(name).matches();
    }

    private static ConfigOverride agreed(ConfigOverride one, ConfigOverride other) {
        if (!one.value().isEmpty() && !other.value().isEmpty() && !one.value().equals(other.value())) {
            throw new ConfigFault(ConfigText.escape(one.origin()) + " and " + ConfigText.escape(other.origin())
                    + " give " + ConfigText.key(one.key()) + " different values; set only one");
        }
        return one.value().isEmpty() ? other : one;
    }

    /** {@code KAFKA_A_B__C___D} is {@code a.b_c-d}. */
    private static String keyOf(String name) {
        String words = name.substring((name.startsWith(BITNAMI_PREFIX) ? BITNAMI_PREFIX : PREFIX).length());
        return ALIASES.getOrDefault(
                name,
                words.toLowerCase(Locale.ROOT)
                        .replace("___", "-")
                        .replace("__", " ")
                        .replace('_', '.')
                        .replace(' ', '_'));
    }

    static String nameOf(String key) {
        return PREFIX
                + key.toUpperCase(Locale.ROOT)
                        .replace("_", "__")
                        .replace("-", "___")
                        .replace('.', '_');
    }

    /** In a listener prefix, a single underscore may also stand for the underscore or hyphen of a listener or mechanism. */
    static String withListenerName(String key, Collection<String> listeners) {
        String named = ListenerKey.Name.parse(key).listener();
        if (named == null) {
            return key;
        }
        String rest = key.substring("listener.name.".length());
        String listener = listeners.contains(named)
                ? named
                : listeners.stream()
                        .filter(each -> rest.replaceAll("[_-]", ".").startsWith(each.replaceAll("[_-]", ".") + "."))
                        .max(Comparator.comparingInt(String::length))
                        .orElse(named);
        return "listener.name." + listener
                + rest.substring(listener.length()).replaceFirst("^\\.scram\\.sha\\.(256|512)\\.", ".scram-sha-$1.");
    }

    /** Some keys end in {@code .file} themselves. */
    private static boolean namesValueFile(String name) {
        if (!name.startsWith(PREFIX) || !name.substring(PREFIX.length()).endsWith(FILE_SUFFIX)) {
            return false;
        }
        String plain = withoutSuffix(name);
        String key = keyOf(plain);
        return BITNAMI.matcher(plain).matches()
                || (!isKey(keyOf(name)) && (isKey(key) || key.startsWith("listener.name.")));
    }

    static boolean isKey(String key) {
        return BrokerKey.byKey().containsKey(key)
                || ListenerKey.Name.parse(key).definition().isPresent();
    }

    private static String withoutSuffix(String name) {
        return name.substring(0, name.length() - FILE_SUFFIX.length());
    }

    /** @param directory the parent of a relative path */
    static Path path(String variable, Path directory, String value) {
        try {
            return directory.resolve(value.strip());
        } catch (InvalidPathException e) {
            throw new ConfigFault(ConfigText.escape(variable) + " must be a valid path (" + e.getReason() + ")", e);
        }
    }

    /** The path is not shown, because a password is easily given in place of the name of its file. */
    static String read(String variable, Path file) {
        String subject = ConfigText.escape(variable) + ": its file ";
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(FILE_BYTES_MAX + 1);
            if (bytes.length > FILE_BYTES_MAX) {
                throw new ConfigFault(subject + "is larger than 1 MiB; name a file that holds only the value");
            }
            return new String(bytes, StandardCharsets.UTF_8).strip();
        } catch (IOException e) {
            throw new ConfigFault(subject + (Files.exists(file) ? "cannot be read" : "does not exist")
                    + "; mount a file that the container's user can read, or correct the name");
        }
    }
}
