package io.kagami.mirror.move;

import io.kagami.mirror.core.ByteRate;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.MoveRequest;
import io.kagami.protocol.move.Route;
import io.kagami.protocol.move.Selection;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;

/** What a move remembers beside its node's metadata. It has no secret. */
final class StoredMove {
    private static final long VERSION = 2;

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
        FINISHED
    }

    /**
     * @param urgent whether the source's retention threatens its records
     * @param lateOffsets those that the source has received after the finish, as a command has last reported them
     * @param losses by code, why the target lacks records, group offsets or configs. Every receipt repeats them.
     * @param read whether groups may read it on the target while it is copied
     * @param finishedEnds by partition, the end offsets of its receipt; empty before that, and until a command has read the receipt of format 10
     */
    record Topic(
            Stage stage,
            double bytesPerOffset,
            boolean urgent,
            long lateOffsets,
            Map<String, String> losses,
            Written written,
            boolean read,
            List<Long> finishedEnds) {
        Topic(Stage stage, double bytesPerOffset, boolean urgent) {
            this(stage, bytesPerOffset, urgent, 0, Map.of(), Written.UNKNOWN, false, List.of());
        }

        /** A new copy has none of the old one's losses. */
        Topic in(Stage next) {
            return stage == Stage.STARTING_OVER && next == Stage.COPYING
                    ? new Topic(next, bytesPerOffset, urgent)
                    : new Topic(next, bytesPerOffset, urgent, lateOffsets, losses, written, read, finishedEnds);
        }

        Topic withReaders() {
            return new Topic(stage, bytesPerOffset, urgent, lateOffsets, losses, written, true, finishedEnds);
        }

        Topic finishedAt(List<Long> ends) {
            return new Topic(Stage.FINISHED, bytesPerOffset, urgent, lateOffsets, losses, written, read, ends);
        }

        Topic with(Written changed) {
            return new Topic(stage, bytesPerOffset, urgent, lateOffsets, losses, changed, read, finishedEnds);
        }

        Topic withLoss(Finding loss) {
            Map<String, String> all = new TreeMap<>(losses);
            all.put(loss.code(), loss.text());
            return new Topic(stage, bytesPerOffset, urgent, lateOffsets, all, written, read, finishedEnds);
        }

        /** The operator must accept the new number. */
        Topic withLateOffsets(long late) {
            return new Topic(stage, bytesPerOffset, urgent, late, losses, written, read, finishedEnds)
                    .without(Finding.Code.SOURCE_CHANGED);
        }

        Topic without(Finding.Code loss) {
            Map<String, String> others = new TreeMap<>(losses);
            others.remove(loss.name());
            return new Topic(stage, bytesPerOffset, urgent, lateOffsets, others, written, read, finishedEnds);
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
            return found.stream().allMatch(end -> end == 0) || (targetId.equals(id) && ends.equals(found));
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
        return bytesPerSecond;
    }

    /** As it is once the command is accepted. */
    long bytesPerSecond(MoveRequest request) {
        return Objects.requireNonNullElse(request.settings().bytesPerSecond(), bytesPerSecond);
    }

    void throttle(long rate) {
        bytesPerSecond = rate;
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

    /** Within these topics. */
    GroupPlace place(String name, GroupReader.Listing onSource, GroupReader.Listing onTarget, Set<String> within) {
        Group group = groups.getOrDefault(name, Group.NEW);
        GroupReader.Group there = onTarget.get(name).within(within);
        return new GroupPlace(
                onSource.get(name).within(within).offsets(),
                there.offsets(),
                !there.active().isEmpty(),
                group.left(),
                group.replaced(),
                group.switched());
    }

    /** Those that the target has, or is getting. */
    Set<String> copiedTopics() {
        return Stream.concat(topicsIn(Stage.COPYING).stream(), topicsIn(Stage.FINISHED).stream())
                .collect(Collectors.toSet());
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

    /** The content of {@code move.json}. Its keys are the components of these records, and of {@link Topic}, {@link Written} and {@link Group}. */
    record Json(
            long version,
            ClusterJson source,
            ClusterJson target,
            List<String> include,
            List<String> exclude,
            boolean copiesAcls,
            long bytesPerSecond,
            Map<String, Topic> topics,
            Map<String, List<Long>> starts,
            Map<String, Group> groups,
            List<Map<String, String>> pendingAcls) {}

    record ClusterJson(String clusterId, String servers, Path file) {
        ClusterJson(Route.Cluster cluster) {
            this(cluster.id(), cluster.servers(), cluster.file());
        }
    }

    Json toJson() {
        return new Json(
                VERSION,
                new ClusterJson(route.source()),
                new ClusterJson(route.target()),
                selection.topics(),
                selection.exclude(),
                copiesAcls,
                bytesPerSecond,
                topics,
                starts,
                groups,
                pendingAcls.stream().map(Acl::fields).toList());
    }

    /** @throws IllegalArgumentException if this release has not written the text */
    static StoredMove parse(String text) {
        Object json = JsonText.read(text);
        long version = field(json, "version", Long.class);
        if (version > VERSION) {
            throw new IllegalArgumentException("a later release has written it");
        }
        StoredMove state = new StoredMove();
        state.define(
                new Route(cluster(field(json, "source", Map.class)), cluster(field(json, "target", Map.class))),
                new Selection(words(json, "include"), words(json, "exclude")),
                field(json, "copiesAcls", Boolean.class));
        Map<?, ?> topics = field(json, "topics", Map.class);
        topics.forEach((name, row) -> state.topics.put(
                name.toString(),
                new Topic(
                        Stage.valueOf(text(row, "stage")),
                        field(row, "bytesPerOffset", Number.class).doubleValue(),
                        field(row, "urgent", Boolean.class),
                        field(row, "lateOffsets", Long.class),
                        texts(field(row, "losses", Map.class)),
                        written(((Map<?, ?>) row).get("written")),
                        version > 1 && field(row, "read", Boolean.class),
                        version > 1 ? numbers(row, "finishedEnds") : List.of())));
        if (version > 1) {
            state.throttle(field(json, "bytesPerSecond", Long.class));
            Map<?, ?> starts = field(json, "starts", Map.class);
            starts.keySet().forEach(name -> state.starts.put(name.toString(), numbers(starts, name.toString())));
            Map<?, ?> groups = field(json, "groups", Map.class);
            groups.forEach((name, row) -> state.groups.put(
                    name.toString(),
                    new Group(
                            field(row, "byItself", Boolean.class),
                            field(row, "switched", Boolean.class),
                            words(row, "joined"),
                            offsets(field(row, "left", Map.class)),
                            offsets(field(row, "replaced", Map.class)))));
        }
        for (Object row : field(json, "pendingAcls", List.class)) {
            state.pendingAcls.add(new Acl(
                    AclResource.valueOf(text(row, "resourceType")),
                    text(row, "resourceName"),
                    PatternType.valueOf(text(row, "patternType")),
                    text(row, "principal"),
                    text(row, "host"),
                    AclOperation.valueOf(text(row, "operation")),
                    AclPermissionType.valueOf(text(row, "permissionType"))));
        }
        return state;
    }

    /** @param json null in a directory of format 10 */
    private static Written written(Object json) {
        return json == null
                ? Written.UNKNOWN
                : new Written(
                        Uuid.fromString(text(json, "sourceId")),
                        Uuid.fromString(text(json, "targetId")),
                        numbers(json, "ends"));
    }

    private static List<Long> numbers(Object json, String name) {
        return words(json, name).stream().map(Long::valueOf).toList();
    }

    /** The keys have the form {@code orders-0}. */
    private static Map<TopicPartition, Long> offsets(Map<?, ?> json) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        for (Object key : json.keySet()) {
            String name = key.toString();
            int dash = name.lastIndexOf('-');
            offsets.put(
                    new TopicPartition(
                            name.substring(0, Math.max(0, dash)), Integer.parseInt(name.substring(dash + 1))),
                    field(json, name, Long.class));
        }
        return offsets;
    }

    private static Route.Cluster cluster(Map<?, ?> json) {
        return new Route.Cluster(
                text(json, "clusterId"),
                text(json, "servers"),
                json.get("file") == null ? null : Path.of(text(json, "file")));
    }

    private static List<String> words(Object json, String name) {
        List<?> words = field(json, name, List.class);
        return words.stream().map(String::valueOf).toList();
    }

    private static Map<String, String> texts(Map<?, ?> json) {
        Map<String, String> texts = new TreeMap<>();
        json.keySet().forEach(key -> texts.put(key.toString(), text(json, key.toString())));
        return texts;
    }

    private static String text(Object json, String name) {
        return field(json, name, String.class);
    }

    private static <T> T field(Object json, String name, Class<T> type) {
        if (json instanceof Map<?, ?> map && type.isInstance(map.get(name))) {
            return type.cast(map.get(name));
        }
        throw new IllegalArgumentException("it lacks " + name);
    }
}
