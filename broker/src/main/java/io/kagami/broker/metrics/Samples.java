package io.kagami.broker.metrics;

import java.util.LinkedHashMap;
import java.util.Map;

/** The gauge samples of one scrape whose label values are not known in advance, in Prometheus' text format. Not thread-safe. */
final class Samples {
    private final Map<String, StringBuilder> families = new LinkedHashMap<>();

    /** @param labels names and values in turn */
    void add(String name, double value, String... labels) {
        StringBuilder text = families.computeIfAbsent(name, any -> new StringBuilder("# TYPE " + name + " gauge\n"));
        text.append(name);
        for (int i = 0; i < labels.length; i += 2) {
            text.append(i == 0 ? '{' : ',').append(labels[i]).append("=\"");
            text.append(
                    labels[i + 1].replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n"));
            text.append('"');
        }
        text.append(labels.length == 0 ? " " : "} ").append(value).append('\n');
    }

    String text() {
        return String.join("", families.values());
    }
}
