package io.kagami.mirror.sync.covered;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.copy.StartOffsets;
import io.kagami.mirror.core.offsets.GroupRules;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.Fields;
import io.kagami.mirror.core.packed.GroupPartition;
import io.kagami.mirror.core.packed.OffsetMap;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.status.FencedOffset;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.sync.offsets.GapOffsets;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import io.kagami.mirror.sync.offsets.core.GroupDifferences;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.ledger.GroupDifference;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the destination's current group offsets with the stored source offsets. It does not need the source, and gives the same result after a
 * restart. Used on the mirror's loop only.
 */
public final class GroupComparison {
    private static final Logger LOG = LoggerFactory.getLogger(GroupComparison.class);
    private static final Comparator<PartitionName> BY_PARTITION =
            Comparator.comparing(PartitionName::topic).thenComparingInt(PartitionName::partition);
    private static final List<GroupDifference> DIFFERENCES = List.of(GroupDifference.values());
    private static final Codec<Row> WITHOUT_NAMES = new Codec<>(GroupComparison::write, GroupComparison::read);

    /**
     * @param offset on the destination, or -1
     * @param last null if no offset was read from the source
     * @param difference null if there is none, or if the group is not selected
     * @param atLogStart whether an offset that differs from the source's is not above the destination's log start offset
     * @param moved whether the offset is the group's own progress on the destination
     */
    public record Row(
            String group,
            PartitionName at,
            long offset,
            SyncedOffset last,
            long ageMs,
            GroupDifference difference,
            boolean atLogStart,
            boolean moved) {
        private Row of(GroupPartition key) {
            return new Row(key.group(), key.at(), offset, last, ageMs, difference, atLogStart, moved);
        }

        /** A sync raises an offset whose records were deleted to the log start offset, which is no fault of the copy. */
        public boolean isExpected() {
            return difference.isExpected() || (difference == GroupDifference.AHEAD && atLogStart);
        }
    }

    /** The rows of one group that have the same difference. */
    private record Differing(Row first, int count, boolean anyUnset, boolean allExpected) {
        static Differing of(Row row) {
            return new Differing(row, 1, row.offset() < 0, row.isExpected());
        }

        Differing plus(Differing other) {
            return new Differing(
                    BY_PARTITION.compare(first.at(), other.first.at()) <= 0 ? first : other.first,
                    count + other.count,
                    anyUnset || other.anyUnset,
                    allExpected && other.allExpected);
        }
    }

    private final MirrorContext mirror;
    private final PartitionLeaders leaders;
    private final SyncedGroups synced;
    private final CoveredOffsets covered;
    private final GapOffsets gaps;
    private final OffsetMap<GroupPartition, String, Row> differing = GroupPartition.newMap(WITHOUT_NAMES);
    private final Map<String, String> failures = new HashMap<>();
    private final Flow flow;
    private final Flow.Shared updates;

    public GroupComparison(
            MirrorContext mirror, PartitionLeaders leaders, SyncedGroups synced, CoveredOffsets covered) {
        this.covered = covered;
        this.leaders = leaders;
        this.mirror = mirror;
        this.synced = synced;
        this.gaps = new GapOffsets(mirror, leaders);
        this.flow = mirror.flow();
        this.updates = new Flow.Shared(flow);
    }

    private static void write(Fields out, Row row) {
        out.number(row.offset()).flag(row.last() != null);
        if (row.last() != null) {
            SyncedOffset.PACKED.write(out, row.last());
        }
        out.number(row.ageMs())
                .number(DIFFERENCES.indexOf(row.difference()))
                .flag(row.atLogStart())
                .flag(row.moved());
    }

    private static Row read(Fields in) {
        return new Row(
                null,
                null,
                in.number(),
                in.flag() ? SyncedOffset.PACKED.read(in) : null,
                in.number(),
                DIFFERENCES.get((int) in.number()),
                in.flag(),
                in.flag());
    }

    /**
     * Completes with every offset of the topics, or none if they cannot be read; {@link #differences} then gives the reason. It succeeds
     * even if the comparison throws, because a failover waits for it.
     */
    public CompletableFuture<List<Row>> compare(Collection<LocalTopic> topics) {
        List<Row> rows = new ArrayList<>();
        return new Run(topics, rows).run().thenApply(complete -> complete ? rows : List.of());
    }

    /** Only renews {@link #differences}. An update holds all offsets of the destination, so the callers that arrive during one share the next. */
    public CompletableFuture<Void> update(Supplier<List<LocalTopic>> topics) {
        return updates.run(() -> new Run(topics.get(), null).run());
    }

    /** One comparison. It replaces the differences of each topic only when it has them all. */
    private final class Run {
        private final Map<String, LocalTopic> topics = new HashMap<>();

        /** Null if only the differences are wanted. */
        private final List<Row> rows;

        private final OffsetMap<GroupPartition, String, Row> found = GroupPartition.newMap(WITHOUT_NAMES);

        /** Only an offset that differs from the source's is judged by the range of its log. */
        private final Set<String> needingLogs = new HashSet<>();

        /** By group, the synced offsets that the destination lacks. */
        private final Map<String, List<PartitionName>> lacking = new HashMap<>();

        private Map<String, Standing> groups;
        private Map<PartitionName, PartitionStatus> statuses;
        private GapOffsets.Ranges ranges;

        Run(Collection<LocalTopic> compared, List<Row> rows) {
            compared.forEach(topic -> topics.put(topic.name(), topic));
            this.rows = rows;
        }

        /** Completes with whether it has compared all offsets. */
        CompletableFuture<Boolean> run() {
            return Flow.attempt(() -> Stages.branch(
                            flow.on(mirror.groups().standings(topics.keySet())), this::compare, this::fail))
                    .exceptionallyCompose(bug -> {
                        LOG.atError()
                                .addKeyValue("mirror", mirror.name())
                                .setCause(Causes.of(bug))
                                .log("The comparison of group offsets failed");
                        return fail(bug);
                    });
        }

        private CompletionStage<Boolean> fail(Throwable failure) {
            topics.keySet().forEach(topic -> failures.put(topic, Texts.reason(failure)));
            return completedFuture(false);
        }

        private CompletionStage<Boolean> compare(Map<String, Standing> standings) {
            groups = standings;
            return flow.inSlices(groups.keySet(), this::survey)
                    .thenCompose(surveyed -> leaders.statuses(needingLogs))
                    .thenAccept(read -> statuses = read.byPartition())
                    .thenCompose(read -> gaps.ranges(topics.values()))
                    .thenAccept(read -> ranges = read)
                    .thenCompose(read -> flow.inSlices(topics.values(), this::findLacking))
                    .thenCompose(searched -> flow.inSlices(lacking.keySet(), this::judge))
                    .thenCompose(judged -> flow.inSlices(topics.keySet(), this::publish))
                    .thenApply(published -> true);
        }

        private SyncedOffsets.Key key(String group, PartitionName at) {
            return new SyncedOffsets.Key(group, topics.get(at.topic()).topicId(), at.partition());
        }

        private void survey(String group) {
            lacking.put(group, new ArrayList<>());
            groups.get(group).offsets().forEach((at, committed) -> {
                SyncedOffset last = synced.get(key(group, at));
                if (last != null && last.sourceOffset() != committed.offset()) {
                    needingLogs.add(at.topic());
                }
            });
        }

        private void findLacking(LocalTopic topic) {
            synced.keys(topic.topicId()).forEach(key -> {
                PartitionName at = new PartitionName(topic.name(), key.partition());
                if (!groups.getOrDefault(key.group(), Standing.NONE).offsets().containsKey(at)) {
                    lacking.computeIfAbsent(key.group(), group -> new ArrayList<>())
                            .add(at);
                }
            });
        }

        private void judge(String group) {
            Standing standing = groups.getOrDefault(group, Standing.NONE);
            // Once for each group: matching the longest ID takes milliseconds.
            boolean selected = mirror.config().syncs().groups().matches(group);
            standing.offsets().keySet().forEach(at -> judge(group, at, standing, selected));
            lacking.get(group).forEach(at -> judge(group, at, standing, selected));
        }

        private void judge(String group, PartitionName at, Standing standing, boolean selected) {
            SyncedOffsets.Key key = key(group, at);
            SyncedOffset last = synced.get(key);
            long offset = offsetAfterStop(statuses.get(at), at, standing, last);
            long withoutGap = ranges.withoutGap(at, offset);
            boolean subscribed = standing.subscribed().contains(at.topic());
            GroupDifference difference = difference(at, last, withoutGap, subscribed);
            boolean setBack = (difference == GroupDifference.BEHIND || difference == GroupDifference.CLAMPED)
                    && covered.target(at.topic(), key)
                            .filter(target -> withoutGap >= target.offset())
                            .isPresent();
            boolean named = difference != null && !setBack && selected;
            if (!named && (offset < 0 || rows == null)) {
                return;
            }
            long startOffset = Optional.ofNullable(statuses.get(at))
                    .flatMap(PartitionStatus::log)
                    .map(log -> log.startOffset())
                    .orElse(Long.MIN_VALUE);
            Row row = new Row(
                    group,
                    at,
                    offset,
                    last,
                    setBack
                            ? mirror.cluster()
                                    .topic(at.topic())
                                    .flatMap(covered::ageMs)
                                    .orElse(-1L)
                            : synced.ageMs(key),
                    named ? difference : null,
                    withoutGap <= startOffset,
                    last != null && GroupRules.hasMoved(last, withoutGap, subscribed, startOffset));
            if (rows != null) {
                rows.add(row);
            }
            if (named) {
                found.put(new GroupPartition(group, at), row);
            }
        }

        private GroupDifference difference(PartitionName at, SyncedOffset last, long offset, boolean subscribed) {
            GroupDifference difference = GroupDifferences.of(last, offset, subscribed);
            if (difference == GroupDifference.AHEAD
                    && last.sourceOffset()
                            < StartOffsets.of(mirror.cluster().configs().overrides(at.topic()))
                                    .leftOut(at.partition())
                                    .endOffset()) {
                return GroupDifference.LEFT_OUT;
            }
            return topics.get(at.topic()).role().isOrWasForwarded()
                    ? GroupDifferences.ofForwarded(last, offset, subscribed)
                    : difference;
        }

        /** An update leaves a topic that has stopped meanwhile to the comparison for its receipt. */
        private void publish(String topic) {
            if (rows == null
                    && mirror.cluster()
                            .topic(topic)
                            .filter(now -> now.role().isStopped())
                            .isPresent()) {
                return;
            }
            forget(topic);
            found.ofTopic(topic).forEach(entry -> differing.put(entry.getKey(), entry.getValue()));
        }
    }

    /** A stop advances a clamped offset over the records that have arrived since the sync. For an active topic, this predicts the result. */
    private long offsetAfterStop(PartitionStatus status, PartitionName at, Standing standing, SyncedOffset last) {
        long offset = standing.offset(at);
        if (offset < 0
                || status == null
                || GroupDifferences.of(last, offset, standing.subscribed().contains(at.topic()))
                        != GroupDifference.CLAMPED
                || !mirror.covers(at.topic())) {
            return offset;
        }
        return status.log()
                .map(log -> GroupRules.atStop(
                        last,
                        offset,
                        true,
                        log.endOffset(),
                        FencedOffset.range(log).from(mirror.relayedFrom(at.topic(), at.partition()))))
                .orElse(offset);
    }

    /** One notice for each wanted kind of difference that the last comparison of these topics found. */
    public List<Notice> differences(Collection<String> topics, Predicate<Row> wanted) {
        Map<GroupDifference, Map<String, Differing>> kinds = new EnumMap<>(GroupDifference.class);
        topics.stream()
                .flatMap(differing::ofTopic)
                .map(entry -> entry.getValue().of(entry.getKey()))
                .filter(wanted)
                .forEach(row -> kinds.computeIfAbsent(row.difference(), kind -> new TreeMap<>())
                        .merge(row.group(), Differing.of(row), Differing::plus));
        List<Notice> notices = new ArrayList<>();
        kinds.forEach((kind, groups) -> {
            Notice notice = kind.notice(Texts.named(groups.values(), GroupComparison::text));
            // A group without an offset starts where its auto.offset.reset says.
            boolean unset = groups.values().stream().anyMatch(Differing::anyUnset);
            // On the source too, a group cannot read the records that were purged there.
            boolean purged =
                    kind == GroupDifference.AHEAD && groups.values().stream().allMatch(Differing::allExpected);
            notices.add(unset ? Consequence.SKIPS.mark(notice) : purged ? Consequence.DIFFERS.mark(notice) : notice);
        });
        topics.stream()
                .filter(failures::containsKey)
                .findFirst()
                .ifPresent(topic -> notices.add(StatusCode.OFFSETS_UNKNOWN.of("reason", failures.get(topic))));
        return notices;
    }

    private static String text(Differing ofGroup) {
        Row first = ofGroup.first();
        boolean onSource = first.last() != null && first.difference() != GroupDifference.GONE;
        return Printable.of(first.group()) + " (" + first.at().topic() + "-"
                + first.at().partition()
                + (first.offset() < 0 ? " without an offset" : " at " + first.offset())
                + (onSource ? ", source " + first.last().sourceOffset() : "")
                + (ofGroup.count() > 1 ? ", first of " + ofGroup.count() + " partitions" : "") + ")";
    }

    public void retain(Set<String> topics) {
        differing.removeTopics(topic -> !topics.contains(topic));
        failures.keySet().retainAll(topics);
    }

    public void forget(String topic) {
        differing.removeTopic(topic);
        failures.remove(topic);
    }
}
