package io.kagami.broker.partition.api.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.network.Session;
import io.kagami.broker.partition.api.disk.DirectoryReads.Work;
import io.kagami.log.StorageFault;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class DirectoryReadsTest {
    private static final int MIB = 1 << 20;

    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final Session connection = connection();
    private final List<Object> finished = new ArrayList<>();
    private long nowNanos;
    private final DirectoryReads reads = new DirectoryReads(Runnable::run, tasks::add, () -> nowNanos);

    private static Session connection() {
        return new Session(new InetSocketAddress(0), "TEST");
    }

    private DiskRead start(Object key, Session from, long backlogMax) {
        return reads.start(
                key, from, backlogMax, new Work(key, null, MIB, () -> false, () -> false, () -> finished.add(key)));
    }

    private void runAll() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    @Test
    void aReadRunsOnceAndItsOutcomeExpires() {
        DiskRead read = start("a", connection, MIB);
        assertThat(start("a", connection(), MIB)).isSameAs(read);
        assertThat(reads.outcome("a")).isEmpty();
        runAll();

        assertThat(finished).containsExactly("a");
        assertThat(read.ended()).isDone();
        nowNanos += DirectoryReads.OUTCOME_NANOS_MAX;
        assertThat(reads.outcome("a")).containsSame(read);
        nowNanos++;
        assertThat(reads.outcome("a")).isEmpty();
    }

    @Test
    void aCachedReadWaitsForNoColdOne() {
        start("cold", connection, 2 * MIB);
        reads.start(
                "cached",
                connection,
                2 * MIB,
                new Work(0, null, MIB, () -> true, () -> false, () -> finished.add("cached")));
        assertThat(finished).containsExactly("cached");

        runAll();
        assertThat(finished).containsExactly("cached", "cold");
    }

    @Test
    void aConnectionHasOnlyAboutOneResponseUnderWay() {
        start("a", connection, 2 * MIB);
        DiskRead last = start("b", connection, 2 * MIB);
        assertThat(start("c", connection, 2 * MIB)).isSameAs(last);
        start("other", connection(), 2 * MIB);
        runAll();
        assertThat(finished).containsExactlyInAnyOrder("a", "b", "other");

        start("c", connection, 2 * MIB);
        runAll();
        assertThat(finished).endsWith("c");
    }

    @Test
    void neitherReadsNorOutcomesPileUpWithoutBound() {
        for (int i = 0; i <= DirectoryReads.READS_MAX; i++) {
            start(i, connection, Long.MAX_VALUE);
        }
        runAll();
        assertThat(finished).hasSize(DirectoryReads.READS_MAX);

        start("one more", connection, MIB);
        runAll();
        assertThat(reads.outcome(0)).isEmpty();
        assertThat(reads.outcome(1)).isPresent();
    }

    @Test
    void aDisconnectEndsTheReadAtItsNextPieceAndWakesOthersThatWaitForIt() {
        DiskRead read = reads.start(
                "a", connection, MIB, new Work(0, null, MIB, () -> false, () -> finished.add("piece"), () -> ""));
        reads.readAhead(connection, 1, () -> finished.add("ahead"));
        tasks.remove().run();
        connection.close();
        runAll();

        assertThat(finished).containsExactly("piece");
        assertThat(read.ended()).isDone();
        assertThat(reads.outcome("a")).isEmpty();
    }

    @Test
    void aFailureIsTheOutcome() {
        StorageFault fault = new StorageFault("EIO", null);
        reads.start("a", connection, MIB, new Work(0, null, MIB, () -> false, () -> false, () -> {
            throw fault;
        }));
        runAll();

        assertThatThrownBy(() -> reads.outcome("a").orElseThrow().outcome(Object.class))
                .isSameAs(fault);
    }
}
