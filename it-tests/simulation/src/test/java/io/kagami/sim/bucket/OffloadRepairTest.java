package io.kagami.sim.bucket;

import static io.kagami.sim.bucket.OffloadWorld.PARTITION;
import static io.kagami.sim.bucket.OffloadWorld.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.ChunkPrefixes;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.Records;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Node;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class OffloadRepairTest {
    private static ChunkRef chunkAt(OffloadWorld site, long offset) {
        try {
            return ChunkPrefixes.chunkAt(new BucketReader(site.bucket.view()), site.id(), site.head(), offset);
        } catch (BucketException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The points that have the offsets in packs expire first. */
    private static ChunkRef loseLastCopy(OffloadWorld site, long offset) {
        site.mirror.run(15_000);
        ChunkRef chunk = chunkAt(site, offset);
        site.bucket.lose(chunk.object().key().path());
        return chunk;
    }

    private static void awaitReplaced(OffloadWorld site, ChunkRef chunk) {
        site.mirror.await(
                "the replacement",
                () -> !chunkAt(site, chunk.endOffset() - 1).object().equals(chunk.object()));
    }

    private static boolean reports(OffloadWorld site, StatusCode code) {
        return site.mirror.operator.check(".*").findings().stream()
                .anyMatch(found -> found.notice().is(code));
    }

    private static void command(OffloadWorld site, String... line) {
        Operator.CliResult result = site.mirror.operator.cli(line);
        assertThat(result.exitCode()).as("%s", result).isZero();
    }

    @Test
    @Tag("full")
    void aRepairWaitsForTheSourceThroughAnElection() {
        OffloadWorld.simulate(3, site -> {
            site.mirror.source.stopAll();
            ChunkRef lost = loseLastCopy(site, 20);
            site.mirror.run(15_000);
            assertThat(reports(site, StatusCode.DAMAGE_PENDING)).isTrue();
            site.mirror.failOver(TOPIC, 0).start();
            site.mirror.source.startAll();
            awaitReplaced(site, lost);
            site.assertReadable(site.mirror.applications);
            assertThat(site.mirror.ledger()).isEmpty();
        });
    }

    @Test
    void aReaderFindsADamagedChunkAndTheFormerSourceSuppliesIt() {
        OffloadWorld.simulate(1, site -> {
            command(site, "mirrors", "failover", "m", "--topics", TOPIC, "--yes");
            site.mirror.run(15_000);
            site.bucket.corrupt(chunkAt(site, 20).object().key().path());
            site.assertReadable(site.mirror.applications);
            assertThat(site.mirror.ledger()).isEmpty();
        });
    }

    @Test
    @Tag("full")
    void anOlderPointSuppliesAChunkFromItsPacks() {
        OffloadWorld.simulate(1, Map.of("bucket.history.ms", "40000"), site -> {
            site.mirror.setTopicConfig(TOPIC, "local.retention.ms", "3600000");
            site.mirror.await("an empty tail", () -> site.head().chunkedEnd() == site.source.end);
            long offset = site.source.end;
            site.append(1);
            site.mirror.await(
                    "the pack",
                    () -> site.head().tail().isPresent() && site.head().endOffset() == site.source.end);
            site.mirror.await("the chunk", () -> site.head().tail().isEmpty());
            site.mirror.setTopicConfig(TOPIC, "local.retention.ms", "1000");
            site.evictAll();
            site.mirror.source.stopAll();
            site.bucket.lose(chunkAt(site, offset).object().key().path());
            site.assertReadable(site.mirror.applications);
        });
    }

    @Test
    @Tag("full")
    void aFollowerSuppliesWhatOnlyTheLeaderHasEvicted() {
        OffloadWorld.simulate(3, site -> {
            MirrorWorld mirror = site.mirror;
            Node follower = site.world.node(mirror.leader(TOPIC, 0).id() % 3 + 1);
            mirror.kill(follower, false);
            follower.settings().put("log.local.retention.ms", "3600000");
            follower.start();
            mirror.await("the follower", follower::ready);
            mirror.run(10_000);
            long offset = site.source.end + 24;
            site.append(12);
            mirror.run(3_000);
            site.append(1);
            mirror.await(
                    "the eviction",
                    () -> site.views().stream()
                                    .filter(view -> view.localStartOffset() > offset)
                                    .count()
                            == 2);
            mirror.source.stopAll();
            awaitReplaced(site, loseLastCopy(site, offset));
            site.assertReadable(mirror.applications);
        });
    }

    @Test
    @Tag("full")
    void aClusterThatTakesOverCopiesAndRepairsItsInheritedChunksAndReleasesThem() {
        OffloadWorld.simulate(1, site -> {
            site.mirror.run(15_000);
            PointKey point = site.bucket.awaitPoint();
            site.mirror.kill(site.world.node(1), false);
            Recovered copy = new Recovered(site.world, "copy", site.settings);
            assertThat(copy.recover(point, "--take-over").exitCode()).isZero();
            assertThat(site.bucket.keys()).anyMatch(SimBucket::isPin);
            site.bucket.lose(chunkAt(site, 20).object().key().path());
            copy.start();
            site.world.await(
                    60_000,
                    () -> site.bucket.keys().stream().noneMatch(SimBucket::isPin),
                    () -> "The inherited pin stays");
            site.bucket.keys().stream()
                    .filter(key -> key.startsWith(point.prefix()))
                    .forEach(site.bucket::lose);
            site.assertReadable(copy.applications);
        });
    }

    @Test
    @Tag("full")
    void consumersPassALossOnlyAfterItsAcknowledgement() {
        OffloadWorld.simulate(3, site -> {
            MirrorWorld mirror = site.mirror;
            mirror.source.stopAll();
            command(site, "mirrors", "failover", "m", "--topics", TOPIC, "--yes");
            ChunkRef lost = loseLastCopy(site, 20);
            mirror.await("the ledger entry", () -> !mirror.ledger().isEmpty());
            mirror.failOver(TOPIC, 0).start();
            mirror.run(10_000);
            Records records = mirror.applications.records;
            assertThat(reports(site, StatusCode.OFFLOADED_OBJECT_LOST)).isTrue();
            assertThatThrownBy(() -> records.consume(PARTITION, 0, site.source.end))
                    .isInstanceOf(RequestFailed.class);
            assertThat(site.head().facts().lost().any()).isFalse();
            site.bucket.awaitPoint();

            assertThat(mirror.operator.cli("ledger", "--acknowledge").exitCode())
                    .isEqualTo(1);
            mirror.run(10_000);
            assertThat(site.head().facts().lost().any()).isFalse();

            command(site, "ledger", "--acknowledge", "--lost-objects");
            awaitReplaced(site, lost);
            assertThat(mirror.ledger())
                    .singleElement()
                    .returns(LedgerEntry.Kind.DAMAGED, LedgerEntry::kind)
                    .returns(lost.object().key().path(), LedgerEntry::object)
                    .returns(lost.endOffset() - 1, LedgerEntry::lastOffset);
            List<Long> committed = new Contents(
                            0,
                            site.source.end,
                            site.source.history.values().stream()
                                    .map(SourceLog.Batch::decode)
                                    .toList())
                    .visible().stream()
                            .map(record -> record.offset())
                            .filter(offset -> offset < lost.startOffset() || offset >= lost.endOffset())
                            .toList();
            assertThat(mirror.applications.retry(() -> records.consume(PARTITION, 0, site.source.end)))
                    .extracting(record -> record.offset())
                    .isEqualTo(committed);
            mirror.run(3_000);
            assertThat(reports(site, StatusCode.DAMAGE_PENDING)).isFalse();
        });
    }
}
