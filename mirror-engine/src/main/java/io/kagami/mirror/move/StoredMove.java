package io.kagami.mirror.move;

import io.kagami.protocol.JsonText;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Route;
import io.kagami.protocol.move.Selection;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;

/** What a move remembers beside its node's metadata. It has no secret. */
final class StoredMove {
    private static final long VERSION = 1;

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
     */
    record Topic(
            Stage stage,
            double bytesPerOffset,
            boolean urgent,
            long lateOffsets,
            Map<String, String> losses,
            Written written) {
        Topic(Stage stage, double bytesPerOffset, boolean urgent) {
            this(stage, bytesPerOffset, urgent, 0, Map.of(), Written.UNKNOWN);
        }

        /** A new copy has none of the old one's losses. */
        Topic in(Stage next) {
            return stage == Stage.STARTING_OVER && next == Stage.COPYING
                    ? new Topic(next, bytesPerOffset, urgent)
                    : new Topic(next, bytesPerOffset, urgent, lateOffsets, losses, written);
        }

        Topic with(Written changed) {
            return new Topic(stage, bytesPerOffset, urgent, lateOffsets, losses, changed);
        }

        Topic withLoss(Finding loss) {
            Map<String, String> all = new TreeMap<>(losses);
            all.put(loss.code(), loss.text());
            return new Topic(stage, bytesPerOffset, urgent, lateOffsets, all, written);
        }

        /** The operator must accept the new number. */
        Topic withLateOffsets(long late) {
            return new Topic(stage, bytesPerOffset, urgent, late, losses, written).without(Finding.Code.SOURCE_CHANGED);
        }

        Topic without(Finding.Code loss) {
            Map<String, String> others = new TreeMap<>(losses);
            others.remove(loss.name());
            return new Topic(stage, bytesPerOffset, urgent, lateOffsets, others, written);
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

    private Route route;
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

    /** The content of {@code move.json}. Its keys are the components of these records, and of {@link Topic} and {@link Written}. */
    record Json(
            long version,
            ClusterJson source,
            ClusterJson target,
            List<String> include,
            List<String> exclude,
            boolean copiesAcls,
            Map<String, Topic> topics,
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
                topics,
                pendingAcls.stream().map(Acl::fields).toList());
    }

    /** @throws IllegalArgumentException if this release has not written the text */
    static StoredMove parse(String text) {
        Object json = JsonText.read(text);
        if (field(json, "version", Long.class) != VERSION) {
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
                        written(((Map<?, ?>) row).get("written")))));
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
                        words(json, "ends").stream().map(Long::valueOf).toList());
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
