package io.kagami.cli.move;

import io.kagami.cli.option.TopicFilter;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** The words of {@code --topics} and {@code --exclude}. */
record Selection(List<String> topics, List<String> exclude) {
    static final Selection NONE = new Selection(List.of(), List.of());

    /** Without topics, it selects all that are not excluded. */
    Predicate<String> filter(CommandSpec spec) {
        Predicate<String> wanted =
                topics.isEmpty() || topics.contains("all") ? name -> true : TopicFilter.anyOf(topics, spec);
        return wanted.and(TopicFilter.anyOf(exclude, spec).negate());
    }

    /** What a later command selects, which need not repeat the options. */
    Selection changedBy(Selection later) {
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
    List<String> names() {
        return topics.stream()
                .filter(word -> word.matches("[a-zA-Z0-9._-]+") && !word.equals("all"))
                .toList();
    }
}
