package io.kagami.mirror.sync;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.SourceGroups.Unsupported;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/**
 * The source's groups that cannot run on the destination. They are stored, because they matter most when the source is down and the coordinator may
 * have changed. Used on the mirror's loop only.
 */
public final class UnsupportedGroups {
    /** Any further groups follow in later rounds. */
    private static final int GROUPS_PER_WRITE = 25;

    /** The stored type of a group that no longer has one, until {@link OffsetExpiry} deletes the row. */
    static final long NONE = -1;

    private final MirrorContext mirror;
    private final Map<String, Unsupported> groups = new TreeMap<>();
    private final Set<SyncedOffsets.Key> stored = new HashSet<>();

    UnsupportedGroups(MirrorContext mirror) {
        this.mirror = mirror;
    }

    /** Requires that the store is loaded. */
    void load() {
        for (SyncedOffsets.Key key : mirror.synced().groupKeys(mirror.name())) {
            for (Unsupported type : Unsupported.values()) {
                if (key.isGroupType() && storedType(key) == type.code()) {
                    stored.add(key);
                    groups.put(key.group(), type);
                }
            }
        }
    }

    private long storedType(SyncedOffsets.Key key) {
        return mirror.synced().last(mirror.name(), key).orElse(NONE);
    }

    /** An incomplete listing does not disprove what an earlier one found. */
    void onListed(Map<String, Unsupported> listed, boolean complete) {
        if (complete) {
            groups.clear();
        }
        groups.putAll(listed);
    }

    /** Stores what has changed, new groups under the given topic. {@code done} also runs after a failure. */
    void store(Uuid topicId, Consumer<Throwable> failed, Runnable done) {
        stored.removeIf(key -> storedType(key) == NONE);
        Set<String> known = stored.stream().map(SyncedOffsets.Key::group).collect(Collectors.toSet());
        groups.keySet().stream()
                .filter(group -> !known.contains(group))
                .forEach(group -> stored.add(SyncedOffsets.Key.ofGroupType(group, topicId)));
        Map<SyncedOffsets.Key, Long> changes = new HashMap<>();
        for (SyncedOffsets.Key key : stored) {
            long type =
                    groups.containsKey(key.group()) ? groups.get(key.group()).code() : NONE;
            if (type != storedType(key) && changes.size() < GROUPS_PER_WRITE) {
                changes.put(key, type);
            }
        }
        if (changes.isEmpty()) {
            done.run();
            return;
        }
        mirror.onLoop(mirror.synced().put(mirror.name(), changes), written -> done.run(), failure -> {
            failed.accept(failure);
            done.run();
        });
    }

    List<Notice> notices() {
        return notices(groups, mirror.config().syncs().groups());
    }

    /** One notice for each type that a selected group has. */
    public static List<Notice> notices(Map<String, Unsupported> groups, TopicSelector selected) {
        Map<Unsupported, List<String>> byType = groups.keySet().stream()
                .filter(selected::matches)
                .sorted()
                .collect(Collectors.groupingBy(groups::get, TreeMap::new, Collectors.toList()));
        List<Notice> notices = new ArrayList<>();
        byType.forEach((type, names) -> notices.add(
                switch (type) {
                    case SHARE -> StatusCode.SHARE_GROUPS.of(Texts.named(names, Printable::of));
                    case STREAMS -> StatusCode.STREAMS_GROUPS.of(Texts.named(names, Printable::of));
                }));
        return notices;
    }
}
