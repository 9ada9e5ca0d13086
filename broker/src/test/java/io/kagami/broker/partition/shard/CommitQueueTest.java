package io.kagami.broker.partition.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.partition.Partition;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommitQueueTest {
    private final Map<Long, CompletableFuture<Void>> commits =
            Map.of(1L, new CompletableFuture<>(), 2L, new CompletableFuture<>());
    private final List<String> done = new ArrayList<>();
    private final CommitQueue queue = new CommitQueue(
            (Partition) Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {Partition.class},
                    (self, method, arguments) -> commits.get((Long) arguments[1])),
            0,
            Runnable::run,
            failure -> done.add("failure"));

    private void respond(String response) {
        queue.afterCommit(() -> done.add(response));
    }

    /** A negative offset is one whose commit fails. */
    @ParameterizedTest
    @CsvSource({
        "1, before first",
        "1 2, before first second read last",
        "2 -1, before first second read last",
        "1 -2, before first failure",
        "-1 2, before failure"
    })
    void aResponseWaitsForAllEarlierRecordsAndNoneFollowsAFailure(String outcomes, String expected) {
        respond("before");
        queue.appended(1);
        respond("first");
        queue.appended(2);
        respond("second");
        respond("read");

        Stream.of(outcomes.split(" ")).map(Long::valueOf).forEach(offset -> {
            if (offset < 0) {
                commits.get(-offset).completeExceptionally(new TimeoutException());
            } else {
                commits.get(offset).complete(null);
            }
        });
        respond("last");
        assertThat(done).containsExactly(expected.split(" "));
    }
}
