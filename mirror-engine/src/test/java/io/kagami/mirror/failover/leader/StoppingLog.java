package io.kagami.mirror.failover.leader;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.stream.Collectors.joining;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.Removal;
import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.copy.leader.LedPartition;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.RetainedRecords;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/** The log of a stopping partition. It has only a position, and notes each change. An append must have one batch. */
final class StoppingLog {
    final List<String> calls = new ArrayList<>();
    final Map<String, Function<Object[], Object>> retained = new HashMap<>();
    final Flow.Gate chunks;
    long action;
    Position position;
    final LedPartition part = port(
            LedPartition.class,
            Map.of("id", any -> PARTITION, "action", any -> action, "electedEpoch", any -> 0, "note", any -> null));

    StoppingLog(MirrorFixture fixture, long startOffset, long endOffset) {
        chunks = new Flow.Gate(fixture.mirror.flow(), 1);
        position = new Position(startOffset, endOffset, endOffset, 2, 2, 0);
        fixture.pushes.put("retained", any -> port(RetainedRecords.class, retained));
        fixture.cluster.put("awaitsUpload", any -> false);
        fixture.journal.put(
                "lowerPositions", arguments -> called("lower " + arguments[2]).thenAccept(ignored -> {}));
        fixture.local.put("position", any -> Optional.of(position));
        fixture.local.put("closeMirror", any -> completedFuture(position));
        fixture.local.put("force", any -> called("force"));
        fixture.local.put("raiseLeaderEpoch", arguments -> called("epoch " + arguments[1]));
        fixture.local.put("remove", arguments -> {
            Removal removal = (Removal) arguments[1];
            moveTo(
                    removal.shape() == Removal.Shape.TAIL ? position.startOffset() : removal.offset(),
                    removal.shape() == Removal.Shape.HEAD ? position.endOffset() : removal.offset());
            return called(removal.shape() + " " + removal.offset());
        });
        fixture.local.put("appendRestored", arguments -> {
            ByteBuffer batch = (ByteBuffer) arguments[2];
            moveTo(position.startOffset(), BatchHeader.lastOffset(batch, batch.position()) + 1);
            return called("append " + arguments[1] + "@" + BatchHeader.leaderEpoch(batch, batch.position()));
        });
    }

    void moveTo(long startOffset, long endOffset) {
        position = new Position(startOffset, endOffset, 0, 1, 2, 0);
    }

    CompletableFuture<Position> called(String call) {
        calls.add(call);
        return completedFuture(position);
    }

    /** The calls whose first word is one of these. */
    String calls(String... kinds) {
        return calls.stream()
                .filter(call -> Stream.of(kinds).anyMatch(call::startsWith))
                .collect(joining("; "));
    }

    /** Serves a read of a copy that has a batch for each offset in [from, to). */
    static CompletableFuture<ByteBuffer> read(Object offset, long from, long to) {
        long first = Math.max(from, (Long) offset);
        return completedFuture(first < to ? TemporaryLog.batch(first, 0).build() : ByteBuffer.allocate(0));
    }
}
