package io.kagami.cli.salvage;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.wire.ListedEntry;
import io.kagami.protocol.MirrorMessages.LedgerEntryState;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class TailFilesTest {
    private final TailFiles files = new TailFiles();
    private long nextOffset;

    private void add(String kind, int partition, int node, String path) {
        files.add(entry(kind, partition, node, path), 1, 1, 2);
    }

    private String commands(boolean recomputed) {
        return String.join("\n", files.commands(arguments -> arguments, "c", topic -> recomputed));
    }

    @Test
    void aCommandNamesItsClusterAndSkipsRecomputedTransactions() {
        add("TAIL_SALVAGED", 0, 1, "/a/tail");
        assertThat(commands(false)).endsWith("/a/tail --topic=t --cluster-id=c --yes");
        assertThat(commands(true)).endsWith("/a/tail --topic=t --transactions=skip --cluster-id=c --yes");
    }

    @Test
    void aTailSharesTheJournalOfTheCutsFile() {
        add("BEYOND_CUT", 0, 1, "/a/cut");
        nextOffset--;
        add("TAIL_SALVAGED", 0, 2, "/b/tail");
        assertThat(commands(true)).contains("produce /a/node2.tail ").doesNotContain("/a/cut");
    }

    /** Each file has the next two offsets. */
    private ListedEntry entry(String kind, long partition, long node, String path) {
        Map<String, Object> entry =
                new HashMap<>(Map.of("kind", kind, "mark", 1L, "topic", "t", "partition", partition));
        entry.put("salvaged", Map.of("broker", node, "path", path));
        entry.put("firstOffset", nextOffset++);
        entry.put("lastOffset", nextOffset++);
        return new ListedEntry(entry);
    }

    @Test
    void overlappingFilesAreProducedFromTheDirectoryOfTheFirstEvenIfItIsAcknowledged() {
        ListedEntry first = entry("TAIL_SALVAGED", 0, 1, "/a/first");
        first.setState(new LedgerEntryState(Uuid.ONE_UUID, 1000));
        files.add(first, 1, 1, 2);
        nextOffset--;
        add("TARGET_SALVAGED", 0, 2, "/b/second");
        nextOffset--;
        add("TAIL_SALVAGED", 0, 2, "/b/third");
        add("TAIL_SALVAGED", 0, 2, "/b/fourth");

        assertThat(commands(false))
                .containsSubsequence(
                        "/b/second", "/b/third", "produce /a/node2.second /a/node2.third ", "produce /b/fourth ")
                .doesNotContain("/a/first");
    }

    @Test
    void theCommandsKeepEachPartitionsOrderAcrossLeaderChanges() {
        add("FAILBACK_CUT", 0, 2, "drill");
        add("TAIL_SALVAGED", 0, 2, "first");
        add("TAIL_SALVAGED", 0, 1, "second");
        add("TAIL_SALVAGED", 0, 2, "third");
        add("TAIL_SALVAGED", 1, 2, "other");

        assertThat(commands(false))
                .containsSubsequence("node 2", "first other", "node 1", "second", "node 2", "third")
                .doesNotContain("drill");
    }
}
