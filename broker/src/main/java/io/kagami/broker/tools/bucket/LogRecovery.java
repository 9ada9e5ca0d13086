package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.format.BucketReader.Loss;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.TopicConfigs;
import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.Mirroring;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PointRecovery;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.Uuids;
import io.kagami.broker.mirror.core.StoreKey;
import io.kagami.broker.mirror.core.StoreRecords;
import io.kagami.broker.transaction.TxnTopic;
import io.kagami.log.LogDirectories;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.LogPrefix;
import io.kagami.log.OffsetTable;
import io.kagami.log.PartitionLog;
import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.FailoverStore;
import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.ToLongBiFunction;
import java.util.stream.IntStream;

/** Writes the logs of a point into the directories of a new node, and makes their transactions, groups and cuts fit what has arrived. */
final class LogRecovery implements AutoCloseable {
    private final BucketSession session;
    private final Point point;
    private final ClusterState state;
    private final List<TopicImage> topics;
    private final boolean acceptLoss;
    private final PointTransactions transactions = new PointTransactions();
    private final Download download;
    private final Map<PartitionId, RecoveredLog> logs = new LinkedHashMap<>();

    /** The first missing offset of each partition. */
    private final Map<PartitionId, Long> behind = new TreeMap<>();

    private final Map<PartitionId, Long> damaged = new ConcurrentSkipListMap<>();
    private Map<PartitionId, Long> sizes;
    private Map<PartitionId, LogPrefix> inBucket;

    LogRecovery(
            BucketSession session, Point point, PointRecovery metadata, Set<PartitionId> behind, boolean acceptLoss) {
        this.session = session;
        this.point = point;
        this.state = metadata.point();
        this.topics = metadata.topics();
        this.acceptLoss = acceptLoss;
        this.download = new Download(session.store(), point);
        behind.forEach(id -> this.behind.put(id, point.head(id).endOffset()));
    }

    /**
     * Returns the bytes to download.
     *
     * @param lazily whether chunks may stay in the bucket
     */
    long plan(boolean lazily) throws IOException {
        List<PartitionId> all = topics.stream()
                .flatMap(topic -> partitionsOf(topic.name()).stream())
                .toList();
        List<PartitionId> lacking = new ArrayList<>();
        inBucket = new LazyLogs(session.store(), point, download)
                .choose(
                        all.stream()
                                .filter(id -> lazily
                                        && !OwnTopics.holdsState(
                                                nameOf(state, id).topic()))
                                .toList(),
                        lacking::add);
        if (!lacking.isEmpty()) {
            session.err()
                    .println("Warning: these logs lack objects, so they are downloaded from their first gap on: "
                            + Texts.named(lacking, id -> nameOf(state, id).toString()));
        }
        sizes = download.plan(
                all, id -> inBucket.containsKey(id) ? inBucket.get(id).range().endOffset() : 0);
        return totalBytes();
    }

    long bytesInBucket() {
        return inBucket.values().stream()
                .mapToLong(prefix -> prefix.range().sizeInBytes())
                .sum();
    }

    /** The heads of the logs that are not downloaded whole. What stays in the bucket is their offloaded part. */
    Map<PartitionId, BucketHead> inherited() {
        Map<PartitionId, BucketHead> heads = new TreeMap<>();
        inBucket.forEach((id, prefix) ->
                heads.put(id, point.head(id).withOffloadedEnd(prefix.range().endOffset())));
        return heads;
    }

    private long totalBytes() {
        return sizes.values().stream().mapToLong(Long::longValue).sum();
    }

    /** The logs are durable and closed when this returns. */
    List<PointRecovery.Lost> run(BrokerConfig config, NewNode node) throws IOException {
        readTransactions();
        Function<LogName, LogOptions> options = name -> TopicConfigs.logOptions(
                state.topics().get(name.topic()).configs(), OwnTopics.defaults(name.topic(), config.topicDefaults()));
        try (LogDirectories directories = LogDirectories.open(
                        session.disk(),
                        config.logDirs(),
                        options,
                        Platform.current().wallClock(),
                        config.recoveryThreads());
                download) {
            node.requireSpace(create(directories, options));
            download.forEach(inBucket.keySet(), id -> logs.get(id).beginAfter(inBucket.get(id)));
            try (Progress progress = session.progress("Downloaded", totalBytes())) {
                download.run(target((id, batches) -> {
                    progress.add(batches.remaining());
                    logs.get(id).append(batches);
                }));
                download.forEach(logs.values(), RecoveredLog::finish);
            }
            if (!behind.isEmpty() || !damaged.isEmpty()) {
                download.forEach(partitionsOf(OffsetsTopic.NAME), this::fitGroups);
            }
            deleteDamagedCuts();
        }
        for (Path directory : config.logDirs()) {
            if (!Files.exists(directory.resolve(OffsetTable.CLEAN_MARK))) {
                throw new IOException("The logs in " + directory
                        + " could not be flushed. Check its disk, and run the command again.");
            }
        }
        return List.of(
                new PointRecovery.Lost("the backup was behind at the point", behind),
                new PointRecovery.Lost("objects in the bucket were missing or damaged", damaged),
                new PointRecovery.Lost(
                        "the original's own log was damaged",
                        inHeads((before, head) ->
                                head.facts().lost().any() ? head.facts().lost().first() : -1)),
                new PointRecovery.Lost(
                        "handed-over records had not been copied back at the point",
                        inHeads((before, head) -> before.copiesBack()
                                        && head.endOffset() < before.copyBack().endOffset()
                                ? head.endOffset()
                                : -1)),
                transactions.unproven());
    }

    /** @param firstMissing returns -1 if the original's log lacked nothing */
    private Map<PartitionId, Long> inHeads(ToLongBiFunction<Mirroring, BucketHead> firstMissing) {
        Map<PartitionId, Long> found = new TreeMap<>();
        logs.keySet()
                .forEach(id -> found.put(
                        id,
                        firstMissing.applyAsLong(
                                state.partition(id).orElseThrow().mirroring(), point.head(id))));
        found.values().removeIf(offset -> offset < 0);
        return found;
    }

    private void readTransactions() throws IOException {
        List<PartitionId> shards = partitionsOf(TxnTopic.NAME);
        try (Download log = new Download(session.store(), point)) {
            log.plan(shards, id -> 0);
            log.run(target((id, batches) -> transactions.replay(batches)));
        }
        if (shards.stream().anyMatch(this::isIncomplete)) {
            transactions.forget();
        }
    }

    /** Returns the bytes that each directory gets. */
    private Map<Path, Long> create(LogDirectories directories, Function<LogName, LogOptions> options) {
        Map<PartitionId, LogDirectory.NewLog> wanted = new LinkedHashMap<>();
        // The directories take turns, so this order spreads the large logs.
        sizes.keySet().stream()
                .sorted(Comparator.<PartitionId>comparingLong(id ->
                                Math.max(sizes.get(id), point.head(id).chunks().sizeInBytes()))
                        .thenComparing(Comparator.naturalOrder()))
                .forEach(id -> {
                    LogName name = nameOf(state, id);
                    wanted.put(id, new LogDirectory.NewLog(name, Uuids.toJava(id.topicId()), options.apply(name)));
                });
        directories.createAll(wanted.values());
        Map<Path, Long> bytes = new HashMap<>();
        wanted.forEach((id, each) -> {
            PartitionLog log = directories
                    .get(each.name())
                    .orElseGet(() -> directories.create(each.name(), each.topicId(), each.options()));
            logs.put(
                    id,
                    new RecoveredLog(
                            id, log, point.head(id), state.partition(id).orElseThrow(), transactions));
            bytes.merge(directories.rootOf(each.name()).orElseThrow(), sizes.get(id), Long::sum);
        });
        return bytes;
    }

    private Download.Target target(BiConsumer<PartitionId, ByteBuffer> receiver) {
        return new Download.Target() {
            @Override
            public void onBatches(PartitionId id, ByteBuffer batches) {
                receiver.accept(id, batches);
            }

            @Override
            public void onLoss(PartitionId id, Loss loss) {
                String what = nameOf(state, id) + " lacks the offsets " + loss.startOffset() + " to "
                        + (loss.endOffset() - 1) + ": " + loss.cause().getMessage();
                if (!acceptLoss) {
                    throw new CommandRefused(
                            what
                                    + "\nNo other point has them. The verify command names all damage, and a running original repairs it."
                                    + " Otherwise choose another point with --at or other topics with --topics, try --versions, or take what exists with --accept-loss.");
                }
                session.err().println("Warning: " + what);
                damaged.putIfAbsent(id, loss.startOffset());
                Optional.ofNullable(logs.get(id)).ifPresent(RecoveredLog::onLoss);
            }
        };
    }

    private void fitGroups(PartitionId shard) {
        RecoveredOffsets offsets = new RecoveredOffsets(logs.get(shard));
        for (GroupRecord.Offset offset : offsets.load()) {
            TopicImage topic = state.topics().get(offset.topic());
            PartitionId id = topic == null ? null : new PartitionId(topic.id(), offset.partition());
            RecoveredLog consumed = logs.get(id);
            if (consumed != null && isIncomplete(id)) {
                offsets.clamp(offset, consumed);
            }
        }
    }

    /** A consistent failover would notice a log that is too short for the cut, but not a gap inside it. */
    private void deleteDamagedCuts() {
        List<PartitionId> shards = partitionsOf(OwnTopics.MIRROR_STATE);
        damaged.keySet().stream()
                .map(id -> state.topic(id.topicId()).orElseThrow())
                .filter(topic -> topic.role().isWrittenByMirror() && !shards.isEmpty())
                .map(TopicImage::mirror)
                .distinct()
                .forEach(mirror -> logs.get(shards.get(state.coordinatorShardNumber(mirror)))
                        .write(
                                StoreRecords.key(new StoreKey.OfFailover(
                                        mirror, FailoverStore.Table.CUT.code(), FailoverStore.CUT_HEADER)),
                                null));
    }

    private boolean isIncomplete(PartitionId id) {
        return behind.containsKey(id) || damaged.containsKey(id);
    }

    private List<PartitionId> partitionsOf(String topic) {
        return IntStream.range(0, state.partitionCount(topic))
                .mapToObj(number -> new PartitionId(state.topics().get(topic).id(), number))
                .toList();
    }

    static LogName nameOf(ClusterState state, PartitionId id) {
        return new LogName(state.topic(id.topicId()).orElseThrow().name(), id.partition());
    }

    @Override
    public void close() {
        download.close();
    }
}
