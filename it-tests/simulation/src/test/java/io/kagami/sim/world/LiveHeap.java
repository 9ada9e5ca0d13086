package io.kagami.sim.world;

import io.kagami.sim.runtime.SimAgent;
import java.lang.instrument.Instrumentation;
import java.lang.ref.Reference;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The objects that a node can reach. The search stops at the simulation's own objects, and at those that all nodes of the JVM share.
 * An object's owner is the last field of Kagami on the shortest path to it, such as {@code GroupShard.groups}; the fields of records do not count.
 */
public final class LiveHeap {
    private static final List<String> SHARED = List.of(
            "io.kagami.sim.",
            "io.netty.buffer.",
            "ch.qos.",
            "com.fasterxml.",
            "com.sun.",
            "sun.",
            "java.lang.reflect.",
            "java.lang.invoke.",
            "io.kagami.log.ProducerMemory",
            "io.kagami.log.disk.FileBudget");

    private final Instrumentation jvm = SimAgent.instrumentation();
    private final Map<String, List<Field>> fields = new HashMap<>();
    private final Deque<Found> unvisited = new ArrayDeque<>();
    private final Map<String, Long> bytes = new TreeMap<>();
    private final List<Found> strings = new ArrayList<>();

    /** All identity hashes are equal in the simulation, so an IdentityHashMap would be one long list. */
    private final Map<Integer, List<Object>> seen = new HashMap<>();

    private record Found(Object object, String owner) {}

    private LiveHeap() {}

    public static LiveHeap of(Node node) {
        LiveHeap heap = new LiveHeap();
        try {
            heap.walk(node.broker());
        } catch (IllegalAccessException e) {
            throw new LinkageError("A field cannot be read", e);
        }
        return heap;
    }

    public long bytes(Predicate<String> owner) {
        return bytes.keySet().stream().filter(owner).mapToLong(bytes::get).sum();
    }

    /** The owners that refer to a matching string. */
    public Stream<String> ownersOf(Predicate<String> text) {
        return strings.stream()
                .filter(found -> text.test((String) found.object()))
                .map(Found::owner)
                .distinct();
    }

    private void walk(Object root) throws IllegalAccessException {
        add(root, "Broker");
        for (Found next = unvisited.poll(); next != null; next = unvisited.poll()) {
            bytes.merge(next.owner(), jvm.getObjectSize(next.object()), Long::sum);
            if (next.object() instanceof Object[] array) {
                for (Object element : array) {
                    add(element, next.owner());
                }
            }
            Class<?> type = next.object().getClass();
            boolean owns = type.getName().startsWith("io.kagami.") && !type.isRecord() && !type.isHidden();
            for (Field field : fields.computeIfAbsent(type.getName(), name -> references(type))) {
                add(field.get(next.object()), owns ? type.getSimpleName() + "." + field.getName() : next.owner());
            }
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private void add(Object object, String owner) {
        if (object == null || isShared(object.getClass())) {
            return;
        }
        if (object instanceof String) {
            strings.add(new Found(object, owner));
        }
        List<Object> similar = seen.computeIfAbsent(hash(object), any -> new ArrayList<>());
        for (Object other : similar) {
            if (other == object) {
                return;
            }
        }
        similar.add(object);
        unvisited.add(new Found(object, owner));
    }

    private static int hash(Object object) {
        if (object instanceof byte[] bytes) {
            return Arrays.hashCode(bytes);
        }
        return (object instanceof String text ? text : object.getClass().getName()).hashCode();
    }

    private static boolean isShared(Class<?> type) {
        return SHARED.stream().anyMatch(type.getName()::startsWith)
                || Stream.of(Class.class, ClassLoader.class, Module.class, Thread.class, Reference.class)
                        .anyMatch(shared -> shared.isAssignableFrom(type));
    }

    private List<Field> references(Class<?> type) {
        List<Field> found = new ArrayList<>();
        for (Class<?> each = type; each != null; each = each.getSuperclass()) {
            for (Field field : each.getDeclaredFields()) {
                if (!field.getType().isPrimitive() && !Modifier.isStatic(field.getModifiers())) {
                    Map<String, Set<Module>> opens = Map.of(each.getPackageName(), Set.of(LiveHeap.class.getModule()));
                    jvm.redefineModule(each.getModule(), Set.of(), Map.of(), opens, Set.of(), Map.of());
                    field.setAccessible(true);
                    found.add(field);
                }
            }
        }
        return found;
    }
}
