package io.kagami.cli.admin;

import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * A value of {@code --topic} in the form {@code orders} or {@code orders:0,1}.
 *
 * @param partitions empty for all
 */
record TopicSelector(String topic, Set<Integer> partitions) {
    static final String NAME = "[\\w.-]{1,249}";

    static final class Converter implements ITypeConverter<TopicSelector> {
        @Override
        public TopicSelector convert(String text) {
            String[] parts = text.split(":", 2);
            if (!parts[0].matches(NAME)) {
                throw malformed();
            }
            return new TopicSelector(
                    parts[0],
                    parts.length == 1
                            ? Set.of()
                            : Stream.of(parts[1].split(",", -1))
                                    .map(Converter::partition)
                                    .collect(Collectors.toUnmodifiableSet()));
        }

        private static int partition(String number) {
            if (!number.matches("[0-9]{1,9}")) {
                throw malformed();
            }
            return Integer.parseInt(number);
        }

        private static TypeConversionException malformed() {
            return new TypeConversionException(
                    "specify one topic, such as orders or orders:0,1, and repeat the option for more");
        }
    }
}
