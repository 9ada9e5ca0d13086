package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceConnections;
import io.kagami.mirror.source.SourceFaults;
import io.kagami.mirror.source.SourceGroups;
import io.kagami.mirror.source.SourceGroups.Listing;
import io.kagami.mirror.source.SourceGroups.Offsets;
import io.kagami.mirror.source.SourceIdentity;
import io.kagami.mirror.status.LogStatus;
import io.kagami.mirror.sync.core.GroupPlan;
import io.kagami.mirror.sync.core.GroupPlan.Read;
import io.kagami.mirror.sync.core.GroupProblems;
import io.kagami.protocol.LongNames;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the source's groups for one round, and passes their offsets to a {@link PlanWriter}, some groups at a time.
 * Used once, on the mirror's loop only.
 */
final class GroupRound implements SourceGroups.Reader {
    private static final Logger LOG = LoggerFactory.getLogger(GroupRound.class);

    /** Each round is followed by a request for the end offsets of all partitions. */
    private static final long SPACING_MS_PER_PARTITION = 3;

    /** Each group that has advanced costs a commit on the destination. */
    private static final long SPACING_MS_PER_GROUP = 5;

    private static final long OFFSETS_PER_SPACING_MS = 2;

    /** What all rounds of a mirror share. */
    record Context(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            SyncedGroups synced,
            UnsyncedGroups unsynced,
            ShareSync shares,
            OffsetExpiry expiry,
            SourceCommits sourceCommits,
            GroupSync.Listener listener) {}

    enum Purpose {
        ORDINARY,
        /** Groups are about to continue on the destination. */
        MOVE,
        /** As for a move, and a share group that has processed everything gets the end offset. */
        DRAIN;

        /** Whether a pending transactional commit is a problem, and no earlier status of a log is trusted. */
        boolean isStable() {
            return this != ORDINARY;
        }
    }

    private final Context context;
    private final RoundScope scope;
    private final Purpose purpose;
    private final TopicSelector selected;
    private final GroupProblems problems = new GroupProblems();
    private final PlanWriter writer;

    private final Set<String> read = new HashSet<>();
    private final Set<String> denied = new TreeSet<>();

    /** The groups that may have offsets on the source although their rows do not say so. */
    private final Set<String> unsettled = new HashSet<>();

    /** The topics that may have been deleted or recreated on the source. */
    private final Set<String> unconfirmed = new HashSet<>();

    /** The long group IDs that are stored or were admitted in this round. */
    private final Set<String> longIds = new HashSet<>();

    private long longCharacters;
    private long offsetsRead;

    /** See {@link RoundScope#of}. */
    GroupRound(Context context, Purpose purpose, List<LogStatus> statuses, List<LocalTopic> unused) {
        MirrorContext mirror = context.mirror();
        Set<Uuid> all = mirror.cluster().topicsOf(mirror.name()).stream()
                .map(LocalTopic::topicId)
                .collect(Collectors.toSet());
        context.synced().retain(all);
        context.unsynced().beginRound(all);
        this.context = context;
        this.purpose = purpose;
        this.selected = mirror.config().syncs().groups();
        this.scope = RoundScope.of(mirror.executor().elapsedMs(), statuses, unused, context.synced());
        this.writer = new PlanWriter(context, scope, purpose.isStable(), problems);
        statuses.stream()
                .filter(status -> !status.mirroring())
                .forEach(status ->
                        problems.add(GroupPlan.notMirroring(status.id().at())));
        context.synced().groups().forEach(this::count);
    }

    RoundScope scope() {
        return scope;
    }

    GroupProblems problems() {
        return problems;
    }

    PlanWriter writer() {
        return writer;
    }

    /** The pause that keeps rounds of this size a small load on both clusters. */
    long spacingMs() {
        return SPACING_MS_PER_PARTITION * scope.partitions().size()
                + SPACING_MS_PER_GROUP * read.size()
                + offsetsRead / OFFSETS_PER_SPACING_MS;
    }

    boolean hasRead(String group) {
        return read.contains(group);
    }

    /** Syncs all selected groups, and then stores and expires what follows from their listing. */
    CompletableFuture<Void> syncAll() {
        SourceFaults faults = context.source().faults();
        if (scope.partitions().isEmpty()) {
            faults.deniedGroups(Set.of());
            return CompletableFuture.completedFuture(null);
        }
        List<String> literal =
                context.mirror().config().filters().getOrDefault(MirrorKey.GROUPS_INCLUDE, List.of()).stream()
                        .filter(entry -> TopicSelector.plainName(entry)
                                && !entry.equals(TopicSelector.ALL)
                                && selected.matches(entry))
                        .toList();
        return query(scope.known().keySet().stream().filter(selected::matches), literal)
                .read()
                .thenCompose(listing -> {
                    denied.forEach(this::reportDenied);
                    if (!listing.complete()) {
                        faults.deniedGroups().stream().filter(selected::matches).forEach(denied::add);
                    }
                    faults.deniedGroups(denied);
                    return context.unsynced()
                            .endRound(scope, listing, problems)
                            .exceptionally(writer::notStored)
                            .thenCompose(stored -> expire(listing));
                });
    }

    CompletableFuture<Void> syncNamed(Set<String> groups) {
        return readNamed(groups, null).thenRun(() -> denied.forEach(this::reportDenied));
    }

    /** Syncs groups whose commits were seen in the log. That also shows groups which no listing has, and which are not synced. */
    CompletableFuture<Void> syncCommitted(Set<String> groups, SourceConnections connections) {
        return readNamed(groups, connections)
                .thenRun(
                        () -> denied.stream().filter(scope.known()::containsKey).forEach(this::reportDenied));
    }

    /** @param connections null to use new ones */
    private CompletableFuture<?> readNamed(Set<String> groups, SourceConnections connections) {
        if (scope.partitions().isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return query(groups.stream().filter(this::admits), List.of()).readKnown(connections);
    }

    private SourceGroups query(Stream<String> expected, List<String> literal) {
        SourceGroups.Query query = new SourceGroups.Query(
                selected, expected.collect(Collectors.toSet()), literal, scope.partitions(), purpose.isStable());
        return new SourceGroups(context.source(), context.mirror().flow(), query, this);
    }

    @Override
    public int offsetsAtOnce() {
        return context.mirror().options().offsetsAtOnce();
    }

    /** The mirror stores a group's offsets before it commits them, so the coordinator's limit alone would not bound its memory. */
    @Override
    public boolean admits(String group) {
        long weight = LongNames.weight(group);
        if (weight > 0 && !longIds.contains(group) && longCharacters + weight > LongNames.CHARACTERS_MAX) {
            problems.add(StatusCode.SYNC_GROUP_ID_LIMIT.of("group", Printable.of(group)));
            return false;
        }
        count(group);
        return true;
    }

    private void count(String group) {
        if (LongNames.weight(group) > 0 && !longIds.contains(group)) {
            longIds.add(LongNames.share(group));
            longCharacters += LongNames.weight(group);
        }
    }

    @Override
    public void onProblem(String text) {
        problems.add(StatusCode.GROUP_SYNC_FAILED.of("reason", "not all groups were read: " + text));
    }

    @Override
    public void onDenied(String group) {
        denied.add(group);
        unsettled.add(group);
    }

    private void reportDenied(String group) {
        Notice notice = StatusCode.SYNC_GROUP_DENIED.of(
                "acl",
                SourceFaults.missingAcl(AclOperation.DESCRIBE, "group", List.of(group))
                        .text());
        if (scope.knownOf(group).isEmpty()) {
            problems.add(notice);
        }
        scope.knownOf(group).forEach(at -> problems.add(at.topic(), notice));
    }

    @Override
    public CompletionStage<Void> onGroups(Map<String, Offsets> groups, long requestedAtMs) {
        groups.forEach((group, offsets) -> context.unsynced().onRead(group, offsets.sharePartitions()));
        CompletableFuture<Void> synced = context.shares()
                .complete(groups, scope, purpose == Purpose.DRAIN, problems)
                .thenCompose(repeats -> context.synced().put(repeats).exceptionally(writer::notStored))
                .thenCompose(stored -> confirmTopics(groups))
                .thenCompose(doubts -> writer.write(source(groups, doubts), requestedAtMs))
                .thenRun(() -> read.addAll(groups.keySet()));
        return context.mirror().flow().on(synced).exceptionally(failure -> {
            // The read must go on, because it closes its connections at the end.
            problems.add(unexpected(context.mirror(), failure));
            unsettled.addAll(groups.keySet());
            return null;
        });
    }

    /** Reports a bug. Each step of a round turns its expected failures into problems. */
    static Notice unexpected(MirrorContext mirror, Throwable failure) {
        LOG.atError().addKeyValue("mirror", mirror.name()).setCause(failure).log("A round of the group sync failed");
        return StatusCode.GROUP_SYNC_FAILED.of("reason", "not all groups were read: " + Texts.reason(failure));
    }

    /** A new offset may be that of a recreated topic. OffsetFetch also omits deleted and denied topics. */
    private CompletableFuture<Map<String, SourceIdentity.Doubt>> confirmTopics(Map<String, Offsets> groups) {
        Set<String> changed = new TreeSet<>();
        groups.forEach((group, offsets) -> {
            scope.knownOf(group).stream().filter(at -> !offsets.has(at)).forEach(at -> changed.add(at.topic()));
            offsets.errors().keySet().forEach(at -> changed.add(at.topic()));
            offsets.committed().forEach((at, position) -> {
                SyncedOffset last = context.synced().get(scope.key(group, at));
                if (last == null
                        || last.state() == SyncedOffset.State.GONE
                        || last.sourceOffset() != position.offset()
                        || position.isShare()) {
                    changed.add(at.topic());
                }
            });
        });
        return context.source().identity().confirm(changed);
    }

    /** A topic that is in doubt keeps its synced offsets, and its errors say nothing about a group. */
    private GroupPlan.Source source(Map<String, Offsets> groups, Map<String, SourceIdentity.Doubt> doubts) {
        doubts.forEach((topic, doubt) -> problems.add(topic, describe(topic, doubt)));
        unconfirmed.addAll(doubts.keySet());
        List<Read> reads = new ArrayList<>();
        List<SyncedOffsets.Key> missing = new ArrayList<>();
        groups.forEach((group, offsets) -> {
            offsets.errors().forEach((at, error) -> {
                unsettled.add(group);
                writer.omit(group, at);
                if (!doubts.containsKey(at.topic())) {
                    problems.add(at.topic(), describe(group, at, error));
                }
            });
            offsets.committed().forEach((at, position) -> {
                SyncedOffsets.Key key = scope.key(group, at);
                if (context.synced().isAbsent(key)) {
                    unsettled.add(group);
                }
                if (doubts.containsKey(at.topic())) {
                    writer.omit(group, at);
                } else {
                    reads.add(new Read(key, at, position));
                }
            });
            scope.knownOf(group).stream()
                    .filter(at -> !offsets.has(at) && !doubts.containsKey(at.topic()))
                    .forEach(at -> missing.add(scope.key(group, at)));
        });
        offsetsRead += reads.size();
        for (Read offset : reads) {
            context.listener().onRead(offset.key(), offset.position(), scope.startedAtMs());
            if (offset.position().isShare()) {
                context.shares().onOffset(offset.key().group(), offset.partition(), offset.position());
            }
        }
        return new GroupPlan.Source(reads, missing);
    }

    private Notice describe(String topic, SourceIdentity.Doubt doubt) {
        if (isDenied(topic)) {
            return SourceFaults.missingAcl(
                    AclOperation.DESCRIBE,
                    "topic",
                    List.of(context.mirror().config().prefix().strip(topic)));
        }
        return doubt.gone()
                ? StatusCode.SYNC_TOPIC_GONE.of("topic", topic, "reason", doubt.reason())
                : StatusCode.GROUP_SYNC_FAILED.of(
                        "reason", "the offsets for topic " + topic + " were not synced: " + doubt.reason());
    }

    private static Notice describe(String group, PartitionName at, Errors error) {
        return error == Errors.UNSTABLE_OFFSET_COMMIT
                ? StatusCode.SYNC_OFFSET_UNSTABLE.of(
                        "group", Printable.of(group), "topic", at.topic(), "partition", at.partition())
                : StatusCode.GROUP_SYNC_FAILED.of(
                        "reason",
                        "the offset of group " + Printable.of(group) + " for " + at.topic() + "-" + at.partition()
                                + " cannot be read from the source: " + error.name());
    }

    private boolean isDenied(String topic) {
        return context.source().faults().isDenied(AclOperation.DESCRIBE, topic);
    }

    /** Only a complete read shows that an offset is still gone. A drain does not wait for the expiry unless it needs the room. */
    private CompletableFuture<Void> expire(Listing listing) {
        boolean needsRoom = context.unsynced().roundLacksRoom();
        if (!listing.complete() || (purpose == Purpose.DRAIN && !needsRoom)) {
            return CompletableFuture.completedFuture(null);
        }
        Map<PartitionName, Position> logs = new HashMap<>(scope.logs());
        logs.keySet().removeIf(at -> unconfirmed.contains(at.topic()) || isDenied(at.topic()));
        return context.expiry().checkIfDue(new OffsetExpiry.Listing(scope.topics(), logs, unsettled, needsRoom));
    }
}
