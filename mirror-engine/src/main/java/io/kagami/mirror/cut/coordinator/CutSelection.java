package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.cut.core.TopicStanding;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** How the mirror's topics stand to the stored cut, as far as the metadata shows. Used on the mirror's loop only. */
record CutSelection(MirrorContext mirror, StoredCut stored, Predicate<LocalTopic> hasReceipt) {
    /**
     * What a failover to the cut does not guarantee.
     *
     * @param torn concerns the topics with transactions
     * @param behind concerns the topics with groups
     */
    record Caveats(List<Notice> torn, List<Notice> behind) {}

    static boolean isStoppingAtCut(LocalTopic topic) {
        return topic.role().isStopping() && topic.role().lastStop().isConsistent();
    }

    static List<String> names(List<LocalTopic> topics) {
        return topics.stream().map(LocalTopic::name).sorted().toList();
    }

    static Optional<Notice> naming(StatusCode code, List<LocalTopic> topics, Predicate<LocalTopic> which) {
        return TopicResults.naming(code, names(topics.stream().filter(which).toList())).stream()
                .findAny();
    }

    /** Any other topic is stopped as it is. */
    boolean isInside(LocalTopic topic) {
        return stored.standing(topic).place() != TopicStanding.Place.OUTSIDE;
    }

    /** The topics of the cut that match, including stopped ones. */
    List<LocalTopic> inside(Predicate<LocalTopic> which) {
        return mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(which)
                .filter(this::isInside)
                .toList();
    }

    /** The topics that still need the cut after a failover of these. */
    List<LocalTopic> remaining(List<LocalTopic> selected) {
        Set<String> names = Set.copyOf(names(selected));
        return inside(topic -> topic.role().isMirrored() && !names.contains(topic.name()));
    }

    /** Whether a transaction may have written or consumed the topic before the cut was stored. Only its log shows later ones. */
    boolean isTransactional(LocalTopic topic) {
        return !stored.hasStandings() || stored.isTransactional(topic.name());
    }

    /** Such a topic may have kept its part of a transaction that the cut drops. */
    Optional<Notice> stoppedWithoutCut() {
        return naming(
                StatusCode.CUT_TOPICS_STOPPED,
                inside(topic ->
                        !topic.role().isMirrored() && !topic.role().lastStop().isConsistent()),
                this::isTransactional);
    }

    boolean awaitsReceipt(LocalTopic topic) {
        return topic.role().lastStop().isConsistent() && !hasReceipt.test(topic);
    }

    boolean awaitsReceipts() {
        return mirror.cluster().topicsOf(mirror.name()).stream().anyMatch(this::awaitsReceipt);
    }

    /** Whether a consistent failover has taken only some topics, so that the cut stays for the others. */
    boolean isDivided() {
        return !inside(topic -> topic.role().lastStop().isConsistent()).isEmpty()
                && !remaining(List.of()).isEmpty();
    }

    /** Settles the stored cut. Once a failover of some topics has its receipts, this clears its outcome for the next. */
    CompletableFuture<Void> renew() {
        return stored.update(header -> header.isUsed() && isDivided() && !awaitsReceipts() ? header.unused() : header);
    }

    /** Whether the partition was created after the cut. */
    boolean isNew(MirrorPartition id) {
        CutRows.TopicCut topic = stored.topics().get(id.topic());
        return topic == null || id.partition() >= topic.partitions().size();
    }

    /** @param stopping the topics of the failover, which need not be mirrored any more */
    Caveats caveats(List<LocalTopic> stopping) {
        Set<String> names = Set.copyOf(names(stopping));
        boolean divides = stopping.stream().anyMatch(topic -> isInside(topic) && isTransactional(topic));
        Set<String> torn = new TreeSet<>(stored.missedTopics());
        Set<String> behind = new TreeSet<>(stored.undiscoveredTopics());
        for (LocalTopic topic : mirror.cluster().topicsOf(mirror.name())) {
            boolean selected = names.contains(topic.name());
            if (selected || topic.role().isMirrored()) {
                if (isTransactional(topic) && (!isInside(topic) || (divides && !selected))) {
                    torn.add(topic.name());
                }
                if (stored.standing(topic).place() != TopicStanding.Place.CURRENT) {
                    behind.add(topic.name());
                }
            }
        }
        if (divides && mirror.isFrozen()) {
            // A recovery of some topics has left the others on the source, with their parts of later transactions.
            stored.topics().keySet().stream()
                    .filter(name -> stored.isTransactional(name)
                            && mirror.cluster().topic(name).isEmpty())
                    .forEach(torn::add);
        }
        return new Caveats(
                TopicResults.naming(StatusCode.CUT_TOPICS_TORN, List.copyOf(torn)),
                TopicResults.naming(StatusCode.CUT_TOPICS_BEHIND, List.copyOf(behind)));
    }

    /** Whether the topic is in the cut, but can lack more than the cut's age says. */
    boolean isBehind(LocalTopic topic) {
        return stored.standing(topic).place() == TopicStanding.Place.BEHIND;
    }
}
