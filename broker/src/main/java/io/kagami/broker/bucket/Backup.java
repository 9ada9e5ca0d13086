package io.kagami.broker.bucket;

import io.kagami.broker.bucket.collect.Upkeep;
import io.kagami.broker.bucket.download.LogDownloads;
import io.kagami.broker.bucket.offload.OffloadLoop;
import io.kagami.broker.bucket.read.BucketReads;
import io.kagami.broker.bucket.round.AccessCalls;
import io.kagami.broker.bucket.round.BackupStatus;
import io.kagami.broker.bucket.round.BucketAccess;
import io.kagami.broker.bucket.round.RoundLoop;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.bucket.upload.UploadCalls;
import io.kagami.broker.bucket.upload.Uploader;
import io.kagami.broker.config.BucketConfig;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.storage.repair.OffloadRepair;
import io.kagami.mirror.credentials.MirrorCredentials;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The backup on one broker. Neither its start nor its shutdown waits for the bucket. Thread-safe. */
public final class Backup implements AutoCloseable {
    private final Optional<ObjectStore> store;
    private final Optional<BucketReads> reads;
    private final Supplier<ClusterImage> images;
    private final Optional<Uploader> uploader;
    private final Optional<Upkeep> upkeep;
    private final Optional<LogDownloads> downloads;
    private final RoundLoop rounds;
    private final Optional<OffloadLoop> offload;

    /** @param config empty without {@code bucket.url}; such a broker only reports that, and ends a backup that no broker has any more */
    public Backup(
            Optional<BucketConfig> config,
            Optional<BucketReads> reads,
            Cluster cluster,
            PartitionTable partitions,
            NodeCalls calls,
            MirrorCredentials credentials,
            Supplier<Map<String, String>> settings,
            InstantSource clock) {
        store = reads.map(BucketReads::store);
        this.reads = reads;
        this.images = cluster::image;
        uploader = reads.map(opened ->
                Uploader.of(partitions, cluster::image, opened.store(), opened.buffers(), config.orElseThrow()));
        uploader.ifPresent(local -> calls.serve(UploadCalls.class, key -> local));
        BucketAccess access = new BucketAccess(config, store, credentials, partitions::replicas);
        calls.serve(AccessCalls.class, key -> access);
        upkeep = store.map(opened -> new Upkeep(opened, config.orElseThrow(), cluster, calls));
        upkeep.ifPresent(local -> reads.orElseThrow().reportLossesTo(local::onUnreadable));
        downloads = store.map(opened -> new LogDownloads(cluster, partitions, calls));
        rounds = new RoundLoop(
                cluster, calls, access, clock, settings, prefix -> upkeep.ifPresent(local -> local.onRound(prefix)));
        offload = uploader.map(local -> new OffloadLoop(
                config.orElseThrow().url(), cluster, partitions, calls, local, rounds::hurryAfter, clock));
    }

    /** Empty if neither this broker nor its cluster has a bucket. */
    public Optional<BackupStatus> status() {
        return rounds.status()
                .map(status -> status.with(downloads.map(LogDownloads::findings).orElse(List.of())))
                .map(status -> status.with(
                        reads.map(local -> local.findings(images.get())).orElse(List.of())))
                .map(status -> status.with(upkeep.map(Upkeep::findings).orElse(List.of())));
    }

    public void limitUploads(LongSupplier bytesPerSecond) {
        uploader.ifPresent(local -> local.limitRate(bytesPerSecond));
    }

    public List<NodeFinding> offloadFindings() {
        return offload.map(OffloadLoop::findings).orElse(List.of());
    }

    public Optional<OffloadRepair> offloadRepair() {
        return uploader.map(Uploader::offloadRepair);
    }

    public Optional<Upkeep> upkeep() {
        return upkeep;
    }

    public List<NodeFinding> findings() {
        return status().map(BackupStatus::findings).orElse(List.of());
    }

    @Override
    public void close() {
        offload.ifPresent(OffloadLoop::close);
        rounds.close();
        downloads.ifPresent(LogDownloads::close);
        upkeep.ifPresent(Upkeep::close);
        reads.ifPresent(BucketReads::close);
        store.ifPresent(ObjectStore::close);
        uploader.ifPresent(Uploader::close);
    }
}
