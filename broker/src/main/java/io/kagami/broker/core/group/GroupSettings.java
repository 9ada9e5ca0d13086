package io.kagami.broker.core.group;

import io.kagami.broker.core.group.ConsumerLimits.Span;
import java.util.List;
import java.util.Map;

/**
 * Resolves the {@link GroupKey configs} of groups on one broker.
 *
 * @param broker the broker's configs that begin with {@code group.}; one that is missing has its default
 */
public record GroupSettings(Map<String, String> broker) {
    public static final GroupSettings DEFAULT = new GroupSettings(Map.of());

    /** @throws IllegalArgumentException if the broker's default is outside its bounds */
    public Span span(GroupKey key) {
        Span span = key.span();
        return new Span(
                brokerNumber(key.brokerKey(), span.usual()),
                brokerNumber(key.minKey(), span.min()),
                brokerNumber(key.maxKey(), span.max()));
    }

    private int brokerNumber(String key, int otherwise) {
        String value = broker.get(key);
        return value == null ? otherwise : Integer.parseInt(value.trim());
    }

    /** The value in effect for a group with these overrides. A number is clamped to the broker's bounds. */
    public String value(GroupKey key, Map<String, String> overrides) {
        return key.span() == null
                ? key.normalized(
                        overrides.getOrDefault(key.key(), broker.getOrDefault(key.brokerKey(), key.defaultValue())))
                : Integer.toString(number(key, overrides));
    }

    public int number(GroupKey key, Map<String, String> overrides) {
        return span(key).of(overrides.get(key.key()));
    }

    public List<String> list(GroupKey key, Map<String, String> overrides) {
        String value = value(key, overrides);
        return value.isEmpty() ? List.of() : List.of(value.split(","));
    }

    public int streamsMembersMax() {
        return brokerNumber("group.streams.max.size", Integer.MAX_VALUE);
    }

    public int shareMembersMax() {
        return brokerNumber("group.share.max.size", 200);
    }

    public int shareSessionsMax() {
        return brokerNumber("group.share.max.share.sessions", 2_000);
    }
}
