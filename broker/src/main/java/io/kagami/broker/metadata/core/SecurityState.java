package io.kagami.broker.metadata.core;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The ACLs, SCRAM credentials and client quotas in the metadata log. Immutable. */
public final class SecurityState {
    public static final SecurityState EMPTY = new SecurityState(
            AclTable.EMPTY, UserImports.EMPTY, ChunkedMap.empty(), "", ChunkedMap.empty(), ChunkedMap.empty());

    private final AclTable acls;
    private final UserImports imports;
    private final ChunkedMap<String, Map<String, String>> credentials;
    private final String decoySeed;
    private final ChunkedMap<QuotaEntity, Map<String, String>> quotas;
    private final ChunkedMap<QuotaEntity, Map<String, String>> quotaSources;

    private SecurityState(
            AclTable acls,
            UserImports imports,
            ChunkedMap<String, Map<String, String>> credentials,
            String decoySeed,
            ChunkedMap<QuotaEntity, Map<String, String>> quotas,
            ChunkedMap<QuotaEntity, Map<String, String>> quotaSources) {
        this.acls = acls;
        this.imports = imports;
        this.credentials = credentials;
        this.decoySeed = decoySeed;
        this.quotas = quotas;
        this.quotaSources = quotaSources;
    }

    public AclTable acls() {
        return acls;
    }

    /** Encoded SCRAM credentials by user, then by mechanism name. */
    public Map<String, Map<String, String>> credentials() {
        return credentials;
    }

    public UserImports imports() {
        return imports;
    }

    /** The source whose last import had the user's stored credentials. Empty for a local or left-over user. */
    public Optional<UserSource> origin(String user) {
        return Optional.ofNullable(imports.origins().get(user))
                .filter(origin -> origin.standing() == UserImports.Standing.CURRENT)
                .map(origin -> imports.source(origin.source()));
    }

    /** Tells whether a user was imported from one of these sources, and has since been deleted by an import or an operator. */
    public Predicate<String> deletedUsers(Set<String> sources) {
        Set<Long> retired = sources.stream()
                .flatMap(source -> imports.retired(source).stream())
                .collect(Collectors.toSet());
        return user -> {
            UserImports.Origin origin = imports.origins().get(user);
            return !credentials.containsKey(user)
                    && (retired.contains(UserImports.deletionOf(user))
                            || (origin != null && sources.contains(origin.source())));
        };
    }

    public long fingerprint(String user) {
        return UserImports.fingerprint(
                user, credentials.getOrDefault(user, Map.of()).values());
    }

    /** The secret that the salts of unknown users derive from. The first credential sets it, so that those salts survive a restart like real ones. */
    public String decoySeed() {
        return decoySeed;
    }

    /** Quota values as decimal text, by entity, then by key. */
    public Map<QuotaEntity, Map<String, String>> quotas() {
        return quotas;
    }

    /** By key, the ID of the cluster from which each of the entity's synced quotas comes. */
    public Map<String, String> quotaSources(QuotaEntity entity) {
        return quotaSources.getOrDefault(entity, Map.of());
    }

    long heapBytes() {
        return acls.heapBytes()
                + imports.heapBytes()
                + credentials.weight(SettingsSize::of)
                + quotas.weight(SettingsSize::ofQuotas)
                + quotaSources.weight(SettingsSize::ofQuotas);
    }

    SecurityState with(AclTable table) {
        return new SecurityState(table, imports, credentials, decoySeed, quotas, quotaSources);
    }

    SecurityState with(UserImports next) {
        return new SecurityState(acls, next, credentials, decoySeed, quotas, quotaSources);
    }

    SecurityState withoutUsers() {
        return new SecurityState(acls, UserImports.EMPTY, ChunkedMap.empty(), "", quotas, quotaSources);
    }

    SecurityState withDecoySeed(String seed) {
        return decoySeed.isEmpty() ? new SecurityState(acls, imports, credentials, seed, quotas, quotaSources) : this;
    }

    SecurityState withCredentials(String user, Map<String, String> changes) {
        return new SecurityState(acls, imports, changed(credentials, user, changes), decoySeed, quotas, quotaSources);
    }

    /** @param source null for a local change */
    SecurityState withQuotas(QuotaEntity entity, Map<String, String> changes, String source) {
        Map<String, String> sources = new HashMap<>();
        changes.forEach((key, value) -> sources.put(key, value == null ? null : source));
        return new SecurityState(
                acls,
                imports,
                credentials,
                decoySeed,
                changed(quotas, entity, changes),
                changed(quotaSources, entity, sources));
    }

    private static <K> ChunkedMap<K, Map<String, String>> changed(
            ChunkedMap<K, Map<String, String>> all, K key, Map<String, String> changes) {
        Map<String, String> values = new HashMap<>(all.getOrDefault(key, Map.of()));
        values.putAll(changes);
        values.values().removeIf(Objects::isNull);
        return values.isEmpty() ? all.without(key) : all.with(key, Map.copyOf(values));
    }
}
