package io.kagami.mirror.sync;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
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
import org.apache.kafka.common.Uuid;

/**
 * Names the source's groups that use something which the destination lacks. Those that wait for an upgrade are stored, because a failover must name
 * them when the source is down and the coordinator has changed. Used on the mirror's loop only.
 */
public final class UnsupportedGroups {
    private final MirrorContext mirror;
    private final SyncedGroups synced;
    private final Map<String, Unsupported> groups = new HashMap<>();
    private final Set<SyncedOffsets.Key> rows = new HashSet<>();

    /** The topics that this coordinator has synced since the upgrade, while any group was named. */
    private final Set<Uuid> read = new HashSet<>();

    UnsupportedGroups(MirrorContext mirror, SyncedGroups synced) {
        this.mirror = mirror;
        this.synced = synced;
    }

    /** Requires that the store is loaded. */
    void load() {
        for (SyncedOffsets.Key key : mirror.synced().groupKeys(mirror.name())) {
            if (key.isShareRepeats()) {
                storedType(key).ifPresent(type -> {
                    rows.add(key);
                    groups.put(key.group(), type);
                });
            }
        }
    }

    private Optional<Unsupported> storedType(SyncedOffsets.Key key) {
        long value = mirror.synced().last(mirror.name(), key).orElse(ShareSync.NONE);
        return Stream.of(Unsupported.values())
                .filter(type -> type.code() == value)
                .findAny();
    }

    /**
     * Stores what a round has changed. A share group stays named until each mirrored topic has had a sync after the upgrade, which a paused one has
     * not. {@code done} also runs after a failure.
     *
     * @param complete whether the listing disproves what an earlier one found
     * @param covered the topics of which the round has read all partitions
     */
    void endRound(
            Map<String, Unsupported> listed,
            boolean complete,
            Collection<Uuid> covered,
            Consumer<Throwable> failed,
            Runnable done) {
        if (groups.isEmpty() && listed.isEmpty() && rows.isEmpty()) {
            done.run();
            return;
        }
        boolean upgraded = listed.isEmpty() && mirror.cluster().hasFormat8();
        if (complete && upgraded) {
            read.addAll(covered);
        }
        List<Uuid> unread = mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> topic.role().isMirrored())
                .map(LocalTopic::topicId)
                .filter(id -> !read.contains(id))
                .toList();
        if (complete) {
            groups.values().removeIf(type -> !upgraded || unread.isEmpty() || type == Unsupported.STREAMS);
        }
        groups.putAll(listed);
        store(unread, failed, done);
    }

    /** A new row goes under one of these topics, where it must not replace a count of repeats. */
    private void store(List<Uuid> unread, Consumer<Throwable> failed, Runnable done) {
        rows.removeIf(key -> storedType(key).isEmpty());
        Set<String> added = new HashSet<>(groups.keySet());
        rows.forEach(key -> added.remove(key.group()));
        added.forEach(group -> unread.stream()
                .map(id -> SyncedOffsets.Key.ofShareRepeats(group, id))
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

    /** The offsets of a streams group are synced during the upgrade. A share group needs a sync of each of these topics after it. */
    List<Notice> notices(Collection<String> topics) {
        Map<String, Unsupported> waiting = new HashMap<>(groups);
        if (!waiting.isEmpty() && mirror.cluster().hasFormat8()) {
            List<Set<String>> withOffsets = topics.stream()
                    .filter(name -> mirror.cluster()
                            .topic(name)
                            .filter(topic -> !read.contains(topic.topicId()))
                            .isPresent())
                    .map(name -> synced.groupsOf(List.of(name)))
                    .toList();
            waiting.entrySet()
                    .removeIf(each -> each.getValue() == Unsupported.STREAMS
                            || withOffsets.stream().allMatch(ofTopic -> ofTopic.contains(each.getKey())));
        }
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
