package io.kagami.broker.metadata.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kagami.broker.metadata.core.SecurityChange.UsersImported;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** Where the imported SCRAM users have come from. Immutable. */
public final class UserImports {
    static final UserImports EMPTY = new UserImports(ChunkedMap.empty(), ChunkedMap.empty());

    private static final int RETIRED_MAX = 20_000;
    private static final int FINGERPRINT_BYTES = 32;
    private static final int ENTRY_BYTES = 120;

    /** The names are stored. */
    public enum Standing {
        /** The last import had the stored credentials. */
        CURRENT,
        /** The last import lacked the user, or was not allowed to update it. */
        LEFT_OVER,
        /** The user has since been changed or deleted on this cluster. */
        LOCAL,
        /** The origin is forgotten. Only records have this value. */
        NONE
    }

    public record Origin(String source, Standing standing) {}

    private record History(UserSource source, List<Long> retired) {}

    private final ChunkedMap<String, History> histories;
    private final ChunkedMap<String, Origin> origins;

    private UserImports(ChunkedMap<String, History> histories, ChunkedMap<String, Origin> origins) {
        this.histories = histories;
        this.origins = origins;
    }

    /** By user. */
    public Map<String, Origin> origins() {
        return origins;
    }

    /** An unknown source has revision 0. */
    public UserSource source(String name) {
        return history(name).source();
    }

    /** The sources that still own a user. */
    public List<UserSource> activeSources() {
        return origins.values().stream()
                .filter(origin -> origin.standing() != Standing.LOCAL)
                .map(Origin::source)
                .distinct()
                .map(this::source)
                .toList();
    }

    /** The fingerprints of the latest credentials that imports from the source have replaced or deleted. */
    public List<Long> retired(String source) {
        return history(source).retired();
    }

    /** Among the {@link #retired} fingerprints, it says that an import has deleted the user. It is part of the format. */
    public static long deletionOf(String user) {
        return fingerprint(user, List.of("deleted"));
    }

    private History history(String name) {
        return histories.getOrDefault(name, new History(new UserSource(name, 0, -1, 0), List.of()));
    }

    /** Identifies credentials, in any order, without revealing them. It is part of the format. */
    public static long fingerprint(String user, Collection<String> credentials) {
        return credentials.stream()
                .mapToLong(each -> UUID.nameUUIDFromBytes((each + ' ' + user).getBytes(UTF_8))
                        .getLeastSignificantBits())
                .sum();
    }

    UserImports with(UserSource source, List<Long> newlyRetired) {
        List<Long> all = new ArrayList<>(retired(source.name()));
        all.addAll(newlyRetired);
        List<Long> kept = List.copyOf(all.subList(Math.max(0, all.size() - RETIRED_MAX), all.size()));
        return new UserImports(histories.with(source.name(), new History(source, kept)), origins);
    }

    UserImports with(String user, Origin origin) {
        return new UserImports(
                histories, origin.standing() == Standing.NONE ? origins.without(user) : origins.with(user, origin));
    }

    UserImports withLocalChange(String user) {
        Origin origin = origins.get(user);
        return origin == null ? this : with(user, new Origin(origin.source(), Standing.LOCAL));
    }

    /** The records that rebuild it once the credentials are stored, in a fixed order. */
    List<UsersImported> records() {
        Map<String, UsersImported> records = new TreeMap<>();
        histories.forEach((name, history) ->
                records.put(name, new UsersImported(history.source(), new ArrayList<>(), history.retired(), "")));
        new TreeMap<>(origins).forEach((user, origin) -> records.get(origin.source())
                .users()
                .add(new UsersImported.User(user, 0, origin.standing(), Map.of())));
        return List.copyOf(records.values());
    }

    long heapBytes() {
        return origins.weight((user, origin) -> entryBytes(user))
                + histories.weight((name, history) -> entryBytes(name)
                        + (long) FINGERPRINT_BYTES * history.retired().size());
    }

    static long entryBytes(String name) {
        return ENTRY_BYTES + 2L * name.length();
    }
}
