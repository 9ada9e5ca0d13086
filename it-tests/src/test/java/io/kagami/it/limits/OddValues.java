package io.kagami.it.limits;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** Config values at the edges of what parsers accept. The only host that any of them names is 127.0.0.1. */
final class OddValues {
    private static final List<String> NUMBERS = List.of(
            "0",
            "1",
            "-1",
            "-2",
            "14",
            "+7",
            "007",
            "1048576",
            "2147483647",
            "2147483648",
            "-2147483648",
            "9223372036854775807",
            "-9223372036854775808",
            "9223372036854775808",
            "0.5",
            "1e3",
            "1d",
            "NaN",
            "Infinity",
            "\u0663");

    private static final List<String> TEXTS = List.of(
            "",
            " ",
            ",",
            "a,,b",
            "TRUE",
            "null",
            "compact",
            "zstd",
            "LogAppendTime",
            "ssl",
            "PEM",
            "*",
            "(",
            "\\",
            "a{1,3}",
            "\"a\"",
            "%s%n",
            "a\nb",
            "a\0b",
            "\ud83d\ude00",
            "${x}",
            "x".repeat(30_000),
            "(".repeat(5000) + ")".repeat(5000),
            "((a{1000}){1000}){1000}",
            "M required;",
            "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----");

    private static final List<String> ADDRESSES = List.of(
            "PLAINTEXT://127.0.0.1:1",
            "127.0.0.1:1 127.0.0.1:1",
            "127.0.0.1:1,",
            "127.0.0.1:+1",
            "127.0.0.1:0",
            "127.0.0.1:65536",
            "127.0.0.1",
            "http://127.0.0.1:1/");

    /** {@link String#trim} removes the first two, {@link String#strip} the second and third, neither the last. */
    private static final List<String> PADDING = List.of("\1", "\t", "\u2003", "\u00a0");

    private OddValues() {}

    /**
     * Selects {@code count} values and adds those derived from the key: addresses, or padded forms of a valid value.
     *
     * @param current a valid value of the key, or null
     */
    static List<String> sample(String key, String current, int count, Random random) {
        List<String> values = new ArrayList<>(NUMBERS);
        values.addAll(TEXTS);
        values.add(Long.toString(random.nextLong() >>> random.nextInt(64)));
        Collections.shuffle(values, random);
        values.subList(Math.min(count, values.size()), values.size()).clear();
        if (key.endsWith(".servers") || key.endsWith(".url")) {
            values.addAll(ADDRESSES);
        } else {
            // A padded address would be a host name to look up.
            String valid = current == null ? "1000" : current;
            PADDING.forEach(pad -> values.add(random.nextBoolean() ? pad + valid : valid + pad));
        }
        Collections.shuffle(values, random);
        return values;
    }
}
