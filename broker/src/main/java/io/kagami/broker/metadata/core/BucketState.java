package io.kagami.broker.metadata.core;

import io.kagami.protocol.status.Notice;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What the metadata knows of the backup to a bucket. Outside {@link BucketRecord.HeadsCommitted}, heads only shrink.
 *
 * @param floor no object of a lower round can be added to a head
 * @param claims the last points that this cluster may have stored, oldest first
 * @param loss the last object under this prefix that was found missing or damaged, while a point may need it
 * @param onlyCopy set by the first offloaded head, until no head is offloaded and no pin keeps salvaged records
 */
public record BucketState(
        Target target,
        Progress progress,
        long floor,
        Map<PartitionId, BucketHead> heads,
        List<Claim> claims,
        Optional<Loss> loss,
        boolean onlyCopy) {
    public static final BucketState NONE =
            new BucketState(Target.NONE, Progress.NONE, 0, Map.of(), List.of(), Optional.empty(), false);

    static final int CLAIMS_MAX = 64;

    /**
     * Where the heads' objects are. A prefix is never used again.
     *
     * @param reasons why the previous prefix was abandoned, if there was one
     */
    public record Target(String url, String prefix, long sinceMs, List<Notice> reasons) {
        public static final Target NONE = new Target("", "", 0, List.of());

        public static String newPrefix(String clusterId, int random) {
            return clusterId + "." + HexFormat.of().toHexDigits(random);
        }

        /** The reverse of {@link #newPrefix}. */
        public static String clusterIdOf(String prefix) {
            int dot = prefix.lastIndexOf('.');
            return dot < 0 ? prefix : prefix.substring(0, dot);
        }

        void write(ByteWriter out) {
            writeNotices(out.string(url).string(prefix).int64(sinceMs), reasons);
        }

        static Target read(ByteReader in) {
            return new Target(in.string(), in.string(), in.int64(), readNotices(in));
        }
    }

    /** The names are stored. */
    public enum Outcome {
        RUNNING,
        COMPLETE,
        /** A point was stored, in which some partitions are behind. */
        PARTIAL,
        FAILED
    }

    /**
     * @param round the metadata index at which the last round began
     * @param misses the rounds that have ended since the last complete one
     * @param causes of the last round that has ended
     * @param storedRound that of the last point under this prefix, or 0
     * @param completeMs the time of the last complete point under this prefix, or -1
     */
    public record Progress(
            long round,
            int coordinator,
            Outcome outcome,
            int misses,
            List<Notice> causes,
            long storedRound,
            long completeMs) {
        static final Progress NONE = new Progress(0, -1, Outcome.FAILED, 0, List.of(), 0, -1);
    }

    /** Identifies a point before it is stored. A point without a claim comes from a copy of this cluster. */
    public record Claim(long round, long nonce) {}

    /** @param round the last one whose point may need the object, with its time */
    public record Loss(ObjectKey key, long round, long timeMs) {
        void write(ByteWriter out) {
            key.write(out);
            out.int64(round).int64(timeMs);
        }

        static Loss read(ByteReader in) {
            return new Loss(ObjectKey.read(in), in.int64(), in.int64());
        }
    }

    public BucketState {
        heads = chunked(heads);
        claims = List.copyOf(claims);
    }

    /** The state before the first round under a prefix. Of the heads, only the offloaded parts stay, because the replicas have all else. */
    public static BucketState inheriting(Target target, Map<PartitionId, BucketHead> heads, long index) {
        Map<PartitionId, BucketHead> kept = new HashMap<>();
        heads.forEach((id, head) -> {
            if (head.isOffloaded()) {
                kept.put(id, head.chunksBelow(head.offloadedEnd()).withRevision(index));
            }
        });
        return new BucketState(
                target,
                new Progress(index, -1, Outcome.FAILED, 0, List.of(), 0, -1),
                index,
                kept,
                List.of(),
                Optional.empty(),
                !kept.isEmpty());
    }

    public boolean hasOffloaded() {
        return heads.values().stream().anyMatch(BucketHead::isOffloaded);
    }

    /** Whether the cluster has a prefix. */
    public boolean isActive() {
        return !prefix().isEmpty();
    }

    public String url() {
        return target.url();
    }

    public String prefix() {
        return target.prefix();
    }

    public long round() {
        return progress.round();
    }

    public BucketHead head(PartitionId partition) {
        return heads.getOrDefault(partition, BucketHead.NONE);
    }

    /** From this round on, each of the cluster's points is among the claims. */
    public long claimedFrom() {
        return claims.size() < CLAIMS_MAX ? 0 : claims.get(0).round();
    }

    BucketState with(Progress next) {
        return new BucketState(target, next, floor, heads, claims, loss, onlyCopy);
    }

    BucketState with(PartitionId partition, BucketHead head) {
        return new BucketState(
                target,
                progress,
                floor,
                chunked(heads).with(partition, head),
                claims,
                loss,
                onlyCopy || head.isOffloaded());
    }

    BucketState with(Claim claim, long nextFloor) {
        List<Claim> kept = new ArrayList<>(claims.subList(claims.size() < CLAIMS_MAX ? 0 : 1, claims.size()));
        kept.add(claim);
        return new BucketState(target, progress, Math.max(floor, nextFloor), heads, kept, loss, onlyCopy);
    }

    BucketState with(Optional<Loss> last) {
        return new BucketState(target, progress, floor, heads, claims, last, onlyCopy);
    }

    BucketState withOnlyCopy(boolean pinned) {
        return new BucketState(target, progress, floor, heads, claims, loss, pinned || hasOffloaded());
    }

    BucketState without(TopicImage topic) {
        ChunkedMap<PartitionId, BucketHead> kept = chunked(heads);
        for (int number = 0; number < topic.partitions(); number++) {
            kept = kept.without(new PartitionId(topic.id(), number));
        }
        return new BucketState(target, progress, floor, kept, claims, loss, onlyCopy);
    }

    BucketState truncated(PartitionId partition, Truncation truncation, long index) {
        return isActive() ? with(partition, head(partition).truncated(truncation, index)) : this;
    }

    private static ChunkedMap<PartitionId, BucketHead> chunked(Map<PartitionId, BucketHead> heads) {
        return heads instanceof ChunkedMap<PartitionId, BucketHead> already ? already : ChunkedMap.from(heads);
    }

    void write(ByteWriter out) {
        target.write(out);
        out.int64(progress.round)
                .int32(progress.coordinator)
                .string(progress.outcome.name())
                .int32(progress.misses);
        writeNotices(out, progress.causes);
        out.int64(progress.storedRound).int64(progress.completeMs).int64(floor);
        ReplicationCodec.writeMap(out, heads, (partition, head) -> head.write(ReplicationCodec.write(out, partition)));
        out.list(claims, claim -> out.int64(claim.round).int64(claim.nonce));
        out.list(loss.stream().toList(), found -> found.write(out));
        out.int8(onlyCopy ? 1 : 0);
    }

    static BucketState read(ByteReader in) {
        return new BucketState(
                Target.read(in),
                new Progress(
                        in.int64(),
                        in.int32(),
                        Outcome.valueOf(in.string()),
                        in.int32(),
                        readNotices(in),
                        in.int64(),
                        in.int64()),
                in.int64(),
                ReplicationCodec.readMap(in, () -> ReplicationCodec.readId(in), () -> BucketHead.read(in)),
                in.list(() -> new Claim(in.int64(), in.int64())),
                in.list(() -> Loss.read(in)).stream().findFirst(),
                in.int8() != 0);
    }

    static void writeNotices(ByteWriter out, List<Notice> notices) {
        out.list(notices, notice -> out.string(notice.code()).strings(notice.values()));
    }

    static List<Notice> readNotices(ByteReader in) {
        return List.copyOf(in.list(() -> new Notice(in.string(), in.strings())));
    }
}
