package io.kagami.broker.group.core.streams;

import io.kagami.broker.group.core.consumer.ReconciledGroup.Seat;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.StreamsGroupRecord.StreamsMember;
import io.kagami.broker.group.core.record.StreamsTopology;
import io.kagami.broker.group.core.record.TaskKey;
import io.kagami.broker.group.core.record.TaskKey.Role;
import io.kagami.broker.metadata.core.TopicImage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.Endpoint;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.EndpointToPartitions;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.TopicPartition;

/** Tells Kafka Streams which endpoint serves interactive queries for which partitions. */
final class QueryEndpoints {
    /** Odd, with well-spread bits. */
    private static final long MULTIPLIER = 0x9e3779b97f4a7c15L;

    private QueryEndpoints() {}

    /**
     * A member gets the endpoints whenever it names another epoch than this. It is a hash of them, because a counter would repeat its values under a new
     * coordinator. It is 0 exactly if no member has an endpoint.
     */
    static int epoch(StreamsGroup group) {
        long hash = group.topicsHash();
        boolean any = false;
        for (Seat<StreamsMember, TaskKey> seat : group.members()) {
            if (seat.profile().endpoint() == null) {
                continue;
            }
            any = true;
            hash = mix(
                    mix(hash, seat.profile().endpoint().host().hashCode()),
                    seat.profile().endpoint().port());
            for (Map.Entry<TaskKey, Map<Integer, Integer>> tasks :
                    seat.holding().assigned().entrySet()) {
                hash = mix(
                        mix(hash, tasks.getKey().role().name().hashCode()),
                        tasks.getKey().subtopology().hashCode());
                for (int partition : tasks.getValue().keySet()) {
                    hash = mix(hash, partition);
                }
            }
        }
        return any ? Math.max(1, (int) (hash >>> 33)) : 0;
    }

    private static long mix(long hash, int value) {
        return (Long.rotateLeft(hash, 31) + value + 1) * MULTIPLIER;
    }

    /** One entry for each member that has an endpoint. */
    static List<EndpointToPartitions> of(StreamsGroup group, Map<String, TopicImage> topics) {
        Map<String, List<TopicImage>> inputs = group.topology().subtopologies().stream()
                .collect(Collectors.toMap(Subtopology::subtopologyId, each -> inputs(each, topics)));
        return group.members().stream()
                .filter(seat -> seat.profile().endpoint() != null)
                .map(seat -> new EndpointToPartitions()
                        .setUserEndpoint(new Endpoint()
                                .setHost(seat.profile().endpoint().host())
                                .setPort(seat.profile().endpoint().port()))
                        .setActivePartitions(partitions(seat.holding(), Role.ACTIVE, inputs))
                        .setStandbyPartitions(partitions(seat.holding(), Role.STANDBY, inputs)))
                .toList();
    }

    /** The largest come first, so that a member costs no more work than it has partitions. */
    private static List<TopicImage> inputs(Subtopology subtopology, Map<String, TopicImage> topics) {
        return StreamsTopology.inputs(subtopology).stream()
                .map(topics::get)
                .filter(Objects::nonNull)
                .sorted(Comparator.comparingInt(TopicImage::partitions).reversed())
                .toList();
    }

    /** A topic may have fewer partitions than its subtopology has tasks. */
    private static List<TopicPartition> partitions(
            Holding<TaskKey> holding, Role role, Map<String, List<TopicImage>> inputs) {
        List<TopicPartition> all = new ArrayList<>();
        holding.assigned().forEach((key, tasks) -> {
            if (key.role() == role && !tasks.isEmpty()) {
                NavigableSet<Integer> numbers = new TreeSet<>(tasks.keySet());
                inputs.getOrDefault(key.subtopology(), List.of()).stream()
                        .takeWhile(topic -> topic.partitions() > numbers.first())
                        .forEach(topic -> all.add(new TopicPartition()
                                .setTopic(topic.name())
                                .setPartitions(List.copyOf(numbers.headSet(topic.partitions())))));
            }
        });
        return all;
    }
}
