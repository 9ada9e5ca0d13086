package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.push.TargetMemory.GroupPartition;
import io.kagami.mirror.core.push.TargetMemory.SavedOffset;
import io.kagami.mirror.loop.Batcher;
import io.kagami.mirror.loop.Pending;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.source.SourceGroups;
import io.kagami.mirror.source.SourceMembers;
import io.kagami.mirror.source.SourceMembers.Members;
import io.kagami.mirror.source.TargetClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;

/** Finds all groups of the target that read a topic, whatever the mirror's filters are. Lookups share their listings. Used on the mirror's loop only. */
public final class TargetReaders {
    private static final long INTERVAL_MS = 1_000;
    private static final TopicSelector ALL = TopicSelector.of(List.of(TopicSelector.ALL), List.of());

    /**
     * @param offsets without leader epochs
     * @param active the groups whose members may read the topic
     * @param hidden the groups whose offsets cannot be read, so that they may have some for the topic
     */
    public record Readers(Map<GroupPartition, SavedOffset> offsets, Set<String> active, Set<String> hidden) {
        public static final Readers NONE = new Readers(Map.of(), Set.of(), Set.of());

        /** The offsets of the partitions that a topic with this many has. */
        public Map<GroupPartition, SavedOffset> offsetsBelow(int partitions) {
            Map<GroupPartition, SavedOffset> remaining = new HashMap<>(offsets);
            remaining.keySet().removeIf(key -> key.partition() >= partitions);
            return remaining;
        }
    }

    private final TargetClient client;
    private final Batcher<Pending<TargetTopics.Topic, Readers>> lookups;

    public TargetReaders(TargetClient client) {
        this.client = client;
        this.lookups = Batcher.paced(client.flow().loop(), () -> INTERVAL_MS, this::send);
    }

    /** Fails unless every broker lists its groups. */
    public CompletableFuture<Readers> of(TargetTopics.Topic topic) {
        return Pending.enqueue(topic, lookups::add);
    }

    private void send(List<Pending<TargetTopics.Topic, Readers>> batch) {
        Set<PartitionName> partitions = batch.stream()
                .map(Pending::request)
                .flatMap(topic -> IntStream.range(0, topic.partitions())
                        .mapToObj(number -> new PartitionName(topic.name(), number)))
                .collect(Collectors.toSet());
        SourceGroups.Query query = new SourceGroups.Query(ALL, Set.of(), List.of(), partitions, true);
        Listing listing = new Listing();
        CompletableFuture<Map<String, Members>> read = new SourceMembers(client.flow(), client.cluster())
                .ofAll(group -> true, Set.of())
                .thenCompose(members -> new SourceGroups(client.cluster(), client.flow(), query, listing)
                        .read()
                        .thenRun(listing::end)
                        .thenApply(complete -> members));
        Pending.serve(batch, read, (members, topic) -> listing.readersOf(topic.name(), members));
    }

    private static final class Listing implements SourceGroups.Reader {
        private final Map<String, Map<GroupPartition, SavedOffset>> byTopic = new HashMap<>();
        private final Set<String> hidden = new TreeSet<>();
        private String problem;

        Readers readersOf(String topic, Map<String, Members> members) {
            Map<GroupPartition, SavedOffset> offsets = byTopic.getOrDefault(topic, Map.of());
            Set<String> committing = GroupPartition.groups(offsets.keySet());
            Set<String> active = new TreeSet<>();
            members.forEach((group, found) -> {
                if (found.topics().contains(topic) || (found.exist() && committing.contains(group))) {
                    active.add(group);
                }
            });
            return new Readers(offsets, active, hidden);
        }

        @Override
        public CompletionStage<Void> onGroups(Map<String, SourceGroups.Offsets> groups, long requestedAtMs) {
            groups.forEach((group, offsets) -> {
                offsets.committed()
                        .forEach((at, found) -> byTopic.computeIfAbsent(at.topic(), any -> new HashMap<>())
                                .put(
                                        new GroupPartition(group, at.partition()),
                                        new SavedOffset(found.offset(), found.storedMetadata())));
                if (!offsets.errors().isEmpty()) {
                    hidden.add(group);
                }
            });
            return completedFuture(null);
        }

        @Override
        public boolean admits(String group) {
            return true;
        }

        @Override
        public void onDenied(String group) {
            hidden.add(group);
        }

        @Override
        public void onProblem(String text) {
            problem = problem == null ? text : problem;
        }

        void end() {
            if (problem != null) {
                throw new Refused(Errors.COORDINATOR_NOT_AVAILABLE.code(), problem);
            }
        }
    }
}
