package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.failover.stop.core.Ties;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.use.StreamsTopics;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Finds the {@link Ties} among the topics that a drain has selected. Used on the mirror's loop only. */
record DrainTies(MirrorContext mirror, PartitionLeaders leaders, Syncs syncs) {
    private static final long LEADERS_MS = 3_000;

    /**
     * Never fails.
     *
     * @param selected also those that the drain has refused
     * @param complete those that could move, whose leaders have therefore just responded
     */
    CompletableFuture<Ties> among(List<LocalTopic> selected, List<String> complete) {
        List<String> names = selected.stream()
                .filter(topic -> topic.role().isMirrored())
                .map(LocalTopic::name)
                .toList();
        if (names.size() < 2) {
            return CompletableFuture.completedFuture(Ties.NONE);
        }
        return byTransactions(names, complete)
                .thenApply(sets -> new Ties(Stream.concat(sets.stream(), byApplications(names).stream())
                        .distinct()
                        .toList()));
    }

    /** A topic whose leader does not respond can be in any transaction. */
    private CompletableFuture<List<Set<String>>> byTransactions(List<String> names, List<String> complete) {
        return producers(names)
                .thenCompose(all -> all.isPresent()
                        ? CompletableFuture.completedFuture(shared(all.get()))
                        : producers(complete).thenApply(known -> {
                            Set<String> suspects = new HashSet<>(names);
                            known.ifPresent(producers -> complete.stream()
                                    .filter(topic -> producers
                                            .getOrDefault(topic, Set.of())
                                            .isEmpty())
                                    .forEach(suspects::remove));
                            return List.of(suspects);
                        }));
    }

    /** Empty if a leader does not respond. */
    private CompletableFuture<Optional<Map<String, Set<Long>>>> producers(List<String> topics) {
        return mirror.flow()
                .within(
                        LEADERS_MS + leaders.allowanceMs(),
                        leaders.transactionalProducers(topics).handle((found, failure) -> Optional.ofNullable(found)),
                        Optional.empty());
    }

    private static List<Set<String>> shared(Map<String, Set<Long>> producers) {
        Map<Long, Set<String>> topics = new TreeMap<>();
        producers.forEach((topic, ids) -> ids.forEach(
                id -> topics.computeIfAbsent(id, any -> new HashSet<>()).add(topic)));
        return topics.values().stream().filter(set -> set.size() > 1).toList();
    }

    /** Ties the changelogs of each group, {@code GROUP-STORE-changelog}, to the topics that it reads. */
    private List<Set<String>> byApplications(List<String> names) {
        Map<String, Set<String>> inputs = new TreeMap<>();
        for (String topic : names) {
            syncs.groupsOf(List.of(topic))
                    .forEach(group -> inputs.computeIfAbsent(group, any -> new HashSet<>())
                            .add(topic));
        }
        Map<String, Set<String>> applications = new TreeMap<>();
        for (String topic : names.stream().filter(StreamsTopics::isChangelog).toList()) {
            StreamsTopics.application(mirror.config().prefix().strip(topic), inputs::containsKey)
                    .ifPresent(group ->
                            applications.computeIfAbsent(group, inputs::get).add(topic));
        }
        return List.copyOf(applications.values());
    }
}
