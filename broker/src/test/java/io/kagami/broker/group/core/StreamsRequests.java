package io.kagami.broker.group.core;

import io.kagami.broker.core.group.GroupKey;
import io.kagami.broker.group.core.streams.StreamsHeartbeat;
import io.kagami.broker.group.core.streams.StreamsReply;
import io.kagami.broker.metadata.core.ConfigRecord;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerRegistered;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;

/** Requests of the members of the streams group {@code g}. */
public final class StreamsRequests {
    private StreamsRequests() {}

    /** A shard of an upgraded cluster, whose group assigns without delays. */
    public static ShardDriver driver() {
        ShardDriver driver = new ShardDriver();
        driver.happens(new BrokerRegistered(
                new Registration(1, new Uuid(1, 1), true, Map.of(), null, 1, false, Registration.VERSION), -1));
        configure(driver, GroupKey.STREAMS_INITIAL_DELAY, 0);
        configure(driver, GroupKey.STREAMS_ASSIGNMENT_INTERVAL, 0);
        return driver;
    }

    static void configure(ShardDriver driver, GroupKey key, int value) {
        driver.happens(new ConfigRecord.GroupConfigChanged("g", Map.of(key.key(), Integer.toString(value))));
    }

    public static Subtopology reading(String id, String... topics) {
        return new Subtopology().setSubtopologyId(id).setSourceTopics(List.of(topics));
    }

    public static List<TopicInfo> changelog(String name) {
        return List.of(new TopicInfo().setName(name));
    }

    /** The member has a process of its own. */
    public static StreamsGroupHeartbeatRequestData join(String memberId, Subtopology... subtopologies) {
        return beat(memberId, 0, List.of(), List.of())
                .setProcessId(memberId)
                .setRebalanceTimeoutMs(20_000)
                .setTopology(new Topology().setSubtopologies(List.of(subtopologies)));
    }

    static StreamsGroupHeartbeatRequestData beat(String memberId, int epoch) {
        return new StreamsGroupHeartbeatRequestData()
                .setGroupId("g")
                .setMemberId(memberId)
                .setMemberEpoch(epoch);
    }

    /** Reports these tasks of subtopology 0. */
    static StreamsGroupHeartbeatRequestData beat(
            String memberId, int epoch, List<Integer> active, List<Integer> standby) {
        return beat(memberId, epoch)
                .setActiveTasks(tasks(active))
                .setStandbyTasks(tasks(standby))
                .setWarmupTasks(List.of());
    }

    private static List<TaskIds> tasks(List<Integer> partitions) {
        return partitions.isEmpty()
                ? List.of()
                : List.of(new TaskIds().setSubtopologyId("0").setPartitions(partitions));
    }

    static List<Integer> partitions(List<StreamsGroupHeartbeatResponseData.TaskIds> tasks) {
        return tasks.stream().flatMap(each -> each.partitions().stream()).toList();
    }

    static StreamsReply send(ShardDriver driver, StreamsGroupHeartbeatRequestData request) {
        StreamsHeartbeat beat = new StreamsHeartbeat(request, (short) 1, "client", "/127.0.0.1");
        return driver.ask(StreamsReply.class, (shard, token, now) -> shard.onStreamsHeartbeat(token, beat, now));
    }
}
