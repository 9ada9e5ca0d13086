package io.kagami.sim.forward;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.sim.client.Client;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.fault.Health;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.Node;
import java.util.Map;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A producer repeats, on Kagami, the commit of a transaction that ran on the source. */
class RepeatedCommitTest {
    private static final String ID = "sink";
    private static final int EPOCH = 3;
    private static final Errors REFUSED = Errors.INVALID_PRODUCER_ID_MAPPING;

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aMirroredCommitSucceedsAfterADrainAndRestarts(int version) {
        ForwardWorld.simulate(3, world -> {
            for (int partition = 0; partition < 2; partition++) {
                transact(world.log(partition), partition, version, ControlRecordType.COMMIT);
            }
            // Only a log of this size is loaded from its snapshot.
            world.log(0).appendLarge(20_000);
            world.mirror.awaitEqual();
            assertThat(end(world, 0, EPOCH, version, true)).isEqualTo(REFUSED);
            restartCleanly(world);
            ok(world.operator.drain(TOPIC, ForwardWorld.DRAIN_MS));
            assertAfterEach(
                    world,
                    version,
                    Errors.NONE,
                    () -> world.mirror.crash(true),
                    () -> restartCleanly(world),
                    () -> world.applications.initialize(ID));
            // In version 1, only the source can tell a repeat from the producer's next transaction.
            assertAfterEach(
                    world,
                    version,
                    version == 2 ? Errors.NONE : REFUSED,
                    () -> world.source.stopAll(),
                    () -> ok(world.operator.delete()),
                    () -> restartCleanly(world),
                    () -> world.mirror.leader(TOPIC, 0).kill());
        });
    }

    private static void assertAfterEach(ForwardWorld world, int version, Errors expected, Runnable... changes) {
        for (Runnable change : changes) {
            change.run();
            assertThat(end(world, 0, EPOCH, version, true)).isEqualTo(expected);
            assertThat(end(world, 1, EPOCH, version, true)).isEqualTo(expected);
        }
    }

    @Test
    void theNextTransactionOnTheSourceIsNoRepeat() {
        ForwardWorld.simulate(world -> {
            transact(world.log(0), 1, 1, ControlRecordType.COMMIT);
            transact(world.log(0), 2, 1, ControlRecordType.COMMIT);
            world.mirror.awaitEqual();
            ok(world.operator.drain(TOPIC, ForwardWorld.DRAIN_MS));

            // The coordinator also knows of a transaction outside the mirror's topics.
            assertThat(commitIn(world, "CompleteCommit", EPOCH)).isEqualTo(Errors.NONE);
            assertThat(commitIn(world, "Ongoing", EPOCH)).isEqualTo(REFUSED);
            assertThat(commitIn(world, "CompleteAbort", EPOCH + 1)).isEqualTo(Errors.PRODUCER_FENCED);

            world.target.deny(ResourceType.TRANSACTIONAL_ID, AclOperation.DESCRIBE);
            SourceLog log = world.log(1);
            append(log, 1);
            assertThat(end(world, 1, EPOCH, 1, true)).as("open").isEqualTo(REFUSED);
            assertThat(end(world, 2, EPOCH, 1, true)).as("another producer").isEqualTo(Errors.NONE);
            mark(log, 1, EPOCH + 1, ControlRecordType.ABORT);
            assertThat(end(world, 1, EPOCH, 1, true)).as("timed out").isEqualTo(Errors.PRODUCER_FENCED);

            world.target.deny(ResourceType.TOPIC, AclOperation.READ);
            assertThat(end(world, 2, EPOCH, 1, true)).as("without any right").isEqualTo(REFUSED);
        });
    }

    @Test
    void anOldSourceConfirmsACommitByItsEndOffsets() {
        ForwardWorld.simulate(world -> {
            transact(world.log(0), 1, 1, ControlRecordType.COMMIT);
            world.mirror.awaitEqual();
            ok(world.operator.drain(TOPIC, ForwardWorld.DRAIN_MS));
            world.source.versionsMax.remove(ApiKeys.DESCRIBE_TRANSACTIONS);
            world.source.versionsMax.remove(ApiKeys.DESCRIBE_PRODUCERS);
            restartCleanly(world);

            assertThat(end(world, 1, EPOCH, 1, true)).isEqualTo(Errors.NONE);
            append(world.log(1), 1);
            assertThat(end(world, 1, EPOCH, 1, true)).isEqualTo(REFUSED);
        });
    }

    /** Commits for producer 1, while the source's coordinator has this state. */
    private static Errors commitIn(ForwardWorld world, String state, int epoch) {
        world.target.transactions.put(
                ID,
                new TransactionState()
                        .setTransactionalId(ID)
                        .setProducerId(1)
                        .setProducerEpoch((short) epoch)
                        .setTransactionState(state));
        return end(world, 1, EPOCH, 1, true);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    @Tag("full")
    void noOtherCommitSucceedsAfterAFailover(int version) {
        ForwardWorld.simulate(3, world -> {
            transact(world.log(0), 1, version, ControlRecordType.COMMIT);
            transact(world.log(0), 2, version, ControlRecordType.ABORT);
            append(world.log(0), 3);
            transact(world.log(0), 4, version, ControlRecordType.COMMIT);
            append(world.log(1), 4);
            transact(world.log(0), 5, 1, ControlRecordType.COMMIT);
            transact(world.log(0), 5, 1, ControlRecordType.COMMIT);
            world.mirror.awaitEqual();
            world.source.stopAll();
            if (version == 1) {
                append(world.log(0), 1);
            }
            ok(world.operator.stop(TOPIC));
            restartCleanly(world);

            assertThat(end(world, 1, EPOCH, version, true))
                    .as("in version 1, the next transaction has the same epoch")
                    .isEqualTo(version == 2 ? Errors.NONE : REFUSED);
            assertThat(end(world, 1, EPOCH, version, false)).as("an abort").isEqualTo(REFUSED);
            assertThat(end(world, 1, EPOCH + 1, version, true))
                    .as("the next transaction")
                    .isEqualTo(REFUSED);
            assertThat(end(world, 1, EPOCH - 1, version, true)).isEqualTo(Errors.PRODUCER_FENCED);
            assertThat(end(world, 2, EPOCH, version, true))
                    .as("aborted on the source")
                    .isEqualTo(REFUSED);
            assertThat(end(world, 3, EPOCH, version, true))
                    .as("aborted by the stop")
                    .isEqualTo(REFUSED);
            assertThat(end(world, 4, EPOCH, version, true))
                    .as("aborted in one partition")
                    .isEqualTo(REFUSED);
            assertThat(end(world, 5, EPOCH, version, true)).as("a reused epoch").isEqualTo(REFUSED);
            assertThat(end(world, 6, EPOCH, version, true)).as("never mirrored").isEqualTo(REFUSED);

            world.mirror.leader(TOPIC, 1).kill();
            assertThat(end(world, 4, EPOCH, version, true))
                    .as("without the leader of the abort")
                    .isEqualTo(REFUSED);
        });
    }

    @Test
    void aCommitIsUnprovenIfAnotherSourceMayHaveLostTheTransaction() {
        ForwardWorld.simulate(world -> {
            transact(world.log(0), 1, 2, ControlRecordType.COMMIT);
            world.mirror.awaitEqual();
            ok(world.operator.drain(TOPIC, ForwardWorld.DRAIN_MS));
            world.source.produce(world.source.create("other", 1).partitions.get(0));
            Operator other = new Operator(world.simulated, "other", world.mirror.auditor);
            ok(other.create(Map.of("bootstrap.servers", world.source.bootstrapServers())));
            ok(other.start("other"));
            world.mirror.awaitEqual(TOPIC);
            ok(other.stop("other"));
            assertThat(end(world, 1, EPOCH, 2, true))
                    .as("after a failover from the same source")
                    .isEqualTo(Errors.NONE);

            ok(other.delete());
            assertThat(end(world, 1, EPOCH, 2, true))
                    .as("after a failover from an unknown source")
                    .isEqualTo(REFUSED);
        });
    }

    private static void restartCleanly(ForwardWorld world) {
        for (Node node : world.simulated.nodes()) {
            Health.awaitRecovery(world.simulated);
            node.stop().join();
            node.start();
        }
        Health.awaitRecovery(world.simulated);
    }

    private static void append(SourceLog log, long producerId) {
        log.put(MemoryRecords.withTransactionalRecords(
                log.end,
                Compression.NONE,
                producerId,
                (short) EPOCH,
                0,
                log.epoch,
                new SimpleRecord(Machine.EPOCH_MS, new byte[1])));
    }

    private static void transact(SourceLog log, long producerId, int version, ControlRecordType result) {
        append(log, producerId);
        mark(log, producerId, version == 2 ? EPOCH + 1 : EPOCH, result);
    }

    private static void mark(SourceLog log, long producerId, int epoch, ControlRecordType result) {
        log.put(MemoryRecords.withEndTransactionMarker(
                log.end, Machine.EPOCH_MS, log.epoch, producerId, (short) epoch, new EndTransactionMarker(result, 0)));
    }

    /** Returns the first result that is not retriable. */
    private static Errors end(ForwardWorld world, long producerId, int epoch, int version, boolean commit) {
        Client client = world.applications.client;
        var request = new EndTxnRequestData()
                .setTransactionalId(ID)
                .setProducerId(producerId)
                .setProducerEpoch((short) epoch)
                .setCommitted(commit);
        return world.applications.retry(() -> {
            var response = client.send(
                    client.coordinator((byte) 1, ID), request, version == 2 ? 5 : 4, EndTxnResponseData.class);
            Errors error = Errors.forCode(response.errorCode());
            if (error.exception() instanceof RetriableException) {
                RequestFailed.check(error.code(), request);
            }
            return error;
        });
    }
}
