package io.kagami.mirror.sync.covered;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.status.FinalLog;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.core.Progress;
import io.kagami.mirror.sync.core.Shortfall;
import io.kagami.mirror.sync.core.StopChoice;
import io.kagami.mirror.sync.core.SyncRound;
import io.kagami.mirror.sync.core.TopicProgress;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import io.kagami.mirror.sync.offsets.WriteBackMarks;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * Chooses the round to which an unplanned failover sets the synced groups back, and reports where they may skip work nevertheless. It does not need the
 * source. Used on the mirror's loop only.
 */
public final class CoveredOffsets {
    /** A failover waits this long for its choice to be stored. */
    private static final long STORE_MS = 5_000;

    private static final int LEFT_OUT_CHARACTERS_MAX = 4_000;
    private static final StatusSnapshot NO_STATUSES = new StatusSnapshot(Map.of(), List.of());

    /**
     * What a failover would do now.
     *
     * @param agesMs by topic, of the offsets that its groups would get; without the topics whose groups keep their latest ones
     */
    public record Preview(Map<String, Long> agesMs, List<Notice> warnings) {
        public static final Preview NONE = new Preview(Map.of(), List.of());
    }

    /** Offsets of this age, which the groups must not pass even if later ones are covered. */
    public record Limit(long ageMs, Collection<GroupOffsets> offsets) {
        public static final Limit NONE = new Limit(0, List.of());
    }

    private final MirrorContext mirror;
    private final SyncedGroups synced;
    private final CoveredStore store;
    private final Coverage coverage;
    private final LongSupplier clock;

    public CoveredOffsets(
            MirrorContext mirror, SyncedGroups synced, CoveredStore store, Coverage coverage, LongSupplier clock) {
        this.mirror = mirror;
        this.synced = synced;
        this.store = store;
        this.coverage = coverage;
        this.clock = clock;
    }

    /** @param discovery looks for new topics and partitions on the source */
    public void discoverWith(Runnable discovery) {
        coverage.discoverWith(discovery);
    }

    /** Whether the topic was stopped by a failover that is neither a drain nor a consistent one. */
    static boolean isUnplanned(LocalTopic topic) {
        return topic.role().isStopped()
                && !topic.role().wasDrained()
                && !topic.role().lastStop().isConsistent();
    }

    /**
     * Must complete before the stop is recorded. It never fails.
     *
     * @param syncAgeMs of a topic's latest offsets, or -1
     */
    public CompletableFuture<Void> choose(
            List<LocalTopic> topics, boolean latest, Limit limit, ToLongFunction<String> syncAgeMs) {
        if (topics.isEmpty() || store.rounds().isEmpty()) {
            // No new choice replaces that of an earlier failover.
            Set<Uuid> outdated = topics.stream()
                    .filter(topic -> topic.role().isMirrored()
                            && store.choice(topic.topicId()).isPresent())
                    .map(LocalTopic::topicId)
                    .collect(Collectors.toSet());
            store.retainChoices((id, choice) -> !outdated.contains(id));
            return outdated.isEmpty() ? CompletableFuture.completedFuture(null) : flush();
        }
        return coverage.statuses().thenCompose(statuses -> {
            List<LocalTopic> mirrored = topics.stream()
                    .flatMap(topic -> mirror.cluster().topic(topic.name()).stream())
                    .filter(topic -> topic.role().isMirroredBy(mirror.name()))
                    .toList();
            // The stop deletes the marks that tell these offsets from the source's own.
            mirrored.stream()
                    .filter(LocalTopic::isForwarded)
                    .forEach(topic -> synced.forEach(topic.topicId(), (key, last) -> {
                        if (isWrittenBack(key, last)) {
                            store.fix(key, GroupPosition.consumer(last.sourceOffset(), -1, ""));
                        }
                    }));
            Map<Uuid, StopChoice> choices = choices(mirrored, statuses, latest, syncAgeMs);
            applyLimit(choices, limit).forEach(store::fix);
            choices.forEach(store::put);
            return flush();
        });
    }

    /** Returns the limit's offsets that are below the chosen ones, and changes the choices of their topics to go back to them. */
    private Map<SyncedOffsets.Key, GroupPosition> applyLimit(Map<Uuid, StopChoice> choices, Limit limit) {
        Map<SyncedOffsets.Key, GroupPosition> lower = SyncedOffsets.Key.newMap(GroupPosition.PACKED);
        for (GroupOffsets group : limit.offsets()) {
            Uuid id = mirror.cluster()
                    .topic(group.topic())
                    .map(LocalTopic::topicId)
                    .orElse(Uuid.ZERO_UUID);
            StopChoice choice = choices.get(id);
            if (choice == null || choice.latest()) {
                continue;
            }
            group.offsets().forEach((partition, position) -> {
                SyncedOffsets.Key key = new SyncedOffsets.Key(group.group(), id, partition);
                if (store.history(key)
                        .filter(history -> position.offset()
                                < history.nearest(choice.round()).offset())
                        .isPresent()) {
                    lower.put(key, position);
                    choices.put(id, choice.backTo(clock.getAsLong() - limit.ageMs()));
                }
            });
        }
        return lower;
    }

    /** Whether the source's offset is the progress of a group that has moved to this cluster. */
    private boolean isWrittenBack(SyncedOffsets.Key key, SyncedOffset last) {
        return new WriteBackMarks(mirror, synced)
                .get(key)
                .filter(mark -> mark.matches(last.sourceOffset()))
                .isPresent();
    }

    private CompletableFuture<Void> flush() {
        return store.flush().acceptEither(mirror.flow().delay(STORE_MS), done -> {});
    }

    /** Empty if there is no round. */
    private Map<Uuid, StopChoice> choices(
            List<LocalTopic> topics, StatusSnapshot statuses, boolean latest, ToLongFunction<String> syncAgeMs) {
        if (store.rounds().isEmpty()) {
            return new HashMap<>();
        }
        Chooser chooser = new Chooser(coverage.progress(statuses), latest);
        Map<Uuid, StopChoice> choices = new HashMap<>();
        topics.forEach(
                topic -> choices.put(topic.topicId(), chooser.choose(topic, syncAgeMs.applyAsLong(topic.name()))));
        return choices;
    }

    /** Has the round that all topics of one failover share. Requires that there is a round. */
    private final class Chooser {
        private final Map<Uuid, List<Progress>> byTopic;
        private final boolean latest;
        private final SyncRound round;
        private final String leftOut;

        Chooser(List<TopicProgress> progress, boolean latest) {
            SyncRound covered = store.rounds().observe(progress);
            this.byTopic = progress.stream().collect(Collectors.toMap(TopicProgress::id, TopicProgress::partitions));
            this.latest = latest;
            this.round = latest ? store.rounds().newest() : covered;
            this.leftOut = Texts.named(
                    round.shortfalls(progress).entrySet().stream()
                            .map(each -> name(each.getKey(), each.getValue()))
                            .toList(),
                    name -> name);
        }

        /** @param ageMs of the topic's latest offsets, or -1 */
        StopChoice choose(LocalTopic topic, long ageMs) {
            Uuid id = topic.topicId();
            boolean goesBack = !latest
                    && !groups(
                                    topic,
                                    (key, last) -> store.history(key)
                                            .filter(history ->
                                                    history.nearest(round.id()).offset() < last.sourceOffset())
                                            .isPresent())
                            .isEmpty();
            List<Progress> partitions = byTopic.getOrDefault(id, List.of());
            return new StopChoice(
                    topic.desiredIndex(),
                    round.id(),
                    latest,
                    goesBack,
                    goesBack ? offsetsAtMs(topic, round) : ageMs < 0 ? -1 : clock.getAsLong() - ageMs,
                    leftOut.isEmpty()
                                    || groups(topic, (key, last) -> last.state() != SyncedOffset.State.GONE)
                                            .isEmpty()
                            ? ""
                            : leftOut,
                    IntStream.range(0, partitions.size())
                            .mapToObj(i -> round.stableOffset(id, i, partitions.get(i)))
                            .toList());
        }
    }

    /** Without a complete sync of the topic, the time is known only if all its offsets were read after the round. */
    private long offsetsAtMs(LocalTopic topic, SyncRound round) {
        return Optional.ofNullable(round.syncedAtMs().get(topic.topicId()))
                .orElseGet(() -> store.hasOffsets(topic.topicId(), round.id()) ? -1 : round.readAtMs());
    }

    private static String name(PartitionName at, Shortfall shortfall) {
        return at.topic() + "-" + at.partition() + " (" + shortfall.text() + ")";
    }

    /** The selected groups of which an offset for the topic matches, and was committed on the source. */
    private Set<String> groups(LocalTopic topic, BiPredicate<SyncedOffsets.Key, SyncedOffset> test) {
        Set<String> groups = new TreeSet<>();
        synced.forEach(topic.topicId(), (key, last) -> {
            if (test.test(key, last) && !(topic.isForwarded() && isWrittenBack(key, last))) {
                groups.add(key.group());
            }
        });
        groups.removeIf(group -> !mirror.config().syncs().groups().matches(group));
        return groups;
    }

    /** @param known the statuses that the caller has just read, of any topics */
    public CompletableFuture<Preview> preview(
            List<LocalTopic> topics, StatusSnapshot known, boolean latest, Limit limit) {
        CompletableFuture<StatusSnapshot> read =
                store.rounds().isEmpty() ? CompletableFuture.completedFuture(NO_STATUSES) : coverage.statuses(known);
        return read.thenCompose(statuses -> previewChoices(topics, statuses, latest)
                .thenCompose(choices -> {
                    applyLimit(choices, limit);
                    Set<String> uncovered = new TreeSet<>();
                    return mirror.flow()
                            .inSlices(
                                    topics,
                                    topic -> uncovered.addAll(uncoveredGroups(
                                            topic,
                                            Optional.ofNullable(choices.get(topic.topicId())),
                                            statuses,
                                            latest)))
                            .thenApply(searched -> preview(topics, choices, uncovered));
                }));
    }

    /** As {@link #choices}, in slices. */
    private CompletableFuture<Map<Uuid, StopChoice>> previewChoices(
            List<LocalTopic> topics, StatusSnapshot statuses, boolean latest) {
        List<TopicProgress> progress = new ArrayList<>();
        Map<Uuid, StopChoice> choices = new HashMap<>();
        Flow flow = mirror.flow();
        return flow.inSlices(coverage.topics(), topic -> progress.add(coverage.progress(topic, statuses)))
                .thenCompose(observed -> {
                    if (store.rounds().isEmpty()) {
                        return CompletableFuture.completedFuture(null);
                    }
                    Chooser chooser = new Chooser(progress, latest);
                    return flow.inSlices(topics, topic -> choices.put(topic.topicId(), chooser.choose(topic, -1)));
                })
                .thenApply(chosen -> choices);
    }

    private Set<String> uncoveredGroups(
            LocalTopic topic, Optional<StopChoice> choice, StatusSnapshot statuses, boolean latest) {
        Map<Integer, Long> starts = new HashMap<>();
        statuses.of(topic.name())
                .forEach(
                        part -> part.log().ifPresent(log -> starts.put(part.id().partition(), log.startOffset())));
        return groups(
                topic,
                (key, last) -> isUncovered(
                        choice, key, last, latest ? Long.MAX_VALUE : starts.getOrDefault(key.partition(), 0L)));
    }

    private Preview preview(List<LocalTopic> topics, Map<Uuid, StopChoice> choices, Set<String> uncovered) {
        Map<String, Long> agesMs = new HashMap<>();
        topics.forEach(topic -> Optional.ofNullable(choices.get(topic.topicId()))
                .filter(StopChoice::goesBack)
                .ifPresent(back -> agesMs.put(topic.name(), ageMs(back))));
        List<Notice> warnings = new ArrayList<>();
        choices.values().stream().flatMap(CoveredOffsets::leftOut).findAny().ifPresent(warnings::add);
        uncovered(uncovered).forEach(warnings::add);
        if (!agesMs.isEmpty()) {
            warnings.add(
                    StatusCode.OFFSETS_GO_BACK.of("names", Texts.named(new TreeSet<>(agesMs.keySet()), name -> name)));
        }
        return new Preview(agesMs, warnings);
    }

    /** Whether a group that resumes at this offset may skip work, although all partitions have passed the chosen round. */
    private boolean isUncovered(Optional<StopChoice> choice, SyncedOffsets.Key key, SyncedOffset last, long offset) {
        long covered = choice.flatMap(chosen -> store.history(key).flatMap(history -> history.at(chosen.round())))
                .map(GroupPosition::offset)
                .orElse(-1L);
        long resumed = Math.max(offset, store.paddingEnd(key.topicId(), key.partition()));
        return last.state() != SyncedOffset.State.GONE && covered < Math.min(last.sourceOffset(), resumed);
    }

    private static Stream<Notice> leftOut(StopChoice choice) {
        return choice.leftOut().isEmpty()
                ? Stream.empty()
                : Stream.of(StatusCode.PARTITIONS_NOT_COVERED.of("partitions", choice.leftOut()));
    }

    private static Stream<Notice> uncovered(Set<String> groups) {
        return groups.isEmpty()
                ? Stream.empty()
                : Stream.of(StatusCode.GROUPS_NOT_COVERED.of("groups", Texts.named(groups, Printable::of)));
    }

    private long ageMs(StopChoice choice) {
        return ageMs(choice.offsetsAtMs());
    }

    private long ageMs(long atMs) {
        return atMs < 0 ? -1 : Math.max(0, clock.getAsLong() - atMs);
    }

    /** The age of the offsets that the topic's groups have got, or would get as of the last observation; empty if those are the latest ones. */
    public Optional<Long> ageMs(LocalTopic topic) {
        return topic.role().isMirrored()
                ? store.rounds()
                        .earlierChoice()
                        .or(() -> coverage.hasOffsetsWithoutRound()
                                        && !store.rounds().isEmpty()
                                ? Optional.of(store.rounds().newest())
                                : Optional.empty())
                        .filter(round -> store.hasOffsets(topic.topicId()))
                        .map(round -> ageMs(offsetsAtMs(topic, round)))
                : choice(topic).filter(choice -> !choice.latest()).map(this::ageMs);
    }

    private Optional<StopChoice> choice(LocalTopic topic) {
        return store.choice(topic.topicId()).filter(any -> isUnplanned(topic));
    }

    /** A group that resumes below this offset skips the records of a retention gap, as if the log started there. */
    public CompletableFuture<Void> beforePadding(MirrorPartition id, long endOffset) {
        store.putPaddingEnd(id.topicId(), id.partition(), endOffset);
        return store.flushOrFail("the gap");
    }

    /** Makes up for choices that were not stored, and names the partitions that have lost records since theirs. It never fails. */
    public CompletableFuture<Void> beforeWritable(List<FinalLog> logs) {
        List<LocalTopic> topics = logs.stream()
                .map(log -> log.id().topic())
                .distinct()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .filter(topic -> isUnplanned(topic) && topic.role().isStopping())
                .toList();
        if (topics.isEmpty() || store.rounds().isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        for (boolean latest : List.of(false, true)) {
            List<LocalTopic> lacking = topics.stream()
                    .filter(topic -> choice(topic).isEmpty()
                            && latest == topic.role().lastStop().options().contains(Permit.LATEST_OFFSETS))
                    .toList();
            if (!lacking.isEmpty()) {
                choices(lacking, NO_STATUSES, latest, topic -> -1).forEach(store::put);
            }
        }
        List<String> shortened = logs.stream()
                .filter(this::noteShortened)
                .map(log -> name(log.at(), Shortfall.BEHIND))
                .toList();
        if (!shortened.isEmpty()) {
            addLeftOut(Texts.named(shortened, name -> name));
        }
        return flush();
    }

    private boolean noteShortened(FinalLog log) {
        int partition = log.id().partition();
        Optional<StopChoice> choice = mirror.cluster()
                .topic(log.id().topic())
                .flatMap(this::choice)
                .filter(chosen -> chosen.stableOffset(partition) > log.mirroredEnd());
        choice.ifPresent(chosen -> {
            List<Long> offsets = new ArrayList<>(chosen.stableOffsets());
            offsets.set(partition, log.mirroredEnd());
            store.put(log.id().topicId(), chosen.with(chosen.leftOut(), offsets));
        });
        return choice.isPresent();
    }

    private void addLeftOut(String names) {
        for (LocalTopic topic : coverage.topics()) {
            choice(topic)
                    .filter(choice -> store.hasOffsets(topic.topicId())
                            && choice.leftOut().length() < LEFT_OUT_CHARACTERS_MAX)
                    .ifPresent(choice -> store.put(
                            topic.topicId(),
                            choice.with(
                                    choice.leftOut().isEmpty() ? names : names + ", " + choice.leftOut(),
                                    choice.stableOffsets())));
        }
    }

    /** Whether the failover of this stopping topic has found offsets to set back. */
    boolean goesBack(String topic) {
        return mirror.cluster()
                .topic(topic)
                .flatMap(this::choice)
                .filter(StopChoice::goesBack)
                .isPresent();
    }

    /** The offset to which the topic's failover sets a group back, unless that has moved to this cluster. */
    Optional<GroupPosition> target(String topic, SyncedOffsets.Key key) {
        return mirror.cluster()
                .topic(topic)
                .flatMap(this::choice)
                .filter(choice -> !choice.latest())
                .flatMap(choice -> store.history(key).map(history -> history.nearest(choice.round())));
    }

    /** Where the groups of a stopped topic may skip work. The offsets that they really have count, so a failure of an earlier coordinator shows too. */
    public List<Notice> risks(LocalTopic topic, Collection<GroupComparison.Row> offsets) {
        if (!isUnplanned(topic)) {
            return List.of();
        }
        Optional<StopChoice> choice = choice(topic);
        Map<SyncedOffsets.Key, GroupComparison.Row> rows = new HashMap<>();
        offsets.forEach(row -> rows.put(
                new SyncedOffsets.Key(row.group(), topic.topicId(), row.at().partition()), row));
        Set<String> uncovered = groups(topic, (key, last) -> {
            GroupComparison.Row row = rows.get(key);
            return rows.isEmpty()
                    ? isUncovered(choice, key, last, Long.MAX_VALUE)
                    : row != null && !row.moved() && isUncovered(choice, key, last, row.offset());
        });
        return Stream.concat(choice.stream().flatMap(CoveredOffsets::leftOut), uncovered(uncovered))
                .toList();
    }

    /** The choice stays, because later failovers of other topics need its last stable offsets. */
    public void onReceipt(String name) {
        mirror.cluster()
                .topic(name)
                .filter(topic ->
                        topic.role().isStopped() && !topic.role().isStopping() && store.hasOffsets(topic.topicId()))
                .ifPresent(topic -> store.retainOffsets(topic.topicId(), key -> false));
    }

    /** Those of the newest covered round, by group and partition. */
    public Map<String, Map<Integer, GroupPosition>> offsetsOf(Uuid topicId) {
        return store.offsetsWithin(topicId, Map.of());
    }

    /** Drops the offsets of a topic that is about to be mirrored again. A late round or a new coordinator can have undone {@link #onReceipt}. */
    public CompletableFuture<Void> forget(Uuid topicId) {
        coverage.forget(topicId);
        return store.flushOrFail("the covered group offsets");
    }
}
