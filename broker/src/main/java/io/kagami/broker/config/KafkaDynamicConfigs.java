package io.kagami.broker.config;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;

/** Kafka's dynamic broker configs that have no {@link BrokerKey}. Most have no effect, but they are validated and described as in Kafka. */
public final class KafkaDynamicConfigs {
    private static final Map<String, Row> ROWS = KafkaReadOnlyConfigs.lines("changeable-configs.txt")
            .map(Row::of)
            .collect(Collectors.toMap(Row::name, row -> row));

    /** By name, as DescribeConfigs shows them once they are set. */
    static final Map<String, BrokerSetting> SETTINGS = ROWS.values().stream()
            .collect(Collectors.toUnmodifiableMap(
                    Row::name, row -> new BrokerSetting(null, null, row.type(), null, true)));

    private enum Whose {
        ALL,
        BROKER,
        LISTENER
    }

    /** @param validator null when every value of the type will do */
    private record Row(String name, ConfigDef.Type type, Whose whose, ConfigDef.Validator validator) {
        static Row of(String line) {
            String[] words = line.split(" ");
            ConfigDef.Type type = ConfigDef.Type.valueOf(words[1]);
            return new Row(
                    words[0], type, Whose.valueOf(words[2]), validator(type, words.length > 3 ? words[3] : null));
        }

        private static ConfigDef.Validator validator(ConfigDef.Type type, String bound) {
            if (type == ConfigDef.Type.LIST) {
                return ConfigDef.ValidList.anyNonDuplicateValues(true, false);
            } else if (bound == null) {
                return null;
            }
            return type == ConfigDef.Type.STRING
                    ? ConfigDef.ValidString.in(bound.split(","))
                    : ConfigDef.Range.atLeast(Long.parseLong(bound));
        }
    }

    private KafkaDynamicConfigs() {}

    /** Whether a broker of Apache Kafka 4.4 has such a config. */
    public static boolean isOfKafka(String name) {
        return ROWS.containsKey(name) || KafkaReadOnlyConfigs.NAMES.contains(name);
    }

    /** The names for which {@link #isOfKafka} is true. */
    public static List<String> kafkaNames() {
        return Stream.concat(ROWS.keySet().stream(), KafkaReadOnlyConfigs.NAMES.stream())
                .toList();
    }

    /** Why a config cannot have this value, in Kafka's words; empty when it can, and for configs that are not among these. */
    public static Optional<String> problem(String name, String value) {
        Row row = ROWS.get(name);
        if (row == null) {
            return Optional.empty();
        }
        try {
            Object parsed = ConfigDef.parseType(name, value, row.type());
            if (row.validator() != null) {
                row.validator().ensureValid(name, parsed);
            }
            return Optional.empty();
        } catch (ConfigException e) {
            return Optional.of(e.getMessage());
        }
    }

    /** Why a config cannot be set there, in Kafka's words; empty when it can. */
    static Optional<String> misplaced(String name, boolean ofAllBrokers) {
        Whose whose = ROWS.containsKey(name) ? ROWS.get(name).whose() : Whose.ALL;
        if (whose == Whose.LISTENER) {
            return Optional.of(
                    "These security configs can be dynamically updated only per-listener using the listener prefix: ["
                            + name + "]");
        }
        return whose == Whose.BROKER && ofAllBrokers
                ? Optional.of("Cannot update these configs at default cluster level, broker id must be specified: ["
                        + name + "]")
                : Optional.empty();
    }
}
