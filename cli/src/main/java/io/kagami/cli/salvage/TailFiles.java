package io.kagami.cli.salvage;

import io.kagami.cli.wire.Ledger;
import io.kagami.protocol.status.CommandText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The files of saved tails that the operator has not acknowledged, and the commands that append them. */
final class TailFiles {
    /** Keeps a command below the length that a shell accepts. */
    private static final int FILES_PER_COMMAND = 200;

    /** @param turn counts how often the partition's earlier files have changed their node */
    private record Place(int turn, int node, String topic) {}

    private final List<Map<String, Object>> json = new ArrayList<>();
    private final Map<String, Map<Object, Place>> last = new HashMap<>();
    private final Map<Place, List<String>> paths = new TreeMap<>(
            Comparator.comparingInt(Place::turn).thenComparingInt(Place::node).thenComparing(Place::topic));

    /**
     * Takes the ledger's entries in their order.
     *
     * @param firstMark entries with a lower mark belong to an earlier stop, after which the topic was mirrored again
     * @param endMark the end of this stop's marks; other files of a push can have any mark
     */
    void add(Map<String, Object> entry, long firstMark, long endMark) {
        if (!List.of("TAIL_SALVAGED", "TARGET_SALVAGED").contains(entry.get("kind"))
                || ((Number) entry.get("mark")).longValue() < firstMark
                || ((Number) entry.get("mark")).longValue() >= endMark
                || entry.containsKey(Ledger.ACKNOWLEDGED)) {
            return;
        }
        Map<?, ?> file = (Map<?, ?>) entry.get("salvaged");
        String topic = (String) entry.get("topic");
        int node = ((Number) file.get("broker")).intValue();
        Place place = last.computeIfAbsent(topic, name -> new HashMap<>())
                .merge(
                        entry.get("partition"),
                        new Place(0, node, topic),
                        (before, first) -> before.node() == node ? before : new Place(before.turn() + 1, node, topic));
        paths.computeIfAbsent(place, any -> new ArrayList<>()).add((String) file.get("path"));

        Map<String, Object> row = new LinkedHashMap<>();
        Stream.of("topic", "partition", "firstOffset", "lastOffset", "bytes")
                .forEach(key -> row.put(key, entry.get(key)));
        Stream.of("broker", "path").forEach(key -> row.put(key, file.get(key)));
        json.add(row);
    }

    boolean has(String topic) {
        return last.containsKey(topic);
    }

    List<Map<String, Object>> json() {
        return json;
    }

    /** Their order keeps that of each partition, also if its leader has changed between two files. */
    List<String> commands(UnaryOperator<String> suggest) {
        List<String> lines = new ArrayList<>();
        int node = -1;
        for (Map.Entry<Place, List<String>> place : paths.entrySet()) {
            if (node != place.getKey().node()) {
                node = place.getKey().node();
                lines.addAll(List.of("", "On node " + node + ":"));
            }
            for (int from = 0; from < place.getValue().size(); from += FILES_PER_COMMAND) {
                String files = place.getValue().stream()
                        .skip(from)
                        .limit(FILES_PER_COMMAND)
                        .map(CommandText::quoted)
                        .collect(Collectors.joining(" "));
                lines.add("  "
                        + suggest.apply("salvage produce " + files + " --topic="
                                + CommandText.quoted(place.getKey().topic()) + " --yes"));
            }
        }
        return lines;
    }
}
