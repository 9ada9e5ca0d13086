package io.kagami.broker.group.core;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData.TopicPartitions;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/** A client of the consumer protocol, as KIP-848 wants it: it gives up first, says so, and takes afterwards. */
final class SimConsumer {
    final String group;
    final String instanceId;
    final Map<Uuid, Set<Integer>> owned = new HashMap<>();
    String memberId;
    int epoch;
    List<String> topics;
    String regex;
    ConsumerGroupHeartbeatResponseData last;
    private Map<Uuid, Set<Integer>> wanted = Map.of();
    private boolean sayAll = true;

    SimConsumer(String group, String memberId, String instanceId, String... topics) {
        this.group = group;
        this.memberId = memberId;
        this.instanceId = instanceId;
        this.topics = List.of(topics);
    }

    /** One heartbeat; {@code heard} is whether its answer arrives. */
    Errors beat(ShardDriver driver, boolean heard) {
        ConsumerGroupHeartbeatRequestData request = new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(memberId)
                .setInstanceId(instanceId)
                .setMemberEpoch(epoch);
        if (sayAll || epoch == 0) {
            request.setRebalanceTimeoutMs(20_000)
                    .setSubscribedTopicNames(topics)
                    .setSubscribedTopicRegex(regex);
        }
        List<TopicPartitions> all = new ArrayList<>();
        owned.forEach((topic, partitions) ->
                all.add(new TopicPartitions().setTopicId(topic).setPartitions(new ArrayList<>(partitions))));
        request.setTopicPartitions(all);
        ConsumerGroupHeartbeatResponseData reply = driver.beat(request);
        if (!heard) {
            sayAll = true;
            // What an older answer promised may be another's by now: this client takes nothing until it is told again.
            wanted = new HashMap<>();
            owned.forEach((topic, partitions) -> wanted.put(topic, new TreeSet<>(partitions)));
            return Errors.NONE;
        }
        last = reply;
        Errors error = Errors.forCode(reply.errorCode());
        switch (error) {
            case NONE -> accept(reply);
            case FENCED_MEMBER_EPOCH, UNKNOWN_MEMBER_ID -> abandon();
            default -> sayAll = true;
        }
        return error;
    }

    private void accept(ConsumerGroupHeartbeatResponseData reply) {
        sayAll = false;
        epoch = reply.memberEpoch();
        if (reply.assignment() != null) {
            wanted = new HashMap<>();
            reply.assignment()
                    .topicPartitions()
                    .forEach(topic -> wanted.put(topic.topicId(), new TreeSet<>(topic.partitions())));
        }
    }

    /** Gives up what it shall not have; only when that is done it takes what is new. */
    void reconcile() {
        boolean gave = false;
        for (Map.Entry<Uuid, Set<Integer>> topic : owned.entrySet()) {
            gave |= topic.getValue().retainAll(wanted.getOrDefault(topic.getKey(), Set.of()));
        }
        owned.values().removeIf(Set::isEmpty);
        if (!gave) {
            wanted.forEach((topic, partitions) -> owned.put(topic, new TreeSet<>(partitions)));
            owned.values().removeIf(Set::isEmpty);
        }
    }

    /** Fenced, or restarted: nothing is left and it begins anew. */
    void abandon() {
        owned.clear();
        wanted = Map.of();
        epoch = 0;
        sayAll = true;
    }

    void subscribe(String... others) {
        topics = List.of(others);
        sayAll = true;
    }

    void leave(ShardDriver driver, int how) {
        driver.beat(new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(memberId)
                .setInstanceId(instanceId)
                .setMemberEpoch(how));
        abandon();
    }

    Set<TopicIdPartition> partitions() {
        Set<TopicIdPartition> all = new java.util.HashSet<>();
        owned.forEach(
                (topic, numbers) -> numbers.forEach(number -> all.add(new TopicIdPartition(topic, number, null))));
        return all;
    }
}
