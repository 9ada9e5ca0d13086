package io.kagami.sim.undo;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.protocol.MirrorMessages;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.SourceConfig;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.Seeds;
import io.kagami.sim.bucket.SimBucket;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.mirror.TargetWorld;
import io.kagami.sim.runtime.Threshold;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.World;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.ResourceType;

/** One mirrored topic with one group, and what a consumer of each cluster gets of it. */
final class UndoWorld extends TargetWorld {
    static final String GROUP = "g";

    /** Longer than a sync of the configs and the offsets, and than the coverage of those. */
    static final long SYNCS_MS = 15_000;

    /** Null without a backup. */
    final SimBucket bucket;

    long timeoutMs = 120_000;

    /** Null unless each undo brings credentials. */
    private SourceConfig sourceConfig;

    private int written;
    private int commands;

    private UndoWorld(World simulated, int nodes, SimBucket bucket, Map<String, String> settings) {
        super(simulated, nodes, settings);
        this.bucket = bucket;
        mirror.configs.put("groups.sync.interval.ms", "2000");
        // The source has transactions but shows no internal topics, so the default would fail the check.
        mirror.configs.put("failover.mode", "covered");
    }

    static UndoWorld create(World simulated, int nodes, boolean backup) {
        if (!backup) {
            return new UndoWorld(simulated, nodes, null, Map.of());
        }
        Map<String, String> settings = new TreeMap<>(SimBucket.settings(2_000, 3_600_000));
        settings.putAll(Map.of(
                "log.local.retention.ms",
                "1000",
                "log.roll.ms",
                "1000",
                "log.retention.check.interval.ms",
                "1000",
                "remote.log.storage.system.enable",
                "true"));
        simulated.scheduler().hooks().lower(Threshold.OBJECT_BYTES_MAX, 2_048);
        return new UndoWorld(simulated, nodes, new SimBucket(simulated), settings);
    }

    static void simulate(int nodes, Consumer<UndoWorld> scenario) {
        Seeds.forEach(1, seed -> World.run(seed, simulated -> scenario.accept(create(simulated, nodes, false))));
    }

    static void withBackup(int nodes, Consumer<UndoWorld> scenario) {
        Seeds.forEach(1, seed -> World.run(seed, simulated -> scenario.accept(create(simulated, nodes, true))));
    }

    /** Each partition gets a committed and an aborted transaction, and 20 plain records. The group is in the middle. */
    void mirrorTopic(Map<String, String> configs) {
        source.create(TOPIC, PARTITIONS);
        source.configs.put(TOPIC, new TreeMap<>(configs));
        for (int partition = 0; partition < PARTITIONS; partition++) {
            for (boolean commit : List.of(true, false)) {
                log(partition).appendTransactional(900);
                write(partition, 2);
                log(partition).endTransaction(900, commit);
            }
            write(partition, 6);
            source.groups.commit(GROUP, TOPIC, partition, log(partition).end, log(partition).epoch);
            write(partition, 10);
        }
        mirror.startMirror();
        settle();
    }

    void settle() {
        mirror.await(
                "the copy",
                () -> mirror.topic(TOPIC) != null
                        && IntStream.range(0, PARTITIONS)
                                .allMatch(partition -> mirror.log(TOPIC, partition) != null
                                        && mirror.log(TOPIC, partition).end() == log(partition).end));
        mirror.run(SYNCS_MS);
    }

    /** Appends records with distinct keys, two in a batch. */
    void write(int partition, int records) {
        for (int i = 0; i < records; i += 2) {
            log(partition).put(record("k" + written, "v"), record("k" + written, "v"));
        }
    }

    SimpleRecord record(String key, String value) {
        return new SimpleRecord(
                source.env.wallMs(),
                key.getBytes(StandardCharsets.UTF_8),
                (value + written++).getBytes(StandardCharsets.UTF_8));
    }

    SimpleRecord keyless() {
        return new SimpleRecord(source.env.wallMs(), ("v" + written++).getBytes(StandardCharsets.UTF_8));
    }

    /** By offset, what a read_committed consumer of the source gets. */
    NavigableMap<Long, SimpleRecord> onSource(int partition) {
        return onSource(log(partition));
    }

    static NavigableMap<Long, SimpleRecord> onSource(SourceLog log) {
        return visible(batches(log), log.start);
    }

    static List<RecordBatch> batches(SourceLog log) {
        return log.history.values().stream()
                .filter(batch -> !batch.removed())
                .map(SourceLog.Batch::decode)
                .toList();
    }

    NavigableMap<Long, SimpleRecord> onKagami(int partition) {
        mirror.auditor.audit();
        ReplicaLog log = mirror.log(TOPIC, partition);
        return visible(
                log.reread().batches().values().stream()
                        .map(ReplicaLog.Stored::header)
                        .toList(),
                log.start());
    }

    private static NavigableMap<Long, SimpleRecord> visible(List<RecordBatch> batches, long startOffset) {
        NavigableMap<Long, SimpleRecord> records = new TreeMap<>();
        ReadCommitted.visible(batches).forEach(record -> records.put(record.offset(), new SimpleRecord(record)));
        return new TreeMap<>(records.tailMap(startOffset, true));
    }

    /** The source's records by partition, and the group's offsets. */
    record Snapshot(List<NavigableMap<Long, SimpleRecord>> records, List<Long> offsets) {}

    Snapshot snapshot() {
        return new Snapshot(
                IntStream.range(0, source.logs(TOPIC).size())
                        .mapToObj(partition -> onSource(partition))
                        .toList(),
                IntStream.range(0, PARTITIONS)
                        .mapToObj(partition -> Optional.ofNullable(source.groups
                                        .committed
                                        .getOrDefault(GROUP, Map.of())
                                        .get(new PartitionName(TOPIC, partition)))
                                .map(GroupPosition::offset)
                                .orElse(-1L))
                        .toList());
    }

    /** Takes the rights of a failback from the mirror's principal. */
    void denyWrites() {
        Stream.of(
                        AclOperation.WRITE,
                        AclOperation.CREATE,
                        AclOperation.DELETE,
                        AclOperation.ALTER,
                        AclOperation.ALTER_CONFIGS)
                .forEach(operation -> target.deny(ResourceType.TOPIC, operation));
        target.deny(ResourceType.GROUP, AclOperation.READ);
        target.deny(ResourceType.CLUSTER, AclOperation.ALTER);
        target.deny(ResourceType.CLUSTER, AclOperation.DESCRIBE_CONFIGS);
    }

    /** Each further undo brings a client file whose principal has all rights. */
    void useSourceConfig(Map<String, String> values) {
        target.superUser = "kagami-undo-" + MirrorWorld.MIRROR;
        sourceConfig = new SourceConfig(values);
        vouched.add(Permit.SOURCE_CONFIG);
    }

    void deleteOnSource() {
        source.topics.remove(TOPIC);
        source.groups.committed.clear();
    }

    /** What the operator confirms with each undo. */
    final Set<Permit> vouched = EnumSet.of(Permit.CONSUMERS_STOPPED, Permit.ACCEPT_MARKERS);

    /** @param toTimeMs null for none */
    MirrorTopicsRequest request(String topics, Long toTimeMs, Permit... permits) {
        return new MirrorTopicsRequest(
                        MirrorWorld.MIRROR,
                        List.of(topics.split(",", -1)),
                        List.of(),
                        Stream.concat(vouched.stream(), Stream.of(permits))
                                .map(Permit::option)
                                .toList(),
                        "undo-" + ++commands,
                        timeoutMs,
                        null)
                .withToTime(toTimeMs)
                .withSourceConfig(sourceConfig);
    }

    MirrorResponse undo(Long toTimeMs, Permit... permits) {
        return mirror.operator.command(PrivateApi.UNDO_MIRROR_TOPICS, request(TOPIC, toTimeMs, permits));
    }

    MirrorResponse undo() {
        return undo(null);
    }

    /** Sends the command, and lets the fault strike once the condition holds. Completes with the result that the cluster has stored. */
    MirrorResponse undoDespite(Long toTimeMs, BooleanSupplier when, Runnable fault) {
        return runDespite(request(TOPIC, toTimeMs), when, fault);
    }

    MirrorResponse runDespite(MirrorTopicsRequest request, BooleanSupplier when, Runnable fault) {
        var unused = mirror.operator.async(() -> mirror.operator.command(PrivateApi.UNDO_MIRROR_TOPICS, request));
        mirror.await("the moment of the fault", when);
        fault.run();
        Supplier<Optional<MirrorResponse>> result =
                () -> mirror.auditor.image().operations().of(MirrorWorld.MIRROR).stream()
                        .map(StoredOperation::status)
                        .filter(status -> status.id().equals(request.operationId())
                                && status.state().isFinal())
                        .map(MirrorOperation::result)
                        .findAny();
        mirror.await("the end of the undo", 600_000, () -> result.get().isPresent());
        return result.get().orElseThrow();
    }

    static String value(MirrorResponse response, StatusCode code, String name) {
        return response.topics().stream()
                .flatMap(topic -> topic.causes().stream())
                .filter(cause -> cause.is(code))
                .findAny()
                .orElseThrow(() -> new AssertionError(code + " is not in " + response))
                .values()
                .get(name);
    }

    /** The mirror copies new records, has all that the source has, and passes its check. */
    void requireStandby() {
        write(0, 2);
        settle();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            assertThat(onKagami(partition)).containsAllEntriesOf(onSource(partition));
        }
        assertThat(mirror.operator.check(TOPIC).findings())
                .noneMatch(finding -> finding.severity() != MirrorMessages.Severity.WARNING);
        assertThat(mirror.topic(TOPIC).role().refill()).isEqualTo(TopicRole.Refill.NONE);
    }

    List<String> keptCauses() {
        return mirror.operator.kept(TOPIC).items().stream()
                .map(item -> item.cause().name())
                .distinct()
                .toList();
    }
}
