package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.net.Network;
import io.kagami.sim.source.Source;
import io.kagami.sim.world.Machine;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Running clients, and the mirror itself, when DNS or a load balancer moves the source's address to the destination. */
class RedirectedClientsTest extends PartitionScenarios {
    private static final TopicPartition PARTITION = new TopicPartition("t0", 0);

    private Errors write(int sequence) {
        MemoryRecords batch = MemoryRecords.withIdempotentRecords(
                Compression.NONE, 77_777, (short) 0, sequence, new SimpleRecord(Machine.EPOCH_MS, new byte[1]));
        try {
            world.applications.records.produce(PARTITION, null, batch);
            return Errors.NONE;
        } catch (RequestFailed e) {
            return e.error();
        }
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "true, true"})
    void aWriteIsRetriableExactlyWhileTheSourceDoesNotRespond(boolean frozen, boolean paused) {
        settings.put("mirror.metadata.refresh.interval.ms", "");
        simulate(() -> {
            mirror(1);
            if (paused) {
                ok(world.operator.pause("t0"));
                world.run(10_000);
            }
            assertThat(write(0)).isEqualTo(Errors.INVALID_REQUEST);
            if (frozen) {
                world.source.links().forEach(Network.Link::cut);
            } else {
                world.source.stopAll();
            }
            for (int waitMs : List.of(500, 5_000, 60_000)) {
                world.run(waitMs);
                assertThat(write(0)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
            }
            if (frozen) {
                world.source.links().forEach(Network.Link::restore);
            } else {
                world.source.startAll();
            }
            poll("a permanent error", () -> write(0) == Errors.INVALID_REQUEST);
        });
    }

    @Test
    void aBatchInFlightDoesNotOvertakeTheOneThatWasRefusedBeforeTheFailover() {
        simulate(() -> {
            mirror(1);
            world.source.stopAll();
            world.run(1_000);
            assertThat(write(40)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
            ok(world.operator.stop("t0"));
            assertThat(write(41)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
            poll("the retry", () -> write(40) == Errors.NONE);
            assertThat(write(41)).isEqualTo(Errors.NONE);
        });
    }

    @Test
    void transactionsWaitForTheFailoverOnEveryLeader() {
        simulate(1, 3, () -> {
            create(3);
            world.source.logs("t0").forEach(world.source::produce);
            world.startMirror();
            world.awaitEqual();
            world.source.stopAll();
            world.run(1_000);
            var writers = IntStream.range(0, 3)
                    .mapToObj(partition -> world.operator.async(() -> {
                        Applications writer = new Applications(world.world);
                        Applications.Transaction open = writer.begin("tx" + partition, "t0", partition);
                        writer.end(open, true);
                        return open.firstOffset();
                    }))
                    .toList();
            world.run(10_000);
            assertThat(writers).noneMatch(CompletableFuture::isDone);
            ok(world.operator.stop("t0"));
            world.await("the commits", () -> writers.stream().allMatch(CompletableFuture::isDone));
            assertThat(writers).allMatch(writer -> writer.join() > 0);
        });
    }

    /** Validates a position as a consumer does that has read a batch of this epoch. */
    private long endOfEpoch(int epoch) {
        var request = new OffsetForLeaderEpochRequestData().setReplicaId(-1);
        request.topics()
                .add(new OffsetForLeaderEpochRequestData.OffsetForLeaderTopic()
                        .setTopic("t0")
                        .setPartitions(List.of(
                                new OffsetForLeaderEpochRequestData.OffsetForLeaderPartition().setLeaderEpoch(epoch))));
        return world.applications
                .client
                .send(world.leader("t0", 0).id(), request, OffsetForLeaderEpochResponseData.class)
                .topics()
                .find("t0")
                .partitions()
                .get(0)
                .endOffset();
    }

    @Test
    void aConsumerFindsTheMirroredEndAfterUnseenElectionsAndAfterEachRestore() {
        simulate(() -> {
            world.source.holes = 0;
            mirror(2);
            for (int drill = 0; drill < 3; drill++) {
                long end = copy().end();
                world.source.stopAll();
                Stops.raiseEpochs(world, 900);
                ok(world.operator.stop("t0"));
                int stopEpoch = leaderEpoch();
                assertThat(stopEpoch).isGreaterThan(source.epoch);
                world.applications.produce("t0", 0);
                assertThat(endOfEpoch(source.epoch)).isEqualTo(end);

                world.source.startAll();
                poll("the source", () -> health().isConnected());
                ok(world.operator.restore("t0"));
                world.awaitEqual();
                assertThat(leaderEpoch()).isGreaterThan(stopEpoch);
                assertThat(endOfEpoch(stopEpoch)).isEqualTo(copy().end());
                produce(1);
                world.awaitEqual();
            }
        });
    }

    /** From now on, the source's addresses lead to Kagami brokers with this cluster ID. */
    private void respondAs(String clusterId) {
        world.source.mirrors = request ->
                new DescribeClusterMirrorsResponse((short) 0, null, clusterId, List.of(), List.of(), List.of());
        world.source.clusterId = clusterId;
        world.source.disconnectAll();
    }

    private void assertUnreachable() {
        world.run(20_000);
        assertThat(health().source()).matches(Notices.notice(StatusCode.SOURCE_UNREACHABLE, "reaches", "destination"));
        assertThat(world.phase("t0")).isEqualTo(Phase.MIRRORING);
        assertThat(write(0)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
    }

    @Test
    void anAddressThatReachesThisClusterIsAnOutageThatEndsWithoutACommand() {
        simulate(1, 3, () -> {
            mirror(2);
            respondAs(world.auditor.image().clusterId());
            assertUnreachable();
            respondAs(Source.CLUSTER_ID);
            produce(1);
            world.awaitEqual();

            world.source.stopAll();
            ok(world.operator.alter("bootstrap.servers", String.join(",", world.world.bootstrapServers())));
            assertUnreachable();
            ok(world.operator.stop("t0"));
            assertThat(world.operator.receipts().get(0).partitions().get(0).sourceEndOffset())
                    .isEqualTo(source.end);
        });
    }

    @Test
    void aNewMirrorOfThisClusterIsAMistakeAndNoOutage() {
        simulate(() -> {
            respondAs(world.auditor.image().clusterId());
            world.startMirror();
            poll("the error", () -> health().source().is(StatusCode.SOURCE_IS_DESTINATION));
        });
    }
}
