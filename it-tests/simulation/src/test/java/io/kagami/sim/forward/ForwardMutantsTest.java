package io.kagami.sim.forward;

import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.sim.mutant.Mutant;
import io.kagami.sim.mutant.MutantSuite;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.Invariant;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** Each mutant drops one rule of forwarding. Without it, the same scenario passes in {@link ForwardTest}, {@link SwitchTest} or the swarm. */
class ForwardMutantsTest extends MutantSuite {
    private static final String PARTITION = "mirror/forward/leader/PartitionForward";
    private static final String QUEUE = "mirror/forward/leader/ProducerQueue";
    private static final List<Mutant> ALL = List.of(
            mutant(
                    "a leader forwards after the close",
                    Set.of(Invariant.CLEAN_SWITCH),
                    1,
                    SwitchTest::writeDuringSwitch,
                    Mutant.edit(
                            PARTITION,
                            "topic.role().holdsWrites()) { return Route.WAIT;",
                            "topic.role().holdsWrites()) { return Route.SOURCE;")),
            mutant(
                    "a deposed leader forwards without a lease",
                    Set.of(Invariant.CLEAN_SWITCH),
                    3,
                    SwitchTest::drainWithoutTheLeader,
                    Mutant.edit(QUEUE, "!context.lease().isHeldFor(this)", "false")),
            mutant(
                    "the switch ignores an unanswered write",
                    Set.of(Invariant.CLEAN_SWITCH),
                    1,
                    world -> SwitchTest.drainBeforeWrite(world, WriteFault.LATE),
                    Mutant.edit(PARTITION, "context.nowMs() < fenceMs", "false")),
            mutant(
                    "the stop expires forwarded producers",
                    Set.of(Invariant.EXACTLY_ONCE),
                    1,
                    SwitchTest::retryAcrossSwitch,
                    Mutant.edit("log/core/ProducerTable", "resetExcept(control.aliasNamespace());", "reset();")),
            mutant(
                    "a producer has no alias",
                    Set.of(Invariant.DURABILITY, Invariant.RETRIABLE_ERRORS),
                    1,
                    ForwardTest::collide,
                    Mutant.edit("log/core/ProducerAlias", "producerId ^ mask(namespace)", "producerId")),
            mutant(
                    "a write is acknowledged before it is mirrored",
                    Set.of(Invariant.DURABILITY),
                    1,
                    ForwardTest::failOverBeforeTheCopy,
                    Mutant.edit(PARTITION, "returning.peek().lastOffset() < log.get().highWatermark()", "true")),
            mutant(
                    "a skipped write is acknowledged",
                    Set.of(Invariant.DURABILITY),
                    1,
                    world -> SkippedWriteTest.skipWrite(
                            world, LedgerEntry.Kind.QUARANTINED, Producer.Kind.JAVA, WriteFault.NONE),
                    Mutant.edit(PARTITION, "isSkipped(done.write(), done.response())", "false")),
            mutant(
                    "sequences have no gate",
                    Set.of(Invariant.RETRIABLE_ERRORS, Invariant.EXACTLY_ONCE),
                    1,
                    world -> ForwardTest.failFirstBatch(world, WriteFault.REJECTED),
                    Mutant.edit("log/core/SequenceGate", "!follows && !realGap", "false")),
            inSwarm(
                    "equal sequences make a duplicate",
                    Set.of(Invariant.DURABILITY),
                    Mutant.edit(
                            QUEUE,
                            "Verdict.OTHER : retries.judge(waiting.peek(), copy)",
                            "Verdict.OTHER : Verdict.SAME")),
            inSwarm(
                    "producer IDs count from 0",
                    Set.of(Invariant.DURABILITY, Invariant.RETRIABLE_ERRORS),
                    Mutant.edit(
                            "broker/transaction/api/ProducerIds",
                            "ProducerIdRange.of(cluster.image().clusterId()).first()",
                            "0")),
            inSwarm(
                    "a redirected producer does not wait for the mirror",
                    Set.of(Invariant.EXACTLY_ONCE),
                    Mutant.edit(PARTITION, "waitedMs < ForwardStatus.LAG_MS_MAX", "waitedMs == Long.MAX_VALUE")));

    private static Mutant inSwarm(String name, Set<Invariant> expected, Mutant.Edit edit) {
        return new Mutant(name, expected, seed -> ForwardSwarm.run(seed, outcome -> {}), List.of(edit));
    }

    ForwardMutantsTest() {
        super(ALL);
    }

    private static Mutant mutant(
            String name, Set<Invariant> expected, int nodes, Consumer<ForwardWorld> scenario, Mutant.Edit edit) {
        return new Mutant(
                name,
                expected,
                Boolean.getBoolean("unaimed")
                        ? seed -> ForwardSwarm.run(seed, outcome -> {})
                        : seed -> ForwardWorld.run(seed, nodes, scenario),
                List.of(edit));
    }
}
