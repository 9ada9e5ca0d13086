package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * The names under which a topic that a cut lacks is <em>new</em>: no kept commit has written or consumed it, so its part of the cut is empty. They
 * match the mirror's filters, and the source did not have them when commits began to wait for them.
 */
final class NewTopics {
    static final NewTopics NONE = new NewTopics(List.of(), List.of(), Set.of());

    private final List<String> include;
    private final List<String> exclude;
    private final Set<String> except;
    private final TopicSelector selector;

    NewTopics(List<String> include, List<String> exclude, Collection<String> except) {
        this.include = include;
        this.exclude = exclude;
        this.selector = TopicSelector.of(include, exclude);
        this.except = except.stream().filter(selector::matches).collect(Collectors.toCollection(TreeSet::new));
    }

    List<String> include() {
        return include;
    }

    List<String> exclude() {
        return exclude;
    }

    Set<String> except() {
        return except;
    }

    boolean contains(String topic) {
        return selector.matches(topic) && !except.contains(topic);
    }

    /** A topic that this cluster has written before is not new, whenever the source has created it. */
    boolean contains(LocalTopic topic) {
        return contains(topic.name())
                && topic.role().refill() == TopicRole.Refill.NONE
                && (topic.sourceTopicId().equals(topic.topicId())
                        || topic.sourceTopicId().equals(Uuid.ZERO_UUID));
    }

    NewTopics without(Collection<String> topics) {
        return topics.isEmpty()
                ? this
                : new NewTopics(
                        include,
                        exclude,
                        Stream.concat(except.stream(), topics.stream()).toList());
    }
}
