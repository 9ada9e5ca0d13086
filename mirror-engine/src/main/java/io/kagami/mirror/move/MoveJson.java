package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Common;
import io.kagami.mirror.move.StoredMove.Group;
import io.kagami.mirror.move.StoredMove.Resumption;
import io.kagami.mirror.move.StoredMove.Retention;
import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.mirror.move.StoredMove.Topic;
import io.kagami.mirror.move.StoredMove.Written;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.move.Route;
import io.kagami.protocol.move.Selection;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;

/** The content of {@code move.json}. Its keys are the components of these records, and of those of {@link StoredMove}. */
record MoveJson(
        long version,
        Cluster source,
        Cluster target,
        List<String> include,
        List<String> exclude,
        boolean copiesAcls,
        long bytesPerSecond,
        @JsonText.Inline Direction forward,
        Direction back,
        List<Map<String, String>> pendingAcls) {
    /** Format 10 has version 1. */
    private static final long VERSION = 2;

    record Cluster(String clusterId, String servers, Path file) {
        Cluster(Route.Cluster cluster) {
            this(cluster.id(), cluster.servers(), cluster.file());
        }
    }

    record Direction(
            Map<String, Topic> topics,
            Map<String, List<Long>> starts,
            Map<String, Resumption> resumed,
            Map<String, Group> groups,
            List<String> unseen) {
        Direction(StoredMove state) {
            this(state.topics(), state.starts(), state.resumed(), state.groups(), List.copyOf(state.unseen()));
        }
    }

    static MoveJson of(StoredMove either) {
        StoredMove state = either.forward();
        return new MoveJson(
                VERSION,
                new Cluster(state.route().source()),
                new Cluster(state.route().target()),
                state.selection().topics(),
                state.selection().exclude(),
                state.copiesAcls(),
                state.bytesPerSecond(),
                new Direction(state),
                new Direction(state.opposite()),
                state.pendingAcls().stream().map(Acl::fields).toList());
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
        if (version == VERSION) {
            state.throttle(field(json, "bytesPerSecond", Long.class));
            read(json, state);
            read(field(json, "back", Map.class), state.opposite());
        } else {
            each(json, "topics", (name, row) -> state.topics().put(name, topic(row, false, Common.NONE)));
        }
        for (Object row : field(json, "pendingAcls", List.class)) {
            state.pendingAcls()
                    .add(new Acl(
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

    private static void read(Object json, StoredMove state) {
        state.unseen().addAll(words(json, "unseen"));
        each(
                json,
                "topics",
                (name, row) -> state.topics()
                        .put(
                                name,
                                topic(
                                        row,
                                        field(row, "read", Boolean.class),
                                        common(field(row, "common", Map.class)))));
        each(json, "starts", (name, row) -> state.starts().put(name, numbers(field(json, "starts", Map.class), name)));
        each(
                json,
                "resumed",
                (name, row) -> state.resumed()
                        .put(
                                name,
                                new Resumption(numbers(row, "ends"), retention(((Map<?, ?>) row).get("retention")))));
        each(
                json,
                "groups",
                (name, row) -> state.groups()
                        .put(
                                name,
                                new Group(
                                        field(row, "byItself", Boolean.class),
                                        field(row, "switched", Boolean.class),
                                        words(row, "joined"),
                                        offsets(field(row, "left", Map.class)),
                                        offsets(field(row, "replaced", Map.class)))));
    }

    private static void each(Object json, String name, BiConsumer<String, Object> action) {
        Map<?, ?> rows = field(json, name, Map.class);
        rows.forEach((key, row) -> action.accept(key.toString(), row));
    }

    private static Topic topic(Object row, boolean read, Common common) {
        return new Topic(
                Stage.valueOf(text(row, "stage")),
                field(row, "bytesPerOffset", Number.class).doubleValue(),
                field(row, "urgent", Boolean.class),
                field(row, "lateOffsets", Long.class),
                texts(field(row, "losses", Map.class)),
                written(((Map<?, ?>) row).get("written")),
                read,
                common);
    }

    private static Common common(Object json) {
        return new Common(numbers(json, "ends"), field(json, "atMs", Long.class));
    }

    private static Retention retention(Object json) {
        return json == null ? null : new Retention(field(json, "ms", Long.class), field(json, "bytes", Long.class));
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
