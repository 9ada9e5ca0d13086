package io.kagami.broker.bucket.upload;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.partition.BackupSource;
import io.kagami.broker.storage.clean.RecordRewriter;
import io.kagami.log.LogReader;
import io.kagami.log.LogSlice;
import io.kagami.log.LogView;
import io.kagami.log.PartitionLog;
import io.kagami.log.clean.Compactor;
import io.kagami.log.clean.Pace;
import io.kagami.log.core.BatchHeader;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A real log whose writer is the test. It ignores all holds, so the uploader must notice what they would have prevented. */
final class TestLog implements BackupSource {
    volatile CompletableFuture<Void> pause;
    final PartitionLog log;
    private final PartitionId id;
    volatile Object disk = "disk";
    volatile long committedMax = Long.MAX_VALUE;
    volatile boolean leads = true;
    volatile boolean compacted;
    volatile CompletableFuture<Void> flushed = CompletableFuture.completedFuture(null);
    volatile boolean offloads;
    volatile int epoch;
    volatile long heldFrom = Long.MAX_VALUE;
    volatile Runnable beforeRead = () -> {};
    private volatile Term term = new Term(0, 0);

    TestLog(PartitionId id, PartitionLog log) {
        this.id = id;
        this.log = log;
    }

    long end() {
        return log.view().endOffset();
    }

    /** Appends batches of two records and about 200 bytes. */
    void append(int batches, String text) {
        for (int i = 0; i < batches; i++) {
            put("a" + end(), text.repeat(100), "b" + end(), text);
        }
    }

    /** Appends one batch of keys and their values, which may be null. */
    void put(String... pairs) {
        BatchBuilder batch = new BatchBuilder(Codec.NONE).baseOffset(end()).leaderEpoch(epoch);
        for (int i = 0; i < pairs.length; i += 2) {
            batch.append(1, pairs[i].getBytes(UTF_8), pairs[i + 1] == null ? null : pairs[i + 1].getBytes(UTF_8));
        }
        log.appendMirrored(batch.build());
    }

    void compact(long nowMs, long removalBound) throws Exception {
        compacted = true;
        Compactor compactor = new Compactor(
                new RecordRewriter(1 << 20), Pace.UNLIMITED, new Compactor.Limits(1 << 16, 0.9, 4096, 1 << 20));
        log.compact(compactor, nowMs, this::end, () -> removalBound, Runnable::run);
    }

    /** Damages the batch with this offset in the first segment. */
    void corrupt(Path root, long offset) throws IOException {
        Path file = root.resolve(log.name().topic() + "-0/00000000000000000000.log");
        try (LogSlice batch = log.view().read(offset, offset + 1, 1, true).orElseThrow();
                FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.allocate(8), batch.position() + 100);
        }
    }

    /** Repairs the first segment without a donor. */
    void giveUpDamage() throws Exception {
        log.integrity().orElseThrow().scrub(0, Pace.UNLIMITED, Runnable::run);
        log.integrity().orElseThrow().repair(List::of, Pace.UNLIMITED, Runnable::run);
    }

    /** As after an election, a restart or a truncation. */
    void beginTerm() {
        term = new Term(term.number() + 1, end());
    }

    List<ByteBuffer> batches() throws IOException {
        List<ByteBuffer> all = new ArrayList<>();
        new LogReader(log.view(), LogReader.Check.ALL, 1 << 20)
                .scan(0, committedEnd(), batches -> all.addAll(split(batches)));
        return all;
    }

    static List<ByteBuffer> split(ByteBuffer batches) {
        List<ByteBuffer> all = new ArrayList<>();
        for (int at = 0; at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            all.add(batches.slice(at, BatchHeader.sizeInBytes(batches, at)));
        }
        return all;
    }

    @Override
    public LogView view() {
        LogView view = log.view();
        return (LogView) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {LogView.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("readVerified")) {
                        beforeRead.run();
                    }
                    try {
                        return method.invoke(view, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    @Override
    public PartitionId id() {
        return id;
    }

    @Override
    public String topic() {
        return log.name().topic();
    }

    @Override
    public boolean leads() {
        return leads;
    }

    @Override
    public int leaderEpoch() {
        return epoch;
    }

    @Override
    public Term term() {
        return term;
    }

    @Override
    public Optional<String> fault() {
        return log.fault().map(Throwable::toString);
    }

    @Override
    public long committedEnd() {
        return Math.min(committedMax, end());
    }

    @Override
    public boolean isCompacted() {
        return compacted;
    }

    @Override
    public boolean offloads() {
        return offloads;
    }

    @Override
    public CompletableFuture<Void> flush() {
        return flushed;
    }

    @Override
    public Object disk() {
        return disk;
    }

    @Override
    public long hold(long fromOffset, long durationMs) {
        heldFrom = fromOffset;
        return committedEnd();
    }

    @Override
    public void delayAcknowledgements(CompletableFuture<Void> until) {
        pause = until;
    }

    @Override
    public void release() {
        heldFrom = Long.MAX_VALUE;
    }

    @Override
    public void holdTombstones(long durationMs) {}
}
