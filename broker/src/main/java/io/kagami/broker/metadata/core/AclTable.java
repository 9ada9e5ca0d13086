package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.SecurityChange.AclsChanged;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclOwners;
import io.kagami.protocol.acl.AclResource;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * All ACLs, indexed for authorization. Immutable.
 * Each ACL has owners: the mirrors whose source has it, and {@link #MANUAL} if a client created it. It exists while it has an owner.
 */
public final class AclTable {
    /** The owner of ACLs created by a client. No mirror can have this name. */
    public static final String MANUAL = AclOwners.MANUAL;

    public static final AclTable EMPTY = new AclTable(ChunkedMap.empty(), ChunkedMap.empty(), new BitSet());

    private record Resource(AclResource type, boolean prefixed, String name) {}

    private record Key(Resource resource, String principal) {
        static Key of(Acl acl) {
            return new Key(new Resource(acl.type(), acl.isPrefixed(), acl.name()), acl.principal());
        }
    }

    /** The number of ACLs of one resource, and of its ALLOWs for each owner but {@link #MANUAL}. */
    private record Usage(int acls, Map<String, Integer> syncedAllows) {
        static final Usage NONE = new Usage(0, Map.of());

        Usage plus(Acl acl, Collection<String> owners, int count) {
            Map<String, Integer> allows = new HashMap<>(syncedAllows);
            owners.stream()
                    .filter(owner -> !acl.denies() && !owner.equals(MANUAL))
                    .forEach(owner -> allows.merge(owner, count, (a, b) -> a + b == 0 ? null : a + b));
            return new Usage(owners.isEmpty() ? acls : acls + count, Map.copyOf(allows));
        }
    }

    /**
     * The result of a lookup.
     *
     * @param resourceHasAcls whether an ACL of any principal covers the resource
     * @param acls those that also apply to the principal
     */
    public record Matches(boolean resourceHasAcls, List<Acl> acls) {}

    private final ChunkedMap<Key, ChunkedMap<Acl, Set<String>>> entries;
    private final ChunkedMap<Resource, Usage> usages;
    /** Includes the length of every prefix, so that a lookup tries only those. */
    private final BitSet prefixLengths;

    private AclTable(
            ChunkedMap<Key, ChunkedMap<Acl, Set<String>>> entries,
            ChunkedMap<Resource, Usage> usages,
            BitSet prefixLengths) {
        this.entries = entries;
        this.usages = usages;
        this.prefixLengths = prefixLengths;
    }

    long heapBytes() {
        return entries.weight((key, acls) -> acls.weight((acl, owners) -> SettingsSize.ofAcl(acl)));
    }

    public Stream<Acl> stream() {
        return entries.values().stream().flatMap(acls -> acls.keySet().stream());
    }

    /** Empty if the ACL does not exist. */
    public Set<String> owners(Acl acl) {
        return entries.getOrDefault(Key.of(acl), ChunkedMap.empty()).getOrDefault(acl, Set.of());
    }

    /** A copy. */
    public Map<Acl, Set<String>> owners() {
        Map<Acl, Set<String>> all = new HashMap<>();
        entries.values().forEach(all::putAll);
        return all;
    }

    public Set<Acl> ownedBy(String owner) {
        return stream().filter(acl -> owners(acl).contains(owner)).collect(Collectors.toSet());
    }

    /** The cost depends on the length of the name, not on the number of ACLs. */
    public Matches lookup(AclResource type, String name, String principal) {
        List<Acl> acls = new ArrayList<>();
        boolean found = collect(new Resource(type, false, name), principal, acls);
        found |= collect(new Resource(type, false, Acl.WILDCARD), principal, acls);
        for (int length = prefixLengths.previousSetBit(name.length());
                length >= 0;
                length = prefixLengths.previousSetBit(length - 1)) {
            found |= collect(new Resource(type, true, name.substring(0, length)), principal, acls);
        }
        return new Matches(found, acls);
    }

    /** The owners of the synced ALLOWs that match the name most closely. Empty if none matches it more closely than this ACL, which must cover it. */
    public Set<String> closerOwners(Acl acl, String name) {
        if (!acl.isPrefixed() && !acl.name().equals(Acl.WILDCARD)) {
            return Set.of();
        }
        Set<String> found = syncedOwners(new Resource(acl.type(), false, name));
        int ownLength = acl.isPrefixed() ? acl.name().length() : 0;
        for (int length = prefixLengths.previousSetBit(name.length());
                found.isEmpty() && length > ownLength;
                length = prefixLengths.previousSetBit(length - 1)) {
            found = syncedOwners(new Resource(acl.type(), true, name.substring(0, length)));
        }
        return found;
    }

    private Set<String> syncedOwners(Resource resource) {
        return usages.getOrDefault(resource, Usage.NONE).syncedAllows().keySet();
    }

    private boolean collect(Resource resource, String principal, List<Acl> acls) {
        if (!usages.containsKey(resource)) {
            return false;
        }
        acls.addAll(entries.getOrDefault(new Key(resource, principal), ChunkedMap.empty())
                .keySet());
        acls.addAll(entries.getOrDefault(new Key(resource, Acl.ANY_USER), ChunkedMap.empty())
                .keySet());
        return true;
    }

    /** A removal by a mirror ends only that mirror's ownership. A removal by a client deletes the ACL. */
    public AclTable apply(AclsChanged change) {
        AclTable table = this;
        for (Acl acl : change.added()) {
            Set<String> owners = new HashSet<>(table.owners(acl));
            owners.add(change.owner());
            table = table.withOwners(acl, owners);
        }
        for (Acl acl : change.removed()) {
            Set<String> owners = new HashSet<>(table.owners(acl));
            owners.removeIf(
                    owner -> change.owner().equals(MANUAL) || change.owner().equals(owner));
            table = table.withOwners(acl, owners);
        }
        return table;
    }

    /**
     * The deleted mirror's ACLs go to the heir, because clients that failed over need them.
     *
     * @param takeOver whether the remaining owners of an ACL serve those clients too, so that it follows them instead
     */
    AclTable withoutMirror(String mirror, String heir, Predicate<Set<String>> takeOver) {
        List<Acl> owned = List.copyOf(ownedBy(mirror));
        AclTable rest = apply(new AclsChanged(mirror, List.of(), owned));
        List<Acl> orphans =
                owned.stream().filter(acl -> !takeOver.test(rest.owners(acl))).toList();
        return rest.apply(new AclsChanged(heir, orphans, List.of()));
    }

    AclTable withOwners(Acl acl, Collection<String> owners) {
        Key key = Key.of(acl);
        ChunkedMap<Acl, Set<String>> acls = entries.getOrDefault(key, ChunkedMap.empty());
        Usage usage = usages.getOrDefault(key.resource(), Usage.NONE)
                .plus(acl, owners(acl), -1)
                .plus(acl, owners, 1);
        acls = owners.isEmpty() ? acls.without(acl) : acls.with(acl, Set.copyOf(owners));
        BitSet lengths = prefixLengths;
        if (acl.isPrefixed() && !lengths.get(acl.name().length())) {
            lengths = BitSet.valueOf(lengths.toLongArray());
            lengths.set(acl.name().length());
        }
        return new AclTable(
                acls.isEmpty() ? entries.without(key) : entries.with(key, acls),
                usage.acls() == 0 ? usages.without(key.resource()) : usages.with(key.resource(), usage),
                lengths);
    }
}
