package io.kagami.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Kills or pauses one node at a time, in the background. */
final class Faults implements AutoCloseable {
    /** This node is never killed, so that no restart hides a leak. */
    static final int SURVIVOR = 1;

    private final KagamiCluster nodes;
    private final Random random;
    private final Findings findings;
    private CompletableFuture<Void> running = CompletableFuture.completedFuture(null);

    Faults(KagamiCluster nodes, Random random, Findings findings) {
        this.nodes = nodes;
        this.random = random;
        this.findings = findings;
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
                    KagamiProcess node = nodes.node(id);
                    Report.say((kill ? "Killing" : "Pausing") + " node " + id + " for " + lengthMs + " ms");
                    findings.count(kill ? "faults.kills" : "faults.pauses", 1);
                    assertThat(ProcessHandle.of(node.pid()))
                            .as("the process of node %d", id)
                            .isPresent();
                    if (kill) {
                        node.kill9();
                        pass(lengthMs);
                        node.start();
                    } else {
                        node.standStill(Duration.ofMillis(lengthMs));
                        node.awaitReady();
                    }
                    nodes.awaitBrokers();
                    nodes.awaitInSync();
                    Report.say("Node " + id + " is in sync");
                },
                task -> new Thread(task, "fault").start());
    }

    /** Waits until all nodes run and are in sync. */
    void heal() {
        running.join();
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
