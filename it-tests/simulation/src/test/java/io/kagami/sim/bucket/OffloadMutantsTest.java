package io.kagami.sim.bucket;

import static io.kagami.sim.mutant.Mutant.edit;

import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mutant.Mutant;
import io.kagami.sim.mutant.MutantSuite;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The swarm finds these bugs, but a scenario supplies a fault that its seeds rarely choose. */
class OffloadMutantsTest extends MutantSuite {
    OffloadMutantsTest() {
        super(List.of(
                mutant(
                        "a replica evicts what only packs have",
                        Set.of(Invariant.OFFLOADED_COPY),
                        edit(
                                "broker/bucket/offload/Licences",
                                "Math.min(kept.offloadedEnd(), head.offloadedEnd())",
                                "head.endOffset()")),
                copyMutant(
                        "a new chunk is offloaded without a read-back",
                        OffloadMutantsTest::corruptUploads,
                        edit(
                                "broker/bucket/upload/ReadBack",
                                "read(partition, chunk, arena, batches -> {});",
                                "if (chunk == null) { read(partition, chunk, arena, batches -> {}); }")),
                mutant(
                        "a fetch omits the aborts of an evicted range",
                        Set.of(Invariant.OFFLOADED_READS, Invariant.ISOLATION),
                        edit("log/SegmentedView", "if (!isLocalFrom(fromOffset))", "if (countMax < 0)")),
                mutant(
                        "a time lookup skips the evicted range",
                        Set.of(Invariant.OFFLOADED_READS),
                        edit("log/SegmentedView", "timestampMs <= evicted.maxTimestampMs()", "timestampMs < 0")),
                copyMutant(
                        "offloading ends without a follower's download",
                        OffloadMutantsTest::delayOneDownload,
                        edit("broker/bucket/download/OffloadEnd", "allMatch(node ->", "anyMatch(node ->"))));
    }

    @Test
    @Tag("full")
    void theProductPassesTheScenarios() {
        corruptUploads();
        delayOneDownload();
    }

    private static void corruptUploads() {
        OffloadWorld.simulate(1, offloading -> {
            new OffloadAudit(offloading.bucket, fact -> {});
            AtomicInteger left = new AtomicInteger(4);
            offloading.bucket.onChange(call -> {
                if (call.operation() == SimBucket.Operation.PUT
                        && ObjectKey.parse(call.key()).isPresent()
                        && left.getAndDecrement() > 0) {
                    offloading.bucket.corrupt(call.key());
                }
            });
            offloading.append(12);
            offloading.evictAll();
            offloading.mirror.run(1_000);
            offloading.assertReadable(offloading.mirror.applications);
        });
    }

    private static void delayOneDownload() {
        OffloadWorld.simulate(3, offloading -> {
            OffloadAudit audit = new OffloadAudit(offloading.bucket, fact -> {});
            MirrorWorld mirror = offloading.mirror;
            Node follower =
                    mirror.world.node(1 + mirror.leader(OffloadWorld.TOPIC, 0).id() % 3);
            offloading.bucket.faults =
                    call -> call.machine() == follower.machine() ? SimBucket.Result.OUTAGE : SimBucket.Result.SUCCESS;
            mirror.setTopicConfig(OffloadWorld.TOPIC, OffloadWorld.ENABLE, "false");
            mirror.run(8_000);
            offloading.setBucket(SimBucket.Result.SUCCESS);
            mirror.await("the download", () -> audit.offloaded().isEmpty());
        });
    }

    private static Mutant copyMutant(String name, Runnable scenario, Mutant.Edit edit) {
        return new Mutant(name, Set.of(Invariant.OFFLOADED_COPY), seed -> scenario.run(), List.of(edit));
    }

    private static Mutant mutant(String name, Set<Invariant> expected, Mutant.Edit edit) {
        return new Mutant(name, expected, seed -> OffloadSwarmTest.run(seed, fact -> {}), List.of(edit));
    }
}
