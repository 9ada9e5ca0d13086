package io.kagami.broker.monitoring.metrics;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;
import java.util.Set;

/** The help text of every {@code kagami_} metric, from {@code metric-help.properties}. It is loaded at the first scrape. */
public final class MetricCatalogue {
    private static final String HELP = "# HELP ";
    private static final String TYPE = "# TYPE ";
    private static final Properties TEXTS = load();

    private MetricCatalogue() {}

    private static Properties load() {
        try (InputStream in = MetricCatalogue.class.getResourceAsStream("metric-help.properties")) {
            Properties texts = new Properties();
            texts.load(in);
            return texts;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The metric families, as Prometheus names them. */
    public static Set<String> names() {
        return TEXTS.stringPropertyNames();
    }

    /** Gives each listed family in the text of a scrape its help line. Other families keep their own. */
    static String addHelp(String scrape) {
        StringBuilder text = new StringBuilder(scrape.length());
        for (String line : scrape.split("\n")) {
            String family = line.startsWith(HELP) || line.startsWith(TYPE) ? line.split(" ", 4)[2] : "";
            String help = TEXTS.getProperty(family);
            if (help != null && line.startsWith(TYPE)) {
                text.append(HELP).append(family).append(' ').append(help).append('\n');
            }
            if (help == null || line.startsWith(TYPE)) {
                text.append(line).append('\n');
            }
        }
        return text.toString();
    }
}
