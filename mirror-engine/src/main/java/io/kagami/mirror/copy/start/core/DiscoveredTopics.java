package io.kagami.mirror.copy.start.core;

import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.copy.StartPosition;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;

/**
 * Tells two kinds of discovered topics apart: those that the operator has just selected, and those that have appeared on the source under a
 * filter that already matched them. The start position latest would skip the first records of the second kind.
 */
public final class DiscoveredTopics {
    /** The filter of the previous round; null if it selected nothing. */
    private TopicSelector previous;

    private final Set<String> selected = new HashSet<>();
    private final Set<String> appeared = new HashSet<>();
    private final Set<String> recreated = new HashSet<>();

    /** @param applied the filter under which earlier coordinators may have run discovery, or null */
    public DiscoveredTopics(TopicSelector applied) {
        this.previous = applied;
    }

    /**
     * @param filter null if the mirror discovers no topics
     * @param found the matching topics that do not exist on the destination
     */
    public void onRound(TopicSelector filter, Collection<String> found) {
        selected.retainAll(new HashSet<>(found));
        appeared.clear();
        for (String topic : found) {
            if (previous == null || !previous.matches(topic)) {
                selected.add(topic);
            } else if (!selected.contains(topic)) {
                appeared.add(topic);
            }
        }
        previous = filter;
    }

    /** If the topic is deleted and discovered again, it counts as having appeared. */
    public void onCreated(String topic) {
        selected.remove(topic);
        recreated.remove(topic);
    }

    /** The topic has appeared on the source in place of one that was mirrored, whether or not a filter matches it. */
    public void onRecreated(String topic) {
        recreated.add(topic);
    }

    /** The position at which a topic is created now. */
    public StartPosition positionOf(String topic, StartPosition configured) {
        return configured.isLatest() && (appeared.contains(topic) || recreated.contains(topic))
                ? StartPosition.EARLIEST
                : configured;
    }
}
