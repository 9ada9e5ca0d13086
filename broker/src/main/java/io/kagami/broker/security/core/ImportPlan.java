package io.kagami.broker.security.core;

import io.kagami.broker.metadata.core.SecurityChange.UsersImported;
import io.kagami.broker.metadata.core.SecurityState;
import io.kagami.broker.metadata.core.UserImports;
import io.kagami.broker.metadata.core.UserImports.Origin;
import io.kagami.broker.metadata.core.UserImports.Standing;
import io.kagami.broker.metadata.core.UserSource;
import io.kagami.protocol.MirrorMessages.ImportUsersRequest;
import io.kagami.protocol.MirrorMessages.ImportedUser;
import io.kagami.protocol.MirrorMessages.ImportedUser.Outcome;
import io.kagami.protocol.Printable;
import io.kagami.protocol.security.SourceUsers;
import io.kagami.protocol.security.SourceUsers.Extent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Decides what an import does to each user, and whether its input can be trusted. */
public final class ImportPlan {
    /** With the longest names and salts, a record stays below the 4 MiB of a metadata log entry. */
    private static final int RECORD_USERS_MAX = 500;

    private static final int NAMES_SHOWN = 10;

    private record Step(UsersImported.User change, List<Long> retired) {}

    private final SecurityState state;
    private final ImportUsersRequest request;
    private final SourceUsers input;
    private final UserSource stored;
    private final Set<String> named;
    private final Set<String> reserved;
    private final Set<Long> retired;
    private final List<ImportedUser> outcomes = new ArrayList<>();
    private final List<Step> steps = new ArrayList<>();
    private final Set<String> revived = new TreeSet<>();
    private int ownedUsers;
    private int deletions;
    private boolean updatesOwnedUser;

    /** @param reserved the users that are changed only if the request names them */
    public ImportPlan(SecurityState state, ImportUsersRequest request, Set<String> reserved) {
        this.state = state;
        this.request = request;
        this.input = request.input();
        this.stored = state.imports().source(input.source());
        this.named = new HashSet<>(request.replace());
        this.reserved = reserved;
        this.retired = new HashSet<>(state.imports().retired(input.source()));
        Map<String, Map<String, String>> wanted = new TreeMap<>();
        state.imports().origins().forEach((user, origin) -> {
            if (origin.source().equals(input.source())) {
                wanted.put(user, Map.of());
            }
        });
        input.users().forEach(user -> wanted.put(user.name(), user.credentials()));
        wanted.forEach(this::plan);
        // Revocations come first, so that new users who find no room cannot block them.
        steps.sort(Comparator.comparing(step -> step.retired().isEmpty()));
    }

    private void plan(String user, Map<String, String> wanted) {
        Origin origin = state.imports().origins().get(user);
        boolean imported = origin != null && origin.standing() != Standing.LOCAL;
        if (imported && origin.source().equals(input.source())) {
            ownedUsers++;
            outcomes.add(new ImportedUser(user, planOwned(user, wanted)));
        } else if (!wanted.isEmpty()) {
            outcomes.add(new ImportedUser(user, planUnowned(user, wanted, imported)));
        } else if (request.prune()) {
            mark(user, Standing.NONE);
        }
    }

    private Outcome planOwned(String user, Map<String, String> wanted) {
        if (wanted.equals(credentials(user))) {
            mark(user, Standing.CURRENT);
            return Outcome.UNCHANGED;
        }
        boolean skipped = reserved.contains(user) && !named.contains(user);
        if (skipped || (wanted.isEmpty() && !request.prune())) {
            mark(user, Standing.LEFT_OVER);
            return skipped ? Outcome.SKIPPED_RESERVED : Outcome.LEFT_OVER;
        }
        List<Long> replaced = new ArrayList<>(fingerprints(user, credentials(user), wanted));
        if (wanted.isEmpty()) {
            replaced.add(UserImports.deletionOf(user));
        }
        store(user, wanted, replaced);
        if (wanted.isEmpty()) {
            deletions++;
            return Outcome.DELETED;
        }
        updatesOwnedUser = true;
        return Outcome.UPDATED;
    }

    private Outcome planUnowned(String user, Map<String, String> wanted, boolean imported) {
        boolean exists = state.credentials().containsKey(user);
        if (!named.contains(user)) {
            if (reserved.contains(user)) {
                return Outcome.SKIPPED_RESERVED;
            }
            // An imported user that an operator has deleted keeps its origin, and must not return.
            if (exists || state.imports().origins().containsKey(user)) {
                return imported ? Outcome.SKIPPED_OTHER_SOURCE : Outcome.SKIPPED_LOCAL;
            }
        }
        store(user, wanted, List.of());
        return exists ? Outcome.UPDATED : Outcome.CREATED;
    }

    private void mark(String user, Standing standing) {
        if (state.imports().origins().get(user).standing() != standing) {
            steps.add(new Step(new UsersImported.User(user, state.fingerprint(user), standing, Map.of()), List.of()));
        }
    }

    private void store(String user, Map<String, String> wanted, List<Long> replaced) {
        if (fingerprints(user, wanted, credentials(user)).stream().anyMatch(retired::contains)) {
            revived.add(user);
        }
        Map<String, String> changes = new TreeMap<>(wanted);
        credentials(user).keySet().forEach(mechanism -> changes.putIfAbsent(mechanism, null));
        changes.entrySet()
                .removeIf(change ->
                        Objects.equals(change.getValue(), credentials(user).get(change.getKey())));
        Standing standing = wanted.isEmpty() ? Standing.NONE : Standing.CURRENT;
        steps.add(new Step(new UsersImported.User(user, state.fingerprint(user), standing, changes), replaced));
    }

    private Map<String, String> credentials(String user) {
        return state.credentials().getOrDefault(user, Map.of());
    }

    private static List<Long> fingerprints(String user, Map<String, String> credentials, Map<String, String> except) {
        return credentials.values().stream()
                .filter(each -> !except.containsValue(each))
                .map(each -> UserImports.fingerprint(user, List.of(each)))
                .sorted()
                .toList();
    }

    /** Sorted by name. */
    public List<ImportedUser> outcomes() {
        return outcomes;
    }

    /** Why the input should not be imported unless the operator insists. */
    public Optional<String> doubt() {
        if (input.users().isEmpty()) {
            return Optional.of("The input has no SCRAM users. Check the command that has produced it.");
        }
        if (!steps.isEmpty() && isStale()) {
            return Optional.of("The input is older than the last import from " + Printable.of(input.source())
                    + ", which has the users of " + Instant.ofEpochMilli(stored.asOfMs())
                    + ". Export all users again.");
        }
        if (!revived.isEmpty() && input.position() <= stored.position()) {
            return Optional.of("The input would restore passwords that an import has replaced or deleted, for "
                    + Printable.list(revived, Printable::of, NAMES_SHOWN) + ". Export the users again.");
        }
        if (deletions > 0 && input.extent() == Extent.UNKNOWN) {
            return Optional.of(
                    pruning()
                            + ", but the input has no end mark and may be truncated. Use a List from kubectl, or the ZooKeeper export in docs/mirror/logins.md.");
        }
        if (deletions * 2 > ownedUsers && input.extent() == Extent.SELECTED) {
            return Optional.of(pruning() + ". Check that the query selects all of their secrets.");
        }
        return Optional.empty();
    }

    private String pruning() {
        return "--prune would delete " + deletions + " of the source's " + ownedUsers + " users";
    }

    private boolean isStale() {
        return input.asOfMs() < stored.asOfMs() || isBehind();
    }

    private boolean isBehind() {
        return input.position() >= 0
                && input.position() < stored.position()
                && (input.extent() == Extent.ALL || updatesOwnedUser);
    }

    /** Each user changes atomically. Only the last record renews the import's age, so an interrupted import does not look fresh. */
    public List<UsersImported> records(long nowMs, String decoySeed) {
        long asOfMs = isStale() && !request.force() ? stored.asOfMs() : Math.max(0, Math.min(nowMs, input.asOfMs()));
        long position = request.force() ? input.position() : Math.max(stored.position(), input.position());
        List<UsersImported> records = new ArrayList<>();
        for (int from = 0; from == 0 || from < steps.size(); from += RECORD_USERS_MAX) {
            int to = Math.min(from + RECORD_USERS_MAX, steps.size());
            long revision = stored.revision() + records.size() + 1;
            UserSource source = to == steps.size()
                    ? new UserSource(stored.name(), asOfMs, position, revision)
                    : new UserSource(stored.name(), stored.asOfMs(), stored.position(), revision);
            List<Step> part = steps.subList(from, to);
            records.add(new UsersImported(
                    source,
                    part.stream().map(Step::change).toList(),
                    part.stream().flatMap(step -> step.retired().stream()).toList(),
                    decoySeed));
        }
        return records;
    }
}
