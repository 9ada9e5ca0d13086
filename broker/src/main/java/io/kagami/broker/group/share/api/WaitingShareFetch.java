package io.kagami.broker.group.share.api;

import io.kagami.broker.group.share.ShareLeader;
import io.kagami.broker.group.share.ShareReader;
import io.kagami.broker.group.share.core.Acquisition;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.network.Session;
import io.kagami.broker.partition.api.disk.DiskReads;
import io.kagami.broker.partition.api.disk.RequestReads;
import io.kagami.broker.partition.api.fetch.DownloadWaits;
import io.kagami.broker.partition.api.fetch.FetchHandler;
import io.kagami.broker.partition.api.fetch.FetchReader;
import io.kagami.log.NotLocalException;
import io.kagami.log.StaleViewException;
import io.kagami.log.StorageFault;
import io.kagami.protocol.codec.SliceRecords;
import io.kagami.protocol.records.MalformedRecords;
import io.netty.util.Timeout;
import io.netty.util.Timer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareRequestMetadata;

/** One ShareFetch from its first look at the partitions until it has records, an error or no time left. Runs on the connection's thread. */
final class WaitingShareFetch {
    /** A look also has the stored state checked, and notices a closed session. */
    private static final long LOOK_MS = 1_000;

    private static final byte RECORD_LIMIT = 1;

    /** @param bytesMax of one response, whatever the client allows */
    record Context(
            ShareLeader leader,
            Timer timer,
            DiskReads disks,
            DownloadWaits downloads,
            int bytesMax,
            int inflatedBytesMax,
            BooleanSupplier stopping) {}

    private interface Read {
        void run() throws IOException;
    }

    private final Context context;
    private final ShareFetchRequestData request;
    private final ShareSession session;
    private final Session connection;
    private final IntPredicate quota;
    private final int bytesMax;
    private final long beganMs;
    private final long deadlineMs;
    private final Map<PartitionId, PartitionData> found = new LinkedHashMap<>();
    private final CompletableFuture<Map<PartitionId, PartitionData>> result = new CompletableFuture<>();

    /** The partitions whose last read needed the disk or the bucket. */
    private final Map<PartitionId, NotLocalException> misses = new LinkedHashMap<>();

    private int bytes;
    private int records;
    private boolean waited;
    private boolean admitted;
    private boolean withheld;

    WaitingShareFetch(Context context, ShareFetchRequestData request, ShareSession session, Session connection) {
        this.context = context;
        this.request = request;
        this.session = session;
        this.connection = connection;
        this.quota = connection.fetchQuota();
        this.bytesMax = Math.max(0, Math.min(request.maxBytes(), context.bytesMax()));
        this.beganMs = context.leader().nowMs();
        this.deadlineMs = beganMs + Math.max(0, request.maxWaitMs());
    }

    /** The result has the partitions with records or an error, or else those of a new session. Call it once, from any thread. */
    CompletableFuture<Map<PartitionId, PartitionData>> start() {
        onConnection(this::look);
        return result;
    }

    private void onConnection(Runnable step) {
        try {
            connection.executor().execute(() -> {
                try {
                    step.run();
                } catch (RuntimeException | Error e) {
                    found.values().forEach(data -> ((SliceRecords) data.records()).release());
                    result.completeExceptionally(e);
                }
            });
        } catch (RejectedExecutionException stopped) {
            result.completeExceptionally(stopped);
        }
    }

    private void look() {
        if (session.isClosed() || connection.closed() || context.stopping().getAsBoolean()) {
            result.complete(found);
            return;
        }
        admitted = false;
        misses.clear();
        // All members want the group's next offset, so they wait for the same read.
        RequestReads reads = new RequestReads(context.disks(), connection, session.group(), bytesMax);
        Map<PartitionId, ShareReader> readers = readers(reads);
        long leftMs = deadlineMs - context.leader().nowMs();
        if (leftMs <= 0 || !found.isEmpty() || hasMinBytes(readers)) {
            readers.forEach((key, reader) -> read(key, reader, () -> acquire(key, reader)));
        }
        if (reads.isWaiting()) {
            leftMs = Math.max(
                    leftMs,
                    beganMs + FetchHandler.READ_WAIT_MS - context.leader().nowMs());
        }
        // An immediate error would make the client poll in a tight loop.
        if (leftMs <= 0 || !found.isEmpty() || waited) {
            readers.forEach(this::failIfStalled);
        }
        if (leftMs <= 0 || !found.isEmpty() || withheld || readers.isEmpty() || request.maxRecords() <= 0) {
            if (found.isEmpty() && request.shareSessionEpoch() == ShareRequestMetadata.INITIAL_EPOCH) {
                readers.keySet().forEach(key -> found.put(key, empty(key)));
            }
            misses.forEach((key, miss) -> {
                if (!miss.isDownloading()) {
                    fail(key, readers.get(key), miss);
                }
            });
            if (records > 0) {
                session.onDelivery();
            }
            if (!withheld) {
                reads.onSent();
                reads.readAhead();
            }
            result.complete(found);
        } else {
            waited = true;
            await(readers, Math.min(leftMs, LOOK_MS));
        }
    }

    /**
     * A node that is cut off from its peers does not learn of its successor. This error makes the client refresh its metadata
     * and, unlike NOT_LEADER_OR_FOLLOWER, names no leader.
     */
    private void failIfStalled(PartitionId key, ShareReader reader) {
        if (reader.isStalled()) {
            found.putIfAbsent(
                    key,
                    empty(key)
                            .setErrorCode(Errors.REPLICA_NOT_AVAILABLE.code())
                            .setErrorMessage("This broker cannot store the share group's state at its coordinator."));
        }
    }

    private Map<PartitionId, ShareReader> readers(RequestReads reads) {
        ShareLookup lookup = new ShareLookup(context.leader().partitions(), connection);
        Map<PartitionId, ShareReader> readers = new LinkedHashMap<>();
        for (PartitionId key : session.partitions()) {
            ShareLookup.Found each = lookup.find(key);
            if (each.partition() == null) {
                found.put(
                        key,
                        empty(key)
                                .setErrorCode(each.error().code())
                                .setErrorMessage(each.error().message()));
            } else {
                ShareReader reader = new ShareReader(
                        context.leader(), session.group(), each.partition(), session.isFirstUse(key), reads);
                read(key, reader, () -> reader.ensureStart(context.inflatedBytesMax()));
                readers.put(key, reader);
            }
        }
        return readers;
    }

    private boolean hasMinBytes(Map<PartitionId, ShareReader> readers) {
        int wanted = Math.min(request.minBytes(), bytesMax);
        if (wanted <= 1) {
            return true;
        }
        LongAdder available = new LongAdder();
        readers.forEach((key, reader) -> read(key, reader, () -> available.add(reader.available(wanted))));
        return available.sum() >= wanted;
    }

    private void acquire(PartitionId key, ShareReader reader) throws IOException {
        if (withheld || records >= request.maxRecords() || (bytes > 0 && bytes >= bytesMax)) {
            return;
        }
        Acquisition locks = new Acquisition(
                session.key().memberId(),
                context.leader().nowMs() + session.group().rules().lockMs(),
                request.maxRecords() - records,
                request.shareAcquireMode() == RECORD_LIMIT,
                request.batchSize());
        ShareReader.Limits limits = new ShareReader.Limits(request.maxRecords(), bytesMax);
        SliceRecords slice = reader.acquire(locks, limits, bytesMax - bytes, bytes == 0, this::admit);
        if (slice != null) {
            found.put(key, empty(key).setRecords(slice).setAcquiredRecords(locks.ranges()));
            bytes += slice.sizeInBytes();
            records += locks.count();
        }
    }

    /** Locked records must be sent, so each fetch attempt checks the quota before it locks any. The rest of the response is charged afterwards. */
    private boolean admit(int foundBytes) {
        admitted = admitted || quota.test(foundBytes);
        withheld = !admitted;
        return admitted;
    }

    private void read(PartitionId key, ShareReader reader, Read step) {
        try {
            if (!found.containsKey(key) && !misses.containsKey(key)) {
                step.run();
            }
        } catch (NotLocalException miss) {
            misses.put(key, miss);
        } catch (IOException | StorageFault | StaleViewException | MalformedRecords e) {
            fail(key, reader, e);
        }
    }

    private void fail(PartitionId key, ShareReader reader, Exception failure) {
        reader.logFailure(failure);
        Errors error = FetchReader.errorOf(failure);
        found.put(key, empty(key).setErrorCode(error.code()).setErrorMessage(error.message()));
    }

    static PartitionData empty(PartitionId key) {
        return new PartitionData().setPartitionIndex(key.partition()).setRecords(FetchReader.empty());
    }

    private void await(Map<PartitionId, ShareReader> readers, long ms) {
        AtomicBoolean woken = new AtomicBoolean();
        List<Runnable> cancels = new ArrayList<>();
        Runnable wake = () -> {
            if (woken.compareAndSet(false, true)) {
                onConnection(() -> {
                    cancels.forEach(Runnable::run);
                    look();
                });
            }
        };
        Timeout timeout = context.timer().newTimeout(due -> wake.run(), ms, TimeUnit.MILLISECONDS);
        cancels.add(timeout::cancel);
        readers.forEach((key, reader) -> cancels.add(
                misses.containsKey(key)
                        ? reader.awaitDownload(context.downloads(), misses.get(key), wake)
                        : reader.await(wake)));
    }
}
