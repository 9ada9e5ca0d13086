package io.kagami.mirror.sync.covered;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.start.core.StartOffsets;
import io.kagami.mirror.core.PartitionName;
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
import io.kagami.mirror.sync.offsets.core.GroupRules;
import io.kagami.mirror.sync.offsets.core.SyncedOffset;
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
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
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

    public GroupComparison(
            MirrorContext mirror, PartitionLeaders leaders, SyncedGroups synced, CoveredOffsets covered) {
        this.covered = covered;
        this.leaders = leaders;
        this.mirror = mirror;
        this.synced = synced;
        this.gaps = new GapOffsets(mirror, leaders);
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
        return compare(topics, rows::add).thenApply(complete -> complete ? rows : List.of());
    }

    /** As the other, but it gives the offsets to a receiver, and completes with whether those were all. */
    public CompletableFuture<Boolean> compare(Collection<LocalTopic> topics, Consumer<Row> receiver) {
        Map<String, Uuid> ids = new HashMap<>();
        topics.forEach(topic -> ids.put(topic.name(), topic.topicId()));
        Set<String> forwarded = topics.stream()
                .filter(topic -> topic.role().isOrWasForwarded())
                .map(LocalTopic::name)
                .collect(Collectors.toSet());
        Function<Throwable, CompletionStage<Boolean>> failed = failure -> {
            ids.keySet().forEach(topic -> failures.put(topic, Texts.reason(failure)));
            return completedFuture(false);
        };
        Function<Map<String, Standing>, CompletionStage<Boolean>> compare = groups -> leaders.statuses(
                        needingLogs(ids, groups))
                .thenCompose(statuses -> gaps.ranges(topics).thenApply(ranges -> {
                    ids.keySet().forEach(this::forget);
                    rows(ids, groups, statuses.byPartition(), forwarded, ranges, receiver.andThen(this::remember));
                    return true;
                }));
        return Flow.attempt(() ->
                        Stages.branch(mirror.flow().on(mirror.groups().standings(ids.keySet())), compare, failed))
                .exceptionallyCompose(bug -> {
                    LOG.atError()
                            .addKeyValue("mirror", mirror.name())
                            .setCause(Causes.of(bug))
                            .log("The comparison of group offsets failed");
                    return failed.apply(bug);
                });
    }

    /** Only an offset that differs from the source's is judged by the range of its log. */
    private Set<String> needingLogs(Map<String, Uuid> ids, Map<String, Standing> groups) {
        Set<String> topics = new HashSet<>();
        groups.forEach((group, standing) -> standing.offsets().forEach((at, committed) -> {
            SyncedOffset last = synced.get(new SyncedOffsets.Key(group, ids.get(at.topic()), at.partition()));
            if (last != null && last.sourceOffset() != committed.offset()) {
                topics.add(at.topic());
            }
        }));
        return topics;
    }

    private void remember(Row row) {
        if (row.difference() != null) {
            differing.put(new GroupPartition(row.group(), row.at()), row);
        }
    }

    private void rows(
            Map<String, Uuid> ids,
            Map<String, Standing> groups,
            Map<PartitionName, PartitionStatus> statuses,
            Set<String> forwarded,
            GapOffsets.Ranges ranges,
            Consumer<Row> receiver) {
        // By group, the synced offsets that the destination lacks.
        Map<String, List<PartitionName>> lacking = new HashMap<>();
        groups.keySet().forEach(group -> lacking.put(group, new ArrayList<>()));
        ids.forEach((topic, id) -> synced.forEach(id, (key, last) -> {
            PartitionName at = new PartitionName(topic, key.partition());
            if (!groups.getOrDefault(key.group(), Standing.NONE).offsets().containsKey(at)) {
                lacking.computeIfAbsent(key.group(), group -> new ArrayList<>()).add(at);
            }
        }));
        Map<String, StartOffsets> starts = new HashMap<>();
        ids.keySet()
                .forEach(topic -> starts.put(
                        topic, StartOffsets.of(mirror.cluster().configs().overrides(topic))));
        lacking.forEach((group, unset) -> {
            Standing standing = groups.getOrDefault(group, Standing.NONE);
            List<PartitionName> all = new ArrayList<>(standing.offsets().keySet());
            all.addAll(unset);
            // Once for each group: matching the longest ID takes milliseconds.
            boolean selected = mirror.config().syncs().groups().matches(group);
            for (PartitionName at : all) {
                SyncedOffsets.Key key = new SyncedOffsets.Key(group, ids.get(at.topic()), at.partition());
                SyncedOffset last = synced.get(key);
                long offset = offsetAfterStop(statuses.get(at), at, standing, last);
                GroupDifference difference = GroupDifferences.of(
                        last,
                        ranges.withoutGap(at, offset),
                        standing.subscribed().contains(at.topic()));
                if (difference == GroupDifference.AHEAD
                        && last.sourceOffset()
                                < starts.get(at.topic()).leftOut(at.partition()).endOffset()) {
                    difference = GroupDifference.LEFT_OUT;
                } else if (forwarded.contains(at.topic())) {
                    difference = GroupDifferences.ofForwarded(
                            last,
                            ranges.withoutGap(at, offset),
                            standing.subscribed().contains(at.topic()));
                }
                long ageMs = synced.ageMs(key);
                if ((difference == GroupDifference.BEHIND || difference == GroupDifference.CLAMPED)
                        && covered.target(at.topic(), key)
                                .filter(target -> ranges.withoutGap(at, offset) >= target.offset())
                                .isPresent()) {
                    // The failover has set the group back.
                    difference = null;
                    ageMs = mirror.cluster()
                            .topic(at.topic())
                            .flatMap(covered::ageMs)
                            .orElse(-1L);
                }
                boolean named = difference != null && selected;
                if (offset >= 0 || named) {
                    long startOffset = Optional.ofNullable(statuses.get(at))
                            .flatMap(PartitionStatus::log)
                            .map(log -> log.startOffset())
                            .orElse(Long.MIN_VALUE);
                    boolean moved = last != null
                            && GroupRules.hasMoved(
                                    last,
                                    ranges.withoutGap(at, offset),
                                    standing.subscribed().contains(at.topic()),
                                    startOffset);
                    receiver.accept(new Row(
                            group,
                            at,
                            offset,
                            last,
                            ageMs,
                            named ? difference : null,
                            ranges.withoutGap(at, offset) <= startOffset,
                            moved));
                }
            }
        });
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
                .ifPresent(topic -> notices.add(StatusCode.OFFSETS_UNKNOWN.of(failures.get(topic))));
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
