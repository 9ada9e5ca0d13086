package io.kagami.mirror.core;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * What a stored operation or a topic's desired state carries: the operator's {@link Permit}s and the engine's own {@link Mark}s, in one set. Code that needs
 * to know what is stored for a topic asks its {@link io.kagami.mirror.core.role.TopicRole}.
 */
public sealed interface Flag permits Permit, Mark {
    /** As it is sent between nodes. */
    String name();

    String storedName();

    static List<Flag> all() {
        return Stream.<Flag>concat(Stream.of(Permit.values()), Stream.of(Mark.values()))
                .toList();
    }

    static Flag named(String name) {
        return find(Flag::name, name);
    }

    static Flag storedAs(String storedName) {
        return find(Flag::storedName, storedName);
    }

    private static Flag find(Function<Flag, String> spelling, String text) {
        return all().stream()
                .filter(flag -> spelling.apply(flag).equals(text))
                .findAny()
                .orElseThrow(
                        () -> new IllegalArgumentException("\"" + text + "\" is not an option of mirror commands"));
    }
}
