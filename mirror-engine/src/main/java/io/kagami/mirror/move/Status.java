package io.kagami.mirror.move;

import io.kagami.mirror.move.Applications.Application;
import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.mirror.move.core.End;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Fix;
import io.kagami.protocol.move.MoveStatus;
import io.kagami.protocol.move.MoveStatus.Cluster;
import io.kagami.protocol.move.MoveStatus.Writer;
import io.kagami.protocol.move.Outcome.State;
import io.kagami.protocol.move.Users;
import io.kagami.protocol.status.CommandText;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** Reads on both clusters where the topics and the applications are. It changes neither. */
final class Status {
    private static final long WATCH_EVERY_MS = 2_000;

    private final MoveContext move;
    private final StoredMove stored;
    private final SourceReader source;
    private final TargetMarkers markers;
    private final Pace pace = new Pace();

    /** The problems of the last reading, without their texts, whose figures change. */
    private Set<Finding> known = Set.of();

    Status(MoveContext move, SourceReader source) {
        this.move = move;
        this.stored = move.stored();
        this.source = source;
        this.markers = new TargetMarkers(move.source(), move.target());
    }

    /** For {@code --status}. */
    End report() {
        if (stored.route() == null) {
            throw new Refused("The directory has no move.");
        }
        source.refresh(stored.selection().filter().or(stored.topics()::containsKey), false);
        Applications applications = move.applications(source.readGroups());
        Map<String, List<Writer>> writers = new SourceProducers(move.source())
                .writers(
                        move.source().existing(stored.topicsIn(Stage.COPYING)),
                        source.watch().ends(stored.topicsIn(Stage.COPYING)));
        Optional<MoveProcess.Reading> followed = move.process().reading();
        Map<String, Long> lagsMs = new HashMap<>();
        followed.ifPresent(last -> last.status().topics().forEach(topic -> lagsMs.put(topic.topic(), topic.lagMs())));
        List<Finding> problems =
                new ArrayList<>(followed.map(MoveProcess.Reading::ofCopy).orElse(List.of()));
        MoveStatus status = read(applications, writers, name -> lagsMs.getOrDefault(name, -1L), problems);
        return new End(State.STATUS, List.copyOf(stored.topics().keySet()), Users.NONE, problems, status);
    }

    /** For {@code --follow}. It prints each problem when it begins, and leaves out what takes many requests. */
    void watch(Copy copy) {
        pace.run(WATCH_EVERY_MS, () -> {
            source.readAll();
            move.adoptReceipts(source.watch().dependentGroups());
            List<Finding> problems = new ArrayList<>(copy.failures());
            MoveStatus status = read(Applications.NONE, Map.of(), copy::lagMs, problems);
            move.process().onReading(new MoveProcess.Reading(status, problems, copy.failures(), Pauses.nowMs()));
            move.view()
                    .warn(problems.stream()
                            .filter(problem -> !known.contains(kind(problem)))
                            .toList());
            known = problems.stream().map(Status::kind).collect(Collectors.toSet());
            if (copy.hasCaughtUp()) {
                move.view().following(status);
            }
        });
    }

    private static Finding kind(Finding problem) {
        return new Finding(problem.code(), problem.topic(), problem.group(), "", Fix.NONE);
    }

    /** @param problems gets those that the clusters show */
    private MoveStatus read(
            Applications applications,
            Map<String, List<Writer>> writers,
            ToLongFunction<String> lagMs,
            List<Finding> problems) {
        List<String> finished = stored.topicsIn(Stage.FINISHED);
        Leftovers leftovers = new Leftovers(move, source);
        problems.addAll(leftovers.lateWrites(finished));
        problems.addAll(leftovers.lateCommits(finished, name -> true));
        List<MoveStatus.Group> groups = groups(applications, problems);
        Map<String, Long> lags = lags();
        List<MoveStatus.Topic> topics = stored.topics().keySet().stream()
                .map(name -> switch (stored.topics().get(name).stage()) {
                    case COPYING, REOPENED, STARTING_OVER ->
                        new MoveStatus.Topic(
                                name,
                                MoveStatus.Stage.COPYING,
                                lags.getOrDefault(name, -1L),
                                lagMs.applyAsLong(name),
                                writers.getOrDefault(name, List.of()));
                    case FINISHED -> new MoveStatus.Topic(name, MoveStatus.Stage.FINISHED, 0, 0, List.of());
                    case ABANDONED -> new MoveStatus.Topic(name, MoveStatus.Stage.ABANDONED, -1, -1, List.of());
                })
                .toList();
        Applications onSource = applications.without(this::hasMovedByItself);
        List<List<String>> together = onSource.sets(stored.topicsIn(Stage.COPYING), Application::writes).stream()
                .filter(set -> set.size() > 1)
                .toList();
        return new MoveStatus(move.process().isFollowed(), topics, groups, together, next(onSource, groups, problems));
    }

    private boolean hasMovedByItself(String group) {
        return stored.movesByItself(group) && stored.groups().get(group).switched();
    }

    /** It omits a topic of which a partition does not respond. */
    private Map<String, Long> lags() {
        List<String> names = stored.topicsIn(Stage.COPYING);
        ClusterMetadata onTarget = move.target().existing(names);
        Set<TopicPartition> created = Offsets.leaders(onTarget).keySet();
        Map<TopicPartition, Long> copied = new Offsets(move.target().wire()).ends(onTarget);
        Map<TopicPartition, Long> starts =
                new Offsets(move.source().wire()).starts(move.source().existing(names));
        Map<String, Long> lags = new HashMap<>();
        source.watch().stableEnds(names).forEach((partition, end) -> {
            long from = Math.max(copied.getOrDefault(partition, 0L), starts.getOrDefault(partition, 0L));
            lags.merge(partition.topic(), Math.max(0, end - from), Long::sum);
        });
        created.stream()
                .filter(partition -> !copied.containsKey(partition))
                .forEach(partition -> lags.remove(partition.topic()));
        return lags;
    }

    /** @param problems has the late commits, and gets the other groups that use the wrong cluster */
    private List<MoveStatus.Group> groups(Applications applications, List<Finding> problems) {
        Set<String> copied = stored.copiedTopics();
        Set<String> finished = Set.copyOf(stored.topicsIn(Stage.FINISHED));
        Map<String, GroupReader.Group> onSource = source.watch().groups().within(copied);
        Map<String, GroupReader.Group> onTarget =
                GroupReader.read(move.target().wire(), group -> true).within(copied);
        Set<String> late =
                problems.stream().map(Finding::group).filter(Objects::nonNull).collect(Collectors.toSet());
        List<MoveStatus.Group> groups = new ArrayList<>();
        for (String name : union(onSource.keySet(), onTarget.keySet())) {
            GroupReader.Group old = onSource.getOrDefault(name, GroupReader.Group.NONE);
            GroupReader.Group next = onTarget.getOrDefault(name, GroupReader.Group.NONE);
            boolean moved = hasMovedByItself(name) || finished.containsAll(old.topics());
            boolean strays = moved ? !old.active().isEmpty() : !finished.containsAll(next.active());
            if (strays && !late.contains(name)) {
                problems.add(
                        moved
                                ? Findings.stillOnSource(Collections.min(old.active()), name)
                                : Findings.onBoth(
                                        Collections.min(next.active()),
                                        name,
                                        "has members on the target, but has not moved. Stop them there"));
            }
            groups.add(new MoveStatus.Group(
                    name,
                    strays || late.contains(name) ? Cluster.BOTH : moved ? Cluster.TARGET : Cluster.SOURCE,
                    !old.active().isEmpty() || !next.active().isEmpty(),
                    union(old.topics(), next.topics()),
                    applications.writtenBy(name).stream()
                            .filter(topic -> !finished.contains(topic))
                            .toList()));
        }
        return groups;
    }

    private static List<String> union(Set<String> one, Set<String> other) {
        return Stream.concat(one.stream(), other.stream()).distinct().sorted().toList();
    }

    /** Readers go first, because they stop nobody else. */
    private List<String> next(Applications onSource, List<MoveStatus.Group> groups, List<Finding> problems) {
        List<String> open = stored.topicsIn(Stage.COPYING);
        if (!problems.isEmpty() || !stored.hasOpenTopics()) {
            return List.of();
        } else if (!move.process().isFollowed()) {
            return List.of("--follow");
        }
        List<MoveStatus.Group> waiting = groups.stream()
                .filter(group -> group.cluster() == Cluster.SOURCE)
                .toList();
        List<String> unfit = markers.unfitForReaders(open);
        Optional<String> reader = waiting.stream()
                .filter(group -> group.writes().isEmpty() && Collections.disjoint(group.topics(), unfit))
                .map(MoveStatus.Group::group)
                .findFirst();
        if (reader.isPresent()) {
            return List.of("--finish", "--groups", CommandText.group(reader.get()));
        } else if (open.isEmpty()) {
            return List.of();
        }
        List<String> topics = onSource.sets(
                        open, each -> Collections.disjoint(each.reads(), unfit) ? each.writes() : each.topics())
                .getFirst();
        List<String> options = new ArrayList<>(List.of(
                "--finish",
                "--topics",
                topics.stream().map(CommandText::onlyMatching).collect(Collectors.joining(","))));
        waiting.stream()
                .filter(group ->
                        !Collections.disjoint(group.writes(), topics) || !Collections.disjoint(group.topics(), topics))
                .forEach(group -> options.addAll(List.of("--groups", CommandText.group(group.group()))));
        return List.copyOf(options);
    }
}
