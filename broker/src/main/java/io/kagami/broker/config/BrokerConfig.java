package io.kagami.broker.config;

import io.kagami.broker.core.group.ConsumerLimits;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.GroupType;

/**
 * The validated broker configuration. Loading throws a {@link ConfigFault} with key and line for an unknown key, an invalid value or a conflict.
 *
 * @param clusterId null to generate one at the first start
 * @param listeners those that serve clients; the controller listener is in {@code cluster}
 * @param logDirs at least one
 * @param advertised by listener name; a listener without an entry advertises its own address
 * @param topicDefaults the topic config defaults that this configuration sets, by topic key
 * @param producerExpiryMs idle time after which a producer ID expires
 * @param metricsListener null if disabled
 * @param ignoredChanges keys whose dynamic values are ignored
 * @param shown every key as DescribeConfigs reports it; none is sensitive
 * @param warnings messages to log at startup
 */
public record BrokerConfig(
        int nodeId,
        String clusterId,
        List<Listener> listeners,
        Map<String, HostPort> advertised,
        List<Path> logDirs,
        int recoveryThreads,
        Path metadataDir,
        int numPartitions,
        short replicationFactor,
        boolean autoCreateTopics,
        boolean deleteTopics,
        int requestBytesMax,
        int sendBufferBytes,
        int receiveBufferBytes,
        int fetchBytesMax,
        Map<String, String> topicDefaults,
        long producerExpiryMs,
        Groups groups,
        Transactions transactions,
        int fetchSessions,
        HostPort metricsListener,
        int networkThreads,
        int partitionLoops,
        Connections connections,
        long idleMs,
        Mirroring mirroring,
        Cleaning cleaning,
        Set<String> ignoredChanges,
        Map<String, BrokerSetting> shown,
        ClusterConfig cluster,
        List<String> warnings)
        implements StaticConfig {

    /** A host and a port. */
    public record HostPort(String host, int port) {
        @Override
        public String toString() {
            return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
        }
    }

    /** One address to listen on. */
    public record Listener(String name, HostPort address) {
        @Override
        public String toString() {
            return name + "://" + address;
        }
    }

    /**
     * Client connection limits.
     *
     * @param perAddress from one address
     * @param ofHost per-host overrides, by name or address
     * @param newPerSecond creation rate above which connections are delayed
     */
    public record Connections(int max, int perAddress, Map<String, Integer> ofHost, int newPerSecond) {}

    /** Limits of transactions. */
    public record Transactions(int statePartitions, int timeoutMaxMs, long idExpirationMs) {}

    /**
     * Limits of consumer groups.
     *
     * @param stateBytesMax shared with transactional IDs; 0 derives it from the heap
     */
    public record Groups(
            int offsetsPartitions,
            int sessionTimeoutMinMs,
            int sessionTimeoutMaxMs,
            int membersMax,
            int initialRebalanceDelayMs,
            int offsetMetadataBytesMax,
            long offsetsRetentionMs,
            long offsetsRetentionEveryMs,
            ConsumerLimits consumers,
            Set<GroupType> protocols,
            long stateBytesMax) {}

    /**
     * Retention and compaction; memory is that of one thread.
     *
     * @param bytesPerSecond read and written over all threads
     * @param mapBytes for the keys of one compaction
     * @param bufferBytes for reading, and as much for writing
     */
    public record Cleaning(
            boolean enabled,
            int threads,
            double bytesPerSecond,
            long mapBytes,
            double mapLoadFactor,
            int bufferBytes,
            long backoffMs,
            long retentionEveryMs) {}

    /** Settings of all mirrors; {@code inFlightBytesMax} bounds bytes fetched and not yet written. */
    public record Mirroring(
            long refreshIntervalMs,
            int fetchersPerBroker,
            long bytesPerSecond,
            long retryInitialMs,
            long retryMaxMs,
            int retryAttemptsMax,
            int frameBytesMax,
            long inFlightBytesMax,
            int statePartitions,
            int stateReplicas,
            List<String> sourceHosts) {}

    /** @param overrides {@code key=value} of the command line, which take precedence over the file */
    public static BrokerConfig load(Path file, List<String> overrides) {
        return BrokerConfigReader.load(
                file, overrides.stream().map(ConfigOverride::parse).toList());
    }

    /** The key file for mirror credentials, and what mirror configurations may use on this broker. */
    public MirrorSecurityConfig mirrorSecurity() {
        return MirrorSecurityConfig.from(this);
    }

    /** TLS and SASL of the listeners, the authorizer and the audit log. */
    @Override
    public SecurityConfig security() {
        return SecurityConfig.from(this);
    }

    /** Whether consumers are sent to a replica in their own rack (KIP-392). */
    public boolean rackAwareReplicaSelector() {
        return ReplicaSelectorConfig.isRackAware(this);
    }
}
