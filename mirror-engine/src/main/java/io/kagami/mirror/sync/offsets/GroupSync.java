package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.group.GroupPosition;
import io.kagami.mirror.core.group.GroupRules;
import io.kagami.mirror.core.group.GroupRules.Verdict;
import io.kagami.mirror.core.group.ShareState;
import io.kagami.mirror.core.group.SyncedOffset;
import io.kagami.mirror.core.group.SyncedOffset.State;
import io.kagami.mirror.loop.Windows;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceConnections;
import io.kagami.mirror.source.SourceFaults;
import io.kagami.mirror.source.SourceGroups;
import io.kagami.mirror.source.SourceGroups.Offsets;
import io.kagami.mirror.source.SourceIdentity;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.FencedOffset;
import io.kagami.mirror.status.LogStatus;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.sync.timer.SyncTimer.Done;
import io.kagami.mirror.sync.timer.SyncTimer.Outcome;
import io.kagami.protocol.LongNames;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/** Syncs the committed offsets of the source's groups for partitions that are MIRRORING. Used on the mirror's loop only. */
public final class GroupSync {
    private static final int READS_IN_FLIGHT = 500;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final SyncedGroups synced;
    private final PartitionLeaders leaders;
    private final ShareSync shares;
    private final RefusedGroups refused;
    private final UnsupportedGroups unsupported;
    private final UnsyncedShareGroups unsyncedShares;
    private final OffsetExpiry expiry;
    private final SourceCommits sourceCommits;
    private final Listener coverage;
    /** By topic, when the last round began that synced all its offsets. It has only this coordinator's rounds. */
    private final Map<String, Long> syncedAtMs = new HashMap<>();
    /** By topic, when the last round of all groups began that synced all its offsets, unless a triggered round has failed since. */
    private final Map<String, Long> completeAtMs = new HashMap<>();
    /** Whether the last round that covered a topic did so without an error. */
    private final Map<String, Boolean> succeeded = new HashMap<>();

    /** The running round, then those that wait. A round with older offsets of the source would take them for a reset. */
    private final Deque<Runnable> rounds = new ArrayDeque<>();

    private GroupProblems lastProblems = new GroupProblems();

    /** Is told what the rounds read, and when they end. */
    public interface Listener {
        void onRead(SyncedOffsets.Key key, GroupPosition position);

        void onSynced(Map<String, Long> syncedAtMs, boolean complete);
    }

    /** The result of a round for some groups. */
    public interface Obstacles {
        /** Why the group would not continue on these topics exactly where it has stopped on the source. */
        Optional<String> of(String group, Set<String> subscribed);
    }

    /**
     * Says that no other groups than the given ones have committed in this time, and for no other topics, apart from those of earlier triggers.
     *
     * @param sinceMs on the monotonic clock
     */
    record Trigger(long sinceMs, long untilMs, Set<String> topics, SourceConnections connections) {}

    /** One offset that was read from the source. */
    private record Item(SyncedOffsets.Key key, PartitionName at, GroupPosition source) {
        boolean isShare() {
            return source.isShare();
        }

        /** Empty ranges for any other group. */
        ShareState state() {
            return source.shareState();
        }
    }

    public GroupSync(
            MirrorContext mirror,
            SourceCluster source,
            SyncedGroups synced,
            PartitionLeaders leaders,
            Listener coverage) {
        this.coverage = coverage;
        this.mirror = mirror;
        this.source = source;
        this.synced = synced;
        this.leaders = leaders;
        this.shares = new ShareSync(mirror, source, synced);
        this.refused = new RefusedGroups(mirror, synced);
        this.unsupported = new UnsupportedGroups(mirror, synced);
        this.unsyncedShares = new UnsyncedShareGroups(mirror, synced);
        this.expiry = new OffsetExpiry(mirror, synced);
        this.sourceCommits = new SourceCommits(mirror);
    }

    ShareSync shares() {
        return shares;
    }

    /** Names the share groups of these topics that would get records again. */
    public List<Notice> repeats(Collection<String> topics) {
        return shares.notices(topics);
    }

    public SourceCommits sourceCommits() {
        return sourceCommits;
    }

    /** Requires that the store is loaded. */
    public void load() {
        List<SyncedOffsets.Key> stored = mirror.synced().groupKeys(mirror.name());
        synced.load(stored);
        refused.load(stored);
        unsupported.load(stored);
        unsyncedShares.load(stored);
    }

    /** The topic's offsets lack at most the source's commits of this long; -1 if that is not known. */
    public long ageMs(String topic) {
        Long atMs = syncedAtMs.get(topic);
        return atMs == null ? -1 : mirror.executor().elapsedMs() - atMs;
    }

    public Map<String, Long> syncedAtMs() {
        return new HashMap<>(syncedAtMs);
    }

    /** @param stable whether a pending transactional commit is a problem, as it is for a drain */
    public void round(boolean stable, Done done) {
        enqueue(
                null,
                null,
                stable,
                round -> round.report(outcome -> {
                    coverage.onSynced(syncedAtMs, true);
                    next();
                    done.with(outcome);
                }));
    }

    /** Syncs these groups. It does not count as a sync of any topic. */
    public void only(Set<String> groups, boolean stable, Consumer<Obstacles> done) {
        enqueue(groups, null, stable, round -> {
            coverage.onSynced(syncedAtMs, false);
            next();
            round.findOutOfRange(() -> done.accept(round::obstacle));
        });
    }

    /**
     * Syncs the groups that have committed. That counts as a sync of the topics that have had a complete one since the trigger's start.
     *
     * @param done gets whether a topic now needs another complete round
     */
    void triggered(Set<String> groups, Trigger trigger, Consumer<Boolean> done) {
        Consumer<GroupProblems> ended = problems -> {
            boolean missed = completeAtMs.keySet().removeIf(topic -> problems.hasAny(topic));
            completeAtMs.forEach((topic, atMs) -> {
                if (atMs >= trigger.sinceMs()) {
                    syncedAtMs.merge(topic, trigger.untilMs(), Math::max);
                }
            });
            coverage.onSynced(syncedAtMs, false);
            next();
            done.accept(missed);
        };
        if (groups.isEmpty()) {
            enqueue(() -> ended.accept(new GroupProblems()));
        } else {
            enqueue(groups, trigger, false, round -> ended.accept(round.problems));
        }
    }

    /** Stores offsets between two rounds, because a running round would replace them with its own. */
    public void store(Map<SyncedOffsets.Key, SyncedOffset> values, Consumer<Throwable> failed, Runnable done) {
        if (values.isEmpty()) {
            done.run();
            return;
        }
        enqueue(() -> synced.store(values, failed, () -> {
            next();
            done.run();
        }));
    }

    private void enqueue(Set<String> only, Trigger trigger, boolean stable, Consumer<Round> ended) {
        enqueue(() -> {
            // An ordinary round asks for the status of a topic without offsets only if it finds one.
            Map<Boolean, List<LocalTopic>> unused = mirror.cluster().topicsOf(mirror.name()).stream()
                    .filter(topic -> trigger == null || trigger.topics().contains(topic.name()))
                    .collect(Collectors.partitioningBy(topic -> only == null
                            && !stable
                            && !synced.has(topic.topicId())
                            && topic.role().isFetched()));
            leaders.logStatuses(unused.get(false), statuses -> new Round(only, trigger, ended)
                    .start(statuses, unused.get(true), stable));
        });
    }

    private void enqueue(Runnable round) {
        rounds.add(round);
        if (rounds.size() == 1) {
            rounds.element().run();
        }
    }

    private void next() {
        rounds.remove();
        if (!rounds.isEmpty()) {
            mirror.executor().post(rounds.element());
        }
    }

    /** What the last round could not do. */
    public GroupProblems problems() {
        return lastProblems;
    }

    /** Selected groups that cannot continue on the destination as they are. They may consume any of these topics. */
    public List<Notice> unsynced(Collection<String> topics) {
        List<Notice> notes = new ArrayList<>(unsupported.notices(topics, unsyncedShares.of(topics)));
        Set<String> denied = source.faults().deniedGroups();
        if (!denied.isEmpty()) {
            notes.add(StatusCode.GROUPS_DENIED.of(Texts.named(denied, Printable::of)));
        }
        return notes;
    }

    /** Names groups whose offsets for these topics found no room on the destination. */
    public List<Notice> refused(Collection<String> topics) {
        return refused.notices(topics);
    }

    /** Why the topic's offsets may differ from the source's in ways that no comparison shows. */
    public List<Notice> differences(String topic) {
        List<Notice> notes = new ArrayList<>(unsynced(List.of(topic)));
        notes.addAll(refused(List.of(topic)));
        notes.addAll(repeats(List.of(topic)));
        // A drain has synced the offsets, perhaps under an earlier coordinator.
        boolean drained = mirror.cluster()
                .topic(topic)
                .filter(local -> local.role().wasDrained())
                .isPresent();
        if (!drained
                && !succeeded.getOrDefault(topic, false)
                && !mirror.config().syncs().groups().isEmpty()) {
            notes.add(
                    (succeeded.containsKey(topic) ? StatusCode.OFFSETS_OUTDATED : StatusCode.OFFSETS_NOT_SYNCED).of());
        }
        return notes;
    }

    private boolean isForwarded(String topic) {
        return mirror.cluster().topic(topic).filter(LocalTopic::isForwarded).isPresent();
    }

    public void retain(Set<String> topics) {
        sourceCommits.retain(topics);
        succeeded.keySet().retainAll(topics);
        syncedAtMs.keySet().retainAll(topics);
        completeAtMs.keySet().retainAll(topics);
    }

    public void forget(String topic) {
        sourceCommits.forget(topic);
        succeeded.remove(topic);
        syncedAtMs.remove(topic);
        completeAtMs.remove(topic);
    }

    private final class Round implements SourceGroups.Reader {
        /** Null for all selected groups. */
        private final Set<String> only;

        /** Null unless commits on the source have caused the round. */
        private final Trigger trigger;

        private final Consumer<Round> ended;
        /** For each group of {@link #only} that was read, the partitions for which the destination lacks the source's offset. */
        private final Map<String, Set<PartitionName>> inexact = new HashMap<>();

        /** The offsets of {@link #only} that are beyond the mirrored records. */
        private final List<Item> clamped = new ArrayList<>();

        /** Those of them that are also beyond the source's records. */
        private final Set<SyncedOffsets.Key> outOfRange = new HashSet<>();

        private final Set<PartitionName> notMirrored = new HashSet<>();
        private final long startedAtMs = mirror.executor().elapsedMs();
        private final TopicSelector selected = mirror.config().syncs().groups();
        private final Set<PartitionName> mirrored = new HashSet<>();
        private final Map<String, Uuid> topics = new HashMap<>();
        /** The partitions for which each selected group had an offset on the source. */
        private final Map<String, List<PartitionName>> known = new HashMap<>();

        private final GroupProblems problems = new GroupProblems();
        private final Set<String> denied = new TreeSet<>();
        private final Set<String> skipped = new HashSet<>();
        /** The topics that may have been deleted or recreated on the source. */
        private final Set<String> unconfirmed = new HashSet<>();
        /** The long group IDs that are stored or were admitted in this round. */
        private final Set<String> longIds = new HashSet<>();

        private final Map<PartitionName, Position> logsAtStart = new HashMap<>();

        /** The groups for which the source has returned an offset, or an error, that had no row or was gone. */
        private final Set<String> appeared = new HashSet<>();

        /** Whether this is a round of a drain, which trusts no earlier status. */
        private boolean stable;

        private long longCharacters;
        private int groupCount;
        private int offsetCount;
        private boolean complete;

        Round(Set<String> only, Trigger trigger, Consumer<Round> ended) {
            this.trigger = trigger;
            this.only = only;
            this.ended = ended;
        }

        /** @param unused the topics that have no status, because no group had an offset for them */
        void start(List<LogStatus> statuses, List<LocalTopic> unused, boolean stable) {
            this.stable = stable;
            for (LocalTopic topic : unused) {
                topics.put(topic.name(), topic.topicId());
                for (int partition = 0; partition < topic.partitions(); partition++) {
                    mirrored.add(new PartitionName(topic.name(), partition));
                }
            }
            Set<Uuid> all = mirror.cluster().topicsOf(mirror.name()).stream()
                    .map(LocalTopic::topicId)
                    .collect(Collectors.toSet());
            for (LogStatus part : statuses) {
                PartitionName at = part.id().at();
                if (part.mirroring()) {
                    mirrored.add(at);
                    part.log().ifPresent(log -> logsAtStart.put(at, log));
                    topics.put(part.id().topic(), part.id().topicId());
                } else {
                    notMirroring(at);
                }
            }
            synced.retain(all);
            refused.beginRound(all);
            if (mirrored.isEmpty()) {
                ended.accept(this);
                return;
            }
            topics.forEach((topic, id) -> synced.forEach(id, (key, last) -> {
                PartitionName at = new PartitionName(topic, key.partition());
                if (last.state() != State.GONE && mirrored.contains(at)) {
                    known.computeIfAbsent(key.group(), group -> new ArrayList<>())
                            .add(at);
                }
            }));
            all.forEach(id -> synced.forEach(id, (key, last) -> count(key.group())));
            if (only != null) {
                Set<String> admitted = only.stream().filter(this::admits).collect(Collectors.toSet());
                new SourceGroups(
                                source,
                                mirror.executor(),
                                new SourceGroups.Query(selected, admitted, List.of(), mirrored, stable),
                                this)
                        .readKnown(trigger == null ? null : trigger.connections());
                return;
            }
            known.keySet().removeIf(group -> !selected.matches(group));
            List<String> literal = mirror.config().filters().getOrDefault(MirrorKey.GROUPS_INCLUDE, List.of()).stream()
                    .filter(entry -> TopicSelector.plainName(entry)
                            && !entry.equals(TopicSelector.ALL)
                            && selected.matches(entry))
                    .toList();
            new SourceGroups(
                            source,
                            mirror.executor(),
                            new SourceGroups.Query(selected, known.keySet(), literal, mirrored, stable),
                            this)
                    .read();
        }

        private void count(String group) {
            if (LongNames.weight(group) > 0 && !longIds.contains(group)) {
                longIds.add(LongNames.share(group));
                longCharacters += LongNames.weight(group);
            }
        }

        /** The mirror stores a group's offsets before it commits them, so the coordinator's limit alone would not bound its memory. */
        @Override
        public boolean admits(String group) {
            long weight = LongNames.weight(group);
            if (weight > 0 && !longIds.contains(group) && longCharacters + weight > LongNames.CHARACTERS_MAX) {
                problems.failed("group " + Printable.of(group)
                        + " is not synced, because the mirror has reached its limit on long group IDs;"
                        + " add it to groups.exclude, or delete it with its offsets on the source");
                return false;
            }
            count(group);
            return true;
        }

        private void notMirroring(PartitionName at) {
            notMirrored.add(at);
            problems.postponed(at.topic(), at.topic() + "-" + at.partition() + " was not mirroring");
        }

        @Override
        public void onProblem(String text) {
            problems.failed(text);
        }

        @Override
        public void onDenied(String group) {
            if (trigger != null && !known.containsKey(group)) {
                return; // No listing shows this group, so it is not synced.
            }
            denied.add(group);
            Notice missing = SourceFaults.missingAcl(AclOperation.DESCRIBE, "group", List.of(group));
            String text = missing.text() + ", or add the group to groups.exclude";
            if (known.containsKey(group)) {
                known.get(group).forEach(at -> problems.failed(at.topic(), text));
            } else {
                problems.failed(text);
            }
        }

        @Override
        public void onGroups(Map<String, Offsets> groups, long requestedAtMs, Runnable next) {
            if (only == null) {
                groups.forEach((group, offsets) -> unsyncedShares.onRead(group, offsets.sharePartitions()));
            }
            shares.complete(
                    groups,
                    topics,
                    stable && only == null,
                    failure -> problems.failed("the offsets of share groups were not synced: " + Texts.reason(failure)),
                    () -> onOffsets(groups, requestedAtMs, next));
        }

        private void onOffsets(Map<String, Offsets> groups, long requestedAtMs, Runnable next) {
            Set<String> changed = new TreeSet<>();
            groups.forEach((group, offsets) -> {
                known.getOrDefault(group, List.of()).stream()
                        .filter(at -> !offsets.has(at))
                        .forEach(at -> changed.add(at.topic()));
                offsets.committed().forEach((at, value) -> {
                    SyncedOffset last = synced.get(key(group, at));
                    if (last == null
                            || last.state() == State.GONE
                            || last.sourceOffset() != value.offset()
                            || value.isShare()) {
                        changed.add(at.topic());
                    }
                });
            });
            // A new offset may be that of a recreated topic. OffsetFetch also omits deleted and denied topics.
            source.identity().confirm(changed, doubts -> {
                doubts.forEach(this::onDoubt);
                sync(groups, doubts.keySet(), requestedAtMs, next);
            });
        }

        /** The topic keeps its synced offsets, and this round expires none of them. */
        private void onDoubt(String topic, SourceIdentity.Doubt doubt) {
            unconfirmed.add(topic);
            String offsets = "the offsets for topic " + topic;
            if (source.faults().isDenied(AclOperation.DESCRIBE, topic)) {
                problems.failed(topic, offsets + " cannot be read without a DESCRIBE ACL on it");
            } else if (doubt.gone()) {
                problems.postponed(topic, offsets + " are kept, because " + doubt.reason());
            } else {
                problems.failed(topic, offsets + " were not synced: " + doubt.reason());
            }
        }

        private void sync(Map<String, Offsets> groups, Set<String> hidden, long requestedAtMs, Runnable next) {
            List<Item> items = new ArrayList<>();
            Map<SyncedOffsets.Key, SyncedOffset> toStore = new HashMap<>();
            groups.forEach((group, offsets) -> {
                if (only != null) {
                    inexact.put(group, new HashSet<>(offsets.committed().keySet()));
                    inexact.get(group).addAll(offsets.errors().keySet());
                }
                offsets.errors().forEach((at, error) -> onError(group, at, error));
                offsets.committed().forEach((at, value) -> {
                    if (hidden.contains(at.topic())) {
                        return;
                    }
                    items.add(new Item(key(group, at), at, value));
                    coverage.onRead(key(group, at), value);
                    if (offsets.shares().containsKey(at)) {
                        shares.onOffset(group, at, value);
                    }
                });
                if (!offsets.errors().isEmpty()
                        || offsets.committed().keySet().stream().anyMatch(at -> synced.isAbsent(key(group, at)))) {
                    appeared.add(group);
                }
                for (PartitionName at : known.getOrDefault(group, List.of())) {
                    SyncedOffset last =
                            offsets.has(at) || hidden.contains(at.topic()) ? null : synced.get(key(group, at));
                    if (last != null) {
                        toStore.put(key(group, at), last.with(State.GONE));
                    }
                }
            });
            Consumer<Map<String, Standing>> store = standings -> {
                items.removeIf(item -> !standings.containsKey(item.key().group())
                        || hasOtherType(item, standings.get(item.key().group()))
                        || confirmUnchanged(item, standings.get(item.key().group()), requestedAtMs));
                items.forEach(item -> noteAdvance(item, standings.get(item.key().group())));
                readStatuses(items, statuses -> {
                    for (Item item : items) {
                        log(item, statuses)
                                .filter(log -> !mayBeRefused(item, standings))
                                .ifPresent(log -> toStore.put(
                                        item.key(), judge(item, standings, log).before()));
                    }
                    // Without its row, a failover would take the offset for the group's own, and not set it back.
                    Consumer<Throwable> failed = failure -> {
                        notStored(failure);
                        items.removeIf(item -> toStore.containsKey(item.key())
                                && !toStore.get(item.key()).equals(synced.get(item.key())));
                    };
                    synced.store(
                            toStore,
                            failed,
                            () -> readStatuses(
                                    items, current -> commit(items, standings, current, requestedAtMs, next)));
                });
            };
            expiry.onGone(toStore.keySet(), () -> readDestination(groups, store));
        }

        private boolean hasOtherType(Item item, Standing standing) {
            GroupPosition own = standing.offsets().get(item.at());
            boolean other = own != null && own.isShare() != item.isShare();
            if (other) {
                problems.failed(
                        item.at().topic(),
                        "group " + Printable.of(item.key().group())
                                + " is a share group on only one of the clusters; add it to groups.exclude, or delete it with its offsets on the destination");
            }
            return other;
        }

        /** An offset that was written back is never ahead of the group's own. A share group commits only while it has members. */
        private void noteAdvance(Item item, Standing standing) {
            SyncedOffset last = synced.get(item.key());
            if (!item.isShare()
                    && item.source().offset()
                            > Math.max(last == null ? -1 : last.sourceOffset(), standing.offset(item.at()))) {
                sourceCommits.onCommit(item.at().topic(), item.key().group(), last != null);
            }
        }

        /** Such an offset gets its row only after the commit, so that a full coordinator causes no writes in every round. */
        private boolean mayBeRefused(Item item, Map<String, Standing> standings) {
            return refused.has(item.key().topicId())
                    && standings.get(item.key().group()).offset(item.at()) < 0;
        }

        /** An offset that both clusters already have needs no commit, and so no newer status. Returns whether this is one. */
        private boolean confirmUnchanged(Item item, Standing standing, long requestedAtMs) {
            long offset = item.source().offset();
            Position log = logsAtStart.get(item.at());
            boolean unchanged = !stable
                    && log != null
                    && FencedOffset.range(log).clamp(offset) == offset
                    && standing.offset(item.at()) == offset
                    && (!item.isShare()
                            || standing.offsets()
                                    .get(item.at())
                                    .metadata()
                                    .equals(item.source().metadata()))
                    && new SyncedOffset(offset, State.SYNCED).equals(synced.get(item.key()))
                    && !mirror.isRestoring(item.at().topic());
            if (unchanged) {
                exact(item);
                synced.confirm(item.key(), requestedAtMs);
            }
            return unchanged;
        }

        private void onError(String group, PartitionName at, Errors error) {
            String offset = "the offset of group " + Printable.of(group) + " for " + at.topic() + "-" + at.partition();
            if (error == Errors.UNSTABLE_OFFSET_COMMIT) {
                problems.postponed(
                        at.topic(), offset + " waits for an open transaction on the source (" + error.name() + ")");
            } else {
                problems.failed(at.topic(), offset + " cannot be read from the source: " + error.name());
            }
        }

        private void readDestination(Map<String, Offsets> groups, Consumer<Map<String, Standing>> then) {
            Map<String, Standing> standings = new HashMap<>();
            List<String> relevant = groups.keySet().stream()
                    .filter(group -> !groups.get(group).committed().isEmpty())
                    .toList();
            groupCount += relevant.size();
            Windows.run(
                    relevant,
                    READS_IN_FLIGHT,
                    (group, next) -> {
                        Set<PartitionName> partitions =
                                groups.get(group).committed().keySet();
                        mirror.onLoop(
                                mirror.groups().standing(group, partitions),
                                standing -> {
                                    standings.put(group, standing);
                                    if (!standing.subscribed().stream().allMatch(GroupSync.this::isForwarded)) {
                                        skipped.add(group);
                                    }
                                    next.run();
                                },
                                failure -> {
                                    String text = "group " + Printable.of(group)
                                            + " cannot be read on the destination: " + Texts.reason(failure);
                                    partitions.forEach(at -> problems.failed(at.topic(), text));
                                    next.run();
                                });
                    },
                    () -> then.accept(standings));
        }

        /** Requests the current status of the items' partitions. */
        private void readStatuses(List<Item> items, Consumer<Map<PartitionName, PartitionStatus>> then) {
            leaders.statuses(
                    items.stream().map(item -> item.at().topic()).collect(Collectors.toSet()),
                    statuses -> then.accept(statuses.byPartition()));
        }

        /** Empty if the partition accepts no offsets at the moment. */
        private Optional<Position> log(Item item, Map<PartitionName, PartitionStatus> statuses) {
            Optional<Position> log = Optional.ofNullable(statuses.get(item.at()))
                    .filter(status -> status.phase() == Phase.MIRRORING
                            && status.id().topicId().equals(item.key().topicId()))
                    .flatMap(PartitionStatus::log);
            if (log.isEmpty()) {
                notMirroring(item.at());
            }
            return log;
        }

        private Verdict judge(Item item, Map<String, Standing> standings, Position log) {
            Standing standing = standings.get(item.key().group());
            // Written-back offsets stay on the source after forwarding is turned off.
            if (mirror.cluster()
                    .topic(item.at().topic())
                    .filter(topic -> topic.hasBeenForwarded() && !topic.role().isRestoring())
                    .isPresent()) {
                return GroupRules.judgeForwarded(
                        item.source().offset(),
                        synced.get(item.key()),
                        standing.offset(item.at()),
                        standing.subscribed().contains(item.at().topic()),
                        FencedOffset.range(log));
            }
            return GroupRules.judge(
                    item.source().offset(),
                    // A restore applies the source's offset as if it had just changed.
                    mirror.isRestoring(item.at().topic())
                            ? new SyncedOffset(item.source().offset(), State.PENDING)
                            : synced.get(item.key()),
                    standing.offset(item.at()),
                    standing.subscribed().contains(item.at().topic()),
                    FencedOffset.range(log));
        }

        /** Decides again, since the log may have changed while the source's offsets were being stored. */
        private void commit(
                List<Item> items,
                Map<String, Standing> standings,
                Map<PartitionName, PartitionStatus> statuses,
                long requestedAtMs,
                Runnable next) {
            OffsetCommits commits = new OffsetCommits(mirror, leaders);
            Map<SyncedOffsets.Key, SyncedOffset> toStore = new HashMap<>();
            List<SyncedOffsets.Key> movedBack = new ArrayList<>();
            for (Item item : items) {
                Position log = log(item, statuses).orElse(null);
                if (log == null) {
                    continue;
                }
                Verdict verdict = judge(item, standings, log);
                Runnable settled = () -> {
                    toStore.put(item.key(), verdict.after());
                    if (verdict.offset() >= item.source().offset()
                            && (item.state().ranges().isEmpty() || item.state().endOffset() <= log.highWatermark())) {
                        exact(item);
                    } else if (only != null && stable) {
                        clamped.add(item);
                    }
                    if (verdict.offset()
                            == FencedOffset.range(log).clamp(item.source().offset())) {
                        synced.confirm(item.key(), requestedAtMs);
                    }
                };
                Standing standing = standings.get(item.key().group());
                Optional<ShareState> state = shareState(item, standing, verdict, log);
                if (!verdict.commit() && state.isEmpty() && !restoresMetadata(item, standing)) {
                    settled.run();
                    continue;
                }
                if (verdict.back()) {
                    movedBack.add(item.key());
                }
                String group = item.key().group();
                PartitionStatus status = statuses.get(item.at());
                FencedOffset change = new FencedOffset(
                        status.id(),
                        status.action(),
                        standing.offset(item.at()),
                        state.map(ShareState::startOffset).orElse(verdict.offset()),
                        state.map(ShareState::toOffset).orElse(item.source()),
                        false);
                commits.add(group, change, applied -> {
                    if (applied) {
                        offsetCount++;
                        settled.run();
                    } else {
                        problems.postponed(
                                item.at().topic(),
                                "group " + Printable.of(group) + " changed on the destination during the sync");
                    }
                });
            }
            Runnable dropRefused = () -> {
                commits.refused().forEach(refused::add);
                synced.remove(commits.refused(), this::notStored, next);
            };
            Runnable store = () -> synced.store(toStore, this::notStored, dropRefused);
            commits.run(problems::failed, movedBack.isEmpty() ? store : () -> flush(store, dropRefused));
        }

        /** What a share group must have instead of its present state. It keeps what it has acknowledged here, unless it was reset on the source. */
        private Optional<ShareState> shareState(Item item, Standing standing, Verdict verdict, Position log) {
            GroupPosition own = standing.offsets().get(item.at());
            if (!item.isShare()
                    || own == null
                    || verdict.back()
                    || verdict.offset() != item.source().offset()
                    || standing.subscribed().contains(item.at().topic())
                    || mirror.isRestoring(item.at().topic())) {
                return Optional.empty();
            }
            return ShareSync.merge(own.shareState(), item.state().below(log.highWatermark()));
        }

        /** Kafka Streams keeps its stream time in the metadata of an offset. */
        private boolean restoresMetadata(Item item, Standing standing) {
            return mirror.isRestoring(item.at().topic())
                    && !standing.subscribed().contains(item.at().topic())
                    && standing.offset(item.at()) == item.source().offset()
                    && !standing.offsets()
                            .get(item.at())
                            .metadata()
                            .equals(Objects.requireNonNullElse(item.source().metadata(), ""));
        }

        /** A backward commit stays PENDING until it is on disk. */
        private void flush(Runnable then, Runnable otherwise) {
            mirror.onLoop(mirror.groups().flush(), flushed -> then.run(), failure -> {
                notStored(failure);
                otherwise.run();
            });
        }

        private void notStored(Throwable failure) {
            problems.failed("the synced offsets could not be stored: " + Texts.reason(failure));
        }

        private SyncedOffsets.Key key(String group, PartitionName at) {
            return new SyncedOffsets.Key(group, topics.get(at.topic()), at.partition());
        }

        @Override
        public void onEnd(Map<String, SourceGroups.Unsupported> listed, boolean complete) {
            this.complete = complete;
            if (only != null) {
                ended.accept(this);
                return;
            }
            List<Uuid> inSync = topics.keySet().stream()
                    .filter(topic -> !problems.hasAny(topic))
                    .map(topics::get)
                    .toList();
            Runnable storeRefused = () -> refused.endRound(inSync, this::notStored, this::expire);
            // The names from before an upgrade are dropped only once those that replace them are stored.
            unsyncedShares.endRound(
                    complete,
                    notMirrored::contains,
                    this::notStored,
                    () -> unsupported.endRound(
                            listed, complete && unsyncedShares.isStored(), this::notStored, storeRefused));
        }

        /** Only a complete read shows that an offset is still gone. A drain does not wait for the expiry unless it needs the room. */
        private void expire() {
            if (!complete || (stable && !refused.anyInRound())) {
                ended.accept(this);
                return;
            }
            Map<PartitionName, Position> logs = new HashMap<>(logsAtStart);
            logs.keySet()
                    .removeIf(at -> unconfirmed.contains(at.topic())
                            || source.faults().isDenied(AclOperation.DESCRIBE, at.topic()));
            Set<String> unsettled = new HashSet<>(appeared);
            unsettled.addAll(denied);
            expiry.checkIfDue(
                    new OffsetExpiry.Listing(topics, logs, unsettled, refused.anyInRound()), () -> ended.accept(this));
        }

        private void exact(Item item) {
            if (only != null) {
                inexact.get(item.key().group()).remove(item.at());
            }
        }

        /** The end offsets are read after the groups' offsets, so lag cannot explain a higher one. */
        private void findOutOfRange(Runnable then) {
            Map<Item, SourceKey> keys = new HashMap<>();
            clamped.forEach(item -> mirror.cluster()
                    .topic(item.at().topic())
                    .ifPresent(topic ->
                            keys.put(item, SourceKey.of(topic, item.at().partition()))));
            if (keys.isEmpty()) {
                then.run();
                return;
            }
            EndOffsets.read(source, keys.values().stream().distinct().toList(), ends -> {
                keys.forEach((item, key) -> {
                    EndOffsets.End end = ends.get(key);
                    if (end != null && end.error() == null && item.source().offset() > end.offset()) {
                        outOfRange.add(item.key());
                    }
                });
                then.run();
            });
        }

        /** An admission covers all forwarded topics, because members with other subscriptions may follow. It does not wait for their stale offsets. */
        private Optional<String> obstacle(String group, Set<String> subscribed) {
            Optional<String> stalled = notMirrored.stream()
                    .filter(at -> subscribed.contains(at.topic()) && isForwarded(at.topic()))
                    .findFirst()
                    .map(at -> at.topic() + "-" + at.partition() + " is not mirroring");
            if (!inexact.containsKey(group)) {
                return stalled.or(
                        () -> Optional.of("its offsets were not read: " + String.join("; ", problems.of(subscribed))));
            }
            return stalled.or(() -> inexact.get(group).stream()
                    .filter(at -> subscribed.contains(at.topic())
                            || (isForwarded(at.topic()) && !outOfRange.contains(key(group, at))))
                    .findFirst()
                    .map(at -> problems.of(List.of(at.topic())).stream()
                            .findFirst()
                            .orElse("its offset for " + at.topic() + "-" + at.partition()
                                    + " is beyond the mirrored records")));
        }

        private void report(Done done) {
            if (mirrored.isEmpty()) {
                lastProblems = problems;
                source.faults().deniedGroups(Set.of());
                done.with(Outcome.of(null, List.of()));
                return;
            }
            if (!complete) {
                source.faults().deniedGroups().stream()
                        .filter(selected::matches)
                        .forEach(denied::add);
            }
            source.faults().deniedGroups(denied);
            for (String topic : topics.keySet()) {
                succeeded.put(topic, !problems.hasFailed(topic));
                if (!problems.hasAny(topic)) {
                    syncedAtMs.merge(topic, startedAtMs, Math::max);
                    completeAtMs.put(topic, startedAtMs);
                    sourceCommits.onSynced(topic, startedAtMs);
                }
            }
            lastProblems = problems;
            mirror.meters().groups(groupCount, skipped.size());
            done.with(Outcome.of(problems.error(), List.of(StatusCode.GROUPS_SYNCED.of(groupCount, offsetCount))));
        }
    }
}
