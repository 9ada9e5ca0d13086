package io.kagami.it.twin;

import io.kagami.it.twin.Verdict.Kind;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * The range and the records of each partition. It may have markers only if the original has some.
 *
 * @param closingMarkers the control records with which the operation ends each log
 */
record RecordsProbe(Map<TopicPartition, Log> originals, int closingMarkers) implements Probe {
    @Override
    public void judge(Survey twin, Verdict verdict) {
        twin.logs().forEach((partition, log) -> {
            Log original = originals.get(partition);
            verdict.compare(Kind.START, partition, original.start(), log.start());
            verdict.compare(Kind.END, partition, original.end() + closingMarkers, log.end());
            difference(original.records(), log.records())
                    .ifPresent(text -> verdict.differs(Kind.RECORDS, partition, text));
            List<Long> markers = log.markers().stream()
                    .filter(offset -> offset < original.end())
                    .toList();
            if (original.markers().isEmpty() && !markers.isEmpty()) {
                verdict.differs(
                        Kind.MARKERS,
                        partition,
                        markers.size() + " markers from offset " + markers.get(0) + " instead of none");
            }
        });
    }

    static Optional<String> difference(NavigableMap<Long, Log.Entry> expected, NavigableMap<Long, Log.Entry> actual) {
        return Stream.concat(expected.keySet().stream(), actual.keySet().stream())
                .filter(offset -> !Objects.equals(expected.get(offset), actual.get(offset)))
                .min(Long::compare)
                .map(offset -> actual.size() + " records instead of " + expected.size() + "; offset " + offset
                        + (!actual.containsKey(offset)
                                ? " is missing"
                                : " has " + actual.get(offset) + " instead of " + expected.get(offset)));
    }
}
