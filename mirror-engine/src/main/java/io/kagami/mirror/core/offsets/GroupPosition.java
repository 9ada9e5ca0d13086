package io.kagami.mirror.core.offsets;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.PackedMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongToIntFunction;

/**
 * A group's position in one partition. Its type is the one that the group's coordinator reports. A client chooses a
 * consumer's metadata, so that is never interpreted.
 *
 * @param leaderEpoch -1 if it is unknown, and for a share group
 * @param metadata the client's, or the encoded {@link ShareState} of a share group
 */
public record GroupPosition(long offset, int leaderEpoch, String metadata, Type type) {
    /** Precedes a consumer's stored metadata if that looks like a share state. Base64 has no exclamation mark. */
    private static final String ESCAPE = ShareState.PREFIX + "!";

    public static final Codec<GroupPosition> PACKED = new Codec<>(
            (out, value) -> out.number(value.offset).number(value.leaderEpoch).text(value.storedMetadata()),
            in -> fromStored(in.number(), (int) in.number(), in.text()));

    /** The names are sent between nodes. */
    public enum Type {
        /** A classic, consumer or streams group. */
        CONSUMER,
        SHARE
    }

    /** A node of format 8 sends no type, and marks a share group by the prefix alone. */
    public GroupPosition {
        metadata = Objects.requireNonNullElse(metadata, "");
        if (type == null) {
            type = metadata.startsWith(ShareState.PREFIX) ? Type.SHARE : Type.CONSUMER;
        }
        leaderEpoch = type == Type.SHARE ? -1 : leaderEpoch;
    }

    public static GroupPosition consumer(long offset, int leaderEpoch, String metadata) {
        return new GroupPosition(offset, leaderEpoch, metadata, Type.CONSUMER);
    }

    /** A packed copy of one group's offsets. */
    public static Map<PartitionName, GroupPosition> pack(Map<PartitionName, GroupPosition> offsets) {
        Map<PartitionName, GroupPosition> packed = new PackedMap<>(Codec.PARTITION, PACKED);
        packed.putAll(offsets);
        return packed;
    }

    /** The inverse of {@link #storedMetadata}. */
    public static GroupPosition fromStored(long offset, int leaderEpoch, String stored) {
        return stored.startsWith(ESCAPE)
                ? consumer(offset, leaderEpoch, stored.substring(ESCAPE.length()))
                : new GroupPosition(offset, leaderEpoch, stored, null);
    }

    /** The metadata and the type as one text, for the rows of a mirror, which have no field for the type. */
    public String storedMetadata() {
        return !isShare() && metadata.startsWith(ShareState.PREFIX) ? ESCAPE + metadata : metadata;
    }

    public boolean isShare() {
        return type == Type.SHARE;
    }

    /** A consumer's state has only the offset. */
    public ShareState shareState() {
        return isShare() ? ShareState.parse(offset, metadata) : ShareState.at(offset);
    }

    /** This position for a share group. */
    public GroupPosition asShare() {
        return shareState().toOffset();
    }

    public GroupPosition withoutMetadata() {
        return isShare() ? ShareState.at(offset).toOffset() : consumer(offset, leaderEpoch, "");
    }

    /** The position refers to no record from this offset on. */
    public long endOffset() {
        return shareState().endOffset();
    }

    /**
     * The position after the log has been truncated to this end offset.
     *
     * @param lastEpoch the leader epoch of the last remaining batch, or -1
     */
    public GroupPosition below(long end, int lastEpoch) {
        if (endOffset() <= end) {
            return this;
        }
        return isShare() ? shareState().below(end).toOffset() : consumer(end, lastEpoch, metadata);
    }

    /**
     * The position to commit in this log, at an offset that may have been clamped. A range above the high watermark
     * would acknowledge the records that get its offsets after a failover. An epoch above the leader's would make
     * consumers refresh their metadata forever.
     *
     * @param epochAt the epoch of the log's batch that holds an offset, or -1
     */
    public GroupPosition movedTo(long target, GroupRules.Log log, LongToIntFunction epochAt) {
        if (isShare()) {
            return ShareState.parse(target, metadata)
                    .below(Math.max(target, log.highWatermark()))
                    .toOffset();
        }
        int epoch = leaderEpoch;
        if (target != offset) {
            epoch = target > log.startOffset() ? epochAt.applyAsInt(target - 1) : -1;
        }
        return consumer(target, epoch <= log.leaderEpoch() ? Math.max(-1, epoch) : -1, metadata);
    }
}
