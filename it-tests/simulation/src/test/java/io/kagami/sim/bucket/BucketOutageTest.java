package io.kagami.sim.bucket;

import static io.kagami.sim.bucket.OffloadWorld.PARTITION;
import static io.kagami.sim.bucket.OffloadWorld.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.sim.client.Records;
import io.kagami.sim.fault.Health;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.runtime.Threshold;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.IsolationLevel;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The bucket is down, and has the only copy of the topic's history. */
class BucketOutageTest {
    private static final long FAILOVER_MS = 10_000;

    @ParameterizedTest
    @CsvSource({"1, HANG, false", "3, OUTAGE, true", "3, HANG, true"})
    @Tag("full")
    void afterAFailoverOnlyReadersOfHistoryWait(int nodes, SimBucket.Result outage, boolean restarts) {
        OffloadWorld.simulate(nodes, offloading -> {
            MirrorWorld mirror = offloading.mirror;
            Applications applications = mirror.applications;
            mirror.source.groups.commit("behind", TOPIC, 0, 5, -1);
            mirror.await("the group's offset", () -> mirror.committed("behind", TOPIC, 0) == 5);
            offloading.setBucket(outage);
            mirror.source.stopAll();
            if (restarts) {
                mirror.crash(false);
                Health.awaitRecovery(offloading.world);
            }
            CompletableFuture<?> history = mirror.operator.async(() -> {
                offloading.assertReadable(new Applications(offloading.world));
                return null;
            });

            long beganMs = mirror.nowMs();
            Operator.ok(mirror.operator.stop(TOPIC, Permit.FORCE));
            mirror.await("the receipt", () -> mirror.auditor.stores().hasReceipt(mirror.topic(TOPIC)));
            assertThat(mirror.nowMs() - beganMs).isLessThan(FAILOVER_MS);

            applications.end(applications.begin("aborting", TOPIC, 0), false);
            if (nodes > 1) {
                mirror.failOver(TOPIC, 0);
            }
            long written = applications.produce(TOPIC, 0);
            assertThat(applications.retry(
                            () -> applications.records.consume(PARTITION, offloading.source.end, written + 1)))
                    .extracting(record -> record.offset())
                    .containsExactly(written);
            assertThat(applications.records.offset(PARTITION, Records.EARLIEST, IsolationLevel.READ_COMMITTED))
                    .isZero();
            assertThat(applications.committed("behind", TOPIC, 0)).isEqualTo(5);
            assertThat(history).isNotDone();

            offloading.setBucket(SimBucket.Result.SUCCESS);
            history.join();
            assertThat(mirror.ledger()).isEmpty();
        });
    }

    @ParameterizedTest
    @CsvSource({"10000, false", "120000, true"})
    @Tag("full")
    void onlyALongOutageTurnsASalvageIntoAHold(long outageMs, boolean held) {
        OffloadWorld.simulate(1, offloading -> {
            MirrorWorld mirror = offloading.mirror;
            offloading.world.scheduler().hooks().lower(Threshold.DOWNLOAD_BYTES_MAX, 0);
            mirror.source.groups.commit("behind", TOPIC, 0, 5, -1);
            long endMs = mirror.nowMs() + outageMs;
            offloading.bucket.faults = call -> SimBucket.isPin(call.key()) && mirror.nowMs() < endMs
                    ? SimBucket.Result.THROTTLED
                    : SimBucket.Result.SUCCESS;
            offloading.source.trim(40);
            mirror.run(outageMs + 5_000);

            assertThat(mirror.log(TOPIC, 0).start()).isEqualTo(held ? 0 : 40);
            // A hold gets a second entry, with the offsets to which an undo returns the groups.
            assertThat(mirror.ledger())
                    .extracting(entry -> entry.salvaged() == null)
                    .isEqualTo(held ? List.of(true, true) : List.of(false));
        });
    }
}
