package io.kagami.mirror.config;

import io.kagami.mirror.core.ByteRate;
import io.kagami.mirror.core.PrincipalMap;
import io.kagami.mirror.core.StartedTopics;
import io.kagami.mirror.core.TopicPrefix;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.configs.ConfigRules;
import io.kagami.mirror.core.copy.FetchPlan;
import io.kagami.mirror.core.copy.StartPosition;
import io.kagami.mirror.core.failover.FailoverChoice;
import io.kagami.mirror.core.failover.OffsetGap;
import io.kagami.protocol.PatternList;
import io.kagami.protocol.client.HostPort;
import io.kagami.protocol.config.KeyReview;
import io.kagami.protocol.security.ClientSecurity;
import io.kagami.protocol.security.SecurityFault;
import io.kagami.protocol.security.SecurityKeys;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Parses the values of one mirror configuration. It collects all problems and substitutes a harmless value for each invalid one. */
public final class MirrorConfigReader {
    private static final int FETCH_BYTES_MAX = 100 * 1024 * 1024;
    private static final long KEPT_RETENTION_MS_MIN = 10_000;

    private final Map<String, String> configs;
    private final TopicPrefix prefix;
    private final List<String> problems = new ArrayList<>();
    private final Map<MirrorKey, List<String>> filters = new EnumMap<>(MirrorKey.class);

    MirrorConfigReader(Map<String, String> configs) {
        this.configs = configs;
        this.prefix = MirrorConfig.prefix(configs);
    }

    MirrorConfig read() {
        if (!MirrorKey.byName().keySet().containsAll(configs.keySet())) {
            problems.addAll(KeyReview.ofMirror(configs, MirrorKey.allNames()).errors());
        }
        FetchPlan.Limits fetch = new FetchPlan.Limits(
                number(MirrorKey.FETCH_WAIT, 0, 60_000),
                number(MirrorKey.FETCH_MIN, 1, FETCH_BYTES_MAX),
                number(MirrorKey.FETCH_RESPONSE, 1024, FETCH_BYTES_MAX),
                number(MirrorKey.FETCH_PARTITION, 1024, FETCH_BYTES_MAX));
        int requestTimeoutMs = timeout(MirrorKey.REQUEST_TIMEOUT, fetch);
        checkPrefix();
        List<String> excludes = topicsExclude();
        FailoverChoice failover = new FailoverChoice(failoverMode(), offsetGap());
        return new MirrorConfig(
                servers(),
                has(MirrorKey.SOURCE_CLUSTER_ID) ? text(MirrorKey.SOURCE_CLUSTER_ID) : null,
                requestTimeoutMs,
                has(MirrorKey.SOCKET_TIMEOUT) ? timeout(MirrorKey.SOCKET_TIMEOUT, fetch) : requestTimeoutMs,
                number(MirrorKey.SETUP_TIMEOUT, 100, 3_600_000),
                // The default is not a replica fetcher's 64 KiB: that holds less than two loopback
                // packets, so some are dropped and retransmitted 200 ms later.
                number(MirrorKey.RECEIVE_BUFFER, -1, 64 * 1024 * 1024),
                number(MirrorKey.IDLE, -1, Integer.MAX_VALUE),
                fetch,
                configs.containsKey(MirrorKey.FETCH_PARTITION.key()) ? fetch.partitionBytes() : Integer.MAX_VALUE,
                number(MirrorKey.FETCH_BACKOFF, 1, 600_000),
                prefix,
                discovery(excludes),
                topics(List.of(), excludes),
                topics(patterns(MirrorKey.PRIORITY_TOPICS), List.of()),
                topics(patterns(MirrorKey.TOPICS_OFFLOAD), List.of()),
                TopicSelector.of(patterns(MirrorKey.PUSH_READ_TOPICS), List.of()),
                startPosition(),
                startOffsets(),
                either(MirrorKey.RETENTION_GAP, "continue", "halt"),
                either(MirrorKey.BAD_BATCH, "halt", "quarantine"),
                rate(),
                syncs(),
                !either(MirrorKey.SALVAGE, "true", "false"),
                failover,
                cutPolicy(),
                number(MirrorKey.CUT_STALL, 10_000, Integer.MAX_VALUE),
                propertiesExclude(),
                loginsExclude(),
                kept(),
                Collections.unmodifiableMap(filters),
                security(),
                List.copyOf(problems));
    }

    private void checkPrefix() {
        prefix.problem().ifPresent(text -> problem(MirrorKey.TOPICS_PREFIX, text));
        if (prefix.isEmpty()) {
            return;
        }
        Stream.of(MirrorKey.ACLS_INCLUDE, MirrorKey.PRINCIPAL_MAP)
                .filter(key -> configs.get(key.key()) != null && has(key))
                .forEach(key -> conflict(key, "which syncs no ACLs; remove it, and grant access with a PREFIXED ACL"));
        if (text(MirrorKey.QUOTAS_SYNC).equalsIgnoreCase("true")) {
            conflict(MirrorKey.QUOTAS_SYNC, "because sources can disagree; remove it, and set quotas on this cluster");
        }
        if (CutPolicy.of(configs) == CutPolicy.ALWAYS) {
            conflict(
                    text(MirrorKey.FAILOVER_CONSISTENT).equalsIgnoreCase("true")
                            ? MirrorKey.FAILOVER_CONSISTENT
                            : MirrorKey.FAILOVER_MODE,
                    "which keeps no consistent cut; remove it, or the prefix if this is a standby");
        }
    }

    private void conflict(MirrorKey key, String reason) {
        problem(key, "does not work in a mirror with topics.prefix, " + reason);
    }

    /** Internal topics get no prefix, so they would clash with the destination's. */
    private List<String> topicsExclude() {
        List<String> patterns = patterns(MirrorKey.TOPICS_EXCLUDE);
        return prefix.isEmpty()
                ? patterns
                : Stream.concat(patterns.stream(), Stream.of(TopicSelector.UNDERSCORED))
                        .distinct()
                        .toList();
    }

    /** Null if only named topics are mirrored. */
    private TopicSelector discovery(List<String> excludes) {
        StartedTopics started = started();
        return has(MirrorKey.TOPICS_INCLUDE) || !started.patterns().isEmpty()
                ? topics(patterns(MirrorKey.TOPICS_INCLUDE), excludes).with(started)
                : null;
    }

    /** An empty value is among the filters too, because it is the choice of named topics only. */
    private StartedTopics started() {
        MirrorKey key = MirrorKey.TOPICS_STARTED;
        StartedTopics started = StartedTopics.parse(text(key));
        Optional<String> error = syntaxError(started.regexes());
        if (error.isPresent()) {
            problem(key, error.get());
            return StartedTopics.parse(null);
        }
        if (configs.get(key.key()) != null) {
            filters.put(key, started.entries());
        }
        return started;
    }

    private TopicSelector topics(List<String> include, List<String> exclude) {
        return TopicSelector.of(include, exclude).under(prefix);
    }

    private int timeout(MirrorKey key, FetchPlan.Limits fetch) {
        int timeoutMs = number(key, 100, 3_600_000);
        if (timeoutMs <= fetch.waitMs()) {
            problem(key, "must be above fetch.wait.max.ms (" + fetch.waitMs() + "), not " + timeoutMs);
        }
        return timeoutMs;
    }

    private MirrorConfig.Syncs syncs() {
        return new MirrorConfig.Syncs(
                TopicSelector.of(patterns(MirrorKey.GROUPS_INCLUDE), patterns(MirrorKey.GROUPS_EXCLUDE)),
                has(MirrorKey.GROUPS_INTERVAL) ? number(MirrorKey.GROUPS_INTERVAL, 1000, 86_400_000) : 0,
                either(MirrorKey.SHARE_ACKNOWLEDGEMENTS, "false", "true"),
                either(MirrorKey.CONFIG_DESTRUCTIVE, "hold", "apply"),
                either(MirrorKey.QUOTAS_SYNC, "false", "true"),
                prefix.isEmpty() ? aclRules(MirrorKey.ACLS_INCLUDE) : AclRules.parse(""),
                aclRules(MirrorKey.ACLS_EXCLUDE),
                principals());
    }

    private PrincipalMap principals() {
        try {
            return PrincipalMap.parse(text(MirrorKey.PRINCIPAL_MAP));
        } catch (IllegalArgumentException e) {
            problem(MirrorKey.PRINCIPAL_MAP, e.getMessage());
            return PrincipalMap.parse("");
        }
    }

    private CutPolicy cutPolicy() {
        if (has(MirrorKey.FAILOVER_CONSISTENT)) {
            either(MirrorKey.FAILOVER_CONSISTENT, "false", "true");
        }
        return CutPolicy.of(configs);
    }

    /** Null if it is not set. */
    private FailoverChoice.Mode failoverMode() {
        MirrorKey key = MirrorKey.FAILOVER_MODE;
        Optional<FailoverChoice.Mode> mode = FailoverChoice.Mode.parse(text(key));
        if (mode.isEmpty() && has(key)) {
            problem(key, "must be covered, latest or consistent, not \"" + text(key) + "\"");
        }
        return mode.orElse(null);
    }

    /** Null if it is not set. */
    private Long offsetGap() {
        String value = text(MirrorKey.FAILOVER_GAP);
        long offsets = value.matches("\\d{1,15}") ? Long.parseLong(value) : -1;
        if (offsets >= 1 && offsets <= OffsetGap.SIZE_MAX) {
            return offsets;
        } else if (value.equalsIgnoreCase("auto")) {
            return OffsetGap.AUTO;
        } else if (value.equalsIgnoreCase("none")) {
            return OffsetGap.NONE;
        } else if (has(MirrorKey.FAILOVER_GAP)) {
            problem(
                    MirrorKey.FAILOVER_GAP,
                    "must be none, auto or a number from 1 to " + OffsetGap.SIZE_MAX + ", not \"" + value + "\"");
        }
        return null;
    }

    private StartPosition startPosition() {
        try {
            return StartPosition.parse(text(MirrorKey.START_POSITION));
        } catch (IllegalArgumentException e) {
            problem(MirrorKey.START_POSITION, e.getMessage());
            return StartPosition.EARLIEST;
        }
    }

    private Map<String, List<Long>> startOffsets() {
        Map<String, List<Long>> offsets = new HashMap<>();
        for (String entry : entries(text(MirrorKey.START_OFFSETS))) {
            List<String> fields = List.of(entry.split(":", -1));
            if (fields.size() > 1 && fields.stream().skip(1).allMatch(field -> field.matches("[0-9]{1,18}"))) {
                offsets.put(
                        fields.getFirst(),
                        fields.stream().skip(1).map(Long::valueOf).toList());
            } else {
                problem(MirrorKey.START_OFFSETS, "must have entries such as orders:100:250, not \"" + entry + "\"");
            }
        }
        return offsets;
    }

    private AclRules aclRules(MirrorKey key) {
        try {
            return AclRules.parse(text(key));
        } catch (IllegalArgumentException e) {
            problem(key, e.getMessage());
            return AclRules.parse("");
        }
    }

    private Map<String, String> security() {
        try {
            ClientSecurity.protocol(configs);
        } catch (SecurityFault e) {
            problems.add(e.getMessage());
        }
        return SecurityKeys.select(configs);
    }

    private void problem(MirrorKey key, String text) {
        problems.add(key.key() + " " + text);
    }

    /** For a key without a default, an empty value means unset. */
    private boolean has(MirrorKey key) {
        return !text(key).isEmpty();
    }

    private String text(MirrorKey key) {
        return Objects.requireNonNullElse(configs.get(key.key()), key.fallback())
                .trim();
    }

    /** False for the first word, true for the second. */
    private boolean either(MirrorKey key, String first, String second) {
        String value = text(key);
        if (!value.equalsIgnoreCase(first) && !value.equalsIgnoreCase(second)) {
            problem(key, "must be " + first + " or " + second + ", not \"" + value + "\"");
        }
        return value.equalsIgnoreCase(second);
    }

    private int number(MirrorKey key, int min, int max) {
        try {
            long number = Long.parseLong(text(key));
            if (number >= min && number <= max) {
                return (int) number;
            }
            problem(key, "must be between " + min + " and " + max + ", not " + number);
        } catch (NumberFormatException e) {
            problem(key, "must be a whole number, not \"" + text(key) + "\"");
        }
        return key.fallback().isEmpty() ? max : Integer.parseInt(key.fallback());
    }

    private long rate() {
        MirrorKey key = MirrorKey.THROTTLE_RATE;
        try {
            long rate = has(key) ? Long.parseLong(text(key)) : ByteRate.UNLIMITED;
            if (rate >= 1) {
                return rate;
            }
            problem(key, "must be at least 1 byte per second, not " + text(key));
        } catch (NumberFormatException e) {
            problem(key, "must be a number of bytes per second, not \"" + text(key) + "\"");
        }
        return ByteRate.UNLIMITED;
    }

    public static List<String> entries(String list) {
        return PatternList.split(list).stream()
                .filter(entry -> !entry.isEmpty())
                .toList();
    }

    public static Optional<String> syntaxError(List<String> patterns) {
        try {
            TopicSelector.of(patterns, List.of());
            return Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.of(e.getMessage());
        }
    }

    private List<String> patterns(MirrorKey key) {
        return checked(key, entries(text(key)));
    }

    private List<String> checked(MirrorKey key, List<String> patterns) {
        Optional<String> error = syntaxError(patterns);
        if (error.isPresent()) {
            problem(key, error.get());
            return List.of();
        }
        if (configs.containsKey(key.key()) && !patterns.isEmpty()) {
            filters.put(key, patterns);
        }
        return patterns;
    }

    /** Format version 1 accepted any text here and compared it literally, so a stored entry that is no pattern matches nothing. New ones are refused. */
    private TopicSelector propertiesExclude() {
        MirrorKey key = MirrorKey.PROPERTIES_EXCLUDE;
        List<String> patterns = new ArrayList<>(checked(
                key,
                entries(text(key)).stream()
                        .filter(entry -> syntaxError(List.of(entry)).isEmpty())
                        .toList()));
        TopicSelector listed = TopicSelector.of(patterns, List.of());
        if (listed.includes(ConfigRules.UNCLEAN_ELECTION) == listed.includes(ConfigRules.UNCLEAN_ELECTION_ALIAS)) {
            return listed;
        }
        // A config that is excluded under one of its names is excluded under both.
        patterns.addAll(List.of(ConfigRules.UNCLEAN_ELECTION, ConfigRules.UNCLEAN_ELECTION_ALIAS));
        return syntaxError(patterns).isEmpty() ? TopicSelector.of(patterns, List.of()) : listed;
    }

    /** It is not among the filters, because it selects nothing that is mirrored. */
    private TopicSelector loginsExclude() {
        List<String> patterns = patterns(MirrorKey.LOGINS_EXCLUDE);
        filters.remove(MirrorKey.LOGINS_EXCLUDE);
        return TopicSelector.of(prefix.isEmpty() ? patterns : List.of(TopicSelector.ALL), List.of());
    }

    private MirrorConfig.Kept kept() {
        List<String> patterns = patterns(MirrorKey.KEPT_EXEMPT);
        TopicSelector exempt = topics(patterns, List.of());
        filters.remove(MirrorKey.KEPT_EXEMPT);
        String value = text(MirrorKey.KEPT_RETENTION);
        long retentionMs = value.matches("\\d{1,15}") ? Long.parseLong(value) : -1;
        if (!value.isEmpty() && retentionMs < KEPT_RETENTION_MS_MIN) {
            problem(
                    MirrorKey.KEPT_RETENTION,
                    "must be empty, or a number of at least " + KEPT_RETENTION_MS_MIN + " with up to 15 digits, not \""
                            + value + "\"");
        }
        // An invalid exemption must not let its topics expire.
        return new MirrorConfig.Kept(problems.isEmpty() ? retentionMs : -1, exempt, patterns);
    }

    private List<String> servers() {
        MirrorKey key = MirrorKey.BOOTSTRAP_SERVERS;
        List<String> servers = entries(text(key));
        if (servers.isEmpty()) {
            problem(key, "is required: HOST:PORT,...");
        }
        for (String server : servers) {
            try {
                HostPort.parse(server, -1);
            } catch (IllegalArgumentException e) {
                problem(key, "is invalid: " + e.getMessage());
            }
        }
        return servers;
    }
}
