package io.kagami.broker.monitoring.metrics;

import io.kagami.protocol.LongNames;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The gauge samples of one scrape whose label values are not known in advance, in Prometheus' text format. Not thread-safe. */
final class Samples {
    /** Each family has its own limit, so that one with many series displaces no other. */
    static final int FAMILY_BYTES_MAX = 8 << 20;

    private static final String OMITTED = "kagami_metrics_omitted_series";

    private static final class Family {
        private final StringBuilder text = new StringBuilder();
        private long bytes;
    }

    private final Map<String, Family> families = new LinkedHashMap<>();
    private long omitted;

    /**
     * Counts the sample as omitted if its family is full.
     *
     * @param labels names and values in turn; the caller shortens values that a client has chosen
     */
    void add(String name, double value, String... labels) {
        Family family = families.computeIfAbsent(name, any -> new Family());
        if (family.bytes >= FAMILY_BYTES_MAX) {
            omitted++;
            return;
        }
        String line = line(name, value, labels);
        family.text.append(line);
        family.bytes += LongNames.bytes(line);
    }

    private static String line(String name, double value, String... labels) {
        StringBuilder text = new StringBuilder(name);
        for (int i = 0; i < labels.length; i += 2) {
            text.append(i == 0 ? '{' : ',').append(labels[i]).append("=\"");
            text.append(
                    labels[i + 1].replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n"));
            text.append('"');
        }
        return text.append(labels.length == 0 ? " " : "} ")
                .append(value)
                .append('\n')
                .toString();
    }

    String text() {
        List<CharSequence> parts = new ArrayList<>();
        families.forEach((name, family) -> parts.addAll(List.of(type(name), family.text)));
        parts.add(type(OMITTED) + line(OMITTED, (double) omitted));
        return String.join("", parts);
    }

    private static String type(String name) {
        return "# TYPE " + name + (name.endsWith("_total") ? " counter\n" : " gauge\n");
    }
}
