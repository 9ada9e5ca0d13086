package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.ClusterState.Change;
import io.kagami.broker.metadata.core.ConfigRecord.BrokerConfigChanged;
import io.kagami.broker.metadata.core.SecurityChange.CredentialsChanged;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Separates a state from the secrets that it has in clear text: SCRAM credentials and broker configs. Those of mirrors are always encrypted.
 *
 * @param rest lacks these secrets, and all of the {@link BucketState} but its loss
 * @param records put the secrets back
 */
public record ClusterSecrets(ClusterState rest, List<ClusterRecord> records) {
    public static ClusterSecrets of(ClusterState state, Predicate<String> secretBrokerKey) {
        Change rest = new Change(state, state.index());
        rest.bucket = BucketState.NONE.with(state.bucket().loss());
        SecurityState security = state.security();
        rest.security = security.withoutUsers();
        List<ClusterRecord> records = new ArrayList<>();
        new TreeMap<>(security.credentials())
                .forEach((user, values) -> records.add(new CredentialsChanged(user, values, security.decoySeed())));
        records.addAll(security.imports().records());
        new TreeMap<>(state.brokerConfigs()).forEach((broker, configs) -> {
            Map<String, String> secret = new HashMap<>(configs);
            secret.keySet().removeIf(secretBrokerKey.negate());
            if (!secret.isEmpty()) {
                records.add(new BrokerConfigChanged(broker, Map.copyOf(secret)));
                secret.replaceAll((key, value) -> null);
                new BrokerConfigChanged(broker, secret).apply(rest);
            }
        });
        return new ClusterSecrets(rest.result(), records);
    }

    public ClusterState joined() {
        Change change = new Change(rest, rest.index());
        records.forEach(record -> record.apply(change));
        return change.result();
    }
}
