package io.kagami.broker.monitoring.metrics;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.core.instrument.config.NamingConvention;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;
import java.util.Set;

/** The help text of every {@code kagami_} metric, from {@code metric-help.properties}. */
public final class MetricCatalogue {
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

    /** Null for a family that is not listed. */
    static String help(String family) {
        return TEXTS.getProperty(family);
    }

    /** Gives each listed meter its help text. Other meters keep their own. */
    static MeterFilter descriptions(NamingConvention convention) {
        return new MeterFilter() {
            @Override
            public Meter.Id map(Meter.Id id) {
                String family = id.getConventionName(convention);
                String help = TEXTS.getProperty(family, help(family + "_total"));
                return help == null
                        ? id
                        : new Meter.Id(id.getName(), Tags.of(id.getTags()), id.getBaseUnit(), help, id.getType());
            }
        };
    }
}
