package io.kagami.cli.salvage;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.wire.ListedEntry;
import io.kagami.protocol.MirrorMessages.LedgerEntryState;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class SavedTailsTest {
    private static final String A = "kept-00000000000a-";
    private static final String B = "kept-00000000000b-";

    private final SavedTails tails = new SavedTails(entry -> entry.salvaged().keptId());

    private static ListedEntry entry(String kind, String topic, long partition, String place) {
        long node = place.startsWith("/") ? 2 : -1;
        return new ListedEntry(Map.of(
                "kind",
                kind,
                "mark",
                1L,
                "topic",
                topic,
                "partition",
                partition,
                "salvaged",
                Map.of("broker", node, "path", place)));
    }

    private void add(String topic, long partition, String place) {
        tails.add(entry("TAIL_SALVAGED", topic, partition, place), 1, 2);
    }

    private List<String> commands(boolean recomputed) {
        return tails.commands(arguments -> arguments, "c", topic -> recomputed).stream()
                .map(String::strip)
                .toList();
    }

    @Test
    void aCommandNamesItsClusterAndSkipsRecomputedTransactions() {
        add("t", 0, A + "5-7");
        assertThat(commands(false)).containsExactly("salvage produce " + A + "5-7 --topic=t --cluster-id=c --yes");
        assertThat(commands(true))
                .singleElement()
                .asString()
                .endsWith("--topic=t --transactions=skip --cluster-id=c --yes");
    }

    @Test
    void adjacentOffsetsShareAnIdAndEachPartitionKeepsItsOrder() {
        add("t", 0, B + "5-7");
        add("t", 1, A + "0-1");
        add("t", 0, B + "7-9");
        add("t", 0, B + "10-11");
        add("t", 0, A + "11-12");
        assertThat(commands(false))
                .singleElement()
                .asString()
                .contains(String.join(" ", "produce", B + "5-9", B + "10-11", A + "11-12", A + "0-1", "--topic"));
    }

    @Test
    void onlyTheOpenTailsOfThisStopAreOffered() {
        ListedEntry acknowledged = entry("TAIL_SALVAGED", "t", 0, A + "0-1");
        acknowledged.setState(new LedgerEntryState(Uuid.ONE_UUID, 1000));
        tails.add(acknowledged, 1, 2);
        tails.add(entry("TAIL_SALVAGED", "t", 0, A + "1-2"), 2, 3);
        tails.add(entry("TAIL_BACKUP", "t", 0, A + "2-3"), 1, 2);
        tails.add(entry("FAILBACK_CUT", "t", 0, A + "3-4"), 1, 2);
        tails.add(entry("TARGET_SALVAGED", "t", 0, A + "4-5"), 1, 2);
        assertThat(tails.json()).extracting(SavedTails.TailJson::path).containsExactly(A + "4-5");
    }

    @Test
    void aFileHoldsBackItsTopicAndThatOfARegistryHoldsBackAll() {
        add("Orders", 0, A + "0-1");
        add("t", 0, "/data/first");
        add("t", 0, B + "7-9");
        add("_schemas", 0, A + "1-2");
        assertThat(commands(false))
                .map(line -> line.split(" ")[3])
                .containsExactly("--topic=_schemas", "--topic=Orders");
        assertThat(tails.files()).singleElement().asString().contains("node 2", "/data/first");

        add("_schemas", 0, "/data/second");
        assertThat(commands(false)).isEmpty();
    }
}
