package io.kagami.it.storage;

import static io.kagami.it.support.FormatFixtures.column;
import static io.kagami.it.support.FormatFixtures.committed;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.push.Follower;
import io.kagami.it.push.MoveRun;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FormatFixtures;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Reading;
import io.kagami.log.OffsetTable;
import io.kagami.protocol.JsonText;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Opens the fixtures of format version 11. The README beside them describes their content. */
class FormatVersion11IT {
    private static final Duration SOON = Duration.ofSeconds(60);

    @Test
    @FullTier
    void aKilledClusterKeepsItsRecordsAndRepeatsNoSalvage() throws IOException {
        try (KagamiProcess source = FormatFixtures.open(11, "source");
                KagamiCluster cluster = KagamiCluster.stopped("format-11", 3, FormatFixtures.NO_EXPIRY)) {
            unzip(cluster);
            cluster.start();
            cluster.awaitInSync();
            KagamiProcess kagami = cluster.node(1);
            assertContent(kagami);
            assertFailsOverToTheCut(kagami);
            FormatFixtures.assertContinues(source, kagami, "dr", "running");

            salvage(kagami, "produce", range(kagami, "stopped"), "--topic=local", "--yes");
            assertThat(values(kagami, "local")).containsExactly("a", "b", "c", "tail");
            Fill.one(source.bootstrap(), "appended");
            kagami.mirrors("salvage", "dr", "--topics=appended", "--append", "--yes")
                    .ok();
            assertThat(values(kagami, "appended")).containsExactly("a", "b", "c", "tail", "served");
            cluster.assertReplicasIdentical();
        }
    }

    @Test
    @FullTier
    void theLastPointIsRecovered() throws IOException {
        try (KagamiProcess kagami = FormatFixtures.emptyNode("format-11-recovered")) {
            FormatFixtures.recover(11, kagami);
            assertContent(kagami);
            assertFailsOverToTheCut(kagami);
        }
    }

    @Test
    @FullTier
    void aMoveInWavesContinuesInBothDirections() throws IOException {
        try (KagamiProcess source = FormatFixtures.open(11, "old");
                KagamiProcess target = FormatFixtures.open(11, "new")) {
            MoveRun move = new MoveRun(target.dir().resolve("move"));
            FormatFixtures.unzip(11, "move", move.dir());
            Fill.one(source.bootstrap(), "copying");
            Fill.one(target.bootstrap(), "finished");
            assertThat(committed(target, "early", "copying")).isEqualTo(2);
            assertThat(committed(source, "staying", "finished")).isEqualTo(3);
            // Neither the copy nor the finish may replace the progress of a group that has moved.
            MoveRun.commit(target.bootstrap(), "early", "copying", 3);

            try (Follower follower = new Follower(move)) {
                follower.start("--from=" + source.bootstrap(), "--to=" + target.bootstrap());
                follower.await(() -> {
                    assertThat(values(target, "copying")).containsExactly("a", "b", "c", "served");
                    assertThat(values(source, "finished")).containsExactly("a", "b", "c", "back", "served");
                });
                Map<?, ?> status = follower.status();
                assertThat(column(status.get("topics"), "topic", "stage"))
                        .isEqualTo(Map.of("copying", "COPYING", "finished", "TWO_WAY"));
                assertThat(column(status.get("groups"), "group", "cluster"))
                        .isEqualTo(Map.of("early", "TARGET", "late", "SOURCE", "staying", "SOURCE"));

                move.run("--finish", "--topics=copying").finished();
                assertThat(committed(target, "early", "copying")).isEqualTo(3);
                assertThat(committed(target, "late", "copying")).isEqualTo(1);
                move.run("--roll-back", "--topics=finished").finished();
            }
            MoveRun.assertMoved(target.bootstrap(), source.bootstrap(), "finished");
            assertThat(committed(source, "staying", "finished")).isEqualTo(3);
        }
    }

    private static void unzip(KagamiCluster cluster) throws IOException {
        for (int id : cluster.ids()) {
            KagamiProcess node = cluster.node(id);
            FormatFixtures.unzip(11, "node" + id, node);
            assertThat(node.data().resolve(OffsetTable.CLEAN_MARK)).doesNotExist();
        }
        assertThat(cluster.ids())
                .anyMatch(id -> Files.exists(cluster.node(id).data().resolve("payments-0/resume-checkpoint")));
        FormatFixtures.attachBucket(11, cluster);
    }

    private static void assertContent(KagamiProcess kagami) {
        for (String topic : List.of("running", "stopped", "discarded", "deleted", "input")) {
            assertThat(values(kagami, topic)).as(topic).containsExactly("a", "b", "c");
        }
        for (String topic : List.of("appended", "local")) {
            assertThat(values(kagami, topic)).as(topic).containsExactly("a", "b", "c", "tail");
        }
        assertThat(Reading.values(kagami, "payments", "read_uncommitted"))
                .containsExactly("a", "b", "c", "committed", "aborted", "open", "before", "after");
        // The open transaction hides the later records until it has timed out.
        Eventually.succeeds(
                SOON,
                () -> assertThat(values(kagami, "payments"))
                        .containsExactly("a", "b", "c", "committed", "before", "after"));
        assertThat(committed(kagami, "billing", "running")).isEqualTo(2);
        assertThat(FormatFixtures.keptCauses(kagami, "dr"))
                .isEqualTo(Map.of("stopped", "TAIL", "discarded", "DISCARDED", "deleted", "DELETED"));
        assertThat(keptValues(kagami, "stopped")).containsExactly("tail");
        assertThat(keptValues(kagami, "discarded")).containsExactly("x", "y", "z");
    }

    private static void assertFailsOverToTheCut(KagamiProcess kagami) {
        kagami.mirrors("failover", "cut", "--topics=all", "--consistent").ok();
        try (Operator operator = new Operator(kagami)) {
            assertThat(operator.receipts("output")).singleElement().matches(receipt -> receipt.get("cut") != null);
        }
        Fill.one(kagami.bootstrap(), "output");
        assertThat(values(kagami, "output")).containsExactly("a", "b", "c", "committed", "served");
        assertThat(committed(kagami, "processor", "input")).isEqualTo(2);
    }

    private static List<String> values(KagamiProcess kagami, String topic) {
        return Reading.values(kagami, topic, "read_committed");
    }

    private static List<String> keptValues(KagamiProcess kagami, String topic) {
        // Each object of the sequence begins in the first column.
        return Stream.of(salvage(kagami, "read", range(kagami, topic), "--json").split("(?m)^(?=\\{)"))
                .map(object -> (String) ((Map<?, ?>) JsonText.read(object)).get("value"))
                .toList();
    }

    private static String range(KagamiProcess kagami, String topic) {
        return column(JsonText.read(salvage(kagami, "list", "--topic=" + topic, "--json")), "topic", "id")
                .get(topic);
    }

    private static String salvage(KagamiProcess kagami, String command, String... options) {
        Stream<String> start = Stream.of("salvage", command, "--bootstrap-server=" + kagami.bootstrap());
        return Cli.kagami(Stream.concat(start, Stream.of(options)).toArray(String[]::new))
                .ok()
                .out();
    }
}
