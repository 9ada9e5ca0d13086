package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;

/**
 * Some of the groups of each topic for whose offsets the destination had no room. Such offsets have no rows, so the names are stored for a failover
 * without the source. Used on the mirror's loop only.
 */
final class RefusedGroups {
    private static final int GROUPS_PER_TOPIC = 20;

    private final MirrorContext mirror;
    private final SyncedGroups synced;
    private final Map<Uuid, SortedSet<String>> known = new HashMap<>();
    private final Map<Uuid, SortedSet<String>> inRound = new HashMap<>();

    RefusedGroups(MirrorContext mirror, SyncedGroups synced) {
        this.mirror = mirror;
        this.synced = synced;
    }

    void load(List<SyncedOffsets.Key> stored) {
        stored.stream().filter(SyncedOffsets.Key::isRefusal).forEach(key -> add(known, key));
    }

    private List<SyncedOffsets.Key> stored() {
        return mirror.synced().groupKeys(mirror.name()).stream()
                .filter(SyncedOffsets.Key::isRefusal)
                .toList();
    }

    private static void add(Map<Uuid, SortedSet<String>> topics, SyncedOffsets.Key key) {
        SortedSet<String> groups = topics.computeIfAbsent(key.topicId(), id -> new TreeSet<>());
        groups.add(key.group());
        if (groups.size() > GROUPS_PER_TOPIC) {
            groups.remove(groups.last());
        }
    }

    /** @param topicIds all topics of the mirror */
    void beginRound(Set<Uuid> topicIds) {
        known.keySet().retainAll(topicIds);
        inRound.clear();
    }

    void add(SyncedOffsets.Key offset) {
        add(known, offset);
        add(inRound, offset);
    }

    boolean has(Uuid topicId) {
        return known.containsKey(topicId);
    }

    boolean anyInRound() {
        return !inRound.isEmpty();
    }

    /** Stores the names. Those of earlier rounds stay, unless this one has synced their topic or found others. {@code done} also runs after a failure. */
    void endRound(Collection<Uuid> inSync, Consumer<Throwable> failed, Runnable done) {
        if (known.isEmpty()) {
            done.run();
            return;
        }
        inSync.forEach(known::remove);
        known.putAll(inRound);
        Map<SyncedOffsets.Key, Long> rows = new HashMap<>();
        known.forEach((id, groups) -> groups.forEach(group -> rows.put(SyncedOffsets.Key.ofRefusal(group, id), 0L)));
        List<SyncedOffsets.Key> obsolete = new ArrayList<>(stored());
        obsolete.removeIf(rows::containsKey);
        synced.put(rows, failed, () -> synced.remove(obsolete, failed, done));
    }

    List<Notice> notices(Collection<String> topics) {
        SortedSet<String> groups = new TreeSet<>();
        topics.stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .filter(topic -> has(topic.topicId()))
                .forEach(topic -> groups.addAll(known.get(topic.topicId())));
        groups.removeIf(group -> !mirror.config().syncs().groups().matches(group));
        return groups.isEmpty() ? List.of() : List.of(StatusCode.GROUPS_REFUSED.of(Texts.named(groups, Printable::of)));
    }
}
