package io.kagami.sim.client;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/** The only member of a streams group whose topology reads one topic. Each call makes one attempt. */
public final class StreamsMember {
    /** The server settings with which a member gets its tasks at once, and is soon removed if it could not leave. */
    public static final Map<String, String> SETTINGS = Map.of(
            "group.streams.initial.rebalance.delay.ms",
            "0",
            "group.streams.assignment.interval.ms",
            "0",
            "group.streams.min.session.timeout.ms",
            "6000",
            "group.streams.session.timeout.ms",
            "6000");

    public static final String ID = "thread";
    private static final int REBALANCE_TIMEOUT_MS = 20_000;

    private final Client client;
    private final String group;

    public StreamsMember(Client client, String group) {
        this.client = client;
        this.group = group;
    }

    /** Returns the member epoch. Fails unless the member gets the partition's task. */
    public int join(TopicPartition partition) {
        var topology = new StreamsGroupHeartbeatRequestData.Topology()
                .setSubtopologies(List.of(new StreamsGroupHeartbeatRequestData.Subtopology()
                        .setSubtopologyId("0")
                        .setSourceTopics(List.of(partition.topic()))));
        var response = heartbeat(new StreamsGroupHeartbeatRequestData()
                .setProcessId(ID)
                .setRebalanceTimeoutMs(REBALANCE_TIMEOUT_MS)
                .setTopology(topology)
                .setActiveTasks(List.of())
                .setStandbyTasks(List.of())
                .setWarmupTasks(List.of()));
        if (response.activeTasks() == null
                || response.activeTasks().stream()
                        .noneMatch(tasks -> tasks.partitions().contains(partition.partition()))) {
            throw new RequestFailed(
                    Errors.REBALANCE_IN_PROGRESS, group + " has no task for " + partition + ": " + response);
        }
        return response.memberEpoch();
    }

    public void leave() {
        heartbeat(new StreamsGroupHeartbeatRequestData().setMemberEpoch(-1));
    }

    private StreamsGroupHeartbeatResponseData heartbeat(StreamsGroupHeartbeatRequestData request) {
        var response = client.send(
                client.coordinator((byte) 0, group),
                request.setGroupId(group).setMemberId(ID),
                StreamsGroupHeartbeatResponseData.class);
        RequestFailed.check(response.errorCode(), response.errorMessage());
        return response;
    }
}
