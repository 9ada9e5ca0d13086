package io.kagami.sim.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.World;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A mirror's deletions and truncations meet the uploads of its log. */
class MirrorUploadTest {
    private SimBucket bucket;
    private MirrorWorld mirror;
    private SourceLog source;

    private void simulate(int nodes, Runnable scenario) {
        World.run(1, world -> {
            bucket = new SimBucket(world);
            mirror = new MirrorWorld(world, nodes, SimBucket.settings(5_000, 3_600_000));
            source = mirror.source.create("t0", 1).partitions.get(0);
            append(5);
            mirror.startMirror();
            mirror.awaitEqual();
            assertCopied();
            scenario.run();
            mirror.awaitEqual();
            assertCopied();
        });
    }

    private void append(int batches) {
        for (int i = 0; i < batches; i++) {
            source.appendBatch(1, 100);
        }
    }

    private void assertCopied() {
        PartitionId id = new PartitionId(mirror.topic("t0").id(), 0);
        List<Long> offsets = new ArrayList<>();
        try {
            BucketHead head =
                    Point.load(bucket.view(), bucket.awaitPoint().path()).head(id);
            new BucketReader(bucket.view())
                    .read(id, head, 0, Long.MAX_VALUE, (piece, batches) -> RecordBatches.of(batches)
                            .forEach(batch -> offsets.add(batch.lastOffset())));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        assertThat(offsets)
                .isEqualTo(LongStream.range(mirror.log("t0", 0).start(), source.end)
                        .boxed()
                        .toList());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aHungUploadDelaysADeletionForOneRoundAndNoAppend(int nodes) {
        simulate(nodes, () -> {
            AtomicBoolean hung = new AtomicBoolean();
            bucket.faults = call -> {
                boolean pack = call.operation() == SimBucket.Operation.PUT
                        && ObjectKey.parse(call.key()).isPresent();
                hung.compareAndSet(false, pack);
                return pack ? SimBucket.Result.HANG : SimBucket.Result.SUCCESS;
            };
            append(1);
            mirror.await("a hung pack", hung::get);
            source.trim(6);
            append(2);
            mirror.await("the appends", 5_000, () -> mirror.log("t0", 0).end() == 8);
            assertThat(mirror.log("t0", 0).start()).isZero();

            mirror.await("the deletion", 25_000, () -> mirror.log("t0", 0).start() == 6);
            bucket.faults = call -> SimBucket.Result.SUCCESS;
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aTruncationLowersTheCopyAndIsNotRepeatedAfterAPowerLoss(int nodes) {
        simulate(nodes, () -> {
            mirror.allowTruncation("t0");
            source.truncate(2);
            source.lead(1 + source.leader % 3, 1);
            append(1);
            mirror.awaitEqual();
            assertCopied();
            mirror.crash(true);
        });
    }
}
