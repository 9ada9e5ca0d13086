package io.kagami.it.support;

import java.util.Map;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Gives test classes the source that they share: one broker of the newest Kafka, started at the first use. Each test JVM has its own,
 * and it ends with the JVM. Whoever needs a cluster of another shape starts it with {@link SourceKafka#start} and closes it.
 */
public final class Sources implements ParameterResolver {
    /** The newest Kafka; the shared source runs it. */
    public static final String NEWEST = "4.4.0";

    /** What it is told beside what every forked Kafka is. */
    public static final Map<String, String> PROPERTIES = Map.of(
            "message.max.bytes", "33554432",
            "log.cleaner.backoff.ms", "500",
            "log.cleaner.min.cleanable.ratio", "0.01",
            // records of tests have timestamps of long ago
            "log.retention.ms", "-1",
            "auto.create.topics.enable", "false");

    private static SourceKafka shared;

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == SourceKafka.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return shared();
    }

    /** Not in a store of JUnit: Surefire runs each class by itself, and stores end with each run. */
    private static synchronized SourceKafka shared() {
        if (shared == null) {
            shared = SourceKafka.start("shared", new SourceKafka.Spec(NEWEST, 1, PROPERTIES, "768m"));
        }
        return shared;
    }
}
