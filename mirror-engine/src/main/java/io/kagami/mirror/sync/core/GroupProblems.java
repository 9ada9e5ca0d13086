package io.kagami.mirror.sync.core;

import io.kagami.mirror.core.PartitionName;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What one round of the group sync could not do, by topic. Postponed work is not an error, but a drain waits for it.
 */
public final class GroupProblems {
    private static final int SHOWN_MAX = 5;
    private static final List<StatusCode> POSTPONING = List.of(
            StatusCode.SYNC_NOT_MIRRORING,
            StatusCode.SYNC_TOPIC_GONE,
            StatusCode.SYNC_OFFSET_UNSTABLE,
            StatusCode.SYNC_GROUP_CHANGED);

    private final Set<Notice> general = new LinkedHashSet<>();
    private final Map<String, Set<Notice>> failed = new TreeMap<>();
    private final Map<String, Set<Notice>> postponed = new TreeMap<>();
    private final Set<PartitionName> notMirroring = new HashSet<>();

    /** Adds an error that may concern any topic. */
    public void add(Notice notice) {
        append(general, notice);
    }

    public void add(String topic, Notice notice) {
        Map<String, Set<Notice>> byTopic = POSTPONING.stream().anyMatch(notice::is) ? postponed : failed;
        append(byTopic.computeIfAbsent(topic, any -> new LinkedHashSet<>()), notice);
    }

    public void add(GroupPlan.Problem problem) {
        add(problem.partition().topic(), problem.notice());
        if (problem.notice().is(StatusCode.SYNC_NOT_MIRRORING)) {
            notMirroring.add(problem.partition());
        }
    }

    private static void append(Set<Notice> notices, Notice notice) {
        notices.add(
                notices.size() < SHOWN_MAX || notices.contains(notice) ? notice : StatusCode.SYNC_MORE_PROBLEMS.of());
    }

    public Set<PartitionName> notMirroring() {
        return notMirroring;
    }

    public boolean hasFailed(String topic) {
        return !general.isEmpty() || failed.containsKey(topic);
    }

    public boolean hasAny(String topic) {
        return hasFailed(topic) || postponed.containsKey(topic);
    }

    public List<Notice> of(Collection<String> topics) {
        return Stream.concat(failures(topics).stream(), postponed(topics).stream())
                .toList();
    }

    public List<Notice> failures(Collection<String> topics) {
        return collect(general, failed, topics);
    }

    public List<Notice> postponed(Collection<String> topics) {
        return collect(Set.of(), postponed, topics);
    }

    private static List<Notice> collect(
            Set<Notice> first, Map<String, Set<Notice>> byTopic, Collection<String> topics) {
        Set<Notice> notices = new LinkedHashSet<>(first);
        topics.forEach(topic -> byTopic.getOrDefault(topic, Set.of()).forEach(notice -> append(notices, notice)));
        return List.copyOf(notices);
    }
}
