package io.kagami.protocol.security;

import io.kagami.protocol.Printable;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The SCRAM users of another cluster, as an input of {@code kagami users import} has them.
 *
 * @param asOfMs the time at which the source had these users
 * @param position the source's log offset, zxid or highest resource version, or -1
 */
public record SourceUsers(String source, long asOfMs, long position, Extent extent, List<User> users) {
    public static final int USERS_MAX = 20_000;
    private static final int SOURCE_CHARACTERS_MAX = 249;
    private static final int NAME_CHARACTERS_MAX = 1_024;

    /** What the absence of a user proves. */
    public enum Extent {
        /** These are all users at the position, which every change on the source raises. */
        ALL,
        /** The list has its end, but a query has selected its users, and a deletion can lower the position. */
        SELECTED,
        /** The input has no end mark, so it may be truncated. */
        UNKNOWN
    }

    /** @param credentials in Kafka's text form, by mechanism */
    public record User(String name, Map<String, String> credentials) {
        @Override
        public String toString() {
            return name + credentials.keySet();
        }
    }

    /** Takes the credentials by user and then by mechanism, and leaves out the users that have none. */
    public static List<User> listOf(Map<String, Map<String, String>> credentials) {
        return new TreeMap<>(credentials)
                .entrySet().stream()
                        .filter(user -> !user.getValue().isEmpty())
                        .map(user -> new User(user.getKey(), user.getValue()))
                        .toList();
    }

    /** Why these users cannot be stored. */
    public Optional<String> problem() {
        if (source.isBlank() || source.length() > SOURCE_CHARACTERS_MAX) {
            return Optional.of("The source needs a name of up to " + SOURCE_CHARACTERS_MAX
                    + " characters. Pass it with --source, the same for each import.");
        }
        if (users.size() > USERS_MAX) {
            return Optional.of("The input has more than the " + USERS_MAX
                    + " users that one source can have. Split it, and pass a different --source for each part.");
        }
        Set<String> names = new HashSet<>();
        for (User user : users) {
            if (user.name().isEmpty() || user.name().length() > NAME_CHARACTERS_MAX || !names.add(user.name())) {
                return Optional.of("The user name " + Printable.of(user.name()) + " is empty, repeated or longer than "
                        + NAME_CHARACTERS_MAX + " characters. Remove that user.");
            }
            if (user.credentials().isEmpty()
                    || !user.credentials().entrySet().stream()
                            .allMatch(each -> ScramCredentials.isValid(each.getKey(), each.getValue()))) {
                return Optional.of("The user " + Printable.of(user.name())
                        + " has a malformed credential. Export the users again, or reset its password on the source.");
            }
        }
        return Optional.empty();
    }
}
