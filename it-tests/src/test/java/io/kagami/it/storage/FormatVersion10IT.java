package io.kagami.it.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.push.MoveRun;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FormatFixtures;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Reading;
import io.kagami.log.OffsetTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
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
            Eventually.succeeds(
                    SOON,
                    () -> assertThat(FormatFixtures.keptCauses(kagami, "dr"))
                            .containsEntry("shortened", "CONFIG_HELD"));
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
            FormatFixtures.recover(10, kagami);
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
            new MoveRun(move)
                    .run("--from=" + source.bootstrap(), "--to=" + target.bootstrap(), "--finish")
                    .finished();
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
            assertThat(FormatFixtures.committed(kagami, "billing", "eu.running"))
                    .isEqualTo(2);
            assertThat(operator.receipts("undone")).hasSize(2);
            assertThat(operator.ledger("accepted")).anyMatch(entry -> entry.containsValue("ACCEPTED"));
        }
        assertThat(FormatFixtures.keptCauses(kagami, "dr"))
                .containsOnlyKeys("deleted", "shortened")
                .containsEntry("deleted", "DELETED");
    }
}
