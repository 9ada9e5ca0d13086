package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.CutHold;
import io.kagami.mirror.core.cut.PartitionCut;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/**
 * Derives what the brokers must keep for a cut, and withhold from readers. Used on the mirror's loop only.
 *
 * @param session null if none is running
 * @param sourceStarts how far the log start offsets may follow the source's
 * @param limitsReads whether a cut is stored for which readers wait
 */
record CutHolds(
        MirrorContext mirror,
        CutSelection selection,
        CutSession session,
        ToLongFunction<PartitionName> sourceStarts,
        boolean limitsReads) {

    /** @param releasesStarts whether the log start offsets of topics without a cut may follow the source's freely */
    Map<Uuid, List<CutHold>> byTopic(boolean releasesStarts) {
        Map<Uuid, List<CutHold>> holds = new HashMap<>();
        addStored(holds);
        if (session != null) {
            addTracked(holds, releasesStarts);
        }
        if (limitsReads) {
            addOthers(holds);
        }
        return holds;
    }

    private void addStored(Map<Uuid, List<CutHold>> holds) {
        StoredCut stored = selection.stored();
        Map<PartitionName, Long> input = stored.neededInput(mirror.config().cutStallMs());
        stored.topics()
                .forEach((name, topic) -> holds.put(
                        topic.topicId(),
                        IntStream.range(0, topic.partitions().size())
                                .mapToObj(number ->
                                        holdOf(new PartitionName(name, number), topic.partition(number), input))
                                .toList()));
    }

    private CutHold holdOf(PartitionName at, PartitionCut cut, Map<PartitionName, Long> input) {
        return new CutHold(
                cut.stableOffset(),
                Math.min(cut.endOffset(), input.getOrDefault(at, Long.MAX_VALUE)),
                Math.min(cut.endOffset(), sourceStarts.applyAsLong(at)),
                limitsReads);
    }

    /** Before a topic's first cut, no deletion may overtake the scans, and compaction stays where the session began. */
    private void addTracked(Map<Uuid, List<CutHold>> holds, boolean releasesStarts) {
        for (CutScope.Topic topic : session.members().scope().topics()) {
            if (!holds.containsKey(topic.topicId())
                    && !session.tracker().topics().isOutside(topic.name())) {
                // Until it is replaced, the stored cut has nothing of a topic that it takes for new.
                boolean limited = limitsReads
                        && mirror.cluster()
                                .topic(topic.name())
                                .filter(selection::isInside)
                                .isPresent();
                holds.put(
                        topic.topicId(),
                        topic.all().stream()
                                .map(at -> new CutHold(
                                        limited ? 0 : session.startOffset(at),
                                        Long.MAX_VALUE,
                                        releasesStarts ? Long.MAX_VALUE : sourceStarts.applyAsLong(at),
                                        limited))
                                .toList());
            }
        }
    }

    /** A broker takes a topic without a hold for one that is newer than the cut, so those outside the cut must be listed too. */
    private void addOthers(Map<Uuid, List<CutHold>> holds) {
        mirror.cluster()
                .topicsOf(mirror.name())
                .forEach(topic -> holds.computeIfAbsent(
                        topic.topicId(),
                        id -> Collections.nCopies(
                                topic.partitions(), selection.isInside(topic) ? CutHold.NEW : CutHold.NONE)));
    }
}
