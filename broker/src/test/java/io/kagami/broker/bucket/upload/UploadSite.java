package io.kagami.broker.bucket.upload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.ExtentBuffers;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.bucket.upload.UploadCalls.Uploaded;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import io.kagami.broker.metadata.core.HeadUpdate;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.partition.BackupSource;
import io.kagami.broker.partition.core.Truncations;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.core.BatchHeader;
import io.kagami.protocol.records.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;

/** One uploader with small objects. The test is its coordinator, its metadata and its wall clock. */
final class UploadSite implements AutoCloseable {
    static final int OBJECT_BYTES = 8_192;
    static final long TAIL_MS = 1_000_000;
    private static final LogOptions OPTIONS = new LogOptions(3_000, Long.MAX_VALUE, 0, 1 << 12)
            .with(new LogOptions.Compaction(true, 0, 0, Long.MAX_VALUE, 0));

    interface PutHook {
        void before(int bytes) throws BucketException;
    }

    final MemoryStore stored = new MemoryStore();
    final AtomicInteger requests = new AtomicInteger();
    final AtomicLong nowMs = new AtomicLong(1);
    final Uploader uploader;
    volatile PutHook onPut = bytes -> {};
    volatile Consumer<String> afterPut = key -> {};
    long timeoutMs = 20_000;
    String prefix = "c";
    private final LogDirectory directory;
    private final List<BackupSource> logs = new CopyOnWriteArrayList<>();
    private final Map<PartitionId, BucketHead> heads = new HashMap<>();
    private volatile BucketState state = BucketState.NONE;
    private long index;
    private long floor;

    UploadSite(Path root, long hungMs) {
        InstantSource clock = () -> Instant.ofEpochMilli(nowMs.get());
        directory = FileLogDirectory.open(root, name -> OPTIONS, clock);
        MemoryStore watched = new MemoryStore() {
            @Override
            public void put(String key, List<ByteBuffer> parts) throws BucketException {
                requests.incrementAndGet();
                onPut.before(parts.stream().mapToInt(ByteBuffer::remaining).sum());
                stored.put(key, parts);
                afterPut.accept(key);
            }

            @Override
            public ByteBuffer get(String key) throws BucketException {
                requests.incrementAndGet();
                return stored.get(key);
            }

            @Override
            public void list(String directory, String afterKey, Predicate<ObjectStore.Entry> visitor)
                    throws BucketException {
                stored.list(directory, afterKey, visitor);
            }
        };
        uploader = new Uploader(
                () -> logs,
                () -> state,
                watched,
                new ExtentBuffers(0),
                clock,
                new Uploader.Limits(OBJECT_BYTES, TAIL_MS, 600_000, 5, hungMs));
    }

    static void until(Callable<Boolean> condition) {
        await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(2))
                .atMost(Duration.ofSeconds(30))
                .until(condition);
    }

    TestLog newLog(String topic) {
        return newReplica(topic, new PartitionId(new Uuid(1, logs.size()), 0));
    }

    TestLog newReplica(String name, PartitionId id) {
        TestLog log = new TestLog(id, directory.create(new LogName(name, 0), new UUID(1, logs.size()), OPTIONS));
        logs.add(log);
        return log;
    }

    BucketHead head(TestLog log) {
        return heads.getOrDefault(log.id(), BucketHead.NONE);
    }

    /** As a mirror's truncation, which the metadata records first. */
    void truncate(TestLog log, long offset) {
        heads.put(log.id(), head(log).truncated(Truncations.at(log.view(), offset), ++index));
        log.log.truncateTo(offset);
        log.beginTerm();
    }

    void offload(TestLog log, long offset) {
        heads.put(log.id(), head(log).withOffloadedEnd(offset).withRevision(++index));
        log.log.reconfigure(OPTIONS.with(new LogOptions.Compaction(false, 0, 0, Long.MAX_VALUE, 0)));
        log.log.evictBelow(offset);
        log.beginTerm();
    }

    void markStarts() {
        var progress = new BucketState.Progress(++index, 1, BucketState.Outcome.RUNNING, 0, List.of(), 0, -1);
        state = new BucketState(
                new BucketState.Target("file:/b", prefix, 0, List.of()),
                progress,
                floor,
                heads,
                List.of(),
                Optional.empty(),
                false);
        uploader.markStarts(index).toCompletableFuture().join();
    }

    void markEnds(boolean internal) {
        uploader.markEnds(state.round(), internal).toCompletableFuture().join();
    }

    void mark() {
        markStarts();
        markEnds(true);
        markEnds(false);
    }

    Uploaded upload() {
        return uploader.upload(state.round(), timeoutMs).toCompletableFuture().join();
    }

    Uploaded commit(Uploaded result) {
        index++;
        for (HeadUpdate update : result.updates()) {
            assertThat(update.oldestRound()).isGreaterThanOrEqualTo(floor);
            assertThat(update.head().revision())
                    .isEqualTo(heads.getOrDefault(update.partition(), BucketHead.NONE)
                            .revision());
            ByteWriter out = new ByteWriter();
            update.head().withRevision(index).write(out);
            heads.put(update.partition(), BucketHead.read(new ByteReader(ByteBuffer.wrap(out.toBytes()))));
        }
        floor = Math.max(floor, result.oldestRound());
        return result;
    }

    /** Other brokers finish a round without this one. */
    void missRound() {
        floor = ++index;
    }

    /** Deletes every object below the floor that no head references. */
    void collect() throws IOException {
        Set<ObjectKey> live = new HashSet<>();
        for (Map.Entry<PartitionId, BucketHead> head : heads.entrySet()) {
            head.getValue().chunks().pages().forEach(page -> live.addAll(page.copies()));
            new BucketReader(stored)
                    .layout(head.getKey(), head.getValue(), 0, Long.MAX_VALUE)
                    .runs()
                    .forEach(run -> live.add(run.object().key()));
            // A lowered head still walks through the packs above its end.
            Optional<ObjectRef> pack = head.getValue().tail();
            while (pack.isPresent()
                    && stored.objects.containsKey(pack.get().key().path())) {
                live.add(pack.get().key());
                pack = new BucketReader(stored)
                        .directory(pack.get())
                        .entries()
                        .get(head.getKey())
                        .previous();
            }
        }
        stored.objects.keySet().removeIf(path -> ObjectKey.parse(path)
                .filter(key -> key.prefix().equals(prefix) && key.round() < floor && !live.contains(key))
                .isPresent());
    }

    Uploaded round() {
        mark();
        return commit(upload());
    }

    void catchUp() {
        until(() -> round().behind().isEmpty());
    }

    void chunkTails() {
        nowMs.addAndGet(TAIL_MS);
        until(() -> round().behind().isEmpty()
                && heads.values().stream().allMatch(head -> head.tail().isEmpty()));
    }

    BucketReader.Layout layout(TestLog log) throws IOException {
        return new BucketReader(stored).layout(log.id(), head(log), 0, Long.MAX_VALUE);
    }

    /** Also checks that the copy has no gap, and that its batches do not overlap. */
    List<ByteBuffer> copy(TestLog log) throws IOException {
        List<ByteBuffer> all = new ArrayList<>();
        AtomicLong next = new AtomicLong(head(log).startOffset());
        new BucketReader(stored).read(log.id(), head(log), 0, Long.MAX_VALUE, (piece, batches) -> {
            assertThat(piece.startOffset()).isEqualTo(next.getAndSet(piece.endOffset()));
            all.addAll(TestLog.split(batches));
        });
        assertThat(next).hasValue(head(log).endOffset());
        for (int i = 1; i < all.size(); i++) {
            assertThat(BatchHeader.baseOffset(all.get(i), 0)).isGreaterThan(BatchHeader.lastOffset(all.get(i - 1), 0));
        }
        return all;
    }

    /** The last value of each key. */
    static Map<String, String> table(List<ByteBuffer> batches, long startOffset) {
        Map<String, String> table = new TreeMap<>();
        batches.forEach(batch -> RecordBatches.of(batch.duplicate()).get(0).forEach(1 << 20, record -> {
            if (record.offset() >= startOffset) {
                table.compute(
                        UTF_8.decode(record.key()).toString(),
                        (key, old) -> record.value() == null
                                ? null
                                : UTF_8.decode(record.value()).toString());
            }
        }));
        return table;
    }

    @Override
    public void close() {
        uploader.close();
        directory.close();
    }
}
