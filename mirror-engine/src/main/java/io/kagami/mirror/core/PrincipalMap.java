package io.kagami.mirror.core;

import io.kagami.protocol.Printable;
import io.kagami.protocol.acl.Acl;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The value of acls.principal.map: the names that the source's principals have on the destination. */
public final class PrincipalMap {
    private static final String ARROW = "->";
    private static final String SYNTAX = "write entries such as User:sa-123 -> User:billing, and separate them with ;";

    private final Map<String, Set<String>> names = new TreeMap<>();
    private final Set<String> targets = new TreeSet<>();

    private PrincipalMap() {}

    /** Throws IllegalArgumentException with the rest of a sentence that begins with the config key. */
    public static PrincipalMap parse(String text) {
        PrincipalMap map = new PrincipalMap();
        for (String entry : text.split("[;\\n]", -1)) {
            if (!entry.isBlank()) {
                map.add(entry.strip());
            }
        }
        map.targets.stream().filter(target -> !map.canLogIn(target)).findFirst().ifPresent(target -> {
            throw new IllegalArgumentException("has " + shown(target) + " on the right, where a login of this cluster"
                    + " such as User:billing is expected; if a principal builder produces it, also map it to itself");
        });
        return map;
    }

    private void add(String entry) {
        String[] sides = entry.split(ARROW, -1);
        if (sides.length != 2) {
            throw new IllegalArgumentException("has the entry " + shown(entry) + "; " + SYNTAX);
        }
        String source = principal(sides[0]);
        String destination = principal(sides[1]);
        if (source.equals(Acl.ANY_USER) || (destination.equals(Acl.ANY_USER) && !source.endsWith(":*"))) {
            throw new IllegalArgumentException("has the entry " + shown(entry) + ", but " + Acl.ANY_USER
                    + " stands for all users; name each user in an entry of its own");
        }
        names.computeIfAbsent(source, first -> new LinkedHashSet<>()).add(destination);
        if (!destination.equals(source)) {
            targets.add(destination);
        }
    }

    /** A distinguished name has commas, so only a second type shows that a list was meant. */
    private static String principal(String side) {
        String principal = side.strip();
        if (!principal.matches("\\w+:\\S.*")) {
            throw new IllegalArgumentException(
                    "has " + shown(principal) + " where a principal with its type is expected; " + SYNTAX);
        } else if (principal.matches(".*[,|\\s]User:.*")) {
            throw new IllegalArgumentException("has several principals in " + shown(principal)
                    + "; write an entry for each, and separate them with ;");
        }
        return principal;
    }

    private static String shown(String text) {
        return Printable.quoted(Printable.shorten(text));
    }

    /** A principal that no entry names keeps its name. */
    public List<String> apply(String principal) {
        return List.copyOf(names.getOrDefault(principal, Set.of(principal)));
    }

    /** Whether a client of the destination can have this principal. Listeners produce only users, unless it is mapped to itself. */
    public boolean canLogIn(String principal) {
        return Acl.isUser(principal) || names.getOrDefault(principal, Set.of()).contains(principal);
    }

    /** Whether an entry gives this name to another principal. */
    public boolean isNewName(String principal) {
        return targets.contains(principal);
    }

    public List<String> newNames() {
        return List.copyOf(targets);
    }
}
