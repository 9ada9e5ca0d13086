package io.kagami.cli.salvage;

import io.kagami.cli.wire.ListedEntry;
import io.kagami.protocol.Printable;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.records.RegistryTopics;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.KeptId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Gatherers;

/** The saved tails that the operator has not acknowledged, and the commands that append them. */
final class SavedTails {
    /** Keeps a command below the length that a shell accepts. */
    private static final int IDS_PER_COMMAND = 200;

    private final Function<LedgerEntry, Optional<KeptId>> idOf;
    private final List<TailJson> json = new ArrayList<>();

    /** By topic and partition. A schema registry comes first, because its command warns of the IDs that the other topics' records must not have. */
    private final Map<String, Map<Integer, List<KeptId>>> ids =
            new TreeMap<>(Comparator.comparing((String topic) -> !topic.equals(RegistryTopics.DEFAULT_NAME))
                    .thenComparing(Comparator.naturalOrder()));

    private final List<String> files = new ArrayList<>();
    private final Set<String> topicsWithFiles = new HashSet<>();

    /** @param idOf is empty for a file that has not become a range */
    SavedTails(Function<LedgerEntry, Optional<KeptId>> idOf) {
        this.idOf = idOf;
    }

    /**
     * Takes the ledger's entries in their order.
     *
     * @param firstMark entries with a lower mark belong to an earlier stop, after which the topic was mirrored again
     * @param endMark the end of this stop's marks; other entries of a push can have any mark
     */
    void add(ListedEntry listed, long firstMark, long endMark) {
        LedgerEntry entry = listed.value();
        if ((entry.kind() != Kind.TAIL_SALVAGED && entry.kind() != Kind.TARGET_SALVAGED)
                || entry.mark() < firstMark
                || entry.mark() >= endMark
                || listed.isAcknowledged()) {
            return;
        }
        Optional<KeptId> id = idOf.apply(entry);
        List<KeptId> ofPartition = ids.computeIfAbsent(entry.topic(), topic -> new TreeMap<>())
                .computeIfAbsent(entry.partition(), partition -> new ArrayList<>());
        id.ifPresentOrElse(found -> append(ofPartition, found), () -> {
            topicsWithFiles.add(entry.topic());
            files.add("  node " + entry.salvaged().broker() + ": "
                    + Printable.text(entry.salvaged().path()));
        });
        json.add(new TailJson(
                entry.topic(),
                entry.partition(),
                entry.firstOffset(),
                entry.lastOffset(),
                entry.bytes(),
                id.isPresent() ? null : entry.salvaged().broker(),
                id.map(KeptId::toString).orElse(entry.salvaged().path())));
    }

    record TailJson(
            String topic, int partition, long firstOffset, long lastOffset, long bytes, Integer broker, String path) {}

    private static void append(List<KeptId> ids, KeptId next) {
        boolean continues = !ids.isEmpty()
                && ids.getLast().range().equals(next.range())
                && ids.getLast().toOffset() == next.fromOffset();
        ids.add(continues ? new KeptId(next.range(), ids.removeLast().fromOffset(), next.toOffset()) : next);
    }

    boolean has(String topic) {
        return ids.containsKey(topic);
    }

    List<TailJson> json() {
        return json;
    }

    /** Where the records are that no range has yet. */
    List<String> files() {
        return files;
    }

    /**
     * They keep the order of each partition, so a topic with a file gets none. Nor does any topic before its schema registry.
     *
     * @param clusterId the commands can run on other machines, where the same address or none can select another cluster
     * @param recomputed whether applications compute a topic's transactions again
     */
    List<String> commands(UnaryOperator<String> suggest, String clusterId, Predicate<String> recomputed) {
        List<String> lines = new ArrayList<>();
        ids.forEach((topic, partitions) -> {
            if (topicsWithFiles.contains(topic) || topicsWithFiles.contains(RegistryTopics.DEFAULT_NAME)) {
                return;
            }
            String options = (recomputed.test(topic) ? " " + SalvageProduceCommand.TRANSACTIONS + "=skip" : "") + " "
                    + SalvageProduceCommand.CLUSTER_ID + "=" + CommandText.quoted(clusterId) + " --yes";
            partitions.values().stream()
                    .flatMap(List::stream)
                    .map(KeptId::toString)
                    .gather(Gatherers.windowFixed(IDS_PER_COMMAND))
                    .forEach(some -> lines.add("  "
                            + suggest.apply("salvage produce " + String.join(" ", some) + " --topic="
                                    + CommandText.quoted(topic) + options)));
        });
        return lines;
    }
}
