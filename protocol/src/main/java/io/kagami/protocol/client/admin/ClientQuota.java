package io.kagami.protocol.client.admin;

import io.kagami.protocol.Printable;
import java.math.BigDecimal;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Identifies one quota, such as a user's {@code producer_byte_rate}.
 *
 * @param entity names by entity type; an empty name is the default
 */
public record ClientQuota(Map<String, String> entity, String key) {
    public ClientQuota {
        entity = Collections.unmodifiableMap(new TreeMap<>(entity).descendingMap());
    }

    /** A value as a decimal number without an exponent. */
    public static String text(double value) {
        return Double.isFinite(value)
                ? BigDecimal.valueOf(value).stripTrailingZeros().toPlainString()
                : Double.toString(value);
    }

    @Override
    public String toString() {
        return entity.entrySet().stream()
                .map(part -> part.getValue().isEmpty()
                        ? "the default " + Printable.of(part.getKey())
                        : Printable.of(part.getKey()) + " " + Printable.of(part.getValue()))
                .collect(Collectors.joining(" with ", Printable.of(key) + " of ", ""));
    }
}
