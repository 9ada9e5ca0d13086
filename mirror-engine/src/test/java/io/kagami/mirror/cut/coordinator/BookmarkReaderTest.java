package io.kagami.mirror.cut.coordinator;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.ports.InternalRecords.OFFSETS_TOPIC;
import static io.kagami.mirror.ports.InternalRecords.TRANSACTIONS_TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.config.EngineOptions;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.cut.coordinator.core.Bookmark;
import io.kagami.mirror.cut.coordinator.core.ProvenCut;
import io.kagami.mirror.ports.InternalRecords.Step;
import io.kagami.mirror.source.SourceLogs;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A transaction is open in t-0 when a session starts. Only a replay from the stored cut lets that prove a cut before its end. */
class BookmarkReaderTest {
    private final KeeperFixture node = new KeeperFixture();
    private final MirrorFixture fixture = node.fixture;
    private final Map<String, Bookmark.Positions> positions =
            new HashMap<>(Map.of(OFFSETS_TOPIC, at(OFFSETS_TOPIC, 0L), TRANSACTIONS_TOPIC, at(TRANSACTIONS_TOPIC, 0L)));

    private CutScope.Topic storedTopic = new CutScope.Topic("t", TOPIC_ID, 1, 0);
    private int fetches;

    private static Bookmark.Positions at(String topic, Long... offsets) {
        return new Bookmark.Positions(KeeperFixture.idOf(topic), List.of(offsets));
    }

    private CutSession storeAndBegin() {
        fixture.result(node.stored.replace(
                new ProvenCut(
                        0,
                        0,
                        false,
                        Map.of("t", List.of(new PartitionCut(0, 5, 5, List.of(), List.of(), null))),
                        List.of(),
                        Map.of(),
                        Set.of(),
                        new Bookmark(positions.get(OFFSETS_TOPIC), positions.get(TRANSACTIONS_TOPIC))),
                new CutScope(List.of(storedTopic), NewTopics.NONE, List.of(), List.of()),
                "",
                true,
                () -> true));
        node.beginTransaction();
        return node.newSession();
    }

    /** The source's faults last only for the replay. */
    private boolean provesCut() {
        CutSession session = storeAndBegin();
        fixture.result(BookmarkReader.read(
                fixture.mirror, new SourceLogs(fixture.mirror, fixture.source), session.members(), node.stored));
        fetches = node.fetches.size();
        node.unserved.clear();
        node.fetchErrors.clear();
        fixture.mirror.settings().change(EngineOptions.DEFAULT);
        fixture.result(session.start(null));
        return node.prove(session).filter(cut -> cut.topics().containsKey("t")).isPresent();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSessionReplaysFromItsPredecessor(boolean hasPredecessor) {
        CutSession session = storeAndBegin();
        fixture.result(session.start(hasPredecessor ? node.stored : null));
        assertThat(node.prove(session).isPresent()).isEqualTo(hasPredecessor);
    }

    @ParameterizedTest
    @CsvSource({
        OFFSETS_TOPIC + ", none, true",
        OFFSETS_TOPIC + ", other ID, false",
        OFFSETS_TOPIC + ", other partitions, false",
        OFFSETS_TOPIC + ", shorter log, false",
        OFFSETS_TOPIC + ", outdated high watermark, false",
        OFFSETS_TOPIC + ", deleted records, false",
        TRANSACTIONS_TOPIC + ", other ID, false",
        TRANSACTIONS_TOPIC + ", other partitions, false",
        TRANSACTIONS_TOPIC + ", shorter log, false",
        TRANSACTIONS_TOPIC + ", outdated high watermark, false",
        TRANSACTIONS_TOPIC + ", deleted records, false"
    })
    void aReplayNeedsAllRecordsOfTheSameInternalTopics(String topic, String fault, boolean expected) {
        switch (fault) {
            case "other ID" -> positions.put(topic, at("earlier", 0L));
            case "other partitions" -> positions.put(topic, at(topic, 0L, 0L));
            case "shorter log" -> positions.put(topic, at(topic, 1L));
            case "outdated high watermark" -> node.unserved.put(topic, 1L);
            case "deleted records" -> node.fetchErrors.put(topic, Errors.OFFSET_OUT_OF_RANGE);
            default -> {}
        }
        assertThat(provesCut()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"true, 0", "false, 1"})
    void itSaysNothingAboutATopicThatWasRecreatedOrForwarded(boolean recreated, long forwardingIndex) {
        storedTopic = new CutScope.Topic("t", recreated ? new Uuid(7, 7) : TOPIC_ID, 1, forwardingIndex);
        assertThat(provesCut()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theOpenTransactionMayBeThatOfAnIncompleteCommit(boolean complete) {
        node.log(Step.PREPARE_COMMIT, 2, KeeperFixture.LOG);
        if (complete) {
            node.log(Step.COMPLETE_COMMIT, 2, KeeperFixture.LOG);
        }
        assertThat(provesCut()).isEqualTo(complete);
    }

    @ParameterizedTest
    @CsvSource({"5, true", "6, false"})
    void noReplayedCommitMayHaveConsumedTheOpenTransaction(long offset, boolean expected) {
        node.commitOffset("g", offset);
        assertThat(provesCut()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"1000000, 1", "1000001, 0"})
    void aReplayOfMoreThanAMillionRecordsDoesNotBegin(long records, int expectedFetches) {
        node.unserved.put(OFFSETS_TOPIC, records);
        assertThat(provesCut()).isFalse();
        assertThat(fetches).isEqualTo(expectedFetches);
    }

    @Test
    void aReplayThatOutgrowsTheLimitIsDropped() {
        node.commitOffset("g".repeat(1_000), 3);
        fixture.setSizes(0, 1);
        assertThat(provesCut()).isFalse();
    }
}
