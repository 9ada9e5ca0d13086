package io.kagami.protocol.move;

import io.kagami.protocol.use.TopicUse.Producers;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Who still uses the source's topics.
 *
 * @param producers the IDs of those that have recently written, by topic, as far as the source tells
 * @param unstable by topic, the offsets from its first open transactions on, which cannot be copied yet
 * @param paused by topic, the producers that may be between two writes
 */
public record Users(
        SortedMap<String, List<String>> producers,
        List<String> groups,
        SortedMap<String, Long> unstable,
        SortedMap<String, Producers> paused) {
    public static final Users NONE = new Users(new TreeMap<>(), List.of(), new TreeMap<>(), new TreeMap<>());

    public Users withGroups(List<String> more) {
        return new Users(
                producers,
                Stream.concat(groups.stream(), more.stream())
                        .distinct()
                        .sorted()
                        .toList(),
                unstable,
                paused);
    }

    public boolean isEmpty() {
        return producers.isEmpty() && groups.isEmpty();
    }
}
