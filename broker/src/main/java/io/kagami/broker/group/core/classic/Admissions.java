package io.kagami.broker.group.core.classic;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Which groups of a shard may consume {@link ForwardedTopics}. The members of any other group that subscribes to one get no partitions. An admission ends with
 * the group's last member. It is not stored: a group that is running when the shard loads, or when forwarding begins, counts as admitted.
 */
public final class Admissions {
    /** By group, the mirrors that have admitted it. */
    private final Map<String, Set<String>> admitted = new HashMap<>();

    private ForwardedTopics forwarded = ForwardedTopics.NONE;

    public ForwardedTopics forwarded() {
        return forwarded;
    }

    /** Returns the groups that the change affects. */
    public List<String> follow(ForwardedTopics next, List<Subscribers> groups) {
        List<String> affected = new ArrayList<>();
        for (Subscribers group : groups) {
            Set<String> before = mirrorsOf(group);
            Set<String> after = next.mirrorsOf(group);
            if (!before.equals(after)) {
                affected.add(group.groupId());
                after.stream()
                        .filter(mirror -> !before.contains(mirror))
                        .forEach(mirror -> set(group.groupId(), mirror, group.isRunning()));
            }
            retain(group.groupId(), after::contains);
        }
        forwarded = next;
        return affected;
    }

    public Set<String> mirrorsOf(Subscribers group) {
        return forwarded.mirrorsOf(group);
    }

    public boolean mustWait(Subscribers group) {
        return !admittedBy(group.groupId()).containsAll(mirrorsOf(group));
    }

    /** For a group that is about to subscribe to these topics. */
    public boolean mustWait(String groupId, Set<String> topics) {
        return !admittedBy(groupId).containsAll(forwarded.mirrorsOf(groupId, topics));
    }

    public Set<String> admittedBy(String groupId) {
        return admitted.getOrDefault(groupId, Set.of());
    }

    public void set(String groupId, String mirror, boolean admit) {
        if (admit) {
            admitted.computeIfAbsent(groupId, any -> new HashSet<>()).add(mirror);
        } else {
            retain(groupId, other -> !other.equals(mirror));
        }
    }

    public void retain(String groupId, Predicate<String> kept) {
        admitted.computeIfPresent(
                groupId, (id, mirrors) -> mirrors.removeIf(kept.negate()) && mirrors.isEmpty() ? null : mirrors);
    }
}
