package io.kagami.protocol.acl;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The ACLs of one resource type, by the names that they cover. */
public final class AclIndex {
    private final Map<String, List<Acl>> literal = new HashMap<>();
    private final Map<String, List<Acl>> prefixed = new HashMap<>();
    private final NavigableSet<Integer> prefixLengths = new TreeSet<>();

    public AclIndex(AclResource type, Collection<Acl> acls) {
        for (Acl acl : acls) {
            if (acl.type() == type) {
                (acl.isPrefixed() ? prefixed : literal)
                        .computeIfAbsent(acl.name(), name -> new ArrayList<>())
                        .add(acl);
                if (acl.isPrefixed()) {
                    prefixLengths.add(acl.name().length());
                }
            }
        }
    }

    public Stream<Acl> covering(String name) {
        return lists(name).flatMap(List::stream);
    }

    public boolean covers(String name) {
        return lists(name).anyMatch(acls -> !acls.isEmpty());
    }

    private Stream<List<Acl>> lists(String name) {
        return Stream.concat(
                Stream.of(name, Acl.WILDCARD).map(key -> literal.getOrDefault(key, List.of())),
                prefixLengths.headSet(name.length(), true).stream()
                        .map(length -> prefixed.getOrDefault(name.substring(0, length), List.of())));
    }
}
