package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.push.RelayWorld.COMMAND_MS;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * The push swarm for a topic that is still mirrored. Applications write to the old cluster while faults hit all three. Then the topic is drained
 * or failed over, and handed over, first under faults. Some seeds run a buffer, which cannot repair a failed partition.
 *
 * <p>Every seed without a buffer allows PUSH_UNVERIFIABLE. Kagami's disks do not fail.
 */
final class RelaySwarm {
    /** A buffer may exceed its size by the responses in flight, and by its open transactions. */
    private static final long BUFFERED_BYTES_MAX = RelayMix.BUFFER_BYTES * 3 / 2;

    private static final String STUCK = "t-stuck";
    private static final List<String> GROUPS = List.of("current", "lagging", "oldest");

    /** What the swarm must reach, so that its invariants are not checked in vain. */
    enum Outcome {
        ADDED_PARTITION,
        RETENTION_GAP,
        FOLLOWED_DELETION,
        POWER_FAILURE,
        FAILED_PARTITION,
        FAILED_HANDOVER,
        HANDOVER_AFTER_DRAIN,
        HANDOVER_AFTER_FAILOVER,
        BUFFER_POWER_FAILURE,
        BUFFER_HANDOVER,
        HANDOVER_BESIDE_STUCK_TOPIC,
        /** A group's offset was below the buffer's log start. */
        GROUP_BEHIND_BUFFER
    }

    private final RelayWorld world;
    private final RelayMix mix;
    private final Consumer<Outcome> outcomes;
    private final SplittableRandom random;
    private final RelayAudit audit;
    private final RelayTraffic traffic;
    private final RelayFaults faults;

    private RelaySwarm(World simulated, RelayMix mix, Consumer<Outcome> outcomes) {
        this.world = new RelayWorld(simulated, mix.nodes(), mix.serverSettings());
        this.mix = mix;
        this.outcomes = outcomes;
        this.random = simulated.scheduler().newRandom();
        this.audit = new RelayAudit(world, mix.compacted());
        this.traffic = new RelayTraffic(world, mix, audit);
        this.faults = new RelayFaults(world, mix, audit, traffic, outcomes);
        world.source.holes = mix.holes();
        world.source.configs.put(TOPIC, new TreeMap<>(mix.topicConfigs()));
        world.nextTarget.expiryChecks = mix.expiryChecks();
        world.nextTarget.replicationMsMax = mix.replicationMsMax();
        world.mirror.auditor.allowInFlight(RelayWorld.PATIENCE_MS);
        world.target.faults = this::onSourceRequest;
        if (mix.buffer()) {
            world.mirror.configs.put("fetch.response.max.bytes", "20000");
            world.mirror.auditor.always(this::checkBuffer);
            world.nextTarget.cleaners.enable(true);
        }
    }

    /** Returns the hash of the run. */
    static long run(long seed, Consumer<Outcome> outcomes) {
        return World.run(seed, simulated -> {
            RelayMix mix = RelayMix.draw(seed, simulated.scheduler().newRandom());
            simulated.describe(mix.toString());
            new RelaySwarm(simulated, mix, outcomes).run();
        });
    }

    private WriteFault onSourceRequest(ApiMessage request) {
        boolean changes = Target.appends(request)
                || request instanceof OffsetCommitRequestData
                || request instanceof DeleteRecordsRequestData
                || request instanceof IncrementalAlterConfigsRequestData;
        require(!changes, Invariant.UNHARMED_TARGET, () -> "The old cluster gets " + request);
        return WriteFault.NONE;
    }

    private void checkBuffer() {
        long bytes = world.bufferedBytes();
        require(bytes <= BUFFERED_BYTES_MAX, Invariant.BOUNDED_BUFFER, () -> "The logs have " + bytes + " bytes");
    }

    private void run() {
        startRelay();
        int rounds = random.nextInt(1, 3);
        for (int round = 1; round <= rounds; round++) {
            if (round == rounds && mix.hazard() != RelayMix.Hazard.NONE) {
                faults.armHazard();
            }
            IntStream.range(0, random.nextInt(2, 5)).forEach(each -> faults.arm());
            traffic.write(24);
            commitOffsets();
            faults.end();
            traffic.endTransactions();
            if (!awaitPushedOrRepair()) {
                return;
            }
        }
        audit.mayFail.clear();
        if (random.nextInt(4) == 0) {
            awaitDeletions();
        }
        faults.aimAtHandover();
        faults.arm();
        traffic.write(6);
        commitOffsets();
        stop();
        handOver();
    }

    private void startRelay() {
        if (mix.startOffset() > 0) {
            world.log(0).appendCompacted(mix.startOffset(), 1, 10);
            world.log(0).trim(mix.startOffset());
        }
        if (mix.stuckTopic()) {
            world.source
                    .create(STUCK, random.nextInt(1, 4))
                    .partitions
                    .forEach(log -> traffic.fill(log, RelayMix.BUFFER_BYTES));
        }
        world.write();
        traffic.write(8);
        commitOffsets();
        world.startMirrors();
        world.mirror.run(Mix.pick(random, List.of(0, 300, 5_000)));
        world.insist(() -> world.to.push(TOPIC, Permit.ACCEPT_MARKERS));
    }

    /** One group is at the stable end, one anywhere, and one stays where it began. */
    private void commitOffsets() {
        for (int partition = 0; partition < world.source.logs(TOPIC).size(); partition++) {
            SourceLog log = world.log(partition);
            long stable = Math.max(log.start, Math.min(log.end, log.firstUnstable));
            for (String group : GROUPS) {
                long from = Math.min(stable, Math.max(log.start, RelayWorld.offset(world.source, group, partition)));
                long offset = group.equals("current")
                        ? stable
                        : group.equals("lagging") ? random.nextLong(from, stable + 1) : from;
                world.source.groups.commit(group, TOPIC, partition, offset, -1);
            }
        }
    }

    private void awaitDeletions() {
        world.source.logs(TOPIC).forEach(traffic::delete);
        commitOffsets();
        Supplier<List<Long>> behind =
                () -> IntStream.range(0, world.source.logs(TOPIC).size())
                        .mapToObj(partition -> Math.min(
                                        world.log(partition).start,
                                        world.mirror.log(TOPIC, partition).start())
                                - world.next.log(TOPIC, partition).start)
                        .toList();
        world.mirror.run(20_000);
        require(
                world.poll(() -> behind.get().stream().allMatch(offsets -> offsets == 0)),
                Invariant.PROGRESS,
                () -> "The target's log start offsets stay behind by " + behind.get());
        reached(Outcome.FOLLOWED_DELETION, world.next.log(TOPIC, 1).start > 0);
    }

    /** Returns false if a buffer has failed, and has refused the handover. */
    private boolean awaitPushedOrRepair() {
        if (awaitPushed()) {
            return true;
        }
        outcomes.accept(Outcome.FAILED_PARTITION);
        require(
                !attempt(() -> world.to.handOver(TOPIC, 3_000, Permit.FORCE)),
                Invariant.IDENTICAL_PUSH,
                () -> "A failed partition is handed over");
        if (mix.buffer()) {
            return false;
        }
        world.to.recover(TOPIC);
        if (!awaitPushed()) {
            world.insist(() -> world.to.push(TOPIC, Permit.RECREATE, Permit.ACCEPT_MARKERS));
        }
        require(awaitPushed(), Invariant.NO_NEEDLESS_FAILURE, () -> "The repair leaves " + world.pushed());
        return true;
    }

    /** Waits until a partition has failed, or all are identical on the target and described so. Returns whether they are. */
    private boolean awaitPushed() {
        List<MirrorPartitionDescription> rows = new ArrayList<>();
        boolean settled = world.poll(() -> {
            followSource();
            rows.clear();
            rows.addAll(world.pushed());
            return !world.nextTarget.hasDelayedWrites()
                    && (rows.stream().anyMatch(this::hasFailed)
                            || (rows.size() == partitions() && rows.stream().allMatch(this::isPushed)));
        });
        rows.stream()
                .filter(row -> !audit.mayFail.contains(row.partition())
                        && !hasFailed(row)
                        && world.nextTarget.find(TOPIC, row.partition()) != null)
                .forEach(row -> audit.requireIdentical(row.partition(), mirroredEnd(row.partition())));
        require(
                settled,
                Invariant.PROGRESS,
                () -> "The push does not catch up: " + rows + "; "
                        + world.from.describe().topics());
        return rows.stream().noneMatch(this::hasFailed);
    }

    /** The operator accepts that the source has lost records. */
    private void followSource() {
        if (mix.hazard() == RelayMix.Hazard.SOURCE_DATA_LOSS
                && isMirrored()
                && world.mirror.states(TOPIC).stream()
                        .anyMatch(state -> state != null && state.phase() == Phase.FAILED)) {
            attempt(() -> world.from.recover(TOPIC, Permit.TRUNCATE_LOCAL));
        }
    }

    private boolean hasFailed(MirrorPartitionDescription row) {
        boolean failed = PushWorld.is(row, PushState.FAILED);
        require(
                !failed
                        || audit.mayFail.contains(row.partition())
                        || (!mix.buffer() && row.error().is(StatusCode.PUSH_UNVERIFIABLE)),
                Invariant.NO_NEEDLESS_FAILURE,
                row::toString);
        return failed;
    }

    private boolean isPushed(MirrorPartitionDescription row) {
        int partition = row.partition();
        long end = isMirrored()
                ? world.log(partition).end
                : world.mirror.log(TOPIC, partition).end();
        return PushWorld.is(row, PushState.PUSHING)
                && row.lag() == 0
                && row.sourceOffset() == end
                && world.next.log(TOPIC, partition).end == end
                && audit.difference(partition, mirroredEnd(partition)).isEmpty();
    }

    private boolean isMirrored() {
        return world.mirror.topic(TOPIC).role().isMirroredBy(MirrorWorld.MIRROR);
    }

    private int partitions() {
        return world.source.logs(TOPIC).size();
    }

    /** Only a failover may leave records behind, and its receipt says which. */
    private long mirroredEnd(int partition) {
        return !mix.failsOver() || isMirrored()
                ? Long.MAX_VALUE
                : receipts(world.from).get(0).partitions().get(partition).lastMirroredOffset();
    }

    private List<Receipt> receipts(Operator operator) {
        return world.applications.client.retry(RelayWorld.PATIENCE_MS, operator::receipts);
    }

    private void stop() {
        if (mix.failsOver()) {
            world.source.stopAll();
            world.insist(() -> world.from.stop(TOPIC, Permit.FORCE));
        } else {
            traffic.endTransactions();
            world.insist(() -> world.from.drain(TOPIC, COMMAND_MS));
        }
    }

    private void handOver() {
        faults.arm();
        boolean succeeded =
                attempt(() -> world.to.handOver(TOPIC, random.nextInt(3) == 0 ? random.nextInt(2_000) : COMMAND_MS));
        faults.end();
        // The auditor may not have seen an operation that a new coordinator has resumed.
        world.mirror.auditor.audit();
        require(
                world.poll(() -> world.mirror
                                .auditor
                                .operations()
                                .running(RelayWorld.NEXT)
                                .isEmpty()
                        && (mix.buffer()
                                ? world.mirror.topic(TOPIC).role().isHandingOver()
                                        == !receipts(world.to).isEmpty()
                                : !world.mirror.topic(TOPIC).role().isHandingOver())),
                Invariant.PROGRESS,
                () -> "The handover does not end");
        if (receipts(world.to).isEmpty()) {
            require(!succeeded, Invariant.COMPLETE_HANDOVER, () -> "A successful handover has no receipt");
            outcomes.accept(Outcome.FAILED_HANDOVER);
            require(awaitPushedOrRepair(), Invariant.NO_NEEDLESS_FAILURE, () -> "The buffer has failed");
            ok(world.to.handOver(TOPIC, COMMAND_MS));
        }
        checkHandover();
        outcomes.accept(
                mix.buffer()
                        ? Outcome.BUFFER_HANDOVER
                        : mix.failsOver() ? Outcome.HANDOVER_AFTER_FAILOVER : Outcome.HANDOVER_AFTER_DRAIN);
        reached(Outcome.HANDOVER_BESIDE_STUCK_TOPIC, mix.stuckTopic());
    }

    private void checkHandover() {
        require(
                world.next.logs(TOPIC).size() == partitions()
                        && receipts(world.to).size() == 1,
                Invariant.COMPLETE_HANDOVER,
                () -> "The target ends at " + RelayWorld.ends(world.next) + " with " + receipts(world.to));
        for (int partition = 0; partition < partitions(); partition++) {
            long sourceEnd = Math.min(world.log(partition).end, mirroredEnd(partition));
            long end = world.next.log(TOPIC, partition).end;
            require(
                    mix.buffer() ? end == sourceEnd : end >= sourceEnd,
                    Invariant.COMPLETE_HANDOVER,
                    () -> "The target ends at " + end + ", and the source at " + sourceEnd);
            audit.requireIdentical(partition, mirroredEnd(partition));
            for (String group : GROUPS) {
                checkGroup(group, partition);
            }
        }
        Map<String, String> expected = new TreeMap<>(world.next.defaults);
        expected.putAll(mix.topicConfigs());
        require(
                world.nextTarget.configs(TOPIC).equals(expected),
                Invariant.COMPLETE_HANDOVER,
                () -> "The target has " + world.next.configs.get(TOPIC));
    }

    /** After a drain, a group resumes with the same record as on the source. After a failover, it may repeat some. */
    private void checkGroup(String group, int partition) {
        long start = world.log(partition).start;
        long before = RelayWorld.offset(world.source, group, partition);
        long after = RelayWorld.offset(world.next, group, partition);
        Map<Long, ?> skipped = RelayWorld.visible(world.next.log(TOPIC, partition))
                .tailMap(Math.max(start, before))
                .headMap(Math.max(after, Math.max(start, before)));
        require(
                mix.failsOver() ? skipped.isEmpty() : after >= 0 && Math.max(start, after) == Math.max(start, before),
                Invariant.COMPLETE_HANDOVER,
                () -> group + " had the offset " + before + " in partition " + partition + ", and has " + after
                        + " on the target");
        reached(
                Outcome.GROUP_BEHIND_BUFFER,
                mix.buffer() && before < world.mirror.log(TOPIC, partition).start());
    }

    private boolean attempt(Supplier<MirrorResponse> command) {
        try {
            MirrorResponse response = command.get();
            world.simulated.note("operator", response.toString());
            return Operator.errorOf(response) == 0;
        } catch (RequestFailed e) {
            world.simulated.note("operator", e.getMessage());
            return false;
        }
    }

    private void require(boolean holds, Invariant invariant, Supplier<String> otherwise) {
        world.mirror.auditor.require(holds, invariant, otherwise);
    }

    private void reached(Outcome outcome, boolean condition) {
        if (condition) {
            outcomes.accept(outcome);
        }
    }
}
