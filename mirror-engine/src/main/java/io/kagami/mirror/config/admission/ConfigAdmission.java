package io.kagami.mirror.config.admission;

import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.config.AclRules;
import io.kagami.mirror.config.CutPolicy;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.config.MirrorConfigReader;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.PatternAdvice;
import io.kagami.mirror.core.StartedTopics;
import io.kagami.mirror.core.TopicPrefix;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.configs.Offloading;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.mirror.credentials.SecretReuse;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Printable;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.config.ConfigText;
import io.kagami.protocol.config.KeyReview;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.security.SecurityFault;
import io.kagami.protocol.security.SecurityKeys;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/** Checks a new or changed mirror configuration before it is stored, with the parsers that later use it, and encrypts its secrets. Thread-safe. */
public final class ConfigAdmission {
    private static final Pattern PROVIDER_REFERENCE = Pattern.compile("\\$\\{(env|file|directory):");

    /** No further problem is added to a message of this length. */
    private static final int MESSAGE_CHARACTERS = 6_000;

    /** A node of the previous release would take them for errors, and stop the mirror. */
    private static final Map<MirrorKey, Feature> GATED_KEYS = Map.of(
            MirrorKey.TOPICS_STARTED,
            Feature.FORMAT_11,
            MirrorKey.PUSH_READ_TOPICS,
            Feature.FORMAT_11,
            MirrorKey.START_OFFSETS,
            Feature.FORMAT_11);

    private static final List<MirrorKey> TOPIC_FILTERS = List.of(
            MirrorKey.TOPICS_INCLUDE,
            MirrorKey.TOPICS_EXCLUDE,
            MirrorKey.PRIORITY_TOPICS,
            MirrorKey.TOPICS_OFFLOAD,
            MirrorKey.KEPT_EXEMPT);

    private static final Executor BLOCKING = Tasks.blocking("mirror-config");

    /**
     * An accepted change.
     *
     * @param changes what to store; null values delete their keys. A change of one connection setting stores all of them.
     * @param config the mirror's configuration afterwards
     */
    public record Admitted(Map<String, String> changes, MirrorConfig config, List<String> warnings) {}

    private final MirrorCredentials credentials;
    private final Predicate<Feature> upgraded;
    private final boolean tiered;
    private final ConnectionChanges connectionChanges;
    private CompletableFuture<?> last = CompletableFuture.completedFuture(null);

    /**
     * @param upgraded whether all nodes have a feature
     * @param tiered whether the broker has tiered storage
     */
    public ConfigAdmission(MirrorCredentials credentials, Predicate<Feature> upgraded, boolean tiered) {
        this.tiered = tiered;
        this.upgraded = upgraded;
        this.credentials = credentials;
        this.connectionChanges = new ConnectionChanges(credentials);
    }

    /** Runs a change after all earlier ones are stored, on a thread that may block. Two changes that are each valid may be invalid together. */
    public synchronized <T> CompletableFuture<T> inOrder(Supplier<CompletionStage<T>> change) {
        CompletableFuture<T> result = last.handle((value, failure) -> change).thenComposeAsync(Supplier::get, BLOCKING);
        last = result;
        return result.copy();
    }

    /**
     * May read files.
     *
     * @param stored empty for a new mirror
     * @param requested in clear text; null values delete their keys
     * @param validateOnly leaves the changes of the result empty, and creates no key file
     * @throws Refused with INVALID_CONFIG and one problem per line; the first key on a line is the one at fault
     */
    public Admitted admit(
            String mirror, Map<String, String> stored, Map<String, String> requested, boolean validateOnly) {
        List<String> problems = new ArrayList<>();
        Map<String, String> values = new TreeMap<>();
        Map<String, String> changes = new TreeMap<>();
        Set<String> known = MirrorKey.allNames();
        requested.forEach((key, value) -> {
            if (value != null) {
                values.put(key, value);
            } else if (stored.containsKey(key)) {
                changes.put(key, null);
            } else if (!known.contains(key)) {
                problems.add(ConfigText.key(key) + " is not a mirror configuration, so it cannot be deleted");
            }
        });
        KeyReview keys = KeyReview.ofMirror(values, known);
        problems.addAll(keys.errors());
        changes.putAll(keys.accepted());
        keys.accepted()
                .forEach((key, value) -> valueErrors(key, value).forEach(error -> problems.add(key + " " + error)));

        GATED_KEYS.keySet().stream()
                .filter(key -> values.containsKey(key.key()) && !upgraded.test(GATED_KEYS.get(key)))
                .map(MirrorKey::key)
                .forEach(key -> problems.add(key + " needs the same release on every node; finish the upgrade first"));

        Map<String, String> unchanged = new HashMap<>(stored);
        unchanged.keySet().removeAll(changes.keySet());
        Map<String, String> configs = merged(unchanged, keys.accepted());
        MirrorConfig config = MirrorConfig.read(configs);
        problems.addAll(config.problems());
        problems.addAll(prefixedFilters(configs, config.prefix()));
        String offload = MirrorKey.TOPICS_OFFLOAD.key();
        if (!tiered && !config.offload().isEmpty() && !configs.get(offload).equals(stored.get(offload))) {
            problems.add(offload + " needs tiered storage; " + Offloading.SET_UP);
        }
        if (config.cutPolicy() == CutPolicy.ALWAYS
                && configs.getOrDefault(MirrorKey.FAILOVER_CONSISTENT.key(), "")
                        .trim()
                        .equalsIgnoreCase("false")) {
            problems.add(
                    "failover.consistent is false, but failover.mode=consistent needs the cut; delete failover.consistent, or choose another mode");
        }
        SecretReuse.error(unchanged, connectionChanges.keys(mirror, stored, changes))
                .ifPresent(problems::add);
        List<String> warnings = new ArrayList<>(keys.warnings());
        try {
            // Other keys can be changed while the key file is missing.
            if (changes.keySet().stream().anyMatch(SecurityKeys::contains)) {
                credentials
                        .validate(merged(credentials.decrypt(mirror, unchanged), keys.accepted()))
                        .ifPresent(warnings::add);
            }
            credentials.requireKeyFor(changes);
            if (problems.isEmpty()) {
                Map<String, String> toStore = validateOnly
                        ? Map.of()
                        : ConnectionChanges.asUnit(stored, credentials.encrypt(mirror, changes));
                return new Admitted(toStore, config, warnings);
            }
        } catch (SecurityFault e) {
            problems.addAll(e.problems());
        }
        throw new Refused(Errors.INVALID_CONFIG.code(), lines(problems));
    }

    /** Whether the mirror has this value, which is in clear text. A secret that cannot be decrypted differs. May read the key file. */
    public boolean isStored(MirrorSpec mirror, String key, String value) {
        return value != null
                && !connectionChanges.differs(
                        mirror.name(),
                        key,
                        mirror.configs().get(key),
                        stored -> stored != null && Printable.digest(stored).equals(Printable.digest(value)));
    }

    /** A bounded message with one problem per line. */
    public static String lines(List<String> problems) {
        List<String> distinct = problems.stream().distinct().toList();
        StringJoiner lines = new StringJoiner("\n");
        for (int i = 0; i < distinct.size(); i++) {
            if (lines.length() > MESSAGE_CHARACTERS) {
                return lines + "\nmore errors are not shown: " + (distinct.size() - i);
            }
            lines.add(Printable.text(distinct.get(i)));
        }
        return lines.toString();
    }

    /**
     * Whether a change decides which ACLs the mirror syncs, or where they come from. May read the key file.
     *
     * @param requested as for {@link #admit}
     */
    public boolean affectsAclSync(MirrorSpec mirror, Map<String, String> requested) {
        return connectionChanges.affectAclSync(mirror, requested);
    }

    /** As {@link #affectsAclSync}, for quotas. */
    public boolean affectsQuotaSync(MirrorSpec mirror, Map<String, String> requested) {
        boolean syncs = syncsQuotas(mirror.configs());
        return syncs != syncsQuotas(merged(mirror.configs(), requested))
                || (syncs && connectionChanges.changeSource(mirror, requested));
    }

    /** Whether a new mirror's configs turn the ACL sync off in a way that only ALTER on the cluster can undo. */
    public static boolean syncsNoAcls(Map<String, String> configs) {
        return Acl.WILDCARD.equals(configs.get(MirrorKey.ACLS_EXCLUDE.key()))
                || !MirrorConfig.prefix(configs).isEmpty();
    }

    /** Parses no other key, so it is cheap for any request. */
    public static boolean syncsQuotas(Map<String, String> configs) {
        String key = MirrorKey.QUOTAS_SYNC.key();
        return configs.get(key) != null
                && MirrorConfig.read(Map.of(key, configs.get(key))).syncs().quotas();
    }

    private static Map<String, String> merged(Map<String, String> unchanged, Map<String, String> values) {
        Map<String, String> all = new HashMap<>(unchanged);
        all.putAll(values);
        return all;
    }

    /** Reports and commands have the prefix, so it is easily written into a filter, where it would exclude or exempt nothing. */
    private static List<String> prefixedFilters(Map<String, String> configs, TopicPrefix prefix) {
        if (prefix.isEmpty()) {
            return List.of();
        }
        List<String> spellings = Stream.of(".", "\\.", "[.]")
                .map(dot -> prefix.text().replace(".", dot))
                .toList();
        return TOPIC_FILTERS.stream()
                .map(MirrorKey::key)
                .flatMap(key -> MirrorConfigReader.entries(configs.getOrDefault(key, "")).stream()
                        .filter(pattern -> spellings.stream().anyMatch(pattern::startsWith))
                        .map(Printable::shorten)
                        .map(pattern -> key + " matches the source's names, so write " + pattern
                                + " without the prefix " + prefix.text()
                                + "; if the source's own name begins that way, write (" + pattern + ")"))
                .toList();
    }

    /** Rules for new values only: a stored mirror that breaks them keeps running. */
    private static List<String> valueErrors(String name, String value) {
        if (PROVIDER_REFERENCE.matcher(value).find()) {
            return List.of(
                    "refers to a config provider, which the broker does not resolve for a mirror; the kagami command resolves it before it sends the value");
        }
        MirrorKey key = MirrorKey.byName().get(name);
        if (key == null) {
            return List.of();
        }
        List<String> patterns = switch (key) {
            case GROUPS_INCLUDE, GROUPS_EXCLUDE, LOGINS_EXCLUDE, PROPERTIES_EXCLUDE ->
                MirrorConfigReader.entries(value);
            case TOPICS_STARTED -> StartedTopics.parse(value).regexes();
            case ACLS_INCLUDE, ACLS_EXCLUDE -> AclRules.patterns(value);
            default -> TOPIC_FILTERS.contains(key) ? MirrorConfigReader.entries(value) : List.of();
        };
        try {
            TopicSelector.admit(patterns);
        } catch (IllegalArgumentException e) {
            return List.of(e.getMessage());
        }
        return TOPIC_FILTERS.contains(key)
                ? patterns.stream()
                        .flatMap(pattern -> PatternAdvice.topicError(pattern).stream())
                        .toList()
                : List.of();
    }
}
