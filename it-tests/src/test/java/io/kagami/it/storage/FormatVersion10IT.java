package io.kagami.it.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FormatFixtures;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Reading;
import io.kagami.log.OffsetTable;
import io.kagami.protocol.JsonText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** Opens the fixtures of format version 10. The README beside them describes their content. */
class FormatVersion10IT {
    private static final Duration SOON = Duration.ofSeconds(60);

    @Test
    @FullTier
    void aStandbyKeepsItsRecordsAndItsMirrorsContinue() throws IOException {
        try (KagamiProcess source = FormatFixtures.open(10, "source");
                KagamiProcess kagami = FormatFixtures.open(10, "standby")) {
            assertContent(kagami);
            FormatFixtures.assertContinues(source, kagami, "dr", "undone");
            Eventually.succeeds(SOON, () -> assertThat(keptCauses(kagami)).containsEntry("shortened", "CONFIG_HELD"));
            FormatFixtures.pointAt(source, kagami, "eu");
            Fill.one(source.bootstrap(), "running");
            Eventually.succeeds(
                    SOON,
                    () -> assertThat(Reading.values(kagami, "eu.running", "read_committed"))
                            .containsExactly("a", "b", "c", "served"));
        }
    }

    /** The first start finds no resume points, and the second may find some. */
    @Test
    @FullTier
    void aStandbyOpensAfterACrashOfThatReleaseAndOfThisOne() throws IOException {
        try (KagamiProcess kagami = FormatFixtures.emptyNode("format-10-crashed")) {
            FormatFixtures.unzip(10, "standby", kagami);
            Files.delete(kagami.data().resolve(OffsetTable.CLEAN_MARK));
            kagami.start();
            assertContent(kagami);
            kagami.kill9();
            kagami.start();
            assertContent(kagami);
        }
    }

    @Test
    void theLastPointIsRecovered() throws IOException {
        try (KagamiProcess kagami = FormatFixtures.emptyNode("format-10-recovered")) {
            Path bucket = kagami.dir().resolve("bucket");
            FormatFixtures.unzip(10, "bucket", bucket);
            kagami.configure("bucket.url", "file:" + bucket);
            Cli.kagami("bucket", "recover", "--config=" + kagami.configFile()).ok();
            kagami.start();
            assertContent(kagami);
        }
    }

    @Test
    @FullTier
    void anUnfinishedMoveFinishes() throws IOException {
        try (KagamiProcess source = FormatFixtures.open(10, "source");
                KagamiProcess target = FormatFixtures.open(10, "target")) {
            Path move = target.dir().resolve("move");
            FormatFixtures.unzip(10, "move", move);
            Fill.one(source.bootstrap(), "paused");
            Cli.kagami(
                            "move",
                            "--from=" + source.bootstrap(),
                            "--to=" + target.bootstrap(),
                            "--dir=" + move,
                            "--finish")
                    .ok();
            assertThat(Reading.values(target, "paused", "read_committed")).containsExactly("a", "b", "c", "served");
        }
    }

    private static void assertContent(KagamiProcess kagami) {
        try (Admin admin = Fill.admin(kagami.bootstrap());
                Operator operator = new Operator(kagami)) {
            for (String topic : List.of("deleted", "shortened", "undone", "eu.running")) {
                assertThat(Reading.values(kagami, topic, "read_committed")).containsExactly("a", "b", "c");
            }
            assertThat(Fill.get(admin.listTopics().names())).doesNotContain("accepted");
            assertThat(Fill.get(admin.listConsumerGroupOffsets("billing").partitionsToOffsetAndMetadata())
                            .get(new TopicPartition("eu.running", 0))
                            .offset())
                    .isEqualTo(2);
            assertThat(operator.receipts("undone")).hasSize(2);
            assertThat(operator.ledger("accepted")).anyMatch(entry -> entry.containsValue("ACCEPTED"));
        }
        assertThat(keptCauses(kagami)).containsOnlyKeys("deleted", "shortened").containsEntry("deleted", "DELETED");
    }

    private static Map<String, String> keptCauses(KagamiProcess kagami) {
        Map<String, String> causes = new HashMap<>();
        Map<?, ?> kept = (Map<?, ?>)
                JsonText.read(kagami.mirrors("kept", "dr", "--json").ok().out());
        for (Object each : (List<?>) kept.get("items")) {
            Map<?, ?> item = (Map<?, ?>) each;
            causes.put((String) item.get("topic"), (String) item.get("cause"));
        }
        return causes;
    }
}
