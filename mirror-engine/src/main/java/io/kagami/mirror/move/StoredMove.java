package io.kagami.mirror.move;

import io.kagami.mirror.core.ByteRate;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.MoveRequest;
import io.kagami.protocol.move.Route;
import io.kagami.protocol.move.Selection;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * What a move remembers of one direction beside its node's metadata. It has no secret. The {@link #opposite} direction has the clusters swapped, and is in
 * the same file, so that a topic or a group changes its cluster in one step.
 */
final class StoredMove {
    /** Assumed for a topic that was empty. */
    static final double BYTES_PER_OFFSET = 100;

    enum Stage {
        /** The operator has accepted its plan, so the target may have records. */
        COPYING,
        /** It was finished, and is copying late records. It also counts as {@link #COPYING}. */
        REOPENED,
        /** The operator has asked to delete the target's topic, and the copy has not begun again. */
        STARTING_OVER,
        ABANDONED,
        /** Its writers are on the target. */
        FINISHED,
        /** Its writers are on the source, after a finish in the opposite direction, and nothing copies it. */
        RETURNED
    }

    /**
     * A copy that continues a topic which the target has had before.
     *
     * @param ends by partition, up to which both clusters had the same records
     * @param retention the target's own, or null until the node is ready for this copy
     */
    record Resumption(List<Long> ends, Retention retention) {}

    /**
     * How far both clusters have the same records of a finished topic.
     *
     * @param ends by partition
     * @param atMs when its last copy has ended
     */
    record Common(List<Long> ends, long atMs) {
        static final Common NONE = new Common(List.of(), 0);
    }

    /** Each is -1 if there is no limit. */
    record Retention(long ms, long bytes) {}

    /**
     * @param urgent whether the source's retention threatens its records
     * @param lateOffsets those that the source has received after the finish, as a command has last reported them
     * @param losses by code, why the target lacks records, group offsets or configs. Every receipt repeats them.
     * @param read whether groups may read it on the target while it is copied
     * @param common {@link Common#NONE} before its finish, and until a command has read the receipt of format 10
     */
    record Topic(
            Stage stage,
            double bytesPerOffset,
            boolean urgent,
            long lateOffsets,
            Map<String, String> losses,
            Written written,
            boolean read,
            Common common) {
        Topic(Stage stage, double bytesPerOffset, boolean urgent) {
            this(stage, bytesPerOffset, urgent, 0, Map.of(), Written.UNKNOWN, false, Common.NONE);
        }

        /** A new copy has none of the old one's losses. */
        Topic in(Stage next) {
            return stage == Stage.STARTING_OVER && next == Stage.COPYING
                    ? new Topic(next, bytesPerOffset, urgent)
                    : new Topic(next, bytesPerOffset, urgent, lateOffsets, losses, written, read, common);
        }

        Topic withReaders() {
            return new Topic(stage, bytesPerOffset, urgent, lateOffsets, losses, written, true, common);
        }

        List<Long> finishedEnds() {
            return common.ends();
        }

        Topic finishedAt(List<Long> ends, long wallMs) {
            return new Topic(
                    Stage.FINISHED,
                    bytesPerOffset,
                    urgent,
                    lateOffsets,
                    losses,
                    written,
                    read,
                    new Common(ends, wallMs));
        }

        Topic with(Written changed) {
            return new Topic(stage, bytesPerOffset, urgent, lateOffsets, losses, changed, read, common);
        }

        Topic withLoss(Finding loss) {
            Map<String, String> all = new TreeMap<>(losses);
            all.put(loss.code(), loss.text());
            return new Topic(stage, bytesPerOffset, urgent, lateOffsets, all, written, read, common);
        }

        /** The operator must accept the new number. */
        Topic withLateOffsets(long late) {
            return new Topic(stage, bytesPerOffset, urgent, late, losses, written, read, common)
                    .without(Finding.Code.SOURCE_CHANGED);
        }

        Topic without(Finding.Code loss) {
            Map<String, String> others = new TreeMap<>(losses);
            others.remove(loss.name());
            return new Topic(stage, bytesPerOffset, urgent, lateOffsets, others, written, read, common);
        }
    }

    /**
     * What the move has written to the target. An ID is {@link Uuid#ZERO_UUID} where it is unknown.
     *
     * @param ends by partition, when the push ended; empty while it runs, or if somebody else had written
     */
    record Written(Uuid sourceId, Uuid targetId, List<Long> ends) {
        static final Written UNKNOWN = new Written(Uuid.ZERO_UUID, Uuid.ZERO_UUID, List.of());

        /** Whether a topic of the target has no other records, given that its push has ended. */
        boolean isAll(Uuid id, List<Long> found) {
            // The source may have got an empty partition during the handover.
            return found.stream().allMatch(end -> end == 0)
                    || (targetId.equals(id)
                            && Leftovers.excess(ends, found) == 0
                            && Leftovers.excess(found, ends) == 0);
        }

        /** Whether a command has died while it ended the push into this topic. Only the node then knows how far it had written. */
        boolean isCutOff(Uuid id) {
            return targetId.equals(id) && ends.isEmpty();
        }

        static boolean differ(Uuid stored, Uuid found) {
            return !stored.equals(Uuid.ZERO_UUID) && !stored.equals(found);
        }
    }

    /**
     * A group that has left the source, or is about to. {@link GroupPlace} explains the other components.
     *
     * @param byItself whether {@code --groups} has named it. Otherwise it has moved only in the finished topics.
     * @param joined the topics that it reads or writes, if it moves by itself
     */
    record Group(
            boolean byItself,
            boolean switched,
            List<String> joined,
            Map<TopicPartition, Long> left,
            Map<TopicPartition, Long> replaced) {
        static final Group NEW = new Group(false, false, List.of(), Map.of(), Map.of());

        Group joining(List<String> topics) {
            List<String> all = Stream.concat(joined.stream(), topics.stream())
                    .distinct()
                    .sorted()
                    .toList();
            return new Group(true, switched, all, left, replaced);
        }

        Group leaving(Map<TopicPartition, Long> onSource, Map<TopicPartition, Long> onTarget) {
            Map<TopicPartition, Long> all = new HashMap<>(left);
            all.putAll(onSource);
            return new Group(byItself, switched, joined, all, onTarget);
        }

        /** It has switched in the opposite direction, where it has joined these topics. */
        Group afterReturn(List<String> topics) {
            return new Group(true, false, joined, left, Map.of()).joining(topics);
        }

        Group afterSwitch() {
            return new Group(byItself, true, joined, left, Map.of());
        }
    }

    private Route route;
    private long bytesPerSecond = ByteRate.UNLIMITED;
    private final Map<String, List<Long>> starts = new TreeMap<>();
    private final NavigableMap<String, Group> groups = new TreeMap<>();
    private Selection selection = Selection.NONE;
    private boolean copiesAcls;
    private final NavigableMap<String, Topic> topics = new TreeMap<>();
    private final Set<Acl> pendingAcls = new TreeSet<>();

    private final Set<String> unseen = new TreeSet<>();
    private final Map<String, Resumption> resumed = new TreeMap<>();
    private final StoredMove opposite;
    private final boolean back;

    StoredMove() {
        this.back = false;
        this.opposite = new StoredMove(this);
    }

    private StoredMove(StoredMove forward) {
        this.back = true;
        this.opposite = forward;
    }

    StoredMove opposite() {
        return opposite;
    }

    boolean isBack() {
        return back;
    }

    /** The direction from the old cluster to the new. Only it has the route, the selection, the rate and the ACLs. */
    StoredMove forward() {
        return back ? opposite : this;
    }

    /** The topics with a loss that only a process without an operator has reported. */
    Set<String> unseen() {
        return unseen;
    }

    /** By topic. */
    Map<String, Resumption> resumed() {
        return resumed;
    }

    /** Whether the topic is to be continued, and nothing has been written to the target for that. */
    boolean awaitsResumption(String topic) {
        return resumed.containsKey(topic) && resumed.get(topic).retention() == null;
    }

    /** Whether either direction has the topic. */
    boolean knows(String topic) {
        return topics.containsKey(topic) || opposite.topics.containsKey(topic);
    }

    /** Those that either direction has. */
    SortedSet<String> knownTopics() {
        return new TreeSet<>(where(name -> true));
    }

    boolean isIn(String topic, Stage... stages) {
        return topics.containsKey(topic)
                && List.of(stages).contains(topics.get(topic).stage());
    }

    /** Whether the opposite direction copies the topic, so that its growth on the source is no late write. */
    boolean isCopiedBack(String topic) {
        return opposite.isIn(topic, Stage.COPYING, Stage.REOPENED, Stage.STARTING_OVER);
    }

    private boolean isWritable(String topic) {
        return isIn(topic, Stage.FINISHED)
                || (opposite.topics.containsKey(topic) && !opposite.isIn(topic, Stage.FINISHED, Stage.RETURNED));
    }

    /** Whether the target has the topic, or is getting it. */
    boolean isCopied(String topic) {
        return isWritable(topic) || isIn(topic, Stage.COPYING, Stage.REOPENED);
    }

    /** Those whose writers are on the target. */
    Set<String> writableTopics() {
        return where(this::isWritable);
    }

    private Set<String> where(Predicate<String> test) {
        return Stream.concat(topics.keySet().stream(), opposite.topics.keySet().stream())
                .filter(test)
                .collect(Collectors.toCollection(HashSet::new));
    }

    /** The finished topics that the source no longer gets. */
    List<String> oneWayTopics() {
        return topicsIn(Stage.FINISHED).stream()
                .filter(name -> !isCopiedBack(name))
                .toList();
    }

    /** Begins to copy a topic that has finished in the opposite direction. */
    void resume(String name) {
        Topic finished = opposite.topics.get(name);
        Written written = new Written(
                /* sourceId= */ finished.written().targetId(),
                /* targetId= */ finished.written().sourceId(),
                finished.finishedEnds());
        topics.put(
                name,
                new Topic(Stage.COPYING, finished.bytesPerOffset(), false)
                        .with(written)
                        .withReaders());
        resumed.put(name, new Resumption(finished.finishedEnds(), null));
    }

    /** By topic and partition, the offsets from which the node fetches. */
    Map<String, List<Long>> fetchStarts() {
        Map<String, List<Long>> offsets = new HashMap<>(starts);
        resumed.forEach((name, resumption) -> offsets.put(name, resumption.ends()));
        return offsets;
    }

    /** Null until the operator has accepted a plan. */
    Route route() {
        return route;
    }

    Selection selection() {
        return selection;
    }

    boolean copiesAcls() {
        return copiesAcls;
    }

    void define(Route clusters, Selection selected, boolean acls) {
        route = clusters;
        selection = selected;
        copiesAcls = acls;
    }

    NavigableMap<String, Topic> topics() {
        return topics;
    }

    long bytesPerSecond() {
        return forward().bytesPerSecond;
    }

    /** As it is once the command is accepted. */
    long bytesPerSecond(MoveRequest request) {
        return Objects.requireNonNullElse(request.settings().bytesPerSecond(), bytesPerSecond());
    }

    void throttle(long rate) {
        forward().bytesPerSecond = rate;
    }

    /** See {@link CopyStarts}. */
    Map<String, List<Long>> starts() {
        return starts;
    }

    NavigableMap<String, Group> groups() {
        return groups;
    }

    /** Whether no handover may set the group's offsets. */
    boolean movesByItself(String group) {
        return groups.getOrDefault(group, Group.NEW).byItself();
    }

    /** Or it has moved with its topics, and has stayed on the target when they returned. */
    boolean hasMovedByItself(String group) {
        return groups.getOrDefault(group, Group.NEW).switched() && (movesByItself(group) || opposite.hasStayed(group));
    }

    /** Whether it is known to use the source, although the target has some of its topics. */
    boolean hasStayed(String group) {
        return movesByItself(group) && !groups.get(group).switched();
    }

    /** Whether its last switch was in the opposite direction. */
    boolean hasReturned(String group) {
        return opposite.groups.getOrDefault(group, Group.NEW).switched();
    }

    /** Within these topics. */
    GroupPlace place(String name, GroupReader.Listing onSource, GroupReader.Listing onTarget, Set<String> within) {
        Group group = groups.getOrDefault(name, Group.NEW);
        GroupReader.Group there = onTarget.get(name).within(within);
        Map<TopicPartition, Long> here = onSource.get(name).within(within).offsets();
        // Whatever the source has for a group that still runs where it has stayed is only a trial.
        boolean runsThere =
                !group.switched() && opposite.hasStayed(name) && !there.active().isEmpty();
        return new GroupPlace(
                here,
                there.offsets(),
                !there.active().isEmpty(),
                group.left(),
                group.replaced(),
                runsThere ? here : opposite.groups.getOrDefault(name, Group.NEW).left(),
                group.switched());
    }

    /** Those that the target has, or is getting. */
    Set<String> copiedTopics() {
        return where(this::isCopied);
    }

    List<String> topicsIn(Stage stage) {
        return topics.keySet().stream()
                .filter(name -> topics.get(name).stage() == stage
                        || (stage == Stage.COPYING && topics.get(name).stage() == Stage.REOPENED))
                .toList();
    }

    /** Whether a later command may have to write to the target. */
    boolean hasOpenTopics() {
        return !topicsIn(Stage.COPYING).isEmpty()
                || !topicsIn(Stage.STARTING_OVER).isEmpty();
    }

    void setStage(Collection<String> names, Stage stage) {
        names.forEach(name -> topics.computeIfPresent(name, (same, old) -> old.in(stage)));
    }

    List<Finding> losses(Collection<String> names) {
        return names.stream()
                .filter(name -> topics.get(name) != null)
                .flatMap(name -> topics.get(name).losses().entrySet().stream()
                        .map(loss -> new Finding(loss.getKey(), name, loss.getValue(), Finding.Fix.NONE)))
                .toList();
    }

    /** The ACLs that the operator has accepted, and that the target may still lack. */
    Set<Acl> pendingAcls() {
        return pendingAcls;
    }
}
