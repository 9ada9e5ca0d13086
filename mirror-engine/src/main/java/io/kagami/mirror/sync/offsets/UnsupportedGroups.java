package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.source.SourceGroups.Unsupported;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Names the source's groups that use something which the destination lacks. */
public final class UnsupportedGroups {
    private UnsupportedGroups() {}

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
