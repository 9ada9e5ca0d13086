package io.kagami.mirror.undo.coordinator;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.push.SavedTarget;
import io.kagami.mirror.failover.tail.TailAppender;
import io.kagami.mirror.failover.tail.Tails;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.StoredRows;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.mirror.ports.FailoverStore;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.push.coordinator.PushFixture;
import io.kagami.mirror.push.coordinator.TargetTopics.Topic;
import io.kagami.mirror.push.coordinator.UndoTarget;
import io.kagami.mirror.status.StopReport;
import io.kagami.mirror.status.TargetLog;
import io.kagami.mirror.undo.core.Predecessor;
import io.kagami.mirror.undo.core.UndoPlan;
import io.kagami.protocol.status.KeptId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The stop of an undo has left 50 offsets of the 100 that were mirrored. The source's topic has the offsets 10 to 119. */
class StoppedTopicTest {
    private static final Uuid LATER_ID = new Uuid(0, 9);
    private static final String RANGE = "0123456789ab";

    private final PushFixture source = new PushFixture();
    private final MirrorFixture fixture = source.node;
    private final Predecessors predecessors = new Predecessors(fixture.mirror);
    private final StoredRows<UndoPlan> plans =
            new StoredRows<>(fixture.mirror, FailoverStore.Table.UNDOS, plan -> ByteBuffer.allocate(0), null);
    private final List<String> calls = new ArrayList<>();
    private UndoContext context;

    @BeforeEach
    void stop() {
        PushCalls leader = port(PushCalls.class, "appendTail", arguments -> {
            TailRange range = ((PushCalls.Append) arguments[1]).range();
            calls.add("append " + range.fromOffset() + "-" + range.toOffset());
            return completedFuture(new PushCalls.AppendStep(range.toOffset(), 0, 0, 1, 0));
        });
        TailAppender appender = new Tails(
                        fixture.mirror, fixture.source, port(MirrorPeers.class, "on", any -> leader), null)
                .appender();
        context = new UndoContext(
                fixture.mirror,
                fixture.source,
                fixture.leaders,
                null,
                null,
                source.undoTarget(),
                appender,
                plans,
                null,
                predecessors,
                null,
                null);
        fixture.leader.put(
                "stopReports",
                any -> completedFuture(
                        List.of(new StopReport(PARTITION, new LastPosition(2, "m", 0, 50, 0), null, null, null))));
        fixture.saved.put("kept", any -> List.of());
        fixture.saved.put("endIfWhole", any -> Stages.after(() -> calls.add("end")));
        // The tables of the fixture share their rows, so each is loaded while there is none.
        fixture.result(plans.load());
        fixture.result(predecessors.load());
        fixture.result(appender.prune());
    }

    /** An earlier step of the undo has kept these offsets of the source's later topic. */
    private void displace(Uuid topicId, long from, long to) {
        Predecessor.Displaced displaced = new Predecessor.Displaced(topicId, 0, new KeptId(RANGE, from, to));
        fixture.result(predecessors.put(new Predecessor(
                "t",
                TOPIC_ID,
                TOPIC_ID,
                1,
                0,
                Map.of(),
                List.of(100L),
                Map.of(),
                Predecessor.Stage.REINSTATED,
                List.of(displaced))));
    }

    /** Returns the source's offsets that the push will not keep. */
    private String takeOver(Uuid topicId, String point) {
        fixture.result(plans.put(Map.of(
                "t",
                new UndoPlan(
                        TOPIC_ID,
                        1,
                        point,
                        0,
                        false,
                        Map.of(),
                        List.of(100L),
                        UndoPlan.Stage.PREPARED,
                        SavedTarget.NONE))));
        UndoTarget.State state = new UndoTarget.State(
                new Topic("t", topicId, 1, 1, 0, 0, List.of(1)),
                List.of(new TargetLog(1, 10, 120, 120, 120, List.of())),
                null);
        fixture.result(new StoppedTopic(context, fixture.topics.get("t")).takeOver(state, records -> {}), 1_000);
        SavedTarget saved = plans.get("t").orElseThrow().saved();
        assertThat(saved.complete()).isEqualTo(point.isEmpty());
        return saved.rangeOf(topicId, 0)
                .map(range -> range.from() + "-" + range.to())
                .orElse("");
    }

    @ParameterizedTest
    @CsvSource({"1, '', append 50-120, 50-120", "9, '', append 0-120, 0-120", "1, point, '', 50-100", "9, point, '', ''"
    })
    void onlyAppendedOrKeptRecordsCountAsSaved(long topicId, String point, String appends, String saved) {
        assertThat(takeOver(new Uuid(0, topicId), point)).isEqualTo(saved);
        assertThat(String.join("; ", calls)).isEqualTo(appends);
    }

    @ParameterizedTest
    @CsvSource({
        // The kept copy's topic ID and offsets, and where its range begins now.
        "9, 10, 120, 10, 0-120",
        "9, 11, 120, 11, 11-120",
        "9, 10, 120, 11, ''",
        "9, 10, 121, 10, ''",
        "8, 10, 120, 10, ''"
    })
    void theCopyOfALaterTopicCountsOnlyWhileItIsKept(long topicId, long from, long to, long keptFrom, String saved) {
        displace(new Uuid(0, topicId), from, to);
        fixture.saved.put(
                "kept",
                any -> List.of(new KeptRange(RANGE, PARTITION, null, 0, keptFrom, to, false, Optional.empty(), null)));

        assertThat(takeOver(LATER_ID, "point")).isEqualTo(saved);
        assertThat(calls).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"9, 10, 120, true", "9, 11, 120, false", "9, 10, 121, false", "8, 10, 120, false"})
    void theCopyOfALaterTopicEndsOnlyIfAllOfItWasAppended(long topicIdNow, long startNow, long keptEnd, boolean ends) {
        displace(LATER_ID, 10, keptEnd);
        source.topicIds.replaceAll((broker, id) -> new Uuid(0, topicIdNow));
        fixture.client.startOffsets.put(0, startNow);
        takeOver(LATER_ID, "");

        assertThat(calls.contains("end")).isEqualTo(ends);
    }
}
