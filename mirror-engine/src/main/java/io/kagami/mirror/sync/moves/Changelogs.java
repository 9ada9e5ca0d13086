package io.kagami.mirror.sync.moves;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.TopicOrigins;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.Arrival;
import io.kagami.mirror.ports.LossLedger.Stop;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.source.SourceMembers;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import io.kagami.protocol.client.UnusableListing;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.use.StreamsTopics;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the changelogs from which Kafka Streams would restore an outdated state on this cluster, or to which it could not write. It knows them by their names,
 * {@code GROUP-STORE-changelog}. Used on the mirror's loop only.
 */
public final class Changelogs {
    private static final Logger LOG = LoggerFactory.getLogger(Changelogs.class);
    private static final long RELIST_MS = 60_000;
    private static final String READ_ONLY = "is read-only; forward it, or stop it together with the group's input";
    private static final String STOPPED_EARLY =
            "is stopped and lacks records of the source; mirror it again, or add the group to groups.exclude";

    /**
     * What starts the groups.
     *
     * @param waiting the groups with members that wait on this cluster
     * @param stopped the topics that become writable first
     */
    record Start(Map<String, Arrival> waiting, Set<String> stopped) {}

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final SyncedGroups synced;
    private final Flow flow;
    /** By stopped changelog, the stop after which the source was seen to have more records. */
    private final Map<String, Stop> outgrown = new HashMap<>();

    private Set<String> sourceGroups = Set.of();
    private CompletableFuture<Void> listing;
    private long listingStartedAtMs;

    public Changelogs(MirrorContext mirror, SourceCluster source, PartitionLeaders leaders, SyncedGroups synced) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.synced = synced;
        this.flow = mirror.flow();
    }

    /** Lists the source's topics and groups, unless a recent listing began at or after that time. Fails if the source is unreachable. */
    CompletableFuture<Void> list(long notBeforeMs) {
        long nowMs = mirror.executor().elapsedMs();
        if (listing == null
                || listing.isCompletedExceptionally()
                || listingStartedAtMs < Math.max(notBeforeMs, nowMs - RELIST_MS)) {
            listingStartedAtMs = nowMs;
            listing = Stages.branch(
                    source.metadata(null),
                    metadata -> listGroups(),
                    failure -> failure instanceof UnusableListing ? listGroups() : failedFuture(failure));
        }
        return listing;
    }

    private CompletableFuture<Void> listGroups() {
        if (names().isEmpty()) {
            return completedFuture(null);
        }
        return Stages.accept(
                new SourceMembers(flow, source).groupIds(), groups -> sourceGroups = groups, failure -> LOG.atInfo()
                        .addKeyValue("mirror", mirror.name())
                        .addKeyValue("reason", Texts.reason(failure))
                        .log("Cannot list the source's groups, so a group may wait for another group's changelog"));
    }

    private Set<String> names() {
        return new TreeSet<>(source.listedChangelogs().orElseGet(this::inAnyMirror));
    }

    private List<String> inAnyMirror() {
        return mirror.cluster().topicNames().stream()
                .filter(StreamsTopics::isChangelog)
                .filter(topic -> mirror.cluster().wasCopied(topic) && !isOfOtherSource(topic))
                .toList();
    }

    private boolean isOfOtherSource(String name) {
        TopicOrigins origins = new TopicOrigins(mirror.cluster(), source.pinned());
        return mirror.cluster()
                .topic(name)
                .filter(topic -> topic.mirror() != null && !origins.isCopyOf(topic, source.topicId(name)))
                .isPresent();
    }

    /**
     * Compares the changelogs with the source's current end offsets, and reports why each group must not start.
     *
     * @param leftAtMs since when the groups cannot have created a changelog on the source
     */
    CompletableFuture<Map<String, String>> verify(Set<String> groups, Start start, long leftAtMs) {
        if (groups.isEmpty()) {
            return completedFuture(Map.of());
        }
        return report(groups, flow.on(list(leftAtMs)).thenCompose(current -> {
            ChangelogOwners owners = new ChangelogOwners(mirror, synced, names(), groups, sourceGroups);
            return endOffsets(copies(owners))
                    .thenCompose(ends -> judge(
                            owners,
                            (topic, part) -> reaches(
                                    part, ends.get(SourceKey.of(topic, part.id().partition()))),
                            (topic, receipt) -> verifyStopped(topic, receipt, ends)))
                    .thenCompose(reasons -> withReadOnly(reasons, owners, start));
        }));
    }

    /** Nothing else refreshes the source's leaders of a topic that this mirror does not fetch. */
    private CompletableFuture<Map<SourceKey, EndOffsets.End>> endOffsets(List<LocalTopic> topics) {
        return topics.isEmpty()
                ? CompletableFuture.completedFuture(Map.of())
                : source.metadata(topics.stream().map(LocalTopic::name).toList())
                        .thenCompose(current -> EndOffsets.read(source, SourceKey.of(topics)));
    }

    private static boolean reaches(PartitionStatus part, EndOffsets.End end) {
        return isFetching(part)
                && end != null
                && end.error() == null
                && part.log().filter(log -> log.highWatermark() >= end.offset()).isPresent();
    }

    /** Before its alignment, a log can have other records than the source's. */
    private static boolean isFetching(PartitionStatus part) {
        return part.reportedPhase() == Phase.MIRRORING
                && part.fetch().sourceEnd().offset() >= 0;
    }

    private Optional<String> verifyStopped(LocalTopic topic, Receipt receipt, Map<SourceKey, EndOffsets.End> ends) {
        if (receipt == null) {
            return Optional.ofNullable(topic.mirror()).map(owner -> "is stopped and has no receipt yet");
        }
        for (Receipt.PartitionReceipt part : receipt.partitions()) {
            EndOffsets.End end = ends.getOrDefault(
                    SourceKey.of(topic, part.partition()), EndOffsets.End.unknown("the topic has changed"));
            if (end.error() != null) {
                return Optional.of("cannot be compared with the source: " + end.error());
            }
            if (end.offset() > Math.max(0, part.lastMirroredOffset())) {
                outgrown.keySet().removeIf(name -> mirror.cluster().topic(name).isEmpty());
                outgrown.put(topic.name(), Stop.of(receipt));
                return Optional.of(STOPPED_EARLY);
            }
        }
        return Optional.empty();
    }

    /** As {@link #verify}, from the last listing, the last fetches and the receipts. It sends nothing to the source. */
    CompletableFuture<Map<String, String>> recall(Set<String> groups, Start start, GroupsAtStop.Kind kind) {
        Set<String> names = names();
        mirror.topicNames().stream().filter(StreamsTopics::isChangelog).forEach(names::add);
        if (kind == GroupsAtStop.Kind.CONSISTENT) {
            // The receipts of one failover can be written in several batches.
            names.removeIf(name -> start.stopped().contains(name)
                    || mirror.cluster()
                            .topic(name)
                            .filter(topic -> topic.role().isStopped()
                                    && topic.role().lastStop().isConsistent())
                            .isPresent());
        }
        Set<String> others = new HashSet<>(sourceGroups);
        others.addAll(synced.groupsOf(names.isEmpty() ? List.of() : mirror.topicNames()));
        ChangelogOwners owners = new ChangelogOwners(mirror, synced, names, groups, others);
        return report(
                groups,
                judge(
                                owners,
                                (topic, part) -> (kind == GroupsAtStop.Kind.DRAIN
                                                && start.stopped().contains(topic.name()))
                                        || (isFetching(part)
                                                && part.fetch().mirroredEnd()
                                                        >= part.fetch()
                                                                .sourceEnd()
                                                                .offset()),
                                (topic, receipt) -> recallStopped(topic, receipt, kind))
                        .thenCompose(reasons -> withReadOnly(reasons, owners, start)));
    }

    /** A refused write ends Kafka Streams after it has written other results, which it then repeats. */
    private CompletableFuture<Map<String, String>> withReadOnly(
            Map<String, String> reasons, ChangelogOwners owners, Start start) {
        Predicate<String> readOnly = topic ->
                ForgottenTopics.isReadOnly(mirror, topic) && !start.stopped().contains(topic);
        Map<String, String> problems = start.waiting().isEmpty()
                ? Map.of()
                : owners.topics().stream()
                        .filter(readOnly)
                        .collect(Collectors.toMap(topic -> topic, topic -> READ_ONLY));
        return owners.reasons(problems).thenApply(ofChangelogs -> {
            Map<String, String> all = new TreeMap<>(reasons);
            start.waiting().forEach((group, arrival) -> Optional.ofNullable(ofChangelogs.get(group))
                    .or(() -> arrival.topics().stream()
                            .filter(topic -> StreamsTopics.isRepartitionOf(
                                    group, source.prefix().strip(topic)))
                            .filter(readOnly)
                            .min(Comparator.naturalOrder())
                            .map(topic -> "its repartition topic " + topic + " " + READ_ONLY))
                    .ifPresent(reason -> all.putIfAbsent(group, reason)));
            return all;
        });
    }

    /** A new coordinator may write the receipt of a changelog with that of its group's input, or before it from an outdated end offset. */
    private Optional<String> recallStopped(LocalTopic topic, Receipt receipt, GroupsAtStop.Kind kind) {
        if (receipt != null && receipt.cut() == null && lacksRecords(receipt)) {
            return Optional.of(STOPPED_EARLY);
        }
        boolean known = receipt != null
                && (receipt.cut() != null
                        || kind != GroupsAtStop.Kind.INHERITED
                        || receipt.partitions().stream().noneMatch(Receipt.PartitionReceipt::sourceSilent));
        return known || !topic.role().isStopped() || topic.role().wasDrained()
                ? Optional.empty()
                : Optional.of("has failed over and may lack records of the source; see its receipt");
    }

    private boolean lacksRecords(Receipt receipt) {
        return Stop.of(receipt).equals(outgrown.get(receipt.topic()))
                || receipt.partitions().stream().anyMatch(part -> part.recordsBehind() > 0);
    }

    /** A failure becomes the reason of every group. The result completes on the loop. */
    private CompletableFuture<Map<String, String>> report(
            Set<String> groups, CompletableFuture<Map<String, String>> reasons) {
        return flow.resume(reasons).exceptionally(failure -> groups.stream()
                .collect(Collectors.toMap(group -> group, group -> Texts.reason(failure))));
    }

    /** Omits pushed topics, of which the source has the copy. */
    private List<LocalTopic> copies(ChangelogOwners owners) {
        return owners.topics().stream()
                .filter(name -> mirror.cluster().wasCopied(name) && !isOfOtherSource(name))
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .filter(topic ->
                        isActive(topic) || mirror.pushes().find(topic.name()).isEmpty())
                .toList();
    }

    private static boolean isActive(LocalTopic topic) {
        return topic.role().isMirrored();
    }

    /** @param ofStopped finds the problem of a stopped changelog; the receipt is null if there is none */
    private CompletableFuture<Map<String, String>> judge(
            ChangelogOwners owners,
            BiPredicate<LocalTopic, PartitionStatus> caughtUp,
            BiFunction<LocalTopic, Receipt, Optional<String>> ofStopped) {
        Map<String, String> problems = new TreeMap<>();
        owners.topics().stream()
                .filter(name -> ForgottenTopics.isForgotten(mirror, name))
                .forEach(name -> problems.put(name, "is not mirrored; mirror it, or add it to topics.exclude"));
        owners.topics().stream()
                .filter(this::isOfOtherSource)
                .forEach(name -> problems.put(name, "is not mirrored, because another source's topic has its name"));
        Map<Boolean, List<LocalTopic>> active =
                copies(owners).stream().collect(Collectors.partitioningBy(Changelogs::isActive));
        List<CompletableFuture<Void>> checks = new ArrayList<>();
        active.get(true).stream()
                .collect(Collectors.groupingBy(LocalTopic::mirror))
                .forEach((owner, topics) -> checks.add(leaders.statusesIn(
                                owner, topics.stream().map(LocalTopic::name).toList())
                        .thenAccept(statuses -> {
                            for (LocalTopic topic : topics) {
                                if (topic.role().isPaused()) {
                                    problems.put(topic.name(), "is paused; resume it");
                                } else if (source.partitions(topic.name()) > topic.partitions()
                                        || !statuses.of(topic.name()).stream()
                                                .allMatch(part -> caughtUp.test(topic, part))) {
                                    problems.put(topic.name(), "has not caught up");
                                }
                            }
                        })));
        List<LocalTopic> stopped = active.get(false);
        if (!stopped.isEmpty()) {
            checks.add(receipts(stopped)
                    .thenAccept(receipts -> stopped.forEach(topic -> ofStopped
                            .apply(topic, receipts.get(topic.name()))
                            .ifPresent(problem -> problems.put(topic.name(), problem))))
                    .exceptionally(failure -> {
                        stopped.forEach(topic -> problems.put(
                                topic.name(), "is stopped, and its receipt cannot be read: " + Texts.reason(failure)));
                        return null;
                    }));
        }
        return Tasks.all(checks).thenCompose(checked -> owners.reasons(problems));
    }

    private CompletableFuture<Map<String, Receipt>> receipts(List<LocalTopic> stopped) {
        return Tasks.all(stopped.stream().map(this::stopOf).toList())
                .thenCompose(stops -> flow.on(mirror.ledger().receipts(stops)))
                .thenApply(found -> found.stream().collect(Collectors.toMap(Receipt::topic, receipt -> receipt)));
    }

    /** The metadata forgets the stop when the topic's mirror is deleted. */
    private CompletableFuture<Stop> stopOf(LocalTopic topic) {
        return topic.mirror() != null
                ? CompletableFuture.completedFuture(new Stop(topic.topicId(), topic.desiredIndex()))
                : flow.on(mirror.lastStop(source.pinned(), topic))
                        .thenApply(last -> new Stop(
                                topic.topicId(), last.map(LastPosition::stopId).orElse(-1L)));
    }
}
