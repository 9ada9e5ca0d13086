package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.cut.coordinator.core.Copying;
import io.kagami.mirror.cut.coordinator.core.CutTracker;
import io.kagami.mirror.cut.coordinator.core.TrackedTopics;
import io.kagami.mirror.cut.core.TopicStanding;
import io.kagami.mirror.cut.core.TopicStanding.Place;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.source.TopicListing;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/**
 * Keeps a tracker's topics equal to the mirror's, by this cluster's metadata and the source's. Nothing changes while the source does not respond, so an
 * outage never takes a topic out of the cut. Used on the mirror's loop only.
 */
final class CutMembers {
    /** Barriers wait this long for a paused topic, which may have the output of a group without transactions. */
    private static final long PAUSE_MS = 10_000;
    /** A topic may seem gone only because a broker's metadata was outdated. */
    private static final long GONE_MS = 30_000;

    private static final long LISTING_MS = 600_000;
    /** Commits wait this long for a topic that the mirror selects, but may be unable to start. */
    private static final long ABSENT_MS = 30_000;

    private static final int MISSED_MAX = 100;
    /** A missed topic is named for this long, and then for as long as it may still be mirrored. */
    private static final long MISSED_MS = 600_000;

    private static final class Member {
        private LocalTopic local;
        private Copying copying = Copying.ACTIVE;
        /** {@link Long#MAX_VALUE} unless it is paused. */
        private long pauseEndsAtMs = Long.MAX_VALUE;

        Member(LocalTopic local) {
            this.local = local;
        }
    }

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final CutScope.Topic offsets;
    private final CutScope.Topic states;
    private final CutTracker tracker;
    private final TrackedTopics tracked;
    private final Map<String, Member> members = new TreeMap<>();
    private final UndiscoveredTopics undiscovered;
    /** Oldest first, with the time at which each expires. */
    private final Map<String, Long> missed = new LinkedHashMap<>();

    private final Set<String> added = new TreeSet<>();
    /** The expected topics that the last metadata has lacked. */
    private Set<String> unknown = Set.of();
    /** The expected partitions of members that the last metadata has lacked. */
    private Set<PartitionName> unknownPartitions = Set.of();

    private final Map<String, Long> absentSinceMs = new HashMap<>();

    private NewTopics newTopics = NewTopics.NONE;
    private List<LocalTopic> locals;
    private Map<MirrorKey, List<String>> filters;
    private CutScope scope;
    private long listAtMs;
    private long refreshAtMs;
    private boolean comparing;
    private boolean hasLateTopics;

    private CutMembers(
            MirrorContext mirror,
            SourceCluster source,
            StoredCut stored,
            List<LocalTopic> topics,
            ClusterMetadata metadata) {
        this.mirror = mirror;
        this.source = source;
        this.undiscovered = new UndiscoveredTopics(mirror, source);
        this.offsets = CutScope.Topic.internal(metadata, InternalRecords.OFFSETS_TOPIC);
        this.states = CutScope.Topic.internal(metadata, InternalRecords.TRANSACTIONS_TOPIC);
        Map<Boolean, List<LocalTopic>> late = topics.stream()
                .collect(Collectors.partitioningBy(topic -> isGone(topic, metadata)
                        || (topic.role().isPaused() && hasGrown(topic))
                        || wasLeftBehind(topic, stored)));
        this.tracker = new CutTracker(
                Stream.concat(late.get(false).stream().map(CutScope.Topic::of), Stream.of(offsets))
                        .flatMap(topic -> topic.all().stream())
                        .toList(),
                this::isExpected,
                mirror.config().syncs().groups()::matches);
        this.tracked = tracker.topics();
        late.get(true).forEach(topic -> tracked.addOutside(topic.name(), topic.partitions()));
        for (LocalTopic topic : topics) {
            members.put(topic.name(), new Member(topic));
            if (stored.isTransactional(topic.name())) {
                tracked.onTransactional(topic.name());
            }
        }
        stored.missedTopics().forEach(this::onMissed);
        stored.topics().keySet().stream()
                .filter(name -> stored.isTransactional(name) && hasFailedOver(name))
                .forEach(this::onMissed);
        apply(topics, metadata);
    }

    /** Creates a tracker for the mirrored topics. It fails with a {@link Halt} if no cut can be kept. */
    static CompletableFuture<CutMembers> read(MirrorContext mirror, SourceCluster source, StoredCut stored) {
        List<LocalTopic> topics = CutScope.mirrored(mirror);
        return source.metadata(names(topics, Set.of()))
                .thenApply(metadata -> new CutMembers(mirror, source, stored, topics, metadata));
    }

    /** The first cut of a tracker does not wait for a topic for which its predecessor did not. */
    private static boolean wasLeftBehind(LocalTopic topic, StoredCut stored) {
        TopicStanding standing = stored.standing(topic);
        return stored.header().isPresent()
                && !stored.isNew(topic)
                && (standing.place() == Place.OUTSIDE
                        || (standing.place() == Place.BEHIND && !standing.transactional()));
    }

    private static Set<String> names(List<LocalTopic> topics, Set<String> others) {
        Set<String> names = new TreeSet<>(others);
        topics.forEach(topic -> names.add(topic.name()));
        names.addAll(List.of(InternalRecords.OFFSETS_TOPIC, InternalRecords.TRANSACTIONS_TOPIC));
        return names;
    }

    private static boolean lacks(ClusterMetadata metadata, String name) {
        ClusterMetadata.Topic found = metadata.topics().get(name);
        return found == null || found.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code();
    }

    private boolean isGone(LocalTopic topic, ClusterMetadata metadata) {
        return lacks(metadata, topic.name()) || isRecreated(topic);
    }

    private boolean isRecreated(LocalTopic topic) {
        return !source.same(SourceKey.of(topic, 0));
    }

    private boolean hasGrown(LocalTopic topic) {
        return source.partitions(topic.name()) > topic.partitions();
    }

    /** A name stays expected while it counts as new, even if the filters have just changed. */
    private boolean isExpected(String topic) {
        boolean filtersChanged = !mirror.config().filters().equals(filters);
        return !missed.containsKey(topic) && (mirror.covers(topic) || (filtersChanged && newTopics.contains(topic)));
    }

    CutTracker tracker() {
        return tracker;
    }

    CutScope.Topic offsets() {
        return offsets;
    }

    CutScope.Topic states() {
        return states;
    }

    CutScope scope() {
        return scope;
    }

    Copying copying(String topic) {
        return members.get(topic).copying;
    }

    boolean contains(String topic) {
        return members.containsKey(topic);
    }

    boolean isGone(String topic) {
        return members.containsKey(topic) && copying(topic) == Copying.GONE;
    }

    /** Whether an older topic has been started or restored since the tracker was created. */
    boolean hasLateTopics() {
        return hasLateTopics;
    }

    /** Commits wait only for those partitions of a topic that the source adds after it has entered. */
    boolean canEnter(String topic) {
        Member member = members.get(topic);
        return member != null && tracked.canEnter(topic) && !member.local.role().isPaused() && !hasGrown(member.local);
    }

    /** The new topics that have joined since the last call. */
    List<String> takeAdded() {
        List<String> taken = List.copyOf(added);
        added.clear();
        return taken;
    }

    /** Must be called once the start of the tail is fixed, and before it is read. What the source lacks now has all its commits in the tail. */
    CompletableFuture<?> onTailFound() {
        return source.metadata(names(locals, Set.of())).thenCompose(metadata -> {
            for (LocalTopic topic : locals) {
                if (!tracked.isOutside(topic.name()) && hasGrown(topic)) {
                    throw new Halt(
                            StatusCode.CUT_WAITS_FOR_TOPICS.of("partitions", topic.name() + "-" + topic.partitions()));
                }
            }
            return listTopics().thenRun(() -> apply(locals, metadata));
        });
    }

    /** Compares the mirror's topics with those of the last refresh. */
    void onRound(List<LocalTopic> topics) {
        if (!topics.equals(locals)
                || !mirror.config().filters().equals(filters)
                || members.values().stream()
                        .anyMatch(member -> member.copying != Copying.GONE && isRecreated(member.local))) {
            suspect();
        }
    }

    /** A leader may have moved, or a topic may have changed. */
    void suspect() {
        refreshAtMs = Long.MIN_VALUE;
    }

    /** Reads the source's metadata if that is due. It must not overlap with a read of the source's logs, or with a scan. */
    CompletableFuture<?> refresh() {
        if (mirror.executor().elapsedMs() < refreshAtMs) {
            return CompletableFuture.completedFuture(null);
        }
        List<LocalTopic> topics = CutScope.mirrored(mirror);
        Set<String> others = absentTopics();
        others.addAll(missed.keySet());
        return source.metadata(names(topics, others)).thenCompose(metadata -> {
            if (!CutScope.Topic.internal(metadata, offsets.name()).equals(offsets)
                    || !CutScope.Topic.internal(metadata, states.name()).equals(states)) {
                throw new Halt(StatusCode.CUT_FAILED.of(
                        "reason", "the internal topics have changed, so the proof begins again"));
            }
            return listTopics().thenRun(() -> {
                expireMissed(metadata);
                apply(topics, metadata);
            });
        });
    }

    /** Names the topics in which the source has partitions that the tracker lacks. It may overlap with anything. */
    CompletableFuture<Void> compare() {
        return undiscovered.read().thenRun(() -> {
            members.forEach((name, member) -> tracked.onCompared(name, isRecreated(member.local)));
            updateScope();
        });
    }

    /** Only plain commits wait for the result. After a failure, which {@link SourceCluster} reports, the next call tries again. */
    void compareIfDue() {
        if (!comparing && undiscovered.isDue(tracker.needsComparison())) {
            comparing = true;
            tracker.onComparing();
            mirror.whenDone(
                    compare(),
                    done -> {
                        comparing = false;
                        tracker.onCompared();
                    },
                    failure -> comparing = false);
        }
    }

    /** A transaction has written to the topic, or has consumed it. If that has failed over without the others, it lacks its part. */
    void onTransaction(String topic) {
        if (!members.containsKey(topic) && hasFailedOver(topic)) {
            boolean named = missed.containsKey(topic);
            onMissed(topic);
            if (!named) {
                suspect();
                updateScope();
            }
        }
    }

    private boolean hasFailedOver(String name) {
        return mirror.cluster()
                .topic(name)
                .filter(topic -> mirror.name().equals(topic.mirror())
                        && !topic.role().isMirrored()
                        && topic.role().lastStop().isConsistent())
                .isPresent();
    }

    private void onMissed(String topic) {
        missed.put(topic, mirror.executor().elapsedMs() + MISSED_MS);
    }

    /** An expired name counts as new only after the next listing has lacked it. */
    private void expireMissed(ClusterMetadata metadata) {
        for (String topic : List.copyOf(missed.keySet())) {
            if (mirror.executor().elapsedMs() < missed.get(topic)) {
                continue;
            }
            if (lacks(metadata, topic) || !mirror.covers(topic)) {
                missed.remove(topic);
            } else {
                onMissed(topic);
            }
        }
    }

    private Set<String> absentTopics() {
        return tracker.absentPartitions().stream()
                .map(PartitionName::topic)
                .filter(topic -> !members.containsKey(topic))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Finds out which names are new under the present filters. Without a usable listing, none is. */
    private CompletableFuture<?> listTopics() {
        Map<MirrorKey, List<String>> current = mirror.config().filters();
        if (current.equals(filters) && mirror.executor().elapsedMs() < listAtMs) {
            return CompletableFuture.completedFuture(null);
        }
        // No name may count as new unless commits wait for it, so what a start has left out wins here.
        List<String> include = Stream.concat(
                        current.getOrDefault(MirrorKey.TOPICS_INCLUDE, List.of()).stream(),
                        mirror.config().started().patterns().stream())
                .toList();
        List<String> exclude = Stream.concat(
                        current.getOrDefault(MirrorKey.TOPICS_EXCLUDE, List.of(TopicSelector.EXCLUDE_DEFAULT)).stream(),
                        mirror.config().started().leftOut().stream())
                .toList();
        return TopicListing.read(mirror, source, List.of()).thenAccept(listing -> {
            Stream<String> older = listing.metadata().topics().keySet().stream()
                    .filter(name -> !lacks(listing.metadata(), name)
                            && !members.containsKey(name)
                            && !newTopics.contains(name));
            newTopics = listing.extent() == TopicListing.Extent.INCOMPLETE
                    ? NewTopics.NONE
                    : new NewTopics(
                            include,
                            exclude,
                            Stream.concat(older, missed.keySet().stream()).toList());
            filters = current;
            listAtMs = mirror.executor().elapsedMs() + LISTING_MS;
        });
    }

    private void apply(List<LocalTopic> topics, ClusterMetadata metadata) {
        Map<String, LocalTopic> byName = topics.stream().collect(Collectors.toMap(LocalTopic::name, topic -> topic));
        remove(members.values().stream()
                .map(member -> member.local)
                .filter(before -> !isSame(before, byName.get(before.name())))
                .map(LocalTopic::name)
                .toList());
        refreshAtMs = Long.MAX_VALUE;
        for (LocalTopic topic : topics) {
            Member member = members.computeIfAbsent(topic.name(), name -> join(topic));
            member.local = topic;
            member.copying = review(member, metadata);
            tracked.grow(topic.name(), topic.partitions());
            tracked.onCopying(topic.name(), member.copying);
            if (missed.remove(topic.name()) != null) {
                tracked.onTransactional(topic.name());
            }
        }
        abandonAbsentTopics(metadata);
        abandonAbsentPartitions();
        locals = topics;
        refreshAtMs = missed.values().stream().reduce(refreshAtMs, Math::min);
        updateScope();
    }

    private void updateScope() {
        scope = new CutScope(
                locals.stream().map(CutScope.Topic::of).toList(),
                newTopics,
                List.copyOf(missed.keySet()),
                undiscovered.retainMissing(locals));
    }

    /** Forwarded writes have been acknowledged by this cluster, so they must lie below the topic's floor. */
    private static boolean isSame(LocalTopic before, LocalTopic now) {
        return now != null
                && now.topicId().equals(before.topicId())
                && now.forwardingIndex() == before.forwardingIndex()
                && now.partitions() >= before.partitions();
    }

    private Member join(LocalTopic topic) {
        if (newTopics.contains(topic)) {
            tracked.addNew(topic.name(), topic.partitions());
            added.add(topic.name());
        } else {
            tracked.addOutside(topic.name(), topic.partitions());
            hasLateTopics = true;
        }
        return new Member(topic);
    }

    private void remove(List<String> topics) {
        topics.forEach(members::remove);
        topics.forEach(tracked::remove);
        newTopics = newTopics.without(topics);
    }

    /** An excluded topic stays paused when the filter changes again, and so counts as excluded until it is resumed. */
    private Copying review(Member member, ClusterMetadata metadata) {
        long nowMs = mirror.executor().elapsedMs();
        boolean paused = member.local.role().isPaused();
        member.pauseEndsAtMs = paused ? Math.min(member.pauseEndsAtMs, nowMs + PAUSE_MS) : Long.MAX_VALUE;
        if (isGone(member.local, metadata)) {
            refreshAtMs = Math.min(refreshAtMs, nowMs + GONE_MS);
            return Copying.GONE;
        } else if (paused
                && (member.copying == Copying.EXCLUDED
                        || mirror.config().exclude().excludedBy(member.local.name()) != null)) {
            return Copying.EXCLUDED;
        } else if (nowMs >= member.pauseEndsAtMs) {
            return Copying.PAUSED;
        }
        refreshAtMs = Math.min(refreshAtMs, member.pauseEndsAtMs);
        return Copying.ACTIVE;
    }

    /** A commit that lists a partition which two refreshes in a row have lacked is that of an earlier topic with the same name. */
    private void abandonAbsentPartitions() {
        Set<PartitionName> before = unknownPartitions;
        unknownPartitions = tracker.absentPartitions().stream()
                .filter(at -> members.containsKey(at.topic()) && source.partitions(at.topic()) <= at.partition())
                .collect(Collectors.toSet());
        unknownPartitions.stream()
                .filter(before::contains)
                .map(PartitionName::topic)
                .distinct()
                .forEach(tracked::takeOut);
    }

    /** Ends the wait for the topics that have been excluded, that two refreshes in a row have lacked, or that are still not mirrored. */
    private void abandonAbsentTopics(ClusterMetadata metadata) {
        Set<String> absent = absentTopics();
        long nowMs = mirror.executor().elapsedMs();
        absentSinceMs.keySet().retainAll(absent);
        absent.forEach(topic -> absentSinceMs.putIfAbsent(topic, nowMs));
        List<String> abandoned = absent.stream()
                .filter(topic -> !isExpected(topic)
                        || (unknown.contains(topic) && lacks(metadata, topic))
                        || nowMs - absentSinceMs.get(topic) >= ABSENT_MS)
                .toList();
        unknown = absent.stream().filter(topic -> lacks(metadata, topic)).collect(Collectors.toSet());
        remove(abandoned);
        abandoned.forEach(this::onMissed);
        while (missed.size() > MISSED_MAX) {
            missed.remove(missed.keySet().iterator().next());
        }
    }
}
