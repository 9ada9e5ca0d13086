package io.kagami.protocol.config;

import io.kagami.protocol.PatternList;
import io.kagami.protocol.security.SecurityKeys;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A MirrorMaker 2 file, of the dedicated mode or of a connector, and the mirror file that corresponds to one of its flows. */
public final class MirrorMakerFile {
    private static final String INCLUDE = "topics.include";
    private static final String EXCLUDE = "topics.exclude";
    private static final String PREFIX = "topics.prefix";
    private static final String GROUPS_EXCLUDE = "groups.exclude";
    private static final String POLICY = "replication.policy.";
    private static final String REPLICA_TOPICS = ".*\\.replica";
    private static final String TOOL_GROUPS = "console-consumer-.*,connect-.*,__.*";

    /** MirrorMaker never copies these, whatever its filters are. */
    private static final String INTERNAL_TOPICS = "__.*,mm2.*\\.internal,.*\\.checkpoints\\.internal";

    private static final Pattern NOT_RE2 = Pattern.compile("\\(\\?(<?[=!]|>)|\\\\[1-9]|[*+?}]\\+");

    private static final Map<String, String> RENAMED = Map.of(
            "bootstrap.servers",
            "bootstrap.servers",
            "client.rack",
            "client.rack",
            "topics",
            INCLUDE,
            "topics.exclude",
            EXCLUDE,
            "topics.blacklist",
            EXCLUDE,
            "groups",
            "groups.include",
            "groups.exclude",
            GROUPS_EXCLUDE,
            "groups.blacklist",
            GROUPS_EXCLUDE,
            "config.properties.exclude",
            "topic.properties.exclude",
            "config.properties.blacklist",
            "topic.properties.exclude");

    private final Map<String, String> configs;
    private final MirrorMakerFlow flow;
    private final MirrorMakerSecrets secrets;

    /** For each key without its prefix, the written key that takes precedence. */
    private final Map<String, String> effective = new HashMap<>();

    private final Map<String, String> mirror = new LinkedHashMap<>();
    private final List<String> errors = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();

    private MirrorMakerFile(Path file, Map<String, String> configs, MirrorMakerFlow flow) {
        this.configs = configs;
        this.flow = flow;
        this.secrets = new MirrorMakerSecrets(file, configs);
        for (String prefix : flow.prefixes()) {
            configs.keySet().stream()
                    .filter(key -> flow.prefixOf(key).equals(prefix))
                    .forEach(key -> effective.put(key.substring(prefix.length()), key));
        }
    }

    /** Whether a pattern is one of MirrorMaker's standard exclusions, which match nothing on most clusters. */
    public static boolean isStandardExclusion(String key, String pattern) {
        String standard = Map.of(EXCLUDE, REPLICA_TOPICS + "," + INTERNAL_TOPICS, GROUPS_EXCLUDE, TOOL_GROUPS)
                .getOrDefault(key, "");
        return PatternList.split(standard).contains(pattern);
    }

    /**
     * Empty if the settings are not MirrorMaker's.
     *
     * @param mirror selects among several flows, by {@code SOURCE} or {@code SOURCE-TARGET}; otherwise the first is taken
     */
    public static Optional<MirrorMakerFile> of(Path file, Map<String, PropertiesSyntax.Entry> settings, String mirror) {
        Map<String, String> configs = new LinkedHashMap<>();
        settings.forEach((key, setting) -> configs.put(key, setting.value()));
        List<MirrorMakerFlow> flows = MirrorMakerFlow.of(configs);
        if (flows.isEmpty()) {
            return Optional.empty();
        }
        MirrorMakerFlow flow =
                flows.stream().filter(each -> each.isNamed(mirror)).findFirst().orElse(flows.get(0));
        MirrorMakerFile result = new MirrorMakerFile(file, configs, flow);
        flows.stream()
                .filter(other -> !other.equals(flow))
                .forEach(
                        other -> result.notes.add(
                                "The flow " + other + " needs its own mirror; the mirror name " + other.source() + "-"
                                        + other.target()
                                        + " prints its file. A mirror runs only on Kagami. If the target stays Apache Kafka, keep MirrorMaker for that flow, or use kagami move for a migration."));
        settings.forEach((key, setting) -> result.translate(key, setting.where()));
        result.applyDefaults();
        return Optional.of(result);
    }

    /** One for each key, with its {@code file:line}. */
    public List<String> errors() {
        return List.copyOf(errors);
    }

    /** The lines of the mirror file. They contain no secret. */
    public List<String> mirrorFile() {
        List<String> lines = new ArrayList<>();
        lines.add("# The MirrorMaker 2 flow " + ConfigText.escape(flow.toString()) + " as a mirror file.");
        mirror.forEach((key, value) -> lines.add(key + "=" + escape(value)));
        secrets.declarations.forEach((key, value) -> lines.add(key + "=" + escape(value)));
        secrets.notes.forEach(note -> lines.add("# " + note));
        notes.forEach(note -> lines.add("# " + note));
        return lines;
    }

    private void translate(String written, String where) {
        String prefix = flow.prefixOf(written);
        String key = written.substring(prefix.length());
        String name = prefix + ConfigText.key(key);
        Optional<String> foreign = flow.whyForeign(prefix);
        String advice;
        if (foreign.isPresent()) {
            advice = foreign.get();
        } else if (!written.equals(effective.get(key))) {
            advice = "remove it, as a more specific key overrides it";
        } else if (flow.isConnector() && prefix.isEmpty() && isConnectionKey(key)) {
            advice = "remove it, as a connector does not apply it to the source";
        } else {
            String counterpart = carryOver(written, key);
            advice = counterpart != null ? "use " + counterpart : ReplicatorKeys.mirrorMakerAdvice(key);
            if (counterpart == null && !isStructure(key)) {
                notes.add("Not carried over: " + name + "; " + advice + ".");
            }
        }
        errors.add(where + ": " + name + " is a MirrorMaker 2 key; " + advice);
    }

    private static boolean isConnectionKey(String key) {
        return key.equals("bootstrap.servers") || SecurityKeys.contains(key);
    }

    private static boolean isStructure(String key) {
        return key.matches("clusters|enabled|name|connector\\.class|alias") || ConfigProviders.isDeclaration(key);
    }

    /** Returns the key of the mirror, or null if there is none. */
    private String carryOver(String written, String key) {
        String value = configs.get(written);
        String renamed = SecurityKeys.contains(key) ? key : RENAMED.get(key);
        if (renamed != null) {
            mirror.merge(renamed, secrets.printable(written, renamed), (first, second) -> first + "," + second);
            return renamed;
        }
        if (key.equals("sync.topic.acls.enabled") && value.equalsIgnoreCase("false")) {
            return set("acls.exclude", "*");
        }
        if (key.equals("sync.group.offsets.enabled") && value.equalsIgnoreCase("false")) {
            mirror.merge(GROUPS_EXCLUDE, ".*", (first, second) -> first + "," + second);
            return GROUPS_EXCLUDE;
        }
        if (key.equals("sync.group.offsets.interval.seconds") && value.matches("[1-9]\\d{0,4}")) {
            return set("groups.sync.interval.ms", String.valueOf(Math.min(86_400, Long.parseLong(value)) * 1000));
        }
        if ((key.equals(POLICY + "class") || key.equals(POLICY + "separator")) && addsPrefix()) {
            return PREFIX;
        }
        if (key.equals("auto.offset.reset") && value.matches("earliest|latest")) {
            return set("topics.start.position", value);
        }
        return null;
    }

    private String set(String key, String value) {
        mirror.put(key, value);
        return key;
    }

    /** Writes out the defaults of MirrorMaker that differ from a mirror's. */
    private void applyDefaults() {
        mirror.putIfAbsent(INCLUDE, ".*");
        mirror.putIfAbsent(EXCLUDE, REPLICA_TOPICS);
        mirror.putIfAbsent(GROUPS_EXCLUDE, TOOL_GROUPS);
        for (String key : List.of(INCLUDE, EXCLUDE, "groups.include", GROUPS_EXCLUDE)) {
            if (NOT_RE2.matcher(mirror.getOrDefault(key, "")).find()) {
                String include = key.replace("exclude", "include");
                notes.add(key + " needs Java's regular expressions, so " + include + " is empty and selects nothing."
                        + " Rewrite it for RE2: " + ConfigText.escape(mirror.remove(key)));
                mirror.put(include, "");
            }
        }
        String excluded = INTERNAL_TOPICS;
        String separator = value(POLICY + "separator", ".");
        if (!policy().matches(".*(Default|Identity)ReplicationPolicy")) {
            notes.add("A mirror runs no replication policy. If yours only adds a prefix, set " + PREFIX
                    + ". Otherwise keep MirrorMaker for this flow, with Kagami as its target.");
        } else if (addsPrefix()) {
            set(PREFIX, flow.source() + separator);
            notes.add("With " + PREFIX + ", the copies have MirrorMaker's names, and no ACLs are synced."
                    + " Remove it for a standby, whose applications expect the source's names.");
            // These came from the target, perhaps through other clusters, and MirrorMaker does not copy them back.
            String cycle = flow.target() + separator;
            if (!separator.isEmpty() && cycle.matches("[\\w.-]{2,}")) {
                excluded += ",(.*" + separator.replace(".", "\\.") + ")?" + cycle.replace(".", "\\.") + ".*";
            }
        }
        mirror.merge(EXCLUDE, excluded, (own, internal) -> own.isEmpty() ? internal : own + "," + internal);
        if (!mirror.containsKey("bootstrap.servers")) {
            notes.add("The file does not name the source's brokers; set bootstrap.servers.");
        }
    }

    private String policy() {
        return value(POLICY + "class", "DefaultReplicationPolicy");
    }

    private boolean addsPrefix() {
        return policy().endsWith("DefaultReplicationPolicy") && !flow.source().isEmpty();
    }

    private String value(String key, String fallback) {
        return effective.containsKey(key) ? configs.get(effective.get(key)) : fallback;
    }

    /** In properties syntax and printable ASCII. */
    private static String escape(String value) {
        return value.replace("\\", "\\\\")
                .chars()
                .mapToObj(c -> c < ' ' || c > '~' ? String.format("\\u%04x", c) : String.valueOf((char) c))
                .collect(Collectors.joining());
    }
}
