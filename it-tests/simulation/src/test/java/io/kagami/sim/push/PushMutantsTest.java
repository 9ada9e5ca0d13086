package io.kagami.sim.push;

import io.kagami.mirror.core.push.Push;
import io.kagami.sim.mutant.Mutant;
import io.kagami.sim.mutant.MutantSuite;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.Invariant;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** Each mutant drops one rule of the push. Without it, the same scenario or seed passes in another test. */
class PushMutantsTest extends MutantSuite {
    private static final List<Mutant> ALL = List.of(
            mutant(
                    "a push does not wait after an unanswered write",
                    Invariant.NO_NEEDLESS_FAILURE,
                    world -> PushTest.failWrites(world, WriteFault.LATE),
                    Mutant.edit("mirror/push/leader/PushWriter", "owner.onUnanswered();", "")),
            mutant(
                    "a push pipelines old records",
                    Invariant.NO_NEEDLESS_FAILURE,
                    PushTest::rejectOldRecords,
                    Mutant.edit("mirror/push/leader/PushWriter", "nowMs < forgottenAtMs", "true")),
            mutant(
                    "a push ignores the base offset",
                    Invariant.IDENTICAL_PUSH,
                    PushTest::writeBetweenBatches,
                    Mutant.edit("mirror/push/leader/PushWriter", "offset != write.offset()", "false")),
            mutant(
                    "a handover does not compare",
                    Invariant.IDENTICAL_PUSH,
                    PushTest::handOverChangedRecord,
                    Mutant.edit(
                            "mirror/push/leader/PartitionPush",
                            "comparedTo(firstOffset())",
                            "comparedTo(Long.MAX_VALUE)"),
                    Mutant.edit("mirror/push/leader/TargetCheck", "before.difference() != null", "false")),
            mutant(
                    "a handover accepts a target that has become shorter",
                    Invariant.COMPLETE_HANDOVER,
                    world -> HandoverTest.shortenTargetAt(world, Push.Stage.RESTORING),
                    Mutant.edit(
                            "mirror/push/coordinator/core/HandoverState",
                            "decided ? targetEnd >= comparedEnd : targetEnd == comparedEnd",
                            "decided || targetEnd <= comparedEnd")),
            mutant(
                    "a handover leaves the topic writable",
                    Invariant.COMPLETE_HANDOVER,
                    HandoverTest::writeDuringHandover,
                    Mutant.edit(
                            "mirror/core/push/Push",
                            "return this == CLOSED || this == RESTORING || this == HANDED_OVER;",
                            "return this == HANDED_OVER;")),
            ofBuffer(
                    "a buffer's drops reach the target as deletions",
                    Invariant.IDENTICAL_PUSH,
                    Mutant.edit(
                            "mirror/ports/LocalPushes",
                            "Math.min(source.startOffset(), view.startOffset())",
                            "view.startOffset()")),
            ofBuffer(
                    "a buffer raises the offsets of lagging groups",
                    Invariant.COMPLETE_HANDOVER,
                    Mutant.edit(
                            "mirror/core/offsets/GroupRules",
                            "Math.min(startOffset, offset), highWatermark",
                            "startOffset, highWatermark")),
            ofBuffer(
                    "a full buffer goes on fetching",
                    Invariant.BOUNDED_BUFFER,
                    Mutant.edit("mirror/copy/fetch/BufferGate", "waits && part.isWanted()", "waits && false")));

    PushMutantsTest() {
        super(ALL);
    }

    private static Mutant mutant(String name, Invariant expected, Consumer<PushWorld> scenario, Mutant.Edit... edits) {
        return new Mutant(name, Set.of(expected), seed -> PushWorld.run(seed, 1, scenario), List.of(edits));
    }

    /** Runs the seeds of the {@link RelaySwarm} that have a buffer. */
    private static Mutant ofBuffer(String name, Invariant expected, Mutant.Edit edit) {
        return new Mutant(name, Set.of(expected), seed -> RelaySwarm.run(3 * seed, outcome -> {}), List.of(edit));
    }
}
