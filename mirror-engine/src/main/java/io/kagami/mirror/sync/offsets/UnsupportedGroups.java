package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.SourceGroups.Unsupported;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Names the source's groups that use something which the destination lacks. Those that wait for an upgrade are stored, because a failover must name
 * them when the source is down and the coordinator has changed. Used on the mirror's loop only.
 */
public final class UnsupportedGroups {
    private final MirrorContext mirror;
    private final SyncedGroups synced;
    private final Map<String, Unsupported> groups = new HashMap<>();
    private final Set<SyncedOffsets.Key> rows = new HashSet<>();

    UnsupportedGroups(MirrorContext mirror, SyncedGroups synced) {
        this.mirror = mirror;
        this.synced = synced;
    }

    void load(List<SyncedOffsets.Key> stored) {
        for (SyncedOffsets.Key key : stored) {
            if (key.isShareRepeats()) {
                storedType(mirror, key).ifPresent(type -> {
                    rows.add(key);
                    groups.put(key.group(), type);
                });
            }
        }
    }

    /** Empty unless this row of repeats names a group that waits for the upgrade. */
    static Optional<Unsupported> storedType(MirrorContext mirror, SyncedOffsets.Key key) {
        long value = mirror.synced().last(mirror.name(), key).orElse(ShareSync.NONE);
        return Stream.of(Unsupported.values())
                .filter(type -> type.code() == value)
                .findAny();
    }

    /**
     * Stores what a round has changed. {@code done} also runs after a failure.
     *
     * @param complete whether the round disproves what an earlier one found
     */
    void endRound(Map<String, Unsupported> listed, boolean complete, Consumer<Throwable> failed, Runnable done) {
        if (complete) {
            groups.clear();
        }
        groups.putAll(listed);
        rows.removeIf(key -> storedType(mirror, key).isEmpty());
        Set<String> added = new HashSet<>(groups.keySet());
        rows.forEach(key -> added.remove(key.group()));
        // A row can go under any topic, but must not replace a count of repeats.
        added.forEach(group -> mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> topic.role().isMirrored())
                .map(topic -> SyncedOffsets.Key.ofShareRepeats(group, topic.topicId()))
                .filter(key -> !ShareSync.hasRepeats(mirror, key))
                .findFirst()
                .ifPresent(rows::add));
        Map<SyncedOffsets.Key, Long> values = new HashMap<>();
        for (SyncedOffsets.Key key : rows) {
            Unsupported type = groups.get(key.group());
            values.put(key, type == null ? ShareSync.NONE : type.code());
        }
        synced.put(values, failed, done);
    }

    /**
     * The offsets of a streams group are synced during the upgrade. A share group may consume any topic until a round after it has read all groups.
     *
     * @param unsyncedShares further share groups to name
     */
    List<Notice> notices(Collection<String> topics, Set<String> unsyncedShares) {
        Map<String, Unsupported> waiting = new HashMap<>(groups);
        if (!waiting.isEmpty() && mirror.cluster().supports(Feature.GROUP_PROTOCOLS)) {
            List<Set<String>> withOffsets =
                    topics.stream().map(name -> synced.groupsOf(List.of(name))).toList();
            waiting.entrySet()
                    .removeIf(each -> each.getValue() == Unsupported.STREAMS
                            || withOffsets.stream().allMatch(ofTopic -> ofTopic.contains(each.getKey())));
        }
        unsyncedShares.forEach(group -> waiting.put(group, Unsupported.SHARE));
        return notices(waiting, mirror.config().syncs().groups());
    }

    public static List<Notice> deadLetterQueues(Collection<String> groups) {
        return groups.isEmpty()
                ? List.of()
                : List.of(StatusCode.DEAD_LETTER_QUEUES.of(Texts.named(new TreeSet<>(groups), Printable::of)));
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
