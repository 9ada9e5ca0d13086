package io.kagami.sim.push;

import io.kagami.mirror.core.push.Push;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Finds the fillers on a target with Kafka's decoder. */
final class TargetFillers {
    /** Enough for a push to choose fillers. */
    static final int GAP = 45_000;

    private TargetFillers() {}

    /** Starts the target's cleaners, and requires that no replica has a filler once a handover has closed the topic. */
    static void watch(PushWorld world, Consumer<FillerOutcome> outcomes) {
        world.target.cleaners.enable(true);
        AtomicReference<Push> last = new AtomicReference<>();
        Map<Long, Integer> firstGenerations = new HashMap<>();
        world.mirror.auditor.always(() -> {
            Push push = world.mirror.topic(PushWorld.TOPIC) == null
                    ? null
                    : world.mirror.topic(PushWorld.TOPIC).push();
            Push before = last.getAndSet(push);
            if (push == null || before == null || push.equals(before)) {
                return;
            }
            if (push.stage().isReadOnly() && !before.stage().isReadOnly()) {
                Violation.require(
                        !areOnAnyReplica(world),
                        Invariant.IDENTICAL_PUSH,
                        () -> "A handover has closed a topic with fillers on the target");
            } else if (push.stage() == Push.Stage.PUSHING
                    && push.partitions().get(0).fillers().proof() != null) {
                outcomes.accept(FillerOutcome.INTERRUPTED_SWEEP);
            } else if (push.stage().isSweep()) {
                int generation = push.partitions().get(0).generation();
                if (generation > firstGenerations.computeIfAbsent(push.index(), index -> generation) + 1) {
                    outcomes.accept(FillerOutcome.DISTURBED_SWEEP);
                }
                if (!push.hasFillers()) {
                    outcomes.accept(FillerOutcome.SWEEP);
                }
            }
        });
        // Another replica may lack the gap that was to get the last filler.
        if (world.simulated.nodes().size() == 1) {
            world.target.cleaners.beforePass = (log, activeOffset) -> {
                long filler = lastIn(log);
                world.mirror.auditor.require(
                        filler < 0 || activeOffset <= filler + 2,
                        Invariant.SAME_TREATMENT,
                        () -> "A sweep compacts up to offset " + activeOffset + ", but the last filler is at "
                                + filler);
            };
        }
        world.target.cleaners.afterPass = log -> {
            if (world.target.cleaners.uncleanedReplicas(log).stream().anyMatch(TargetFillers::areIn)) {
                outcomes.accept(FillerOutcome.LATE_FOLLOWER);
            }
        };
    }

    /** As {@link PushWorld#awaitPushed}, but a failed partition keeps the others from their sweep. */
    static List<Notice> awaitSwept(PushWorld world) {
        List<MirrorPartitionDescription> rows = new ArrayList<>();
        Supplier<List<Notice>> failures = () -> rows.stream()
                .map(MirrorPartitionDescription::error)
                .filter(Objects::nonNull)
                .toList();
        boolean ended = world.poll(() -> {
            rows.clear();
            world.describe().ifPresent(topic -> rows.addAll(topic.partitions()));
            return !failures.get().isEmpty()
                    || (!rows.isEmpty() && rows.stream().allMatch(row -> row.lag() == 0 && !areAwaited(row)));
        });
        Violation.require(ended, Invariant.PROGRESS, () -> "The fillers are not swept: " + rows);
        return failures.get().isEmpty() ? world.awaitPushed() : failures.get();
    }

    /** Of the leader and of the followers that its cleaner has not reached. */
    static boolean areOnAnyReplica(PushWorld world) {
        return IntStream.range(0, PushWorld.PARTITIONS)
                .mapToObj(world::log)
                .flatMap(log -> Stream.concat(Stream.of(log), world.target.cleaners.uncleanedReplicas(log).stream()))
                .anyMatch(TargetFillers::areIn);
    }

    static boolean areIn(SourceLog log) {
        return lastIn(log) >= 0;
    }

    /** The offset of the last filler, or -1. */
    private static long lastIn(SourceLog log) {
        long last = -1;
        for (SourceLog.Batch batch : log.history.values()) {
            for (org.apache.kafka.common.record.internal.Record record : batch.decode()) {
                if (record.offset() >= log.start
                        && Stream.of(record.headers())
                                .anyMatch(header -> header.key().equals("kagami.filler"))) {
                    last = record.offset();
                }
            }
        }
        return last;
    }

    static boolean areAwaited(MirrorPartitionDescription row) {
        return row.notes().stream()
                .anyMatch(note -> note.is(StatusCode.PUSH_AWAITS_SWEEP) || note.is(StatusCode.PUSH_SWEEPING));
    }
}
