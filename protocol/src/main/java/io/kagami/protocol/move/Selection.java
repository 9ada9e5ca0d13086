package io.kagami.protocol.move;

import io.kagami.protocol.PatternList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The words of {@code --topics} and {@code --exclude}. */
public record Selection(List<String> topics, List<String> exclude) {
    public static final Selection NONE = new Selection(List.of(), List.of());

    /** Without topics, it selects all that are not excluded. */
    public Predicate<String> filter() {
        Predicate<String> wanted =
                topics.isEmpty() || topics.contains("all") ? name -> true : PatternList.anyOf(topics);
        return wanted.and(excluded().negate());
    }

    /** The topics of which the operator has said that they stay on the source. */
    public Predicate<String> excluded() {
        return PatternList.anyOf(exclude);
    }

    /** What a later command selects, which need not repeat the options. */
    public Selection changedBy(Selection later) {
        if (later.topics.isEmpty()) {
            return new Selection(
                    topics,
                    Stream.concat(exclude.stream(), later.exclude.stream())
                            .distinct()
                            .toList());
        }
        return later;
    }

    /** The words that are no patterns. */
    public List<String> names() {
        return topics.stream()
                .filter(word -> PatternList.isName(word) && !word.equals("all"))
                .toList();
    }
}
