package io.kagami.mirror.undo.coordinator;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.failover.LogRewrite;
import io.kagami.mirror.core.push.SavedTarget;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.KeptRange.Purpose;
import io.kagami.mirror.undo.core.UndoPlan;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.KeptItem.Cause;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The undo was planned at the index 5 and the time 1,000, when 100 offsets were mirrored. */
class ReturnedRecordsTest {
    private static final String NAME = "0123456789ab";

    private final MirrorFixture fixture = new MirrorFixture();
    private final List<String> calls = new ArrayList<>();
    private boolean copies = true;

    private CompletableFuture<Void> called(String call, Object id) {
        calls.add(call + " " + ((KeptId) id).fromOffset() + "-" + ((KeptId) id).toOffset());
        return completedFuture(null);
    }

    private static KeptRange range(Purpose purpose, long begunAtMs, long from, long to) {
        return new KeptRange(NAME, PARTITION, purpose, begunAtMs, from, to, false, Optional.empty(), null);
    }

    @SuppressWarnings("unchecked") // a port's arguments have no types
    private String settle(KeptRange range, String point, Map<Integer, LogRewrite> rewrites) {
        Salvaged kept = new Salvaged(-1, range.id().toString(), "", 1);
        LedgerEntry entry = PARTITION.ledgerEntry(0, LedgerEntry.Kind.UNREAD_DELETED, 100, 100, 0, 0, "", kept);
        fixture.ledger.put(
                "acknowledge",
                arguments -> ((Predicate<LedgerEntry>) arguments[1]).test(entry)
                        ? called("acknowledge", range.id())
                        : completedFuture(null));
        fixture.saved.put("keptOf", any -> List.of(range));
        fixture.saved.put("end", arguments -> called("end", arguments[0]));
        fixture.saved.put("relabel", arguments -> called(arguments[1].toString(), arguments[0]));
        fixture.saved.put(
                "copy",
                arguments -> copies
                        ? called("copy", arguments[0])
                        : failedFuture(new IllegalStateException("the disk is full")));
        UndoPlan plan = new UndoPlan(
                TOPIC_ID, 5, point, 0, false, rewrites, List.of(100L), UndoPlan.Stage.PREPARED, SavedTarget.NONE);

        fixture.result(new ReturnedRecords(fixture.mirror, "t", plan).settle());
        return String.join("; ", calls);
    }

    @ParameterizedTest
    @CsvSource({
        // The stop that has found the range's records in the log, and the range's end.
        "PURGED,    6, 100, acknowledge 0-100; end 0-100",
        "PURGED,    5, 100, ''",
        "PURGED,     , 100, ''",
        "RECREATED,  , 100, end 0-100",
        "RECREATED,  , 101, ''",
        "UNDONE,    6, 100, ''"
    })
    void aRangeEndsOnlyIfThisUndoHasReturnedIt(Cause cause, Long stopId, long to, String expected) {
        Purpose purpose = stopId == null ? Purpose.of(cause) : Purpose.of(cause).returnedBy(stopId);

        assertThat(settle(range(purpose, 0, 0, to), "", Map.of())).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"30, end 10-30", "50, end 10-40"})
    void aRangeKeepsWhatTheLogHasNotTakenFromIt(long logStart, String expected) {
        LogRewrite.SavedFile file = new LogRewrite.SavedFile(-1, new KeptId(NAME, 10, 40).toString(), 10);
        LogRewrite rewrite = LogRewrite.of(new LogRewrite.Prefix(List.of(file), logStart));

        assertThat(settle(range(Purpose.of(Cause.PURGED), 0, 10, 60), "", Map.of(0, rewrite)))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        // The point has the offsets 20 to 49. Its topic ID, whether a copy succeeds, and the range's begin and offsets.
        "1, true,  1000, 20, 40, UNDONE 20-40; end 20-40",
        "1, true,  1001, 20, 40, ''",
        "1, true,  0,    20, 60, UNDONE 20-60; end 20-50",
        "1, true,  0,    50, 60, UNDONE 50-60",
        "1, true,  0,    10, 20, ''",
        "1, true,  0,    19, 21, copy 19-20; UNDONE 19-21; end 19-21",
        "1, false, 0,    19, 21, UNDONE 19-21",
        "9, true,  0,    20, 40, UNDONE 20-40"
    })
    void aRangeLosesOnlyTheRecordsOfThePoint(
            long topicId, boolean copied, long begunAtMs, long from, long to, String expected) {
        copies = copied;
        LogRewrite rewrite = LogRewrite.of(
                new LogRewrite.Rewind("point", new Uuid(0, topicId), 0, 1_000, 20, 50, 0, 0, 0, List.of()));

        assertThat(settle(range(Purpose.of(Cause.PURGED), begunAtMs, from, to), "point", Map.of(0, rewrite)))
                .isEqualTo(expected);
    }
}
