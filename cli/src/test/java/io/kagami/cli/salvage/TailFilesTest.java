package io.kagami.cli.salvage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class TailFilesTest {
    private final TailFiles files = new TailFiles();

    private void add(String kind, int partition, int node, String path) {
        files.add(
                Map.of(
                        "kind",
                        kind,
                        "mark",
                        1,
                        "topic",
                        "t",
                        "partition",
                        partition,
                        "salvaged",
                        Map.of("broker", node, "path", path)),
                1,
                2);
    }

    @Test
    void theCommandsKeepEachPartitionsOrderAcrossLeaderChanges() {
        add("FAILBACK_CUT", 0, 2, "drill");
        add("TAIL_SALVAGED", 0, 2, "first");
        add("TAIL_SALVAGED", 0, 1, "second");
        add("TAIL_SALVAGED", 0, 2, "third");
        add("TAIL_SALVAGED", 1, 2, "other");

        assertThat(String.join("\n", files.commands(arguments -> arguments)))
                .containsSubsequence("node 2", "first other", "node 1", "second", "node 2", "third")
                .doesNotContain("drill");
    }
}
