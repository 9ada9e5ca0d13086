package io.kagami.mirror.failover.tail;

import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.push.KeyPlacement;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.peer.PushCalls.Append;
import io.kagami.mirror.peer.PushCalls.AppendStep;
import io.kagami.mirror.peer.PushCalls.TailRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An earlier coordinator has appended the source's offsets 10 to 19, whose last batch had the hash 7. The log then ended at 40. */
class TailAppenderTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final List<Append> appends = new ArrayList<>();
    private int hashOnSource;
    private CompletableFuture<Void> responding = completedFuture(null);

    private TailAppender newCoordinator() {
        PushCalls leader = port(
                PushCalls.class,
                Map.of(
                        "appendTail",
                        arguments -> append((Append) arguments[1]),
                        "hashBatch",
                        arguments -> completedFuture(
                                new PushCalls.BatchHash(arguments[2].equals(19L) ? hashOnSource : -1))));
        return new TailAppender(
                fixture.mirror, new TailComparer(fixture.mirror, port(MirrorPeers.class, "on", any -> leader)));
    }

    private CompletableFuture<AppendStep> append(Append append) {
        appends.add(append);
        return responding.thenApply(now -> new AppendStep(append.range().toOffset(), 40, 7, 1, 0));
    }

    private CompletableFuture<AppendStep> step(TailAppender appender, long stopId, long topicId, long from, long to) {
        return fixture.run(appender.step(
                fixture.topics.get("t"),
                0,
                new TailRange(stopId, new Uuid(0, topicId), 0, List.of(), from, to),
                KeyPlacement.STAY,
                PushCalls.Transactions.APPEND,
                false));
    }

    @BeforeEach
    void appendFirstRecords() {
        assertThat(step(newCoordinator(), 1, 1, 10, 20)).isCompleted();
        appends.clear();
    }

    /** The expected request has its first offset, and where the leader searches its log for an interrupted step. */
    @ParameterizedTest
    @CsvSource({
        "1, 1, 20, 30, 8, delete, 20/40", "1, 1, 10, 30, 7, delete, 20/40", "1, 1, 10, 30, 0, delete, 20/40",
                "1, 1, 10, 30, 8, compact, 20/40", "1, 1, 10, 20, 7, delete, ''",
        "1, 1, 10, 30, 8, delete, 10/-1", "1, 1, 10, 19, 7, delete, 10/-1", "1, 1, 21, 30, 7, delete, 21/-1",
                "2, 1, 10, 30, 7, delete, 10/-1", "1, 2, 10, 30, 7, delete, 10/-1"
    })
    void offsetsAreAppendedAgainOnlyIfTheyHaveOtherRecordsNow(
            long stopId, long topicId, long from, long to, int hash, String policy, String expected) {
        hashOnSource = hash;
        fixture.overrides.put("cleanup.policy", policy);
        assertThat(fixture.result(step(newCoordinator(), stopId, topicId, from, to))
                        .nextOffset())
                .isEqualTo(to);
        assertThat(appends.stream()
                        .map(each -> each.range().fromOffset() + "/" + each.scanOffset())
                        .collect(joining(" ")))
                .isEqualTo(expected);
    }

    @Test
    void twoCommandsDoNotAppendTheSameRecords() {
        fixture.overrides.put("cleanup.policy", "compact");
        responding = new CompletableFuture<>();
        TailAppender appender = newCoordinator();
        step(appender, 1, 1, 20, 30);
        CompletableFuture<AppendStep> second = step(appender, 1, 1, 20, 30);
        responding.complete(null);
        assertThat(fixture.result(second, 5_000).records()).isZero();
        assertThat(appends).hasSize(1);
    }
}
