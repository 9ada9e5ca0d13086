package io.kagami.mirror.sync.core;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.GroupRules;
import io.kagami.mirror.core.offsets.GroupRules.Verdict;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.offsets.SyncedOffset.State;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;

/**
 * What a sync does with offsets that it has read from the source. {@link #rowsBefore} must be stored before the
 * commits, because a failover would take an offset without a row for the group's own, and would not set it back.
 *
 * @param rows one for each offset that can be synced, with or without a commit
 * @param gone the rows of the offsets that the source no longer has
 * @param advances the offsets which show that a consumer has committed on the source
 * @param notices why other offsets are not synced
 */
public record GroupPlan(
        List<Commit> commits,
        List<Row> rows,
        Map<SyncedOffsets.Key, SyncedOffset> gone,
        List<Read> advances,
        List<Problem> notices) {
    /** One offset of the source. */
    public record Read(SyncedOffsets.Key key, PartitionName partition, GroupPosition position) {}

    /** @param missing stored offsets that the source has not returned */
    public record Source(List<Read> offsets, List<SyncedOffsets.Key> missing) {}

    /** When an offset that is ahead on the destination moves back to the source's. */
    public enum Rewind {
        ON_CHANGE,
        /** The topic has been forwarded, so the source's offset also advances through write-backs. */
        ON_DECREASE,
        /** The topic is being restored. */
        ALWAYS
    }

    /** A partition that is mirroring. */
    public record Log(GroupRules.Log range, Rewind rewind) {}

    /**
     * @param destination the destination's offset before the sync, or -1
     * @param exact whether the group repeats nothing after the sync
     * @param current whether its offset is then as close to the source's as the log allows
     */
    public record Row(Read read, long destination, Verdict verdict, boolean exact, boolean current) {
        public SyncedOffsets.Key key() {
            return read.key();
        }
    }

    /** @param position the partition's leader moves it to the offset */
    public record Commit(Row row, long offset, GroupPosition position) {}

    public record Problem(PartitionName partition, Notice notice) {}

    /**
     * @param destination has each group of the source's offsets
     * @param stored returns null for an offset without a row
     * @param logs lacks the partitions that accept no offsets
     */
    public static GroupPlan plan(
            Source source,
            Map<String, Standing> destination,
            Function<SyncedOffsets.Key, SyncedOffset> stored,
            Map<PartitionName, Log> logs) {
        GroupPlan plan = new GroupPlan(
                new ArrayList<>(), new ArrayList<>(), new HashMap<>(), new ArrayList<>(), new ArrayList<>());
        for (Read read : source.offsets()) {
            plan.add(read, destination.get(read.key().group()), stored.apply(read.key()), logs.get(read.partition()));
        }
        for (SyncedOffsets.Key key : source.missing()) {
            // The rows of a deleted topic can disappear at any time.
            Optional.ofNullable(stored.apply(key)).ifPresent(last -> plan.gone.put(key, last.with(State.GONE)));
        }
        return plan;
    }

    /** Whether both clusters and the row already have the offset, so that it needs no plan and no newer log. */
    public static boolean isInSync(Read read, Standing group, SyncedOffset last, Log log) {
        GroupPosition source = read.position();
        GroupPosition own = group.offsets().get(read.partition());
        return log.rewind() != Rewind.ALWAYS
                && log.range().clamp(source.offset()) == source.offset()
                && own != null
                && (source.isShare() ? own.equals(source) : !own.isShare() && own.offset() == source.offset())
                && new SyncedOffset(source.offset(), State.SYNCED).equals(last);
    }

    private void add(Read read, Standing group, SyncedOffset last, Log log) {
        PartitionName partition = read.partition();
        GroupPosition source = read.position();
        GroupPosition own = group.offsets().get(partition);
        long destination = group.offset(partition);
        if (own != null && own.type() != source.type()) {
            notices.add(new Problem(
                    partition,
                    StatusCode.SYNC_GROUP_TYPE.of(
                            "group", Printable.of(read.key().group()))));
            return;
        }
        // A written-back offset is never ahead of the group's own. A share group commits only while it has members.
        if (!source.isShare() && source.offset() > Math.max(last == null ? -1 : last.sourceOffset(), destination)) {
            advances.add(read);
        }
        if (log == null) {
            notices.add(notMirroring(partition));
            return;
        }
        boolean subscribed = group.subscribed().contains(partition.topic());
        Verdict verdict = judge(source.offset(), last, destination, subscribed, log);
        boolean exact = verdict.offset() >= source.offset()
                && source.endOffset() <= Math.max(source.offset(), log.range().highWatermark());
        Row row = new Row(
                read,
                destination,
                verdict,
                exact,
                verdict.offset() == log.range().clamp(source.offset()));
        rows.add(row);
        Optional<GroupPosition> amended =
                own != null && !subscribed && !verdict.back() && verdict.offset() == source.offset()
                        ? amend(own, source, log)
                        : Optional.empty();
        if (amended.isPresent()) {
            commits.add(new Commit(row, amended.get().offset(), amended.get()));
        } else if (verdict.commit()) {
            commits.add(new Commit(row, verdict.offset(), source));
        }
    }

    public static Problem notMirroring(PartitionName partition) {
        return new Problem(
                partition,
                StatusCode.SYNC_NOT_MIRRORING.of("topic", partition.topic(), "partition", partition.partition()));
    }

    private static Verdict judge(long source, SyncedOffset last, long destination, boolean subscribed, Log log) {
        return switch (log.rewind()) {
            case ON_CHANGE -> GroupRules.judge(source, last, destination, subscribed, log.range());
            case ON_DECREASE -> GroupRules.judgeForwarded(source, last, destination, subscribed, log.range());
            case ALWAYS ->
                GroupRules.judge(source, new SyncedOffset(source, State.PENDING), destination, subscribed, log.range());
        };
    }

    /**
     * The position of a group that needs more than the source's offset. A restore also copies the metadata, in which
     * Kafka Streams keeps its stream time. Otherwise a share group keeps what it has acknowledged on the destination.
     */
    private static Optional<GroupPosition> amend(GroupPosition own, GroupPosition source, Log log) {
        if (log.rewind() == Rewind.ALWAYS) {
            return own.metadata().equals(source.metadata()) ? Optional.empty() : Optional.of(source);
        }
        if (!source.isShare()) {
            return Optional.empty();
        }
        ShareState present = own.shareState();
        ShareState read = source.shareState().below(log.range().highWatermark());
        return Optional.of(present.isLocalProgress() ? present.plus(read) : read)
                .filter(next -> next.startOffset() != present.startOffset()
                        || !next.ranges().equals(present.ranges()))
                .map(ShareState::toOffset);
    }

    /**
     * @param lacksRoom whether a coordinator has refused offsets of a topic. Its new offsets then get their rows only
     *     after the commit, so that a full coordinator causes no writes in every round.
     */
    public Map<SyncedOffsets.Key, SyncedOffset> rowsBefore(Predicate<Uuid> lacksRoom) {
        Map<SyncedOffsets.Key, SyncedOffset> before = new HashMap<>(gone);
        for (Row row : rows) {
            if (row.destination() >= 0 || !lacksRoom.test(row.key().topicId())) {
                before.put(row.key(), row.verdict().before());
            }
        }
        return before;
    }
}
