package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.transaction.TxnTopic;
import io.kagami.protocol.PatternList;
import io.kagami.protocol.Printable;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/** The topics that {@code --topics} selects. The internal ones are always needed. */
final class TopicChoice {
    private static final int NAMES_SHOWN = 50;

    private final List<Pattern> patterns;

    TopicChoice(List<String> arguments) {
        this.patterns = arguments.stream()
                .flatMap(argument -> PatternList.split(argument.replaceAll(",+$", "")).stream())
                .map(TopicChoice::pattern)
                .toList();
    }

    private static Pattern pattern(String word) {
        try {
            return word.equalsIgnoreCase("all")
                    ? Pattern.compile(".*")
                    : Pattern.compile(word, word.matches("[\\w.-]+") ? Pattern.LITERAL : 0);
        } catch (PatternSyntaxException e) {
            throw CommandRefused.usage(
                    "--topics " + Printable.of(word) + " is not a valid regex: " + e.getDescription());
        }
    }

    private boolean includes(TopicImage topic) {
        String name =
                KeptLogs.rangeOf(topic).map(range -> range.origin().topic()).orElse(topic.name());
        return patterns.isEmpty()
                || OwnTopics.contains(name)
                || patterns.stream().anyMatch(pattern -> pattern.matcher(name).matches());
    }

    /** The topics of the new cluster, by name. It has no transaction log, because no transaction or producer continues. */
    List<TopicImage> topics(ClusterState state) {
        SortedMap<String, TopicImage> all = new TreeMap<>(state.topics());
        for (Pattern pattern : patterns) {
            if (all.keySet().stream().noneMatch(pattern.asMatchPredicate())) {
                throw new CommandRefused("No topic of the point matches " + Printable.of(pattern.pattern())
                        + ". Its topics are: "
                        + Printable.list(
                                all.keySet().stream()
                                        .filter(name -> !OwnTopics.contains(name))
                                        .toList(),
                                Printable::of,
                                NAMES_SHOWN)
                        + ". For a deleted topic, choose an earlier point with --at.");
            }
        }
        all.remove(TxnTopic.NAME);
        return all.values().stream().filter(this::includes).toList();
    }

    /** The needed partitions that are behind. */
    Set<PartitionId> behind(Point point, ClusterState state) {
        Set<PartitionId> behind = new TreeSet<>(point.behind().keySet());

        behind.removeIf(id -> !includes(state, id));
        return behind;
    }

    boolean includes(ClusterState state, PartitionId id) {
        return state.partition(id).isPresent()
                && includes(state.topic(id.topicId()).orElseThrow());
    }
}
