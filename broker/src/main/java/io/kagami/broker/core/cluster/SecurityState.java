package io.kagami.broker.core.cluster;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** The ACLs, SCRAM credentials and client quotas in the metadata log. Immutable. */
public final class SecurityState {
    public static final SecurityState EMPTY =
            new SecurityState(AclTable.EMPTY, ChunkedMap.empty(), "", ChunkedMap.empty());

    private final AclTable acls;
    private final ChunkedMap<String, Map<String, String>> credentials;
    private final String decoySeed;
    private final ChunkedMap<QuotaEntity, Map<String, String>> quotas;

    private SecurityState(
            AclTable acls,
            ChunkedMap<String, Map<String, String>> credentials,
            String decoySeed,
            ChunkedMap<QuotaEntity, Map<String, String>> quotas) {
        this.acls = acls;
        this.credentials = credentials;
        this.decoySeed = decoySeed;
        this.quotas = quotas;
    }

    public AclTable acls() {
        return acls;
    }

    /** Encoded SCRAM credentials by user, then by mechanism name. */
    public Map<String, Map<String, String>> credentials() {
        return credentials;
    }

    /** The secret that the salts of unknown users derive from. The first credential sets it, so that those salts survive a restart like real ones. */
    public String decoySeed() {
        return decoySeed;
    }

    /** Quota values as decimal text, by entity, then by key. */
    public Map<QuotaEntity, Map<String, String>> quotas() {
        return quotas;
    }

    long heapBytes() {
        return acls.heapBytes() + credentials.weight(SettingsSize::of) + quotas.weight(SettingsSize::ofQuotas);
    }

    SecurityState with(AclTable table) {
        return new SecurityState(table, credentials, decoySeed, quotas);
    }

    SecurityState withDecoySeed(String seed) {
        return decoySeed.isEmpty() ? new SecurityState(acls, credentials, seed, quotas) : this;
    }

    SecurityState withCredentials(String user, Map<String, String> changes) {
        return new SecurityState(acls, changed(credentials, user, changes), decoySeed, quotas);
    }

    SecurityState withQuotas(QuotaEntity entity, Map<String, String> changes) {
        return new SecurityState(acls, credentials, decoySeed, changed(quotas, entity, changes));
    }

    private static <K> ChunkedMap<K, Map<String, String>> changed(
            ChunkedMap<K, Map<String, String>> all, K key, Map<String, String> changes) {
        Map<String, String> values = new HashMap<>(all.getOrDefault(key, Map.of()));
        values.putAll(changes);
        values.values().removeIf(Objects::isNull);
        return values.isEmpty() ? all.without(key) : all.with(key, Map.copyOf(values));
    }
}
