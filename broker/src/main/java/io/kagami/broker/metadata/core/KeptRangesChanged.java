package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.ClusterState.Change;
import io.kagami.mirror.ports.KeptRange;
import java.util.List;
import java.util.Optional;

/** Grows, shortens or ends kept ranges. It is stored from format version 11. */
public record KeptRangesChanged(List<Replacement> replacements) implements ClusterRecord {
    /**
     * It has no effect unless the range is still as expected.
     *
     * @param next empty to delete the range with its log
     */
    public record Replacement(KeptRange expected, Optional<KeptRange> next) {}

    @Override
    public RecordType type() {
        return RecordType.KEPT_RANGES_CHANGED;
    }

    @Override
    public void apply(Change change) {
        for (Replacement each : replacements) {
            TopicImage topic =
                    change.topics.get(KeptLogs.topicOf(each.expected().name()));
            if (topic != null && KeptLogs.rangeOf(topic).equals(Optional.of(each.expected()))) {
                each.next()
                        .ifPresentOrElse(
                                next -> change.put(
                                        topic.withConfigs(Change.changed(topic.configs(), KeptLogs.change(next)))),
                                () -> new TopicRecord.TopicDeleted(topic.id()).apply(change));
            }
        }
    }

    @Override
    public void write(ByteWriter out) {
        out.list(
                replacements,
                each -> KeptLogs.write(out, each.expected())
                        .list(each.next().stream().toList(), next -> KeptLogs.write(out, next)));
    }

    static KeptRangesChanged read(ByteReader in) {
        return new KeptRangesChanged(in.list(() -> new Replacement(
                KeptLogs.read(in), in.list(() -> KeptLogs.read(in)).stream().findFirst())));
    }
}
