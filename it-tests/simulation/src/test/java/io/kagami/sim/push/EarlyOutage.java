package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.PARTITIONS;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** The target fails after a handover, before Kagami has copied the pushed records back. */
final class EarlyOutage {
    enum Kind {
        TARGET_DOWN,
        UNCLEAN_ELECTION,
        /** Applications then use the lost offsets again. */
        REWRITE,
        /** The same after a crash, which leaves the leader epoch unchanged. */
        REWRITE_IN_EPOCH
    }

    private final PushWorld world;
    private final SplittableRandom random;
    private final List<Long> ends = new ArrayList<>();

    EarlyOutage(PushWorld world) {
        this.world = world;
        this.random = world.simulated.scheduler().newRandom();
    }

    /** Hands the pushed topic over. The target then serves only a random part of the pushed batches, and never the last one. */
    void handOver() {
        Push push = world.mirror.topic(TOPIC).push();
        handOver(log -> {
            long pushedFrom = push.partitions()
                    .get(world.source.logs(TOPIC).indexOf(log))
                    .origin()
                    .startOffset();
            return Mix.pick(
                    random,
                    List.copyOf(
                            log.history.tailMap(Math.max(log.start, pushedFrom)).keySet()));
        });
    }

    void handOver(ToLongFunction<SourceLog> servedEnd) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            world.writer.produce(partition);
        }
        world.awaitPushed();
        world.commitOffsets();
        Push push = world.mirror.topic(TOPIC).push();
        world.simulated.onImage(image -> {
            if (ends.isEmpty()
                    && image.index() > push.index()
                    && image.topics().get(TOPIC).mirrored()) {
                for (SourceLog log : world.source.logs(TOPIC)) {
                    log.hidden = log.end - servedEnd.applyAsLong(log);
                    log.understated.add(log.shown());
                    ends.add(log.end);
                }
            }
        });
        ok(world.operator.handOver(TOPIC, PushWorld.HANDOVER_MS));
        world.countHandover();
    }

    /** A loss must fail the partition, whatever the operator permits. */
    void strike(Kind kind) {
        world.simulated.note("FAULT", kind + " after the handover");
        if (kind == Kind.TARGET_DOWN) {
            world.source.stopAll();
            return;
        }
        SourceLog log = world.log(0);
        log.hidden = 0;
        if (kind == Kind.REWRITE_IN_EPOCH) {
            log.crash(1);
        } else {
            world.target.elect(log, log.history.lastKey());
        }
        long lostFrom = log.end;
        while (kind != Kind.UNCLEAN_ELECTION && log.end <= ends.get(0)) {
            world.source.produce(log);
        }
        requireLost(lostFrom);
        world.operator.recover(TOPIC, Permit.TRUNCATE_LOCAL);
        world.mirror.run(1_000);
        requireLost(lostFrom);
    }

    void requireLost(long firstOffset) {
        require(
                world.poll(() -> {
                    Notice error = world.operator.status(TOPIC, 0).error();
                    return error != null
                            && error.is(StatusCode.HANDOVER_LOST)
                            && error.values().get("firstOffset").equals(Long.toString(firstOffset));
                }),
                () -> "The target has lost the offsets from " + firstOffset + ", and the state is "
                        + world.mirror.state(TOPIC, 0));
    }

    /** Fails over, and checks every replica, the group and the receipt. */
    void failOver() {
        world.insist(() -> world.operator.stop(TOPIC, Permit.FORCE));
        List<Receipt> receipts = world.applications.retry(world.operator::receipts);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            requireRestored(
                    partition, receipts.get(receipts.size() - 1).partitions().get(partition));
        }
        awaitNothingRetained();
    }

    private void requireRestored(int partition, Receipt.PartitionReceipt receipt) {
        long end = ends.get(partition);
        require(
                receipt.offsetGap() == null
                        ? receipt.endOffset() == end + 1
                        : receipt.offsetGap().startOffset() == end,
                () -> "Offset " + end + " was handed over, but the receipt is " + receipt);
        for (Node node : world.simulated.nodes()) {
            Supplier<ReplicaLog> log = () -> world.mirror.auditor.log(node.id(), world.mirror.topic(TOPIC), partition);
            world.mirror.await(
                    "the replica on " + node,
                    () -> log.get() != null && log.get().end() > end);
            Optional<String> difference = world.audit(partition)
                    .difference(
                            log.get().reread().batches().values().stream()
                                    .map(ReplicaLog.Stored::header)
                                    .toList(),
                            log.get().start(),
                            end);
            require(difference.isEmpty(), () -> "On " + node + ", " + difference.orElseThrow());
        }
        long committed = world.mirror.committedBeforeGap(PushWorld.GROUP, TOPIC, partition);
        require(committed == end, () -> "The group has moved from " + end + " to " + committed);
    }

    /** The target returns, and serves all that it has. */
    void end() {
        world.source.logs(TOPIC).forEach(log -> log.hidden = 0);
        world.source.startAll();
    }

    /** The ranges that a handover still needs. */
    List<KeptRange> retained() {
        return world.simulated.kept().ranges().stream()
                .filter(range -> range.purpose().isOwned())
                .toList();
    }

    void awaitNothingRetained() {
        world.mirror.await("the end of the retained ranges", () -> retained().isEmpty());
    }

    private static void require(boolean holds, Supplier<String> otherwise) {
        Violation.require(holds, Invariant.RETAINED_HANDOVER, otherwise);
    }
}
