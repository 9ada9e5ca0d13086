package io.kagami.it.twin;

import io.kagami.it.support.Fill;
import io.kagami.it.twin.Verdict.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/** Searches by time: at and just after the timestamps of records throughout each log. */
final class SearchProbe implements Probe {
    private static final int SEARCHES = 12;

    private final Map<TopicPartition, Log> originals;
    private final List<Map<TopicPartition, Long>> answers = new ArrayList<>();

    SearchProbe(Survey original) {
        originals = original.logs();
        for (int search = 0; search < SEARCHES; search++) {
            answers.add(ask(original, search));
        }
    }

    @Override
    public void judge(Survey twin, Verdict verdict) {
        Map<TopicPartition, String> first = new HashMap<>();
        for (int search = 0; search < SEARCHES; search++) {
            for (Map.Entry<TopicPartition, Long> found : ask(twin, search).entrySet()) {
                Log original = originals.get(found.getKey());
                long expected = answers.get(search).get(found.getKey());
                long time = time(original, search);
                if (found.getValue() != expected && !isDueToMarkers(original, time, found.getValue())) {
                    first.putIfAbsent(
                            found.getKey(),
                            "time " + time + " is at offset " + found.getValue() + " instead of " + expected);
                }
            }
        }
        first.forEach((partition, text) -> verdict.differs(Kind.SEARCH, partition, text));
    }

    /** Kafka stamps markers with its own clock. Where there were some, a search may stop at one, but must not pass the first record of that time. */
    private static boolean isDueToMarkers(Log original, long time, long found) {
        long exact = original.records().entrySet().stream()
                .filter(record -> record.getValue().timestamp() >= time)
                .mapToLong(Map.Entry::getKey)
                .findFirst()
                .orElse(original.end());
        return !original.markers().isEmpty()
                && (found == exact || (found < exact && !original.records().containsKey(found)));
    }

    private static long time(Log original, int search) {
        List<Log.Entry> records = List.copyOf(original.records().values());
        return records.isEmpty() || search == 0
                ? search
                : Math.max(
                        0,
                        records.get((records.size() - 1) * (search / 2) / (SEARCHES / 2 - 1))
                                        .timestamp()
                                + search % 2);
    }

    /** A search that finds nothing leads to the original's end. */
    private Map<TopicPartition, Long> ask(Survey survey, int search) {
        Map<TopicPartition, OffsetSpec> times = survey.logs().keySet().stream()
                .collect(Collectors.toMap(
                        partition -> partition,
                        partition -> OffsetSpec.forTimestamp(time(originals.get(partition), search))));
        Map<TopicPartition, Long> offsets = new HashMap<>();
        Fill.get(survey.site().admin().listOffsets(times).all())
                .forEach((partition, found) -> offsets.put(
                        partition, found.offset() < 0 ? originals.get(partition).end() : found.offset()));
        return offsets;
    }
}
