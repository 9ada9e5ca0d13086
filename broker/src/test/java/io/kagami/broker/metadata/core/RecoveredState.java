package io.kagami.broker.metadata.core;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/** The metadata of an empty cluster that a recovery has founded. */
public final class RecoveredState {
    private RecoveredState() {}

    public static ClusterState at(long index) {
        Registration node = new Registration(1, new Uuid(1, 1), true, Map.of(), null, 1, false, Registration.VERSION);
        return ClusterState.of(
                index,
                "recovered",
                List.of(),
                List.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                ClusterState.EMPTY.security(),
                Brokers.NONE.with(new BrokerImage(node, index, true)),
                0,
                0,
                Map.of(),
                new Incidents(index, List.of()),
                OperationTable.EMPTY);
    }
}
