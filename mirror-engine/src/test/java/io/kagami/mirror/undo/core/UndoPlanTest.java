package io.kagami.mirror.undo.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.failover.LogRewrite;
import io.kagami.mirror.core.failover.LogRewrite.Prefix;
import io.kagami.mirror.core.failover.LogRewrite.Rewind;
import io.kagami.mirror.core.failover.LogRewrite.SavedFile;
import io.kagami.mirror.core.push.SavedTarget;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.undo.core.UndoPlan.Position;
import io.kagami.mirror.undo.core.UndoPlan.Stage;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Salvaged;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The topic has one partition, which was mirrored up to offset 100. A rewrite returns the records from offset 50 on. */
class UndoPlanTest {
    private static final Uuid TOPIC_ID = new Uuid(0, 1);
    private static final long INDEX = 7;
    private static final long POINT_MS = 1_000_000;
    private static final Rewind REWIND =
            new Rewind("point", TOPIC_ID, POINT_MS, 2 * POINT_MS, 50, 90, 0, 0, 0, List.of());

    private static UndoPlan plan(String rewrite) {
        Map<Integer, LogRewrite> rewrites = switch (rewrite) {
            case "point" -> Map.of(0, LogRewrite.of(REWIND));
            case "prefix" -> Map.of(0, LogRewrite.of(new Prefix(List.of(new SavedFile(0, "file", 50)), 80)));
            default -> Map.of();
        };
        return new UndoPlan(TOPIC_ID, INDEX, "", 0, false, rewrites, List.of(100L), Stage.PLANNED, SavedTarget.NONE);
    }

    private static LedgerEntry entry(
            Uuid topicId, int partition, LedgerEntry.Kind kind, long first, long last, boolean saved) {
        Salvaged file = saved ? new Salvaged(0, "file", "", 1) : null;
        return new LedgerEntry(0, "m", "t", topicId, partition, kind, first, last, 0, 0, "", file, null, null);
    }

    /** An acknowledgement frees the entry's file, which may have the only copy. */
    @ParameterizedTest
    @CsvSource({
        "point,  10,  49,  true,  false",
        "point,  10,  50,  true,  true",
        "point,  60,  70,  true,  true",
        "prefix, 10,  49,  true,  false",
        "prefix, 10,  50,  true,  true",
        "none,   60,  70,  true,  false",
        "none,   60,  70,  false, true",
        "none,   99,  110, false, true",
        "none,   100, 110, false, false",
        "point,  100, 110, true,  false"
    })
    void aDeletionWhoseSavedRecordsDoNotReturnStaysInTheLedger(
            String rewrite, long first, long last, boolean saved, boolean settled) {
        assertThat(plan(rewrite).settles(entry(TOPIC_ID, 0, LedgerEntry.Kind.UNREAD_DELETED, first, last, saved)))
                .isEqualTo(settled);
    }

    @ParameterizedTest
    @CsvSource({
        "1, 0, SOURCE_RECREATED, true",
        "2, 0, SOURCE_RECREATED, false",
        "1, 1, SOURCE_RECREATED, false",
        "1, 0, TRUNCATED,        false"
    })
    void itSettlesOnlyTheMistakesOfItsOwnLogs(long topicId, int partition, LedgerEntry.Kind kind, boolean settled) {
        assertThat(plan("point").settles(entry(new Uuid(0, topicId), partition, kind, 60, 70, true)))
                .isEqualTo(settled);
    }

    @ParameterizedTest
    @CsvSource({
        "1, 7, NONE,     PLANNED,  UNSTOPPED",
        "2, 7, NONE,     PLANNED,  SUPERSEDED",
        "1, 9, HANDOVER, PREPARED, HANDED_OVER",
        "1, 9, HANDOVER, PLANNED,  SUPERSEDED",
        "1, 9, RECOVER,  PREPARED, SUPERSEDED"
    })
    void onlyItsOwnHandoverFinishesIt(long topicId, long index, Trigger trigger, Stage stage, Position expected) {
        TopicRole role = new TopicRole.Mirrored("m", false, Refill.NONE, trigger, Set.of());
        assertThat(plan("none").with(stage).position(new Uuid(0, topicId), index, role))
                .isEqualTo(expected);
    }

    @Test
    void itContinuesOnlyItsOwnStop() {
        TopicRole.Stop own = new TopicRole.Stop("m", false, true, false, Set.of(Mark.UNDO));
        TopicRole.Stop failover = new TopicRole.Stop("m", false, true, false, Set.of());
        assertThat(Stream.<TopicRole>of(
                                new TopicRole.Stopping(own),
                                new TopicRole.Writable(own, null),
                                new TopicRole.Pushed("m", false, false, own),
                                new TopicRole.Writable(failover, null))
                        .map(role -> plan("none").position(TOPIC_ID, INDEX + 1, role)))
                .containsExactly(Position.STOPPING, Position.STOPPED, Position.PUSHED, Position.SUPERSEDED);
    }

    @ParameterizedTest
    @CsvSource({
        // The log's topic ID, and the offset and time of its truncation.
        "1, 89, 1500000, false",
        "1, 90, 1500000, true",
        "1, 89, 940001,  false",
        "1, 89, 940000,  true",
        "1, 89, 2000001, true",
        "2, 90, 1500000, false"
    })
    void aLogThatWasTruncatedSinceThePointHasNotGrownFromIt(long topicId, long offset, long atMs, boolean grown) {
        assertThat(REWIND.isPrefixOf(new Uuid(0, topicId), new Cuts(List.of(new Cuts.Cut(offset, atMs)))))
                .isEqualTo(grown);
    }
}
