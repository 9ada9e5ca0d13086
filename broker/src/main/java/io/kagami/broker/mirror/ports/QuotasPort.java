package io.kagami.broker.mirror.ports;

import io.kagami.broker.metadata.core.QuotaEntity;
import io.kagami.broker.metadata.core.SecurityChange.QuotasChanged;
import io.kagami.broker.metadata.core.SecurityChange.QuotasSynced;
import io.kagami.broker.metadata.core.SecurityState;
import io.kagami.broker.security.audit.AuditLog;
import io.kagami.broker.security.audit.SecurityWriter;
import io.kagami.broker.security.core.QuotaType;
import io.kagami.broker.security.quota.AddressQuotas;
import io.kagami.mirror.ports.LocalQuotas;
import io.kagami.protocol.client.admin.ClientQuota;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Gives the mirror engine access to the quotas in the metadata log. */
public record QuotasPort(SecurityWriter security) implements LocalQuotas {
    /** A record ends with the entity that reaches this size. */
    private static final int RECORD_CHARACTERS = 50_000;
    /** An allowance for the keys and values of one entity. */
    private static final int ENTITY_CHARACTERS = 150;

    @Override
    public Map<ClientQuota, Stored> all() {
        SecurityState state = security.state();
        Map<ClientQuota, Stored> all = new HashMap<>();
        state.quotas()
                .forEach((entity, values) -> values.forEach((key, value) -> all.put(
                        new ClientQuota(entity.parts(), key),
                        new Stored(
                                Double.parseDouble(value),
                                state.quotaSources(entity).get(key)))));
        return all;
    }

    @Override
    public boolean canEnforce(ClientQuota quota, double value) {
        return QuotaEntity.of(quota.entity())
                .filter(AddressQuotas::canEnforce)
                .flatMap(entity -> QuotaType.fromKey(quota.key()).filter(type -> type.appliesTo(entity)))
                .filter(type -> type.accepts(value))
                .isPresent();
    }

    @Override
    public int brokers() {
        return security.image().brokers().all().size();
    }

    @Override
    public boolean isFrozen(String source) {
        return QuotasSynced.isFrozen(security.image(), source);
    }

    @Override
    public CompletionStage<Void> store(String mirror, String source, Map<ClientQuota, Double> changes) {
        CompletionStage<Void> done = CompletableFuture.completedFuture(null);
        for (List<QuotasChanged> batch : batches(changes)) {
            done = done.thenCompose(previous ->
                    security.syncQuotas(AuditLog.Actor.local("Mirror:" + mirror), new QuotasSynced(source, batch)));
        }
        return done;
    }

    private static List<List<QuotasChanged>> batches(Map<ClientQuota, Double> changes) {
        Map<QuotaEntity, Map<String, String>> byEntity = new TreeMap<>();
        changes.forEach((quota, value) -> byEntity.computeIfAbsent(
                        QuotaEntity.of(quota.entity()).orElseThrow(), entity -> new TreeMap<>())
                .put(quota.key(), value == null ? null : ClientQuota.text(value)));
        List<List<QuotasChanged>> batches = new ArrayList<>();
        int room = 0;
        for (Map.Entry<QuotaEntity, Map<String, String>> each : byEntity.entrySet()) {
            if (room <= 0) {
                batches.add(new ArrayList<>());
                room = RECORD_CHARACTERS;
            }
            batches.get(batches.size() - 1).add(new QuotasChanged(each.getKey(), each.getValue()));
            room -= ENTITY_CHARACTERS
                    + each.getKey().parts().values().stream()
                            .mapToInt(String::length)
                            .sum();
        }
        return batches;
    }
}
