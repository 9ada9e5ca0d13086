package io.kagami.protocol.client.admin;

import io.kagami.protocol.Printable;
import java.math.BigDecimal;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;

/**
 * Identifies one quota, such as a user's {@code producer_byte_rate}.
 *
 * @param entity names by entity type; an empty name is the default
 */
public record ClientQuota(Map<String, String> entity, String key) {
    public ClientQuota {
        entity = Collections.unmodifiableMap(new TreeMap<>(entity).descendingMap());
    }

    /** Lists all quotas. It needs DESCRIBE_CONFIGS on the cluster, and Kafka 2.6. */
    public static Call<Result<Map<ClientQuota, Double>>> describeAll() {
        return Call.of(
                new DescribeClientQuotasRequestData(),
                DescribeClientQuotasResponseData.class,
                response -> Result.of(response.errorCode(), response.errorMessage(), () -> valuesOf(response)));
    }

    private static Map<ClientQuota, Double> valuesOf(DescribeClientQuotasResponseData response) {
        Map<ClientQuota, Double> values = new HashMap<>();
        Stream.ofNullable(response.entries()).flatMap(List::stream).forEach(entry -> {
            Map<String, String> entity = new HashMap<>();
            entry.entity()
                    .forEach(part -> entity.put(part.entityType(), Objects.requireNonNullElse(part.entityName(), "")));
            entry.values().forEach(value -> values.put(new ClientQuota(entity, value.key()), value.value()));
        });
        return values;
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
