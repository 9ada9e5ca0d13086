package io.kagami.protocol.client.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.admin.AdminDriver.Batch;
import io.kagami.protocol.client.admin.AdminDriver.Job;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class AdminDriverTest implements AdminDriver.Brokers {
    private record Sent(Batch<String> batch, CompletableFuture<Map<String, Result<Integer>>> response) {
        /** Each key gets the id of its broker. */
        void respond() {
            response.complete(
                    batch.keys().stream().collect(Collectors.toMap(key -> key, key -> Result.of(batch.broker()))));
        }
    }

    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final AdminDriver driver = new AdminDriver(this, tasks::add);
    private final List<Sent> sent = new ArrayList<>();
    private final List<String> lookedUp = new ArrayList<>();
    private final Map<String, Result<Integer>> results = new HashMap<>();

    @Override
    public Endpoint broker(int id) {
        return new ScriptedBroker(0);
    }

    @Override
    public Endpoint anyBroker() {
        return new ScriptedBroker(0);
    }

    @Override
    public CompletableFuture<Node> coordinator(String group) {
        lookedUp.add(group);
        return group.equals("denied")
                ? failedFuture(new GroupAuthorizationException("denied"))
                : completedFuture(new Node(leaderOf(group), "127.0.0.1", 9092));
    }

    /** The key a2 belongs to broker 2. */
    private static int leaderOf(String key) {
        return Integer.parseInt(key.substring(1));
    }

    private Job<String, Integer> job(Limits<String> limits) {
        return new Job<>(
                limits,
                batch -> {
                    Sent request = new Sent(batch, new CompletableFuture<>());
                    sent.add(request);
                    return request.response();
                },
                some -> some.forEach(
                        (key, result) -> assertThat(results.put(key, result)).isNull()));
    }

    private List<List<String>> batches() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
        return sent.stream().map(each -> each.batch().keys()).toList();
    }

    @Test
    void distinctKeysGoToTheirLeadersAndASlowBrokerDelaysOnlyItsOwn() {
        CompletableFuture<?> done = driver.toLeaders(
                List.of("a1", "a2", "b1", "a1", "c1", "a-1"), AdminDriverTest::leaderOf, job(Limits.keys(2)));
        assertThat(batches()).containsExactly(List.of("a1", "b1"), List.of("c1"), List.of("a2"));
        assertThat(results.get("a-1").error()).isEqualTo(Errors.LEADER_NOT_AVAILABLE);

        sent.get(2).respond();
        batches();
        assertThat(results).containsOnlyKeys("a-1", "a2").containsEntry("a2", Result.of(2));
        assertThat(done).isNotDone();

        sent.forEach(Sent::respond);
        batches();
        assertThat(results).hasSize(5);
        assertThat(done).isCompleted();
    }

    @Test
    void longNamesEndABatchEarly() {
        String wide = "é".repeat(50);
        driver.toAnyBroker(List.of("a", wide, "b", "c"), job(Limits.names(10, 100)));
        assertThat(batches()).containsExactly(List.of("a", wide), List.of("b", "c"));
    }

    @Test
    void batchesAndBrokersInFlightAreBounded() {
        driver.toLeaders(
                List.of("a1", "b1", "c1", "a2"),
                AdminDriverTest::leaderOf,
                job(Limits.<String>keys(1).inFlight(2, 1)));
        assertThat(batches()).hasSize(2);
        sent.get(1).respond();
        assertThat(batches()).hasSize(3);
        sent.get(2).respond();
        assertThat(batches()).hasSize(3);
        sent.get(0).respond();
        assertThat(batches()).hasSize(4).last().isEqualTo(List.of("a2"));
    }

    @Test
    void aFailureEndsTheUnsentBatchesOfItsBrokerOnly() {
        List<String> keys = new ArrayList<>(List.of("a2", "b2"));
        IntStream.range(0, 20_000).forEach(index -> keys.add((char) (0x100 + index) + "1"));
        driver.toLeaders(
                keys, AdminDriverTest::leaderOf, job(Limits.<String>keys(1).inFlight(1, 2)));
        IOException timeout = new IOException("timed out");
        sent.get(0).response().completeExceptionally(timeout);
        sent.get(1).respond();

        assertThat(batches()).hasSize(3).contains(List.of("b2"));
        assertThat(results.remove("a2")).isEqualTo(Result.of(2));
        assertThat(results).hasSize(20_000);
        assertThat(Set.copyOf(results.values()))
                .containsExactly(new Result<>(null, Errors.NETWORK_EXCEPTION.code(), null, timeout));
    }

    @Test
    void coordinatorsAreLookedUpUnlessKnownAndADenialConcernsOneGroup() {
        driver.toCoordinators(List.of("denied", "a1", "known", "b2"), Map.of("known", 1)::get, job(Limits.keys(10)));
        assertThat(batches()).containsExactly(List.of("known", "a1"), List.of("b2"));
        assertThat(lookedUp).containsExactly("denied", "a1", "b2");
        assertThat(results.get("denied").error()).isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED);
    }

    @Test
    void aKeyThatTheExchangeOmitsHasAnError() {
        driver.toAnyBroker(List.of("a"), job(Limits.keys(1)));
        sent.get(0).response().complete(Map.of("other", Result.of(1)));
        batches();
        assertThat(results).containsOnlyKeys("a");
        assertThat(results.get("a").isOmitted()).isTrue();
    }

    @Test
    void aJobWithoutKeysEndsWithinTheCall() {
        CompletableFuture<?> done = driver.toCoordinators(List.of(), group -> null, job(Limits.keys(1)));
        assertThat(done).isCompleted();
        assertThat(batches()).isEmpty();
    }

    @Test
    void anExceptionOfTheReceiverFailsTheJob() {
        IllegalStateException bug = new IllegalStateException();
        CompletableFuture<?> done =
                driver.toAnyBroker(List.of("a"), new Job<>(Limits.keys(1), batch -> completedFuture(Map.of()), all -> {
                    throw bug;
                }));
        batches();
        assertThatThrownBy(done::join).hasCause(bug);
    }
}
