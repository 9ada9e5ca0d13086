package io.kagami.mirror.copy.start;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.TopicOrigins;
import io.kagami.mirror.core.EpochFence;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.role.MetadataDiff;
import io.kagami.mirror.core.role.MetadataDiff.Finding;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.ClusterMetadata.PartitionInfo;
import io.kagami.protocol.client.UnusableListing;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refreshes the source's metadata periodically, and acts on new, grown, deleted and recreated topics and on mirror loops. A failed round is retried with
 * backoff. Used on the mirror's loop only.
 */
public final class Discovery {
    private static final Logger LOG = LoggerFactory.getLogger(Discovery.class);
    private static final long RETRY_INITIAL_MS = 100;
    private static final long RETRY_MAX_MS = 5000;
    /** Time between the two refreshes that must agree before a topic counts as deleted. */
    private static final long CONFIRM_MS = 5000;
    /** Keeps the refreshes of a large mirror, and the listings of a large source, a small load on both clusters. */
    private static final long SPACING_MS_PER_PARTITION = 3;
    /** After an unusable listing, a mirror that can do without one waits this many refresh intervals. */
    private static final long INTERVALS_AFTER_UNUSABLE = 10;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final TopicStarter starter;
    private final Recreations recreations;

    private final ExcludedTopics exclusion;

    private final UnmirroredTopics unmirrored;
    private final MissingTopics missingTopics;
    /** The source's topics in the last listing. */
    private Set<String> listed = Set.of();
    /** When a mirror of named topics lists the source's again, so that a failover can name what it lacks. On the monotonic clock. */
    private long listAtMs = Long.MIN_VALUE;

    private List<String> mirrorMakerCopies = List.of();
    /** Topics that were absent or had lost partitions in the last refresh, and since when by the monotonic clock. */
    private final Map<String, Long> missing = new HashMap<>();

    private MirrorExecutor.Cancel timer = () -> {};
    private boolean running;
    private boolean again;

    /** An early refresh is scheduled, which further hints must not postpone. */
    private boolean suspecting;

    private int failures;
    private boolean closed;
    private boolean creating;
    private boolean nothingVisible;
    /** Why the last round saw only named topics although it needed all, or null. */
    private String listingFailure;

    public Discovery(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            TopicStarter starter,
            Recreations recreations) {
        this.recreations = recreations;
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.starter = starter;
        this.exclusion = new ExcludedTopics(mirror);
        this.unmirrored = new UnmirroredTopics(mirror.name());
        this.missingTopics = new MissingTopics(mirror);
    }

    public MissingTopics missingTopics() {
        return missingTopics;
    }

    /** All topics of the source's last listing. Empty before the first. */
    public Set<String> listed() {
        return listed;
    }

    /** Starts a round now, or soon after the running one. */
    public void run() {
        suspecting = false;
        if (closed) {
            return;
        }
        if (source.isWrongCluster()) {
            schedule(RETRY_MAX_MS); // Another node's recover command can end this.
            return;
        }
        if (running) {
            again = true;
            return;
        }
        running = true;
        timer.cancel();
        mirror.whenDone(readTopics(), this::round, failure -> {
            running = false;
            failures++;
            mirror.meters().fetchError("METADATA");
            schedule(RetryPolicy.backoffMs(
                    failures, RETRY_INITIAL_MS, RETRY_MAX_MS, mirror.executor().jitter()));
        });
    }

    private CompletableFuture<ClusterMetadata> readTopics() {
        List<String> expected = names();
        expected.addAll(mirror.config().includedNames());
        boolean lists = needsListing()
                || (mirror.policy().copy().watchesOtherTopics()
                        && mirror.executor().elapsedMs() >= listAtMs);
        return Stages.branch(
                lists ? source.allTopics(expected) : source.metadata(expected),
                metadata -> {
                    listingFailure = null;
                    if (lists) {
                        onListing(metadata);
                    }
                    return completedFuture(metadata);
                },
                failure -> {
                    if (!lists || !(failure instanceof UnusableListing)) {
                        return failedFuture(failure);
                    }
                    listingFailure = failure.getMessage();
                    listAtMs = mirror.executor().elapsedMs()
                            + INTERVALS_AFTER_UNUSABLE * mirror.options().refreshIntervalMs();
                    return source.metadata(expected);
                });
    }

    private boolean needsListing() {
        return mirror.config().includesPatterns() || !missing.isEmpty();
    }

    private void onListing(ClusterMetadata all) {
        listed = SourceCluster.userTopics(all);
        listAtMs = mirror.executor().elapsedMs() + Math.max(mirror.options().freshIntervalMs(0), spacingMs(all));
    }

    private static long spacingMs(ClusterMetadata metadata) {
        return SPACING_MS_PER_PARTITION
                * metadata.topics().values().stream()
                        .mapToLong(topic -> topic.partitions().size())
                        .sum();
    }

    private TopicOrigins origins() {
        return new TopicOrigins(mirror.cluster(), source.pinned());
    }

    /** Applies changed filters and intervals. Excluded topics are paused even if the source is down. */
    public void configured() {
        exclusion.pause();
        run();
    }

    /** Schedules an early refresh, because a source broker does not know the topic. */
    public void suspect(String topic) {
        if (!missing.containsKey(topic) && !suspecting) {
            schedule(leaders.pollMs(RETRY_INITIAL_MS));
            suspecting = true;
        }
    }

    private void schedule(long delayMs) {
        suspecting = false;
        timer.cancel();
        timer = mirror.executor().after(delayMs, this::run);
    }

    private List<String> names() {
        List<String> names = new ArrayList<>();
        for (LocalTopic topic : mirror.cluster().topicsOf(mirror.name())) {
            if (topic.role().isMirrored()) {
                names.add(topic.name());
            }
        }
        return names;
    }

    private void round(ClusterMetadata metadata) {
        running = false;
        if (closed) {
            return;
        }
        failures = 0;
        mirror.meters().refreshed(mirror.executor().elapsedMs());
        // A broker that has just started may not know any topic yet.
        boolean informed = !metadata.nodes().isEmpty() && metadata.controllerId() >= 0;
        Map<String, MetadataDiff.Source> onSource = new HashMap<>();
        Set<String> unreadable = new HashSet<>();
        for (ClusterMetadata.Topic topic : metadata.topics().values()) {
            if (topic.internal()
                    && mirror.cluster()
                            .topic(topic.name())
                            .filter(local -> mirror.name().equals(local.mirror()))
                            .isEmpty()) {
                continue;
            }
            Errors error = Errors.forCode(topic.errorCode());
            if (error == Errors.NONE) {
                onSource.put(
                        topic.name(),
                        new MetadataDiff.Source(
                                topic.name(),
                                topic.topicId(),
                                topic.partitions().size()));
            } else if (error != Errors.UNKNOWN_TOPIC_OR_PARTITION && error != Errors.UNKNOWN_TOPIC_ID) {
                unreadable.add(topic.name());
            }
        }
        List<MetadataDiff.Local> locals = new ArrayList<>();
        Set<String> taken = new HashSet<>();
        for (LocalTopic topic : mirror.cluster().topicsOf(mirror.name())) {
            locals.add(new MetadataDiff.Local(topic.name(), topic.sourceTopicId(), topic.partitions(), topic.role()));
            taken.add(topic.name());
        }
        for (String name : onSource.keySet()) {
            if (mirror.cluster().topic(name).isPresent()) {
                taken.add(name);
            }
        }
        TopicSelector include = mirror.discovery();
        nothingVisible = include != null
                && listingFailure == null
                && mirror.config().isSecured()
                && locals.isEmpty()
                && unreadable.isEmpty()
                && onSource.keySet().stream().noneMatch(include::includes);
        List<Finding> findings = MetadataDiff.compare(
                locals, taken, onSource, unreadable, include, mirror.config().exclude());
        long next = mirror.options()
                .freshIntervalMs(
                        needsListing()
                                ? spacingMs(metadata)
                                : SPACING_MS_PER_PARTITION
                                        * locals.stream()
                                                .mapToLong(MetadataDiff.Local::partitions)
                                                .sum());
        recreations.onRefreshed(
                findings.stream()
                        .filter(each -> each instanceof Finding.Missing || each instanceof Finding.Recreated)
                        .count(),
                locals.size());
        // A new mirror that sees no topic usually waits for its ACLs.
        if (act(findings, metadata, informed) || nothingVisible || (locals.isEmpty() && !unreadable.isEmpty())) {
            next = Math.min(next, CONFIRM_MS);
        }
        mirror.whenDone(source.mirrors().paths(), reported -> {
            if (reported.ok() && !closed) {
                checkLoops();
                storePairing();
            }
        });
        leaders.local().sourceRefreshed();

        LeftOutRanges.store(mirror, leaders);
        if (again) {
            again = false;
            next = Math.min(next, leaders.pollMs(0));
        }
        schedule(next);
    }

    private void storePairing() {
        boolean paired = source.mirrors().isPaired();
        if (paired != mirror.cluster().isPaired(mirror.name())
                && mirror.cluster().supports(Feature.FORMAT_11)) {
            mirror.onLoop(
                    mirror.cluster().setPaired(mirror.name(), paired),
                    stored -> {},
                    failure -> LOG.atInfo()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("reason", Texts.reason(failure))
                            .log(
                                    "Cannot store whether the source copies this cluster; retrying at the next metadata refresh"));
        }
    }

    /** Returns whether a missing topic needs an early refresh to confirm it. */
    private boolean act(List<Finding> findings, ClusterMetadata metadata, boolean informed) {
        List<String> fresh = new ArrayList<>();
        Set<String> due = new HashSet<>();
        SortedSet<String> blocked = new TreeSet<>();
        Map<String, Long> stillMissing = new HashMap<>();
        Map<String, Uuid> identified = new TreeMap<>();
        Map<String, Finding.Grown> growing = new TreeMap<>();
        for (Finding finding : findings) {
            if (finding instanceof Finding.NewTopic found) {
                if (!recreations.isReplacing(found.topic())) {
                    fresh.add(found.topic());
                }
                due.add(found.topic());
            } else if (finding instanceof Finding.Missing lost) {
                if (informed) {
                    onSuspicion(lost.topic(), 0, stillMissing, StatusCode.TOPIC_DELETED.of());
                }
            } else if (finding instanceof Finding.Recreated recreated) {
                onRecreated(recreated);
            } else if (finding instanceof Finding.Identified known) {
                identified.put(known.topic(), known.is());
            } else if (finding instanceof Finding.Grown grown) {
                due.add(grown.topic());
                growing.put(grown.topic(), grown);
            } else if (finding instanceof Finding.Shrunk shrunk) {
                onSuspicion(
                        shrunk.topic(),
                        shrunk.to(),
                        stillMissing,
                        StatusCode.PARTITIONS_REMOVED.of("source", shrunk.to(), "destination", shrunk.from()));
            } else if (finding instanceof Finding.Excluded) {
                exclusion.pause(); // covers all excluded topics
            } else if (finding instanceof Finding.Occupied taken) {
                blocked.add(taken.topic());
            } else {
                throw new AssertionError(finding);
            }
        }
        mirrorMakerCopies = fresh.stream()
                .filter(source.mirrors()::isMirrorMakerCopy)
                .sorted()
                .toList();
        Set<String> ownCopies =
                fresh.stream().filter(source.mirrors()::isOwnCopy).collect(Collectors.toSet());
        fresh.removeAll(ownCopies);
        due.removeAll(ownCopies);
        blocked.removeIf(mirror::hasPushed);
        unmirrored.due(due);
        List<String> unsure = starter.unsureCopies(fresh, List.of());
        fresh.removeAll(Set.copyOf(unsure));
        unsure.forEach(topic -> unmirrored.failed(topic, StatusCode.MIRRORMAKER_COPY_UNSURE.of()));
        Runnable report = () -> {
            blocked.removeIf(source.mirrors()::isOwnCopy);
            unmirrored.occupied(blocked);
            updateMissingTopics();
        };
        if (blocked.isEmpty()) {
            report.run();
        } else {
            mirror.whenDone(source.mirrors().refresh(), refreshed -> report.run());
        }
        applyIfSameTopic(identified, growing, metadata);
        boolean firstTime = !missing.keySet().containsAll(stillMissing.keySet());
        missing.clear();
        missing.putAll(stillMissing);
        starter.discovered().onRound(mirror.config().discovery(), fresh);
        if (!fresh.isEmpty() && !creating) {
            creating = true;
            mirror.whenDone(starter.startAll(fresh, metadata, Set.of()), this::onCreated);
        }
        return firstTime;
    }

    private void onRecreated(Finding.Recreated found) {
        if (!recreations.isOutdated(found.is())) {
            fail(found.topic(), 0, StatusCode.TOPIC_RECREATED.of("topicId", found.is(), "previousId", found.was()));
            leaders.send(found.topic(), leader -> leader.recordRecreation(found.topic(), found.is()));
            recreations.onRecreated(found.topic());
        }
    }

    private void updateMissingTopics() {
        if (closed) {
            return;
        }
        TopicOrigins origins = origins();
        SortedSet<String> names = listed.stream()
                .filter(name -> isLacking(name, origins)
                        && mirror.config().exclude().excludedBy(name) == null
                        && !source.mirrors().isOwnCopy(name)
                        && !mirror.hasPushed(name))
                .collect(Collectors.toCollection(TreeSet::new));
        names.addAll(unmirrored(TopicSelector.of(List.of(TopicSelector.ALL), List.of()), Set.of())
                .keySet());
        missingTopics.update(
                names.stream().filter(name -> isLacking(name, origins)).toList());
    }

    private boolean isLacking(String name, TopicOrigins origins) {
        return mirror.cluster()
                .topic(name)
                .filter(local -> origins.isCopyOf(local, source.topicId(name)))
                .isEmpty();
    }

    /** Where the copy has no source topic ID, a new ID or partition count may be that of a recreated topic. */
    private void applyIfSameTopic(
            Map<String, Uuid> identified, Map<String, Finding.Grown> growing, ClusterMetadata metadata) {
        Set<String> withoutId = new TreeSet<>(identified.keySet());
        growing.keySet().stream()
                .filter(topic -> source.topicId(topic).equals(Uuid.ZERO_UUID))
                .forEach(withoutId::add);
        mirror.whenDone(source.identity().confirm(withoutId), doubts -> {
            identified.keySet().removeAll(doubts.keySet());
            growing.keySet().removeAll(doubts.keySet());
            if (!closed) {
                growing.values().forEach(grown -> grow(grown, metadata));
                learn(identified);
            }
        });
    }

    private void learn(Map<String, Uuid> identified) {
        if (identified.isEmpty()) {
            return;
        }
        mirror.onLoop(
                mirror.cluster().learnSourceIds(mirror.name(), identified),
                done -> identified.forEach((topic, id) -> LOG.atInfo()
                        .addKeyValue("mirror", mirror.name())
                        .addKeyValue("topic", topic)
                        .addKeyValue("id", id)
                        .log("Pinned the topic ID that the source now reports")),
                failure -> LOG.atWarn()
                        .addKeyValue("mirror", mirror.name())
                        .addKeyValue("topics", identified.size())
                        .addKeyValue("reason", Texts.reason(failure))
                        .log("Failed to store source topic IDs; retrying at the next metadata refresh"));
    }

    /** Explains why topics are not mirrored. The list is bounded. */
    public List<Notice> notes() {
        List<Notice> notes = new ArrayList<>(exclusion.notes());
        notes.addAll(unmirrored.notes());
        if (!mirrorMakerCopies.isEmpty()) {
            notes.add(StatusCode.MIRRORMAKER_COPIES.of(
                    "topics",
                    Texts.some(mirrorMakerCopies.stream()
                            .map(mirror.config().prefix()::strip)
                            .toList())));
        }
        if (listingFailure != null && mirror.config().includesPatterns()) {
            notes.add(StatusCode.MIRROR_NOTE.of("reason", "topics.include finds only exact names: " + listingFailure));
        }
        if (nothingVisible && source.isReachable()) {
            notes.add(StatusCode.NOTHING_SELECTED.of(
                    "reason",
                    "topics.include matches no topic at "
                            + String.join(",", mirror.config().bootstrapServers())
                            + "; topics without a DESCRIBE or READ ACL for the mirror's principal are not listed"));
        }
        return notes;
    }

    /** The selected source topics that are not mirrored, or only partially, with the reasons. {@code sourceTopics} may be newer than the last round. */
    public Map<String, Notice> unmirrored(TopicSelector selected, Set<String> sourceTopics) {
        Map<String, Notice> reasons = unmirrored.reasons();
        for (String name : mirror.config().includedNames()) {
            if (source.faults().isDenied(AclOperation.DESCRIBE, name)
                    && mirror.cluster().topic(name).isEmpty()) {
                reasons.put(name, StatusCode.TOPIC_DENIED.of("operations", "READ and DESCRIBE_CONFIGS"));
            }
        }
        TopicSelector discovered = mirror.discovery();
        for (String name : sourceTopics) {
            Optional<LocalTopic> local = mirror.cluster().topic(name);
            if (discovered == null || !discovered.matches(name)) {
                continue;
            }
            if (local.isEmpty()) {
                reasons.putIfAbsent(
                        name,
                        StatusCode.WAITING.of(
                                "reason", "it is new on the source, and is started at the next metadata refresh"));
            } else if (!mirror.name().equals(local.get().mirror())) {
                reasons.put(
                        name,
                        source.mirrors().isFailedOverCopy(name)
                                ? StatusCode.COPY_FAILED_OVER.of()
                                : StatusCode.TOPIC_NAME_TAKEN.of());
            }
        }
        reasons.keySet()
                .removeIf(topic ->
                        !selected.matches(topic) || source.mirrors().isOwnCopy(topic) || mirror.hasPushed(topic));
        return reasons;
    }

    /** Fails the partitions from {@code first} upwards if two consecutive refreshes lack them. */
    private void onSuspicion(String topic, int first, Map<String, Long> stillMissing, Notice cause) {
        Long since = missing.get(topic);
        if (since == null) {
            stillMissing.put(topic, mirror.executor().elapsedMs());
            return;
        }
        stillMissing.put(topic, since);
        // A broker with stale metadata may omit partitions that their leaders still serve.
        mirror.whenDone(leaders.statuses(List.of(topic)), statuses -> {
            long sinceMs = mirror.executor().nowMs() - (mirror.executor().elapsedMs() - since);
            if (statuses.all()
                    .noneMatch(part -> part.id().partition() >= first
                            && (part.isUnknown() || part.fetch().servedAtMs() > sinceMs))) {
                fail(topic, first, cause);
            }
        });
    }

    private void grow(Finding.Grown grown, ClusterMetadata metadata) {
        int epoch = -1;
        for (PartitionInfo info : metadata.topics().get(grown.topic()).partitions()) {
            if (info.partition() >= grown.from()) {
                epoch = Math.max(epoch, info.leaderEpoch());
            }
        }
        Notice refusal = EpochFence.refusal(epoch);
        if (refusal != null) {
            fail(grown.topic(), 0, refusal);
            return;
        }
        mirror.onLoop(
                mirror.cluster().growMirrorTopic(mirror.name(), grown.topic(), grown.to(), EpochFence.initial(epoch)),
                done -> {
                    unmirrored.succeeded(grown.topic());
                    LOG.atInfo()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("topic", grown.topic())
                            .addKeyValue("partitions", grown.to())
                            .log("Added partitions to match the source topic");
                },
                failure -> unmirrored.failed(
                        grown.topic(),
                        StatusCode.MIRROR_NOTE.of(
                                "reason",
                                "increasing the partition count to " + grown.to() + " failed: "
                                        + Texts.reason(failure))));
    }

    private void onCreated(List<TopicResult> results) {
        creating = false;
        for (TopicResult result : results) {
            if (result.errorCode() == 0) {
                unmirrored.succeeded(result.topic());
                starter.discovered().onCreated(result.topic());
                LOG.atInfo()
                        .addKeyValue("mirror", mirror.name())
                        .addKeyValue("topic", result.topic())
                        .log("Discovered a source topic");
            } else if (!source.mirrors().isOwnCopy(result.topic())) {
                unmirrored.notStarted(result);
            }
        }
        updateMissingTopics();
    }

    /** Fails both sides if two clusters started to mirror a topic from each other concurrently. */
    private void checkLoops() {
        for (LocalTopic topic : mirror.cluster().topicsOf(mirror.name())) {
            if (topic.role().isFetched()) {
                source.mirrors().loop(topic.name()).ifPresent(loop -> fail(topic.name(), 0, loop.cause()));
            }
        }
    }

    public void close() {
        closed = true;
        timer.cancel();
    }

    /** Each refresh repeats this, so a lost request is only late. */
    private void fail(String topic, int firstPartition, Notice reason) {
        leaders.send(topic, leader -> leader.fail(topic, firstPartition, reason));
    }
}
