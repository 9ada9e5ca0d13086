package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.mirror.move.core.MoveState;
import io.kagami.mirror.move.core.MoveState.Reply;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.Printable;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.Finding.Fix;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.MoveView.Event;
import io.kagami.protocol.move.Users;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.use.StreamsTopics;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;

/** The steps from a copy that has caught up to its handover. They wait until nobody uses the topics on the source. */
final class Finish {
    /** A drain that has to wait means that the source is in use again, which the next round shows. */
    private static final long DRAIN_MS = 15_000;

    private static final long HANDOVER_MS = 60_000;

    /** What applications change. */
    private record Positions(Map<TopicPartition, Long> ends, Map<String, Map<TopicPartition, Long>> offsets) {}

    private final MoveContext move;
    private final SourceReader source;
    private final GroupChoice choice;
    private final GroupSwitch groups;
    private final boolean force;

    /** The topics whose missing records an earlier command has reported. */
    private final List<String> reportedGaps;

    /** Completes when the operator has asked to finish. Null until the prompt. */
    private CompletableFuture<Boolean> reply;

    /** As they were before the last successful drain, or null. */
    private Positions drained;

    private final Set<String> handedOver = new HashSet<>();

    /** Whether the last round has found applications. */
    private boolean wereRunning;

    Finish(MoveContext move, SourceReader source) {
        this.move = move;
        this.source = source;
        this.force = move.request().has(Option.FORCE);
        this.reportedGaps = gaps(move.stored(), move.stored().topicsIn(Stage.COPYING)).stream()
                .map(Finding::topic)
                .filter(topic -> !move.stored().unseen().contains(topic))
                .toList();
        this.choice = new GroupChoice(move, source);
        this.groups = new GroupSwitch(move, source, choice, this::unacceptedGaps);
    }

    GroupChoice choice() {
        return choice;
    }

    Set<String> movedGroups() {
        return groups.moved();
    }

    Reply askOperator() {
        if (!move.view().mayPrompt()) {
            return Reply.LEAVE;
        }
        if (reply == null) {
            reply = move.view().awaitFinish();
        }
        return !reply.isDone() ? Reply.NONE : reply.join() ? Reply.FINISH : Reply.LEAVE;
    }

    /** Without a prompt, the outcome shows them. */
    Users showUsers(List<String> topics) {
        if (!move.view().mayPrompt()) {
            source.readAll();
            return source.users(topics, true);
        }
        source.refreshGroups(false);
        Users users = source.users(topics, true);
        move.view().caughtUp(topics.size(), users);
        return users;
    }

    /**
     * @param active those of the wanted topics that are not handed over
     * @param first whether the applications' topics have yet to be checked, which takes many requests
     */
    MoveState.Applications findApplications(List<String> wanted, List<String> active, boolean first) {
        GroupReader.Listing listing = source.refreshGroups(true);
        if (!listing.denied().isEmpty()) {
            return MoveState.Applications.refused(List.of(Planner.deniedGroups(listing)));
        }
        List<Finding> refusals = new ArrayList<>(unacceptedGaps(active));
        source.watch()
                .dependentGroups()
                .offsets(active)
                .forEach((group, offsets) -> CopyStarts.unread(move.stored().starts(), group, offsets)
                        .ifPresent(refusals::add));
        if (first) {
            refusals.addAll(splits(wanted, listing));
            refusals.addAll(new Continuation(move).shortenedRetention(active));
        }
        GroupSwitch.Readiness named = refusals.isEmpty() ? groups.await(wanted) : GroupSwitch.Readiness.READY;
        refusals.addAll(named.refusals());
        if (!refusals.isEmpty()) {
            if (move.stored()
                    .unseen()
                    .removeIf(topic -> refusals.stream()
                            .anyMatch(refusal -> refusal.fix() == Fix.FORCE && topic.equals(refusal.topic())))) {
                move.store();
            }
            return MoveState.Applications.refused(refusals);
        }
        Users users = source.users(active, !force).withGroups(named.running());
        // Until it stopped, an application could begin to use another topic.
        List<Finding> splits = wereRunning && users.isEmpty() ? splits(wanted, listing) : List.of();
        if (!splits.isEmpty()) {
            return MoveState.Applications.refused(splits);
        }
        wereRunning = !users.isEmpty();
        move.view().awaiting(users);
        return new MoveState.Applications(
                List.of(), users, named.delays(), positions(active).equals(drained));
    }

    private List<Finding> splits(List<String> wanted, GroupReader.Listing listing) {
        StoredMove stored = move.stored();
        Set<String> writable = stored.writableTopics();
        writable.addAll(wanted);
        Predicate<String> stays = move.staying(name -> writable.contains(name) || move.isExcluded(name));
        Applications all = move.applications(listing);
        List<Finding> refusals = new ArrayList<>(choice.refusals(wanted, all, stays));
        Set<String> required = choice.required(wanted);
        Applications others = all.without(name -> stored.hasMovedByItself(name) || required.contains(name));
        refusals.addAll(others.without(choice.optional(wanted)::contains).split(wanted, stays));
        // Either half of an exactly-once application may be the one that moves.
        Set<String> unknown = new TreeSet<>();
        if (!required.stream().allMatch(stored::hasMovedByItself)) {
            all.hidden().stream().filter(stays).forEach(unknown::add);
        }
        if (!Collections.disjoint(all.hidden(), wanted)) {
            others.all().forEach(each -> each.reads().stream().filter(stays).forEach(unknown::add));
        }
        unknown.removeIf(name -> !stored.knows(name) && !stored.isBack());
        if (refusals.isEmpty() && !unknown.isEmpty()) {
            refusals.add(Code.SOURCE_DENIES.of(
                    null,
                    "an exactly-once application may also use " + Printable.list(unknown, Printable::of, 20)
                            + ", which would stay on the source. To let the move find out, allow READ on the topic "
                            + InternalRecords.OFFSETS_TOPIC
                            + " of the source to the move's principal. If none does, name them in --exclude"));
        }
        return refusals;
    }

    /** Sets the offsets of the groups that move by themselves. Returns whether they are all on the target. */
    boolean moveGroups(List<String> wanted) {
        GroupSwitch.Readiness readiness = groups.await(wanted);
        return readiness.isReady() && groups.set(readiness);
    }

    private List<Finding> unacceptedGaps(List<String> topics) {
        return gaps(move.stored(), topics).stream()
                .filter(gap -> !(force && reportedGaps.contains(gap.topic())))
                .toList();
    }

    /** The operator must accept that records are missing. Kafka Streams deletes those of a repartition topic when it has processed them. */
    static List<Finding> gaps(StoredMove stored, List<String> topics) {
        return stored.losses(topics).stream()
                .filter(loss -> loss.is(StatusCode.COMPACTION_GAP)
                        || loss.is(StatusCode.DAMAGE_LOST)
                        || (loss.is(StatusCode.RETENTION_GAP) && !StreamsTopics.isRepartition(loss.topic())))
                .map(loss -> new Finding(
                        loss.code(), loss.topic(), loss.text() + ". The topic can finish nevertheless", Fix.FORCE))
                .toList();
    }

    /** Returns the failures. */
    List<Finding> drain(List<String> topics) {
        Positions before = positions(topics);
        List<Finding> failures = Findings.failures(move.relay().drain(topics, within(DRAIN_MS)), topics);
        drained = failures.isEmpty() ? before : null;
        return move.report(failures);
    }

    /** By the readings so far. */
    boolean isIdle(List<String> topics) {
        return source.watch().isIdle(topics, !force);
    }

    /** Reads the source again. A new topic may belong to one of the applications. */
    boolean isStillIdle(List<String> topics) {
        Set<String> known = source.topics();
        source.readAll();
        return positions(topics).equals(drained) && isIdle(topics) && known.containsAll(source.topics());
    }

    /** The target refuses offsets for a group that has members. */
    List<Finding> membersOnTarget() {
        Set<String> moving = drained.offsets().keySet();
        List<String> busy = force || moving.isEmpty()
                ? List.of()
                : GroupReader.read(move.target().wire(), moving::contains).groups().entrySet().stream()
                        .filter(group -> !group.getValue().active().isEmpty())
                        .map(Map.Entry::getKey)
                        .toList();
        return busy.isEmpty()
                ? List.of()
                : move.report(List.of(Findings.of(
                        null,
                        StatusCode.HANDOVER_TARGET_GROUPS.of("groups", Printable.list(busy, Printable::of, 10)))));
    }

    /** Returns the failures. */
    List<Finding> handOver(List<String> topics) {
        move.view().tell(Event.HANDING_OVER, topics);
        // If the finish fails after all, these offsets on the target are no trial.
        Map<String, Map<TopicPartition, Long>> offsets = new HashMap<>(drained.offsets());
        offsets.keySet()
                .removeIf(name -> move.stored()
                        .groups()
                        .getOrDefault(name, StoredMove.Group.NEW)
                        .switched());
        move.changeGroups(offsets.keySet(), (name, group) -> group.leaving(offsets.get(name), group.left()));
        drained = null;
        MirrorResponse response = move.relay().handOver(topics, within(HANDOVER_MS), force);
        List<Finding> failures = Findings.failures(response, topics);
        if (failures.isEmpty()) {
            handedOver.addAll(topics);
            move.warn(Findings.warnings(response).stream()
                    .map(warning -> warning.fix() == Fix.FORCE
                            ? new Finding(warning.code(), warning.topic(), warning.text(), Fix.NONE)
                            : warning)
                    .toList());
        } else if (failures.stream().noneMatch(Findings::isLasting)) {
            move.report(failures);
        }
        return failures;
    }

    /** By this command. */
    Set<String> handedOver() {
        return handedOver;
    }

    private long within(long timeoutMs) {
        return Math.min(timeoutMs, move.request().timeoutMs());
    }

    private Positions positions(List<String> topics) {
        return new Positions(
                source.watch().ends(topics), source.watch().dependentGroups().offsets(topics));
    }
}
