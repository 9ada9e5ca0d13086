package io.kagami.mirror.move;

import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Fix;
import io.kagami.protocol.move.MoveStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The rest of a round of {@code --follow}: runs the copy back to the source, and reports each problem of either direction when it begins. */
final class Watch {
    private static final long READ_EVERY_MS = 2_000;
    private static final long EXPIRE_EVERY_MS = 60_000;

    private final MoveContext move;
    private final SourceReader source;
    private final Copy copy;
    private final Status reader;
    private final MoveContext reversed;
    private final Copy back;
    private final Pace readings = new Pace();
    private final Pace expiries = new Pace();
    private List<Finding> ofExpiry = List.of();

    /** The problems of the last reading, without their texts, whose figures change. */
    private Set<Finding> known = Set.of();

    Watch(MoveContext move, SourceReader source, Copy copy) {
        this.move = move;
        this.source = source;
        this.copy = copy;
        this.reader = new Status(move, source);
        this.reversed = move.reversed();
        SourceReader onTarget = new SourceReader(reversed.source(), reversed.stored()::movesByItself);
        this.back = new Copy(reversed, onTarget, new LateRecords(reversed, onTarget));
    }

    void run() {
        boolean copiesBack = reversed.stored().hasOpenTopics();
        if (copiesBack) {
            back.read(false, topics -> Set.of(), topics -> false);
        }
        expiries.run(
                EXPIRE_EVERY_MS,
                () -> ofExpiry = Stream.of(move, reversed)
                        .filter(direction -> direction.stored().hasOpenTopics())
                        .flatMap(direction -> direction.worded(new Continuation(direction).expire()).stream())
                        .toList());
        readings.run(
                READ_EVERY_MS,
                () -> read(
                        Stream.of(copy.failures(), reversed.worded(copiesBack ? back.failures() : List.of()), ofExpiry)
                                .flatMap(List::stream)
                                .toList()));
    }

    private void read(List<Finding> ofCopy) {
        source.readAll();
        move.adoptReceipts(source.watch()::dependentGroups);
        List<Finding> problems = new ArrayList<>(ofCopy);
        MoveStatus status = reader.read(
                Applications.NONE,
                Map.of(),
                name -> (move.stored().isCopiedBack(name) ? back : copy).lagMs(name),
                problems);
        List<String> behind = Stream.concat(
                        copy.behind().stream(), back.behind().stream().filter(move.stored()::isCopiedBack))
                .toList();
        move.process().onReading(new MoveProcess.Reading(status, problems, ofCopy, behind, Pauses.nowMs()));
        move.view()
                .warn(problems.stream()
                        .filter(problem -> !known.contains(kind(problem)))
                        .toList());
        known = problems.stream().map(Watch::kind).collect(Collectors.toSet());
        if (copy.hasCaughtUp()) {
            move.view().following(status);
        }
    }

    private static Finding kind(Finding problem) {
        return new Finding(problem.code(), problem.topic(), problem.group(), "", Fix.NONE);
    }
}
