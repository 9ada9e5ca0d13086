package io.kagami.sim.source;

import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.resource.ResourceType;

/** Makes a source accept pushes and forwarded writes, by Kafka's rules. It has no retention of its own. */
public final class Target {
    public static final long PRODUCER_EXPIRATION_MS = 86_400_000;
    private static final int LATE_MS_MAX = 4_000;
    private static final int VERY_LATE_MS_MIN = 30_000;
    private static final int STALE_METADATA_MS = 1_000;
    private static final String UNLIMITED = Long.toString(Long.MAX_VALUE);
    private static final Map<String, String> DEFAULTS = Map.ofEntries(
            Map.entry("cleanup.policy", "delete"),
            Map.entry("compression.type", "producer"),
            Map.entry("delete.retention.ms", "86400000"),
            Map.entry("max.compaction.lag.ms", UNLIMITED),
            Map.entry("max.message.bytes", "1048588"),
            Map.entry("message.timestamp.after.max.ms", "3600000"),
            Map.entry("message.timestamp.before.max.ms", UNLIMITED),
            Map.entry("message.timestamp.type", "CreateTime"),
            Map.entry("min.cleanable.dirty.ratio", "0.5"),
            Map.entry("min.compaction.lag.ms", "0"),
            Map.entry("min.insync.replicas", "1"),
            Map.entry("retention.bytes", "-1"),
            Map.entry("retention.ms", "604800000"),
            Map.entry("segment.bytes", "1073741824"),
            Map.entry("segment.ms", "604800000"));

    /** Sees each request but Fetch before it is served, and decides its fault. It must not wait. */
    public Function<ApiMessage, WriteFault> faults = request -> WriteFault.NONE;
    /** Decides on a topic's overrides, when it is created and when they are changed. */
    public Predicate<Map<String, String>> policy = overrides -> true;

    /** The probability that the expiry of producer state has run since that state was last used. */
    public double expiryChecks;

    /** What DescribeTransactions returns, by transactional ID. */
    public final Map<String, TransactionState> transactions = new HashMap<>();

    /** The client ID to which no denial applies, or null. It stands for a principal, because the source has no logins. */
    public String superUser;

    public int replicationMsMax = 10;

    /** The replication factor of a topic that is created without one. */
    public int defaultReplicas;
    /** How often producer state has expired. */
    public int expiries;
    /** The elections that have dropped unacknowledged appends. */
    public int droppedAppends;

    public final TargetCleaners cleaners;

    private final Source source;
    private final Map<SourceLog, TargetLog> logs = new HashMap<>();
    private final Set<List<?>> denied = new HashSet<>();
    private long lastProducerId = 7_000_000;
    private int delayed;

    /** The client ID of the request that is being served. */
    private String caller = "";

    /** @param alive whether the broker process that has received the request still runs */
    record Call(
            int node,
            String clientId,
            ApiMessage request,
            BooleanSupplier alive,
            Consumer<ApiMessage> respond,
            Runnable close) {}

    /** How long the logs use their earlier configs, although the brokers describe the new ones. */
    public long configLagMs;

    /** By topic, until when and which. */
    private final Map<String, Map.Entry<Long, Map<String, String>>> outdated = new TreeMap<>();

    /** Only connections that are opened later see the added APIs. */
    public Target(Source source) {
        this.source = source;
        this.cleaners = new TargetCleaners(source);
        this.defaultReplicas = source.nodes.size();
        source.target = this;
        source.defaults.putAll(DEFAULTS);
        source.versionsMax.putAll(Map.ofEntries(
                Map.entry(ApiKeys.PRODUCE, 11),
                Map.entry(ApiKeys.INIT_PRODUCER_ID, 5),
                Map.entry(ApiKeys.DESCRIBE_PRODUCERS, 0),
                Map.entry(ApiKeys.DESCRIBE_TRANSACTIONS, 0),
                Map.entry(ApiKeys.CREATE_TOPICS, 7),
                Map.entry(ApiKeys.CREATE_PARTITIONS, 3),
                Map.entry(ApiKeys.DELETE_TOPICS, 6),
                Map.entry(ApiKeys.INCREMENTAL_ALTER_CONFIGS, 1),
                Map.entry(ApiKeys.DELETE_RECORDS, 2),
                Map.entry(ApiKeys.DESCRIBE_LOG_DIRS, 4),
                Map.entry(ApiKeys.DESCRIBE_GROUPS, 5),
                Map.entry(ApiKeys.OFFSET_COMMIT, 9)));
    }

    public static boolean appends(ApiMessage request) {
        return request instanceof ProduceRequestData || request instanceof WriteTxnMarkersRequestData;
    }

    /** Applies to all resources of the type. */
    public void deny(ResourceType type, AclOperation operation) {
        denied.add(List.of(type, operation));
    }

    /** As a managed service does. That forbids markers, too. */
    public void denyCluster() {
        EnumSet.range(AclOperation.READ, AclOperation.ALTER_CONFIGS)
                .forEach(operation -> deny(ResourceType.CLUSTER, operation));
    }

    public void allowAll() {
        denied.clear();
    }

    boolean allows(ResourceType type, AclOperation operation) {
        return caller.equals(superUser) || !denied.contains(List.of(type, operation));
    }

    /** The bit field of the authorized operations. */
    int operations(ResourceType type) {
        return EnumSet.range(AclOperation.READ, AclOperation.ALTER_CONFIGS).stream()
                .filter(operation -> allows(type, operation))
                .mapToInt(operation -> 1 << operation.code())
                .sum();
    }

    /** With the defaults. */
    public Map<String, String> configs(String topic) {
        Map<String, String> configs = new TreeMap<>(source.defaults);
        configs.putAll(source.configs.getOrDefault(topic, Map.of()));
        return configs;
    }

    /** Precedes a change of the topic's configs. */
    void onAlter(String topic) {
        outdated.put(topic, Map.entry(source.env.wallMs() + configLagMs, configsOfLog(topic)));
    }

    Map<String, String> configsOfLog(String topic) {
        var earlier = outdated.get(topic);
        return earlier != null && configLagMs > 0 && source.env.wallMs() < earlier.getKey()
                ? earlier.getValue()
                : configs(topic);
    }

    /** Null if the partition does not exist. */
    public SourceLog find(String topic, int partition) {
        return source.topics.containsKey(topic)
                        && partition >= 0
                        && partition < source.logs(topic).size()
                ? source.log(topic, partition)
                : null;
    }

    /** A clean election, which keeps all, some or none of the unacknowledged appends. */
    public void elect(SourceLog log) {
        List<Long> ends = log(log).followerEnds();
        long end = ends.get(source.env.random.nextInt(ends.size()));
        droppedAppends += end < log.end ? 1 : 0;
        elect(log, end);
    }

    /** Elects a replica whose log ends at this batch boundary. Below the high watermark, that is an unclean election. */
    public void elect(SourceLog log, long end) {
        log(log).elect(end, () -> source.elect(log));
        source.env.after(STALE_METADATA_MS, () -> source.old = null);
    }

    /** Appends the batch of one of the source's own producers, who ignores the result. */
    public void write(SourceLog log, MemoryRecords batch) {
        log(log).append(batch, result -> source.env.note("a direct write: " + result));
    }

    /** As {@link #write}, for a producer that waits for the result. Returns the base offset, or -1 after an error. */
    public long writeAndWait(SourceLog log, MemoryRecords batch) {
        CompletableFuture<Long> offset = new CompletableFuture<>();
        log(log).append(batch, result -> offset.complete(result.baseOffset()));
        return offset.join();
    }

    /** As Kafka before 2.4 does when a producer's last record is deleted. The producer must then begin at sequence 0. */
    public void forget(SourceLog log, long producerId) {
        log(log).forget(producerId);
    }

    /** Whether a late request has yet to be applied. */
    public boolean hasDelayedWrites() {
        return delayed > 0;
    }

    TargetLog log(SourceLog log) {
        return logs.computeIfAbsent(log, key -> new TargetLog(this, source.env, log));
    }

    long newProducerId() {
        return ++lastProducerId;
    }

    void serve(Call call) {
        WriteFault fault = faults.apply(call.request());
        if (fault != WriteFault.NONE) {
            source.env.note(ApiKeys.forId(call.request().apiKey()) + " at broker " + call.node() + " meets " + fault);
        }
        Consumer<ApiMessage> respond = response -> {
            if (fault == WriteFault.LOST_RESPONSE) {
                call.close().run();
            }
            call.respond().accept(response);
        };
        caller = String.valueOf(call.clientId());
        if (!appends(call.request())) {
            respond.accept(new TargetApis(source, this, call.node()).respond(call.request()));
            return;
        }
        if (fault == WriteFault.LATE || fault == WriteFault.VERY_LATE) {
            call.close().run();
        }
        int delayMs = switch (fault) {
            case SLOW, LATE -> source.env.random.nextInt(LATE_MS_MAX);
            case VERY_LATE -> VERY_LATE_MS_MIN + source.env.random.nextInt(LATE_MS_MAX);
            default -> 0;
        };
        delayed++;
        source.env.after(delayMs, () -> {
            delayed--;
            if (call.alive().getAsBoolean()) {
                caller = String.valueOf(call.clientId());
                new TargetWrites(source, call.node(), fault, respond).serve(call.request());
            }
        });
    }
}
