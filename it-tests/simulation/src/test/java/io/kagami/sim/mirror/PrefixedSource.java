package io.kagami.sim.mirror;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.client.Records;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.world.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * A further source of a swarm, which is mirrored under a prefix. It has the topic names, group IDs and producer IDs of the swarm's own source, and
 * its own traffic, clean elections and outages. The {@link Auditor} checks its copies like any others.
 */
public final class PrefixedSource {
    private static final List<PartitionName> PARTITIONS =
            List.of(new PartitionName("t0", 0), new PartitionName("t0", 1), new PartitionName("t1", 0));
    private static final Set<ApiKeys> READS = EnumSet.of(
            ApiKeys.API_VERSIONS,
            ApiKeys.DESCRIBE_ACLS,
            ApiKeys.DESCRIBE_CONFIGS,
            ApiKeys.DESCRIBE_GROUPS,
            ApiKeys.DESCRIBE_LOG_DIRS,
            ApiKeys.DESCRIBE_PRODUCERS,
            ApiKeys.DESCRIBE_TRANSACTIONS,
            ApiKeys.FETCH,
            ApiKeys.FIND_COORDINATOR,
            ApiKeys.LIST_GROUPS,
            ApiKeys.LIST_OFFSETS,
            ApiKeys.METADATA,
            ApiKeys.OFFSET_FETCH,
            ApiKeys.OFFSET_FOR_LEADER_EPOCH);

    private static final String CONFIG = "segment.ms";
    private static final int PRODUCERS = 2;
    private static final int STEP_MS_MAX = 1_200;
    private static final int OUTAGE_MS_MAX = 5_000;
    private static final int DRILL_AFTER_MS_MAX = 15_000;
    private static final int FETCH_BYTES = 8 << 10;
    private static final long POLL_MS = 1_000;
    private static final long PATIENCE_MS = 180_000;

    /** The CLI's. Nothing else ends a request to a node that has lost power. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final MirrorWorld world;
    private final String mirror;
    private final Source source;
    private final Random random;
    private final Operator operator;
    private final Applications applications;
    private final List<String> groups;
    private final long firstProducerId;
    private final boolean drills;
    private boolean held;
    private boolean operating = true;

    private PrefixedSource(MirrorWorld world, String mirror, List<String> groups, long producerId, boolean drills) {
        this.world = world;
        this.mirror = mirror;
        this.source = world.source.newCluster(mirror + "-cluster");
        this.random = source.env.random;
        this.operator = new Operator(world.world, mirror, world.auditor);
        this.applications = new Applications(world.world);
        this.groups = groups;
        this.firstProducerId = producerId;
        this.drills = drills;
    }

    /** Whether the seed has the sources. {@code -Dprefixes} gives them to every seed. */
    public static boolean areIn(long seed) {
        return seed % 5 == 0 || Boolean.getBoolean("prefixes");
    }

    /**
     * Starts the sources "eu" and "us". Their mirrors are created in the background, as soon as the cluster accepts a prefix. In odd seeds, "eu" is
     * then failed over and restored.
     */
    public static List<PrefixedSource> startBoth(MirrorWorld world, long seed, List<String> groups, long producerId) {
        List<PrefixedSource> both = List.of(
                new PrefixedSource(world, "eu", groups, producerId, seed % 2 == 1),
                new PrefixedSource(world, "us", groups, producerId, false));
        both.forEach(PrefixedSource::start);
        return both;
    }

    private void start() {
        // The source offers the APIs that write, so that the mirror could use them.
        new Target(source);
        source.onRequest = (client, request) -> require(
                READS.contains(ApiKeys.forId(request.apiKey())),
                Invariant.SEPARATE_SOURCES,
                () -> "has sent its source " + request);
        source.prefix = mirror + ".";
        source.holes = 0;
        source.fetchVersion = pick(List.of(10, 12, 17, 17));
        if (source.fetchVersion == 10) {
            // This version has no topic IDs.
            source.versionsMax.put(ApiKeys.METADATA, 9);
        }
        for (String topic : List.of("t0", "t1")) {
            source.create(topic, (int)
                    PARTITIONS.stream().filter(at -> at.topic().equals(topic)).count());
            source.configs.put(topic, Map.of(CONFIG, Integer.toString(5_000 + random.nextInt(20_000))));
        }
        world.world.describe("%s with Fetch v%d, drill %b".formatted(source.prefix, source.fetchVersion, drills));
        world.auditor.addSource(mirror, source);
        source.env.after(0, this::step);
        source.env.after(0, this::operate);
    }

    private void step() {
        if (held) {
            return;
        }
        PartitionName at = pick(PARTITIONS);
        SourceLog log = log(at);
        for (int left = random.nextInt(4); left >= 0; left--) {
            long producerId = firstProducerId + random.nextInt(PRODUCERS);
            switch (random.nextInt(4)) {
                case 0 -> source.produce(log);
                case 1 -> log.endTransaction(producerId, random.nextBoolean());
                default -> log.appendTransactional(producerId);
            }
        }
        commit(at);
        switch (random.nextInt(20)) {
            case 0, 1 -> source.elect(log);
            case 2 -> source.disconnectAll();
            case 3 -> {
                source.stopAll();
                source.env.after(random.nextInt(OUTAGE_MS_MAX), source::startAll);
            }
            default -> {}
        }
        audit();
        source.env.after(random.nextInt(STEP_MS_MAX), this::step);
    }

    /** The offsets only rise, so a higher one on the destination is another source's. */
    private void commit(PartitionName at) {
        String group = pick(groups);
        long offset = random.nextLong(Math.max(0, committed(group, at)), log(at).end + 1);
        source.groups.commit(group, at.topic(), at.partition(), offset, -1);
    }

    private void audit() {
        require(
                drills || topics().allMatch(TopicImage::mirrored),
                Invariant.SEPARATE_SOURCES,
                () -> "has stopped without a command");
        for (PartitionName at : PARTITIONS) {
            // A failover moves a group that has read everything across the offset gap, and the restore takes it back.
            TopicImage image = world.topic(copy(at).topic());
            if (drills && image != null && (!image.mirrored() || image.role().isRestoring())) {
                continue;
            }
            world.auditor
                    .stores()
                    .offsets(copy(at).topic(), at.partition())
                    .forEach((group, commit) -> require(
                            commit.metadata().isEmpty() || commit.offset() <= committed(group, at),
                            Invariant.SEPARATE_SOURCES,
                            () -> "has " + commit + " of " + group + " in " + at + ", which its source never had"));
        }
    }

    private void operate() {
        Map<String, String> configs = Map.of(
                "bootstrap.servers", source.bootstrapServers(),
                "topics.prefix", source.prefix,
                "topics.include", "t.*",
                "fetch.max.bytes", "1024",
                "groups.sync.interval.ms", "2000");
        repeat(
                () -> send(PrivateApi.CREATE_CLUSTER_MIRROR, new CreateClusterMirrorRequest(mirror, configs)),
                this::exists);
        if (drills) {
            drill();
        }
        operating = false;
    }

    /** The restore must remove what an application has written and committed after the failover. */
    private void drill() {
        repeat(() -> {}, () -> topics().count() == source.topics.size());
        world.world.sleep(random.nextInt(DRILL_AFTER_MS_MAX));
        source.stopAll();
        repeat(
                () -> command(PrivateApi.STOP_MIRROR_TOPICS, TopicImage::mirrored, Permit.FORCE),
                () -> topics().noneMatch(topic -> topic.mirrored() || topic.stopping()));
        TopicPartition used = copy(pick(PARTITIONS));
        attempt(() -> applications.commit(
                pick(groups),
                used.topic(),
                used.partition(),
                applications.produce(used.topic(), used.partition()) + 1));
        source.startAll();
        repeat(this::restore, () -> topics().allMatch(TopicImage::mirrored));
    }

    private void restore() {
        command(PrivateApi.RESTORE_MIRROR_TOPICS, topic -> !topic.mirrored());
    }

    private void repeat(Runnable requests, BooleanSupplier done) {
        while (!done.getAsBoolean()) {
            attempt(requests);
            world.world.scheduler().awaitUntil(POLL_MS, done);
        }
    }

    private void attempt(Runnable requests) {
        try {
            requests.run();
        } catch (RequestFailed e) {
            world.world.note(mirror, "a request failed: " + e.getMessage());
        }
    }

    private void command(PrivateApi api, Predicate<TopicImage> selected, Permit... permits) {
        List<String> names = topics().filter(selected).map(TopicImage::name).toList();
        List<String> options = Stream.of(permits).map(Permit::option).toList();
        if (!names.isEmpty()) {
            String id = "op-" + world.auditor.operations().nextNumber();
            send(api, new MirrorTopicsRequest(mirror, names, List.of(), options, id, null, null));
        }
    }

    private void send(PrivateApi api, Body request) {
        world.world.note(
                mirror,
                operator.send(api, request, MirrorResponse.class, TIMEOUT).toString());
    }

    /** Whether the source has been failed over and restored, once {@link #check} has passed. */
    public boolean drills() {
        return drills;
    }

    /**
     * Ends the traffic and the source's faults, waits for the mirror, and compares what clients get with the source. It can be repeated.
     *
     * @param lossy whether the destination has lost committed records. Only then may a partition need a recovery.
     */
    public void check(boolean lossy) {
        held = true;
        source.startAll();
        source.old = null;
        world.world.await(PATIENCE_MS, () -> !operating, () -> "The commands for " + mirror + " do not end");
        for (PartitionName at : PARTITIONS) {
            for (int producer = 0; producer < PRODUCERS; producer++) {
                log(at).endTransaction(firstProducerId + producer, random.nextBoolean());
            }
            source.produce(log(at));
            commit(at);
        }
        long deadlineMs = world.nowMs() + PATIENCE_MS;
        while (!problems().isEmpty()) {
            require(world.nowMs() < deadlineMs, Invariant.PROGRESS, () -> "does not catch up: " + problems());
            if (drills) {
                // A stop without a response can take effect after the restore.
                attempt(this::restore);
            }
            if (lossy) {
                attempt(() -> command(
                        PrivateApi.RECOVER_MIRROR_TOPICS, this::hasFailed, Permit.TRUNCATE_LOCAL, Permit.FROM_SCRATCH));
            }
            world.run(POLL_MS);
        }
        audit();
        PARTITIONS.forEach(this::checkRecords);
        PARTITIONS.forEach(at -> groups.forEach(group -> checkOffset(group, at)));
    }

    private boolean hasFailed(TopicImage topic) {
        return world.states(topic.name()).stream().anyMatch(state -> state != null && state.phase() == Phase.FAILED);
    }

    private List<String> problems() {
        List<String> problems = new ArrayList<>();
        for (PartitionName at : PARTITIONS) {
            String name = copy(at).topic();
            TopicImage topic = world.topic(name);
            PartitionState state = world.state(name, at.partition());
            if (state == null
                    || state.phase() != Phase.MIRRORING
                    || !topic.mirrored()
                    || topic.permits().contains(Mark.RESTORE)) {
                problems.add(at + " is " + state + " in " + topic);
            } else if (world.auditor.copiedEnd(topic, at.partition()) != log(at).end) {
                problems.add(at + " does not end at " + log(at).end);
            } else if (!source.configs
                    .get(at.topic())
                    .get(CONFIG)
                    .equals(topic.configs().get(CONFIG))) {
                problems.add(name + " has " + topic.configs());
            }
        }
        return problems;
    }

    private void checkRecords(PartitionName at) {
        List<RecordBatch> batches =
                log(at).history.values().stream().map(SourceLog.Batch::decode).toList();
        List<RecordBatch> fetched = applications.client.retry(PATIENCE_MS, () -> fetchAll(at));
        require(
                fetched.equals(batches),
                Invariant.IDENTICAL_BATCHES,
                () -> "serves " + fetched + " for " + at + " instead of " + batches);
        List<Record> consumed =
                applications.client.retry(PATIENCE_MS, () -> applications.records.consume(copy(at), 0, log(at).end));
        require(
                consumed.equals(ReadCommitted.visible(batches)),
                Invariant.ISOLATION,
                () -> "shows " + consumed + " for " + at + " instead of " + ReadCommitted.visible(batches));
    }

    private List<RecordBatch> fetchAll(PartitionName at) {
        Records records = applications.records;
        long end = Math.max(log(at).end, records.offset(copy(at), Records.LATEST, IsolationLevel.READ_UNCOMMITTED));
        List<RecordBatch> batches = new ArrayList<>();
        for (long position = 0;
                position < end;
                position = batches.get(batches.size() - 1).nextOffset()) {
            if (!batches.addAll(records.fetch(copy(at), position, IsolationLevel.READ_UNCOMMITTED, FETCH_BYTES)
                    .batches())) {
                throw new RequestFailed(Errors.OFFSET_NOT_AVAILABLE, copy(at) + " has nothing at " + position);
            }
        }
        return batches;
    }

    private void checkOffset(String group, PartitionName at) {
        Supplier<Long> offset = () -> applications.client.retry(
                PATIENCE_MS, () -> applications.committed(group, copy(at).topic(), at.partition()));
        long deadlineMs = world.nowMs() + PATIENCE_MS;
        while (offset.get() != committed(group, at)) {
            require(
                    world.nowMs() < deadlineMs,
                    Invariant.GROUP_OFFSETS,
                    () -> "has " + offset.get() + " for " + group + " in " + at + " instead of "
                            + committed(group, at));
            world.run(POLL_MS);
        }
    }

    /** Returns -1 if the group has no offset on the source. */
    private long committed(String group, PartitionName at) {
        GroupPosition position =
                source.groups.committed.getOrDefault(group, Map.of()).get(at);
        return position == null ? -1 : position.offset();
    }

    private boolean exists() {
        return world.auditor.image().mirrors().containsKey(mirror);
    }

    /** Those that the destination has so far. */
    private Stream<TopicImage> topics() {
        return source.topics.keySet().stream()
                .map(name -> world.topic(source.prefix + name))
                .filter(Objects::nonNull);
    }

    private TopicPartition copy(PartitionName at) {
        return new TopicPartition(source.prefix + at.topic(), at.partition());
    }

    private SourceLog log(PartitionName at) {
        return source.log(at.topic(), at.partition());
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private void require(boolean holds, Invariant invariant, Supplier<String> otherwise) {
        world.auditor.require(holds, invariant, () -> "Mirror " + mirror + " " + otherwise.get());
    }
}
