package io.kagami.broker.status;

import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.PushState;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * One row of a mirror's topic table.
 *
 * @param state the state of all partitions, or the number of partitions in each state
 */
record TopicStatus(
        String name, int partitions, String state, Severity severity, Lag records, Lag millis, FailoverLoss loss) {
    static final String FAILED = "FAILED";
    static final String STOPPED = "STOPPED";
    private static final String MIRRORING = "MIRRORING";

    static final Comparator<TopicStatus> WORST_FIRST = Comparator.comparing(TopicStatus::severity)
            .thenComparingLong(topic -> -topic.records().value())
            .thenComparingLong(topic -> -topic.loss().records())
            .thenComparing(TopicStatus::name);

    static TopicStatus of(MirrorTopicDescription topic, FailoverLoss loss) {
        List<MirrorPartitionDescription> partitions = topic.partitions();
        Map<String, Integer> states = new TreeMap<>();
        partitions.forEach(partition -> states.merge(topic.shownState(partition), 1, Integer::sum));
        if (states.isEmpty()) {
            return new TopicStatus(topic.topic(), 0, "UNKNOWN", Severity.WARNING, Lag.UNKNOWN, Lag.UNKNOWN, loss);
        }
        String state = states.entrySet().stream()
                .map(each -> states.size() == 1 ? each.getKey() : each.getValue() + " " + each.getKey())
                .collect(Collectors.joining(", "));
        Lag records = Lag.records(partitions);
        Severity severity;
        if (states.containsKey(FAILED)) {
            severity = Severity.ERROR;
        } else if (state.equals(STOPPED)) {
            severity = Severity.INACTIVE;
        } else {
            boolean copying = state.equals(MIRRORING) || state.equals(PushState.PUSHING.name());
            severity = copying && records.unknown() == 0 ? Severity.OK : Severity.WARNING;
        }
        return new TopicStatus(
                topic.topic(), partitions.size(), state, severity, records, Lag.millis(partitions), loss);
    }

    boolean hasFailedOver() {
        return loss.stoppedAtMs() >= 0 || state.equals(STOPPED);
    }
}
