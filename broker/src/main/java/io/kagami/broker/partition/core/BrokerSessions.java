package io.kagami.broker.partition.core;

import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerFenced;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The controller's record of heartbeats in one term. A node's session begins when this controller first sees it unfenced. Not thread-safe. */
public final class BrokerSessions {
    private record Session(long brokerEpoch, long heardMs) {}

    private final long timeoutMs;
    private final Map<Integer, Session> sessions = new HashMap<>();

    public BrokerSessions(long timeoutMs) {
        this.timeoutMs = timeoutMs;
    }

    public void onHeartbeat(int node, long brokerEpoch, long nowMs) {
        sessions.computeIfPresent(
                node, (id, known) -> known.brokerEpoch() == brokerEpoch ? new Session(brokerEpoch, nowMs) : known);
    }

    /** Begins the session of a node as of the time it was last heard. Call it before the first {@link #expire}. */
    public void inherit(BrokerImage node, long heardMs) {
        sessions.put(node.id(), new Session(node.epoch(), heardMs));
    }

    /** The nodes to fence. One that stays unfenced is returned again after another timeout. */
    public List<BrokerFenced> expire(Brokers brokers, long nowMs) {
        sessions.entrySet().removeIf(session -> brokers.node(session.getKey())
                .filter(node ->
                        !node.fenced() && node.epoch() == session.getValue().brokerEpoch())
                .isEmpty());
        List<BrokerFenced> expired = new ArrayList<>();
        for (BrokerImage node : brokers.nodes()) {
            if (node.fenced()) {
                continue;
            }
            Session session = sessions.computeIfAbsent(node.id(), id -> new Session(node.epoch(), nowMs));
            if (nowMs - session.heardMs() > timeoutMs) {
                expired.add(new BrokerFenced(node.id(), node.epoch()));
                sessions.remove(node.id());
            }
        }
        return expired;
    }
}
