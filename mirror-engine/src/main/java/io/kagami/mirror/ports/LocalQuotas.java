package io.kagami.mirror.ports;

import io.kagami.protocol.client.admin.ClientQuota;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** The destination's client quotas. A source is named by its cluster ID. Safe to call from any thread. */
public interface LocalQuotas {
    /** @param source null if the quota was set on the destination */
    record Stored(double value, String source) {}

    Map<ClientQuota, Stored> all();

    boolean canEnforce(ClientQuota quota, double value);

    /** The number of brokers, each of which applies the quotas on its own. */
    int brokers();

    /** Whether producers have started to migrate from this source, so that its quotas are no longer followed. */
    boolean isFrozen(String source);

    /** Fails if the source is frozen, or a quota has another owner. A null value removes its quota. */
    CompletionStage<Void> store(String mirror, String source, Map<ClientQuota, Double> changes);
}
