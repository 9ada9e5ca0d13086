package io.kagami.mirror.move;

import io.kagami.mirror.core.ByteRate;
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
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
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
    private final MoveContext move;
    private final StoredMove stored;
    private final SourceReader source;
    private final TargetMarkers markers;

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
        source.refresh(move.joins().or(stored::knows), false);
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
        return new End(State.STATUS, List.copyOf(stored.knownTopics()), Users.NONE, problems, status);
    }

    /**
     * Leaves out what {@code applications} and {@code writers} lack, which takes many requests.
     *
     * @param problems gets those that the clusters show
     */
    MoveStatus read(
            Applications applications,
            Map<String, List<Writer>> writers,
            ToLongFunction<String> lagMs,
            List<Finding> problems) {
        problems.addAll(leftovers());
        Map<String, Long> lags = lags(problems);
        if (!stored.opposite().topics().isEmpty() || !stored.opposite().groups().isEmpty()) {
            MoveContext reversed = move.reversed();
            SourceReader onTarget = new SourceReader(reversed.source(), group -> false);
            onTarget.refresh(stored::knows, false);
            onTarget.readGroups();
            Status back = new Status(reversed, onTarget);
            problems.addAll(reversed.worded(back.leftovers()));
            Map<String, Long> backLags = back.lags(problems);
            // Only a running copy back can tell its own records from those of a forgotten producer.
            if (move.process().isFollowed()) {
                lags.putAll(backLags);
            }
        }
        List<MoveStatus.Group> groups = groups(applications, problems);
        List<MoveStatus.Topic> topics = stored.knownTopics().stream()
                .map(name -> stage(name).isCopied()
                        ? new MoveStatus.Topic(
                                name,
                                stage(name),
                                lags.getOrDefault(name, -1L),
                                lagMs.applyAsLong(name),
                                writers.getOrDefault(name, List.of()))
                        : new MoveStatus.Topic(name, stage(name), -1, -1, List.of()))
                .toList();
        Applications onSource = applications.without(stored::hasMovedByItself);
        List<List<String>> together = onSource.sets(stored.topicsIn(Stage.COPYING), Application::writes).stream()
                .filter(set -> set.size() > 1)
                .toList();
        return new MoveStatus(
                move.process().isFollowed(),
                stored.bytesPerSecond() == ByteRate.UNLIMITED ? null : stored.bytesPerSecond(),
                topics,
                groups,
                together,
                next(onSource, groups, problems));
    }

    private MoveStatus.Stage stage(String topic) {
        if (!stored.topics().containsKey(topic)) {
            // It was created on the target.
            return stored.isCopiedBack(topic)
                    ? MoveStatus.Stage.TWO_WAY
                    : stored.opposite().isIn(topic, Stage.FINISHED)
                            ? MoveStatus.Stage.ROLLED_BACK
                            : MoveStatus.Stage.ABANDONED;
        }
        return switch (stored.topics().get(topic).stage()) {
            case COPYING, REOPENED, STARTING_OVER -> MoveStatus.Stage.COPYING;
            case FINISHED -> stored.isCopiedBack(topic) ? MoveStatus.Stage.TWO_WAY : MoveStatus.Stage.FINISHED;
            case RETURNED -> MoveStatus.Stage.ROLLED_BACK;
            case ABANDONED -> MoveStatus.Stage.ABANDONED;
        };
    }

    private List<Finding> leftovers() {
        List<String> finished = stored.topicsIn(Stage.FINISHED);
        Leftovers leftovers = new Leftovers(move, source);
        return Stream.of(
                        Finish.gaps(stored, stored.topicsIn(Stage.COPYING)),
                        leftovers.lateWrites(finished),
                        leftovers.lateCommits(finished, name -> true))
                .flatMap(List::stream)
                .toList();
    }

    /**
     * It omits a topic of which a partition does not respond.
     *
     * @param problems gets the topics whose copy is longer than its source, or has grown before it began. The node first waits a minute for the source to catch up.
     */
    private Map<String, Long> lags(List<Finding> problems) {
        List<String> names = stored.topicsIn(Stage.COPYING);
        ClusterMetadata onTarget = move.target().existing(names);
        Set<TopicPartition> created = Offsets.leaders(onTarget).keySet();
        Map<TopicPartition, Long> copied = new Offsets(move.target().wire()).ends(onTarget);
        ClusterMetadata onSource = move.source().existing(names);
        Map<TopicPartition, Long> starts = new Offsets(move.source().wire()).starts(onSource);
        Map<String, List<Long>> begun = stored.fetchStarts();
        Set<String> reported = problems.stream().map(Finding::topic).collect(Collectors.toCollection(HashSet::new));
        new Offsets(move.source().wire()).ends(onSource).forEach((partition, end) -> {
            long own = stored.awaitsResumption(partition.topic()) ? CopyStarts.of(begun, partition) : end;
            if (copied.getOrDefault(partition, 0L) > own && reported.add(partition.topic())) {
                problems.addAll(move.worded(List.of(new Finding(
                        StatusCode.PUSH_FOREIGN_WRITE.name(),
                        partition.topic(),
                        "the target's topic has records that were not copied from the source, so a producer has written to the wrong cluster, or the source has lost records",
                        Fix.SAVE_AND_START_OVER))));
            }
        });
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
        Set<String> copied = stored.knownTopics();
        Set<String> oneWay = Set.copyOf(stored.oneWayTopics());
        Set<String> finished = stored.writableTopics();
        Map<String, GroupReader.Group> onSource = source.watch().groups().within(copied);
        Map<String, GroupReader.Group> onTarget =
                GroupReader.read(move.target().wire(), group -> true).within(copied);
        Set<String> late =
                problems.stream().map(Finding::group).filter(Objects::nonNull).collect(Collectors.toSet());
        List<MoveStatus.Group> groups = new ArrayList<>();
        for (String name : union(onSource.keySet(), onTarget.keySet())) {
            GroupReader.Group old = onSource.getOrDefault(name, GroupReader.Group.NONE);
            GroupReader.Group next = onTarget.getOrDefault(name, GroupReader.Group.NONE);
            boolean switched =
                    stored.groups().getOrDefault(name, StoredMove.Group.NEW).switched();
            boolean moved = stored.hasMovedByItself(name)
                    || (!stored.hasReturned(name) && (switched ? finished : oneWay).containsAll(old.topics()));
            boolean strays = moved
                    ? !old.active().isEmpty()
                    : !finished.containsAll(next.active())
                            || (stored.hasReturned(name) && !next.active().isEmpty());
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
                    strays || late.contains(name)
                            ? among(onSource.containsKey(name), onTarget.containsKey(name))
                            : moved ? Cluster.TARGET : Cluster.SOURCE,
                    !old.active().isEmpty() || !next.active().isEmpty(),
                    union(old.topics(), next.topics()),
                    applications.writtenBy(name).stream()
                            .filter(topic -> !finished.contains(topic))
                            .toList()));
        }
        return groups;
    }

    private static Cluster among(boolean onSource, boolean onTarget) {
        return onSource && onTarget ? Cluster.BOTH : onSource ? Cluster.SOURCE : Cluster.TARGET;
    }

    private static List<String> union(Set<String> one, Set<String> other) {
        return Stream.concat(one.stream(), other.stream()).distinct().sorted().toList();
    }

    /** Readers go first, because they stop nobody else. */
    private List<String> next(Applications onSource, List<MoveStatus.Group> groups, List<Finding> problems) {
        List<String> open = stored.topicsIn(Stage.COPYING);
        if (!problems.isEmpty() || !(stored.hasOpenTopics() || stored.opposite().hasOpenTopics())) {
            return List.of();
        } else if (!move.process().isFollowed()) {
            return List.of("--follow");
        }
        Set<String> copied = stored.copiedTopics();
        List<MoveStatus.Group> waiting = groups.stream()
                .filter(group -> group.cluster() == Cluster.SOURCE && copied.containsAll(group.topics()))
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
