package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.protocol.Printable;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.MoveRequest.Option;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which groups a command moves by themselves, and why one cannot. It takes those that it names. It also answers for the earlier ones that use its topics,
 * because their command may have died, or their application may have returned to the source.
 */
final class GroupChoice {
    private final MoveContext move;
    private final StoredMove stored;
    private final SourceReader source;
    private final boolean twoWay;

    /** The optional groups that nothing refuses. */
    private final Set<String> movable = new HashSet<>();

    /** By group, the topics that its application writes. */
    private final Map<String, List<String>> writes = new HashMap<>();

    GroupChoice(MoveContext move, SourceReader source) {
        this.move = move;
        this.stored = move.stored();
        this.source = source;
        this.twoWay = move.request().has(Option.TWO_WAY);
    }

    /** Whether a finish of these topics has any group that moves, or stays, by itself. */
    boolean isNeeded(List<String> finishing) {
        return !required(finishing).isEmpty() || (twoWay && !finishing.isEmpty());
    }

    /** Those that must be on the target when these topics finish. */
    Set<String> required(Collection<String> finishing) {
        Set<String> groups = new TreeSet<>(move.request().groups());
        stored.groups().forEach((name, group) -> {
            if (group.byItself() && !twoWay && !Collections.disjoint(group.joined(), finishing)) {
                groups.add(name);
            }
        });
        if (source.watch().groups() != null) {
            source.watch().groups().groups().forEach((name, group) -> {
                boolean writer = !Collections.disjoint(writes.getOrDefault(name, List.of()), finishing);
                // A handover sets only the offsets in its own topics, and takes those that the group has left on the
                // target for a trial.
                boolean continued = group.topics().stream()
                        .anyMatch(topic -> stored.resumed().containsKey(topic)
                                || stored.opposite().topics().containsKey(topic));
                if (twoWay ? writer : continued && (writer || !Collections.disjoint(group.topics(), finishing))) {
                    groups.add(name);
                }
            });
        }
        return groups;
    }

    /** With {@code --two-way}, the other groups of these topics. Each moves if it has stopped and nothing refuses it, and otherwise stays. */
    Set<String> optional(Collection<String> finishing) {
        Set<String> groups =
                new TreeSet<>(twoWay ? source.watch().groups().within(finishing).keySet() : Set.of());
        groups.removeAll(required(finishing));
        return groups;
    }

    /**
     * Why a required group cannot run on the target.
     *
     * @param stays whether a topic will not be writable there, without the operator having said so
     */
    List<Finding> refusals(List<String> finishing, Applications applications, Predicate<String> stays) {
        Set<String> copied = stored.copiedTopics();
        applications.all().stream()
                .filter(application -> application.group() != null)
                .forEach(application -> writes.put(application.group(), List.copyOf(application.writes())));
        movable.clear();
        optional(finishing).stream()
                .filter(name -> refusals(name, copied, stays).isEmpty())
                .forEach(movable::add);
        return required(finishing).stream()
                .filter(name -> move.request().groups().contains(name) || !hasSwitched(name))
                .flatMap(name -> refusals(name, copied, stays).stream())
                .toList();
    }

    private boolean hasSwitched(String group) {
        return stored.groups().getOrDefault(group, StoredMove.Group.NEW).switched();
    }

    private List<Finding> refusals(String name, Set<String> copied, Predicate<String> stays) {
        GroupReader.Group group = source.watch().groups().get(name);
        String named = "the group " + Printable.of(name);
        List<String> missing = group.topics().stream()
                .filter(topic -> !copied.contains(topic) && !move.isExcluded(topic))
                .sorted()
                .toList();
        List<String> written =
                writes.getOrDefault(name, List.of()).stream().filter(stays).toList();
        if (group.topics().stream().noneMatch(stored::knows)) {
            return stored.groups().containsKey(name)
                    ? List.of()
                    : List.of(
                            Code.NO_GROUP.of(
                                    null,
                                    named
                                            + " has neither offsets nor members in the source's topics of this move. Check --groups"));
        } else if (!Relay.canExclude(name)) {
            return List.of(Code.ERROR.of(null, named + " has too long a name to move by itself"));
        } else if (!written.isEmpty()) {
            return List.of(
                    Code.APPLICATION_SPLIT.of(
                            null,
                            "the application of " + named + " writes to " + Printable.list(written, Printable::of, 20)
                                    + ", and nobody may write to the target's topic before it has finished. Add those to --topics"));
        }
        return missing.isEmpty()
                ? List.of()
                : List.of(Code.APPLICATION_SPLIT.of(
                        null,
                        named + " also reads " + Printable.list(missing, Printable::of, 20)
                                + ", which nothing copies to the target. "
                                + (missing.stream().allMatch(stored::knows)
                                        ? "Add those to --topics, or finish them with --two-way"
                                        : stored.isBack() ? "Add those to --topics" : "Add those to the move")
                                + ", or name them in --exclude if it does not need them"));
    }

    /** The topics that the groups read which have yet to move. Their fillers must be gone, so their copy must have caught up. */
    Set<String> neededTopics(List<String> finishing) {
        if (!move.request().finishes()) {
            return Set.of();
        }
        source.refreshGroups(false);
        return topicsOf(required(finishing).stream()
                .filter(name -> move.request().groups().contains(name) || !hasSwitched(name))
                .toList());
    }

    SortedSet<String> topicsOf(Collection<String> groups) {
        return groups.stream()
                .flatMap(name -> source.watch().groups().get(name).topics().stream())
                .filter(stored::isCopied)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Whether an optional group can move once it has stopped. It does not wait for a further topic's copy. */
    boolean mayMove(String group, Collection<String> finishing) {
        return movable.contains(group)
                && topicsOf(List.of(group)).stream()
                        .allMatch(name -> finishing.contains(name)
                                || !stored.isIn(name, Stage.COPYING)
                                || stored.topics().get(name).read());
    }

    /** Those that its application reads or writes. */
    List<String> joinedTopics(String group) {
        return Stream.concat(topicsOf(List.of(group)).stream(), writes.getOrDefault(group, List.of()).stream())
                .toList();
    }
}
