package io.kagami.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Scraped;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Kills or pauses one node at a time, in the background, and has the {@link Fencings} judged around each fault. */
final class Faults implements AutoCloseable {
    /** This node is never killed, so that no restart hides a leak. */
    static final int SURVIVOR = 1;

    /** A fencing that was proposed during a pause is applied within this time. A later one is false. */
    private static final long FENCING_DELAY_MS = 1_000;

    private final KagamiCluster nodes;
    private final Random random;
    private final Findings findings;
    private final Fencings fencings;
    private CompletableFuture<Void> running = CompletableFuture.completedFuture(null);

    Faults(KagamiCluster nodes, Random random, Findings findings) {
        this.nodes = nodes;
        this.random = random;
        this.findings = findings;
        fencings = new Fencings(findings);
    }

    /** Waits for the previous fault to heal. The next one begins within three seconds, during the caller's next step. */
    void strike() {
        strikeAfter(random.nextInt(3_000));
    }

    void strikeAfter(long delayMs) {
        heal();
        int id = 1 + random.nextInt(3);
        boolean kill = random.nextInt(4) > 0 && id != SURVIVOR;
        // About half of the faults outlast the broker's session.
        int lengthMs = random.nextInt(1_000, kill ? 7_000 : 12_000);
        running = CompletableFuture.runAsync(
                () -> {
                    pass(delayMs);
                    Map<Integer, Long> before = readFencings();
                    fencings.review(before, Fencings.NO_NODE);
                    KagamiProcess node = nodes.node(id);
                    Report.say((kill ? "Killing" : "Pausing") + " node " + id + " for " + lengthMs + " ms");
                    findings.count((kill ? "faults.kills.node" : "faults.pauses.node") + id, 1);
                    assertThat(ProcessHandle.of(node.pid()))
                            .as("the process of node %d", id)
                            .isPresent();
                    if (kill) {
                        node.kill9();
                        pass(lengthMs);
                        node.start();
                    } else {
                        node.standStill(Duration.ofMillis(lengthMs));
                        pass(FENCING_DELAY_MS);
                        node.awaitReady();
                    }
                    nodes.awaitBrokers();
                    nodes.awaitInSync();
                    Map<Integer, Long> after = readFencings();
                    assertThat(after.get(id))
                            .as("the fencings of node %d", id)
                            .isGreaterThanOrEqualTo(before.get(id) + (kill ? 1 : 0));
                    fencings.review(after, id);
                    Report.say("Node " + id + " is in sync");
                },
                task -> new Thread(task, "fault").start());
    }

    /** Waits until all nodes run and are in sync. */
    void heal() {
        running.join();
    }

    /** Judges the fencings since the last fault. */
    void reviewFencings() {
        heal();
        fencings.review(readFencings(), Fencings.NO_NODE);
    }

    /** Only the survivor's counters cover the whole run. After its pause, it must first apply what the others have. */
    private Map<Integer, Long> readFencings() {
        double index = nodes.ids().stream()
                .mapToDouble(id -> nodes.metric(id, "kagami_metadata_index"))
                .max()
                .orElseThrow();
        Scraped metrics = Eventually.within(Progress.STALL)
                .pollDelay(Duration.ZERO)
                .until(
                        () -> Scraped.of(nodes.node(SURVIVOR)),
                        scraped -> scraped.value("kagami_metadata_index").orElseThrow() >= index);
        return nodes.ids().stream().collect(Collectors.toMap(id -> id, id -> metrics.value(
                        "kagami_broker_fencings_total{broker=\"" + id + "\"}")
                .orElse(0.0)
                .longValue()));
    }

    static void pass(long ms) {
        new CompletableFuture<Void>()
                .completeOnTimeout(null, ms, TimeUnit.MILLISECONDS)
                .join();
    }

    @Override
    public void close() {
        heal();
    }
}
