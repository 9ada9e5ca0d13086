package io.kagami.it.diff;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/**
 * What a response of any API has served and denied. Its parts, such as a partition or a group, are the structures that are denied or
 * contain no others. So what a denied structure still contains counts as served.
 *
 * @param operations the union of the authorized operations that the response reports
 */
record Served(Set<Part> parts, Set<AclOperation> operations) {
    private static final Set<Errors> DENIALS = Set.of(
            Errors.TOPIC_AUTHORIZATION_FAILED,
            Errors.GROUP_AUTHORIZATION_FAILED,
            Errors.CLUSTER_AUTHORIZATION_FAILED,
            Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    /** A denied structure has these too. */
    private static final Set<String> ECHOES = Set.of("currentLeader", "entity");

    private static final String FOREIGN_ID = "the ID of no";
    private static final Pattern NAME = Pattern.compile("(no|ok[a-z-]*?)(r\\d+r)?");

    /**
     * @param names of the resources that it lies within, without the number of the run
     * @param denial NONE if it is served
     */
    record Part(String path, List<String> names, Errors denial) {
        Part(String path) {
            this(path, List.of(), Errors.NONE);
        }

        boolean foreign() {
            return names.contains("no") || names.contains(FOREIGN_ID);
        }
    }

    /** @param foreignId of the topic "no" */
    static Served of(Object response, Uuid foreignId) {
        Served served = new Served(new HashSet<>(), new HashSet<>());
        if (response instanceof Map<?, ?> fields) {
            served.add(fields, "", List.of(), foreignId);
        } else if (response.equals(Wire.NOTHING)) {
            served.parts.add(new Part(Wire.NOTHING));
        }
        return served;
    }

    private void add(Map<?, ?> fields, String path, List<String> outer, Uuid foreignId) {
        List<String> names = new ArrayList<>(outer);
        Errors denial = Errors.NONE;
        IdentityHashMap<Map<?, ?>, String> inner = new IdentityHashMap<>();
        for (Map.Entry<?, ?> field : fields.entrySet()) {
            String name = (String) field.getKey();
            switch (field.getValue()) {
                case Long code
                when name.endsWith("rrorCode") && DENIALS.contains(Errors.forCode(code.shortValue())) ->
                    denial = Errors.forCode(code.shortValue());
                case Long bits when name.endsWith("uthorizedOperations") && bits > 0 -> addOperations(name, bits);
                case String text when NAME.matcher(text).matches() -> names.add(text.replaceFirst("r\\d+r", ""));
                case Uuid id when id.equals(foreignId) -> names.add(FOREIGN_ID);
                case Map<?, ?> one when !ECHOES.contains(name) -> inner.put(one, name);
                case List<?> list
                when !ECHOES.contains(name) ->
                    list.stream().filter(Map.class::isInstance).forEach(each -> inner.put((Map<?, ?>) each, name));
                case null, default -> {}
            }
        }
        if (inner.isEmpty() || denial != Errors.NONE) {
            parts.add(new Part(path, names, denial));
        }
        for (Map.Entry<Map<?, ?>, String> each : inner.entrySet()) {
            add(each.getKey(), path + "/" + each.getValue(), names, foreignId);
        }
    }

    private void addOperations(String field, long bits) {
        Stream.of(AclOperation.values())
                .filter(each -> (bits & 1L << each.code()) != 0)
                .forEach(operations::add);
        // DescribeCluster hides only this field.
        if (field.startsWith("cluster")) {
            parts.add(new Part(field));
        }
    }

    List<Part> served() {
        return parts.stream().filter(part -> part.denial() == Errors.NONE).toList();
    }

    List<Part> denied() {
        return parts.stream().filter(part -> part.denial() != Errors.NONE).toList();
    }
}
