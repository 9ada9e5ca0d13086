package io.kagami.it.limits;

import io.kagami.protocol.Api;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.RecordHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;

/**
 * Chooses the values of one generated request. One array, the target, is stretched. The other fields are mostly valid and name the state of the
 * {@link PopulatedBroker}, so that the request passes the validation and reaches the expensive code. Every address is one of the test's own.
 */
final class RequestValues {
    enum Stretch {
        /** Every array has one element. */
        NONE,
        /** The target has equal elements. */
        REPEATED,
        /** The target names all that exists, and much that does not. */
        DISTINCT,
        /** The names and IDs in the target have one hash code. */
        COLLIDING,
        /** The target is distinct, and the arrays around it repeat it. */
        NESTED,
        /** The target is distinct, and the names around it have the maximum length. */
        LONG_PARENT,
        /** The strings in the target have the maximum length. */
        LONG_ELEMENTS,
        /** The target would not fit into the heap. */
        OVERSIZED,
        /** A small request with nulls, extreme numbers and costly patterns. */
        EXTREME
    }

    /** Just below the limit of the broker's heap. */
    private static final int ENTRIES = 40_000;

    private static final List<String> PATTERNS = List.of(
            "t.*",
            "a?".repeat(8_000),
            "(?i)\\x{1c80}",
            "(".repeat(5_000) + ")".repeat(5_000),
            "((a{100}){100}){100}",
            "(.*)*".repeat(100) + "!");

    /** A plain batch, and small ones that decompress to many bytes, many records and many headers. */
    private static final List<ByteBuffer> BATCHES =
            List.of(batch(1, 10, 0), batch(1, 24 << 20, 0), batch(300_000, 0, 0), batch(1, 0, 500_000));

    private final PopulatedBroker broker;
    private final String api;
    private final Random random;
    private final Stretch stretch;
    private final String target;
    private final int count;
    private final Set<String> arrays = new LinkedHashSet<>();
    private final Map<String, Object> choices = new HashMap<>();
    /** The index in the target, or -1 outside it. */
    private int index = -1;

    /** @param entriesPerElement one, plus the number of arrays within the target */
    RequestValues(
            PopulatedBroker broker, Api api, Random random, Stretch stretch, String target, int entriesPerElement) {
        this.broker = broker;
        this.api = api.name();
        this.random = random;
        this.stretch = stretch;
        this.target = target;
        this.count = switch (stretch) {
            case NONE -> 1;
            case EXTREME -> 3;
            case LONG_ELEMENTS -> 60;
            case NESTED -> 150 / entriesPerElement;
            // The broker refuses thousands of equal keys where Kafka hashes them.
            case REPEATED, COLLIDING -> random.nextInt(3) == 0 ? 500 : ENTRIES / entriesPerElement;
            case DISTINCT, LONG_PARENT -> ENTRIES / entriesPerElement;
            case OVERSIZED -> 20 * ENTRIES / entriesPerElement;
        };
    }

    /** The paths of the arrays that were generated. */
    Set<String> arrays() {
        return arrays;
    }

    <T> List<T> array(String path, Supplier<T> element) {
        arrays.add(path);
        if (!path.equals(target)) {
            boolean around = target.startsWith(path + "/");
            int times = around && stretch == Stretch.NESTED && path.lastIndexOf('/') == 0 ? 250 : 1;
            return Collections.nCopies(!around && isUsuallyEmpty(path) ? 0 : times, element.get());
        }
        if (stretch == Stretch.REPEATED || stretch == Stretch.OVERSIZED) {
            return Collections.nCopies(count, element.get());
        }
        List<T> elements = new ArrayList<>();
        for (index = 0; index < count; index++) {
            elements.add(element.get());
        }
        index = -1;
        return elements;
    }

    private boolean isUsuallyEmpty(String path) {
        return switch (field(path)) {
            case "options",
                    "exclude",
                    "configuration_keys",
                    "forgotten_topics_data",
                    "deletions",
                    "active_tasks",
                    "standby_tasks",
                    "warmup_tasks",
                    "source_topic_regex",
                    "state_changelog_topics",
                    "repartition_source_topics",
                    "repartition_sink_topics",
                    "copartition_groups" -> true;
            case "assignments" -> api.equals("CreateTopics");
            case "topic_partitions" -> api.equals("ConsumerGroupHeartbeat");
            case "acknowledgement_batches" -> api.equals("ShareFetch");
            default -> false;
        };
    }

    boolean isNull(String path) {
        if (stretch == Stretch.NONE || target.startsWith(path)) {
            return false;
        }
        return switch (field(path)) {
            // A default quota would throttle the producer, and the default timeout is long.
            case "entity_name", "timeoutMs" -> false;
            case "offsetGap", "users", "maxLagMs", "cluster_id", "instance_id", "task_offsets", "task_end_offsets" ->
                true;
            case "resource_name_filter", "principal_filter", "host_filter" ->
                stretch == Stretch.REPEATED || choose(path, true, false);
            case "topics", "name", "cursor", "assignments" -> choose(path + "?", true, false);
            default -> isExtreme();
        };
    }

    boolean flag(String path) {
        return !path.equals("/is_renew_ack") && choose(path, true, false);
    }

    long number(String path, long max) {
        return switch (field(path)) {
            case "port" -> broker.sourcePort();
            // These requests may rightly wait, or get no response.
            case "acks" -> -1;
            case "max_wait_ms", "maxWaitMs", "timeout_ms", "timeoutMs", "rebalance_timeout_ms" -> 50;
            default -> isExtreme() ? List.of(max, -max - 1, -1L, 0L).get(random.nextInt(4)) : usualNumber(path);
        };
    }

    private long usualNumber(String path) {
        return switch (field(path)) {
            case "session_timeout_ms",
                    "transaction_timeout_ms",
                    "max_bytes",
                    "partition_max_bytes",
                    "maxBytes",
                    "max_records",
                    "value" -> 600_000;
            case "replica_id",
                    "current_leader_epoch",
                    "last_fetched_epoch",
                    "generation_id_or_member_epoch",
                    "duration_filter",
                    "num_partitions",
                    "replication_factor" -> -1;
            case "resource_type" -> api.endsWith("Acls") ? 2 : choose(path, 2, 2, 4, 16, 32);
            case "resource_pattern_type" -> choose(path, 3, 4);
            case "operation", "permission_type" -> 3;
            case "resource_type_filter",
                    "pattern_type_filter",
                    "mechanism",
                    "generation_id",
                    "upgrade_type",
                    "acknowledge_types" -> 1;
            case "share_session_epoch" -> api.equals("ShareFetch") ? 0 : 1;
            case "iterations" -> 4_096;
            case "config_operation" -> choose(path, 0, 0, 2, 3);
            case "timestamp" -> choose(path, 0, -1, -3);
            case "producer_id", "v3_and_below_producer_id" -> broker.producerId();
            case "producer_epoch", "member_epoch", "count" -> 0;
            case "broker_ids", "replicas", "nodes" -> 1 + position(path);
            default -> position(path);
        };
    }

    /** Only the target's own fields vary, and not those of the arrays within it. */
    private int position(String path) {
        return isOfTarget(path) ? index : 0;
    }

    private boolean isOfTarget(String path) {
        return index >= 0
                && (path.equals(target)
                        || (path.lastIndexOf('/') == target.length() && !arrays.contains(path))
                        || path.endsWith("/entity_name"));
    }

    Uuid id(String path) {
        if (api.equals("Metadata") && choose(path, true, false)) {
            return Uuid.ZERO_UUID;
        }
        int at = position(path);
        return at < broker.topicIds().size()
                ? broker.topicIds().get(at)
                : new Uuid(at, stretch == Stretch.COLLIDING ? at : random.nextLong());
    }

    String text(String path) {
        if (api.equals("JoinGroup") && path.equals("/group_id")) {
            // In an existing group, the join would rightly wait for the other members.
            return "joined-" + random.nextLong();
        }
        return switch (field(path)) {
            case "host", "host_filter" -> "127.0.0.1";
            case "path" -> name(path, List.of(broker.process().data().toString()));
            case "principal", "principal_filter" -> "User:reader";
            case "entity_type" -> "client-id";
            case "protocol_type" -> "consumer";
            case "server_assignor" -> choose(path, "uniform", "range");
            case "operationId" -> Long.toHexString(random.nextLong());
            case "member_id" ->
                api.equals("JoinGroup") || api.endsWith("Commit") ? "" : name(path, List.of(broker.memberId(api)));
            case "group_id", "groups", "group_ids", "groups_names" -> name(path, PopulatedBroker.groupsFor(api));
            case "transactional_id", "v3_and_below_transactional_id", "transactional_ids" ->
                name(path, List.of(PopulatedBroker.TRANSACTION));
            case "mirror", "mirrors" -> name(path, List.of(PopulatedBroker.MIRROR));
            case "subscribed_topic_regex", "transactional_id_pattern", "source_topic_regex" -> pattern();
            case "options" -> name(path, List.of("dry-run"));
            case "key" -> name(path, List.of("producer_byte_rate"));
            case "value" -> name(path, List.of("6000"));
            case "resource_name" -> name(path, resourceType() == 4 ? List.of("1") : PopulatedBroker.TOPICS);
            default ->
                path.endsWith("configs/name")
                        ? name(path, List.of(configKey()))
                        : !api.contains("Mirror")
                                ? name(path, PopulatedBroker.TOPICS)
                                : isExtreme() ? pattern() : name(path, List.of(PopulatedBroker.MIRRORED));
        };
    }

    private int resourceType() {
        return (Integer) choices.getOrDefault("/resources/resource_type", 2);
    }

    private String configKey() {
        return switch (resourceType()) {
            case 16 -> "metrics";
            case 32 -> "consumer.heartbeat.interval.ms";
            default -> "delete.retention.ms";
        };
    }

    private String pattern() {
        return PATTERNS.get(stretch == Stretch.EXTREME ? random.nextInt(PATTERNS.size()) : 0);
    }

    private String name(String path, List<String> existing) {
        int at = position(path);
        if (isExtreme()
                || (index < 0
                        ? stretch == Stretch.LONG_PARENT && choose(path + "!", true, true, false)
                        : stretch == Stretch.LONG_ELEMENTS)) {
            return (at + "x".repeat(Short.MAX_VALUE)).substring(0, Short.MAX_VALUE);
        } else if (at < existing.size()) {
            return existing.get(at);
        }
        // "Aa" and "BB" have the same hash code.
        return stretch == Stretch.COLLIDING
                ? Integer.toBinaryString(at | (1 << 16)).replace("0", "Aa").replace("1", "BB")
                : "name-" + at;
    }

    Map<String, String> mirrorConfigs(String path) {
        Map<String, String> configs = new LinkedHashMap<>();
        array(path, () -> name(path, List.of("groups.exclude"))).forEach(key -> configs.put(key, pattern()));
        configs.put("bootstrap.servers", "127.0.0.1:" + broker.sourcePort());
        return configs;
    }

    ByteBuffer bytes() {
        byte[] bytes = new byte[stretch == Stretch.LONG_ELEMENTS || isExtreme() ? 1 << 16 : 8];
        random.nextBytes(bytes);
        return ByteBuffer.wrap(bytes);
    }

    Object records() {
        // Only the partitions that exist get the costly batches, which keeps the frame within its limit.
        boolean costly = index >= 0 && index < PopulatedBroker.PARTITIONS && stretch != Stretch.NESTED;
        return RecordBatches.toRecords(
                BATCHES.get(costly ? choose("records", 1, 2, 3) : 0).duplicate());
    }

    private static ByteBuffer batch(int records, int valueBytes, int headers) {
        BatchBuilder batch = new BatchBuilder(Codec.ZSTD);
        ByteBuffer value = ByteBuffer.allocate(valueBytes);
        for (int i = 0; i < records; i++) {
            batch.append(1, null, value, Collections.nCopies(headers, new RecordHeader("", null)));
        }
        return batch.build();
    }

    private boolean isExtreme() {
        return stretch == Stretch.EXTREME && random.nextInt(4) == 0;
    }

    /** Makes one choice for the whole request. */
    @SuppressWarnings("unchecked") // each key has options of one type
    private <T> T choose(String key, T... options) {
        return (T) choices.computeIfAbsent(key, unused -> options[random.nextInt(options.length)]);
    }

    private static String field(String path) {
        return path.substring(path.lastIndexOf('/') + 1);
    }
}
