package io.kagami.broker.config;

import io.kagami.broker.metadata.core.Refusal;
import io.kagami.protocol.PatternList;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.protocol.Errors;

/** Turns the operations of IncrementalAlterConfigs into new values, as Kafka does for any resource. */
public final class ConfigEdits {
    private enum Operation {
        SET,
        DELETE,
        APPEND,
        SUBTRACT
    }

    /** What the keys of a resource are. */
    public interface Keys {
        boolean isList(String key);

        /** As it is now, defaults included. */
        String value(String key);

        /** Why a value that is no list is neither appended to nor subtracted from. */
        default Refusal noList(String operation, String key) {
            return new Refusal(
                    Errors.INVALID_CONFIG.code(),
                    "Can't " + operation + " to key " + key + " because its type is not LIST.");
        }
    }

    /** What a request wants: fills the map, where null removes a value, or refuses. */
    public interface Changes {
        /** @param now what is set, without defaults */
        Optional<Refusal> collect(Keys keys, Map<String, String> now, Map<String, String> changes);
    }

    private ConfigEdits() {}

    /**
     * What is wrong with a request whatever it is about; asked first, as Kafka does.
     *
     * @param keys all that it names
     * @param withoutValue those of them that need a value and have none
     */
    public static Optional<Refusal> malformed(List<String> keys, List<String> withoutValue) {
        if (new HashSet<>(keys).size() < keys.size()) {
            return refusal(Errors.INVALID_REQUEST, "Error due to duplicate config keys");
        }
        return withoutValue.isEmpty()
                ? Optional.empty()
                : refusal(Errors.INVALID_REQUEST, "Null value not supported for : " + String.join(", ", withoutValue));
    }

    public static Optional<Refusal> malformed(Collection<AlterableConfig> operations) {
        return malformed(
                operations.stream().map(AlterableConfig::name).toList(),
                operations.stream()
                        .filter(one -> one.value() == null && operation(one) != Operation.DELETE)
                        .map(AlterableConfig::name)
                        .toList());
    }

    /**
     * @param operations not {@link #malformed}
     * @param changes takes the new values; null removes the key
     */
    public static Optional<Refusal> collect(
            Collection<AlterableConfig> operations, Keys keys, Map<String, String> changes) {
        for (AlterableConfig one : operations) {
            String key = one.name();
            Operation operation = operation(one);
            if (operation == null) {
                return refusal(Errors.INVALID_REQUEST, "Unknown operation type " + one.configOperation());
            }
            if (operation == Operation.DELETE) {
                changes.put(key, null);
                continue;
            }
            if (operation == Operation.SET) {
                changes.put(key, one.value());
                continue;
            }
            if (!keys.isList(key)) {
                return Optional.of(keys.noList(operation.name(), key));
            }
            changes.put(key, edited(operation, keys.value(key), one.value()));
        }
        return Optional.empty();
    }

    /** Null when there is no such operation. */
    private static Operation operation(AlterableConfig one) {
        byte id = one.configOperation();
        return id < 0 || id >= Operation.values().length ? null : Operation.values()[id];
    }

    private static Optional<Refusal> refusal(Errors error, String text) {
        return Optional.of(new Refusal(error.code(), text));
    }

    private static String edited(Operation operation, String before, String operand) {
        List<String> values = new ArrayList<>(split(before));
        values.removeIf(String::isEmpty);
        Map<String, Integer> operands = new LinkedHashMap<>();
        // An empty entry is kept, so that the validation reports it.
        split(operand).forEach(value -> operands.merge(value, 1, Integer::sum));
        if (operation == Operation.SUBTRACT) {
            // As in Kafka, each operand removes one occurrence.
            values.removeIf(value -> operands.merge(value, -1, Integer::sum) >= 0);
        } else {
            values.forEach(operands::remove);
            values.addAll(operands.keySet());
        }
        return String.join(",", values);
    }

    private static List<String> split(String list) {
        List<String> entries = new ArrayList<>(PatternList.split(list));
        // As in Kafka, trailing commas add no entries.
        while (!list.isBlank()
                && !entries.isEmpty()
                && entries.get(entries.size() - 1).isEmpty()) {
            entries.remove(entries.size() - 1);
        }
        return entries;
    }

    /** What there will be. */
    public static Map<String, String> after(Map<String, String> before, Map<String, String> changes) {
        Map<String, String> after = new HashMap<>(before);
        changes.forEach((key, value) -> {
            if (value == null) {
                after.remove(key);
            } else {
                after.put(key, value);
            }
        });
        return after;
    }
}
