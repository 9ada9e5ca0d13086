package io.kagami.mirror.config;

import io.kagami.mirror.core.ByteRate;
import io.kagami.mirror.core.PrincipalMap;
import io.kagami.mirror.core.StartedTopics;
import io.kagami.mirror.core.TopicPrefix;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.copy.FetchPlan;
import io.kagami.mirror.core.copy.StartPosition;
import io.kagami.mirror.core.failover.FailoverChoice;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Printable;
import io.kagami.protocol.security.SecurityKeys;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import org.apache.kafka.common.protocol.Errors;

/**
 * One mirror's configuration, checked.
 *
 * @param expectedClusterId {@code source.cluster.id}, or null: whatever answers first
 * @param rangeBytesMax {@code fetch.max.bytes} if it is set; otherwise a catch-up chooses its sizes
 * @param prefix {@code topics.prefix}. The selectors of topics take the destination's names, whereas {@code filters} has the source's.
 * @param discovery what is started without being named, by {@code topics.include} or {@code topics.started}; null if neither has a pattern
 * @param priority {@code priority.topics}
 * @param offload {@code topics.offload}
 * @param readOnTarget {@code push.read.topics}
 * @param startPosition {@code topics.start.position}
 * @param startOffsets {@code topics.start.offsets}
 * @param haltOnRetentionGap {@code retention.gap.policy} is {@code halt}
 * @param quarantine {@code bad.batch.policy} is {@code quarantine}
 * @param bytesPerSecond {@code throttle.rate}, or {@link ByteRate#UNLIMITED}
 * @param syncs of groups and configs
 * @param salvage keep the bytes of records that are cut
 * @param failover {@code failover.mode} and {@code failover.offset.gap}
 * @param cutStallMs {@code failover.consistent.stall.ms}
 * @param propertiesExclude topic overrides that are never taken from the source
 * @param loginsExclude includes the users that need no login
 * @param filters the patterns of each filter key that is set
 * @param security the security keys as they are stored, with secrets encrypted
 * @param problems invalid values; the mirror does not connect while there are any
 */
public record MirrorConfig(
        List<String> bootstrapServers,
        String expectedClusterId,
        int requestTimeoutMs,
        int fetchTimeoutMs,
        int setupTimeoutMs,
        int receiveBufferBytes,
        int idleMs,
        FetchPlan.Limits fetch,
        int rangeBytesMax,
        int fetchBackoffMs,
        TopicPrefix prefix,
        TopicSelector discovery,
        TopicSelector exclude,
        TopicSelector priority,
        TopicSelector offload,
        TopicSelector readOnTarget,
        StartPosition startPosition,
        Map<String, List<Long>> startOffsets,
        boolean haltOnRetentionGap,
        boolean quarantine,
        long bytesPerSecond,
        Syncs syncs,
        boolean salvage,
        FailoverChoice failover,
        CutPolicy cutPolicy,
        int cutStallMs,
        TopicSelector propertiesExclude,
        TopicSelector loginsExclude,
        Kept kept,
        Map<MirrorKey, List<String>> filters,
        Map<String, String> security,
        List<String> problems) {
    /** An entry lasts as long as the metadata has its key. */
    private static final Map<Map<String, String>, MirrorConfig> STORED =
            Collections.synchronizedMap(new WeakHashMap<>());

    /**
     * What is synced in addition to records.
     *
     * @param groups {@code groups.include} and {@code groups.exclude}
     * @param groupsEveryMs {@code groups.sync.interval.ms}, or 0 for the metadata refresh interval
     * @param destructiveConfigs {@code config.sync.destructive} is {@code apply}
     */
    public record Syncs(
            TopicSelector groups,
            int groupsEveryMs,
            boolean shareAcknowledgements,
            boolean destructiveConfigs,
            boolean quotas,
            AclRules aclsInclude,
            AclRules aclsExclude,
            PrincipalMap principals) {
        public boolean syncsAcls() {
            return !aclsInclude.isEmpty() && !aclsExclude.matchesAll();
        }
    }

    /**
     * @param retentionMs {@code kept.retention.ms}, or -1 if nothing expires
     * @param exempt includes the topics of {@code kept.exempt}
     * @param exemptPatterns its entries, which match the source's names
     */
    public record Kept(long retentionMs, TopicSelector exempt, List<String> exemptPatterns) {}

    /** The entries of {@code topics.include} that are plain topic names, with the prefix. */
    public List<String> includedNames() {
        return filters.getOrDefault(MirrorKey.TOPICS_INCLUDE, List.of()).stream()
                .filter(entry -> TopicSelector.plainName(entry) && !entry.equals(TopicSelector.ALL))
                .map(prefix::toLocal)
                .toList();
    }

    /** In {@code topics.include}, a dot matches any character even in an entry that is a legal topic name. */
    public boolean includesPatterns() {
        List<String> entries = filters.getOrDefault(MirrorKey.TOPICS_INCLUDE, List.of());
        return entries.size() > includedNames().size()
                || entries.stream().anyMatch(entry -> entry.contains("."))
                || !started().patterns().isEmpty();
    }

    public StartedTopics started() {
        return new StartedTopics(filters.getOrDefault(MirrorKey.TOPICS_STARTED, List.of()));
    }

    /** Whether any security key beyond the protocol is set, so that the source may know the mirror as a principal with ACLs. */
    public boolean isSecured() {
        return security.keySet().stream().anyMatch(key -> !key.equals(SecurityKeys.PROTOCOL));
    }

    /** Whether the connection settings are equal, so that existing connections can be kept. */
    public boolean sameConnectionSettings(MirrorConfig other) {
        return bootstrapServers.equals(other.bootstrapServers)
                && Objects.equals(expectedClusterId, other.expectedClusterId)
                && requestTimeoutMs == other.requestTimeoutMs
                && receiveBufferBytes == other.receiveBufferBytes
                && fetchTimeoutMs == other.fetchTimeoutMs
                && setupTimeoutMs == other.setupTimeoutMs
                && idleMs == other.idleMs
                && prefix.equals(other.prefix)
                && security.equals(other.security)
                && problems.equals(other.problems);
    }

    /** @throws Refused with INVALID_CONFIG; names every invalid key and value, and never a secret */
    public static MirrorConfig parse(Map<String, String> configs) {
        MirrorConfig config = read(configs);
        if (!config.problems().isEmpty()) {
            throw invalid(config.problems());
        }
        return config;
    }

    /** Never throws. An invalid value is listed in {@link #problems}, so that a stored mirror can still be described, stopped, altered and deleted. */
    public static MirrorConfig read(Map<String, String> configs) {
        return new MirrorConfigReader(configs).read();
    }

    /** As {@link #read}, for the immutable configs of a stored mirror. Requests use it, so that they do not compile the filters again. */
    public static MirrorConfig stored(Map<String, String> configs) {
        MirrorConfig config = STORED.get(configs);
        if (config == null) {
            config = read(configs);
            STORED.put(configs, config);
        }
        return config;
    }

    /** As {@link #prefix()}, without parsing the other keys. */
    public static TopicPrefix prefix(Map<String, String> configs) {
        return new TopicPrefix(Objects.requireNonNullElse(configs.get(MirrorKey.TOPICS_PREFIX.key()), "")
                .trim());
    }

    public static Refused invalid(List<String> problems) {
        return new Refused(
                Errors.INVALID_CONFIG.code(), Printable.text("mirror configuration: " + String.join("; ", problems)));
    }

    /** Leaves the values out, since they may be secrets. */
    @Override
    public String toString() {
        return "MirrorConfig" + bootstrapServers;
    }
}
