package io.kagami.broker;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.rolling.FixedWindowRollingPolicy;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.util.FileSize;
import io.kagami.protocol.command.EmbeddedNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.Properties;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/** The broker as the node of {@code kagami move}. */
public final class InProcessNode implements EmbeddedNode {
    private static final long LOG_BYTES_MAX = 8 << 20;

    @Override
    public Running start(Map<String, String> configs, Path log, Consumer<String> onFatal) throws IOException {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            logTo(log, context);
        }
        Broker broker = Broker.start(parse(configs), InstantSource.system(), (what, failure) -> {
            LoggerFactory.getLogger(InProcessNode.class).error(what, failure);
            onFatal.accept(what);
        });
        return new Running() {
            @Override
            public int port() {
                return broker.addresses().values().iterator().next().getPort();
            }

            @Override
            public void close() {
                broker.close();
            }
        };
    }

    private static BrokerConfig parse(Map<String, String> configs) throws IOException {
        Properties properties = new Properties();
        properties.putAll(configs);
        ByteArrayOutputStream escaped = new ByteArrayOutputStream();
        properties.store(escaped, null);
        return BrokerConfigReader.parse(
                escaped.toString(StandardCharsets.US_ASCII).lines().toList(), "the embedded node");
    }

    /** Keeps the file and one predecessor, because the disk may be small. */
    private static void logTo(Path file, LoggerContext context) {
        PatternLayoutEncoder encoder = new PatternLayoutEncoder();
        encoder.setContext(context);
        encoder.setPattern("%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{24} %msg %kvp%n");
        encoder.start();
        RollingFileAppender<ILoggingEvent> appender = new RollingFileAppender<>();
        appender.setContext(context);
        appender.setFile(file.toString());
        appender.setEncoder(encoder);
        FixedWindowRollingPolicy names = new FixedWindowRollingPolicy();
        names.setContext(context);
        names.setParent(appender);
        names.setFileNamePattern(file.toString().replace("%", "\\%") + ".%i");
        names.setMaxIndex(1);
        names.start();
        SizeBasedTriggeringPolicy<ILoggingEvent> size = new SizeBasedTriggeringPolicy<>();
        size.setContext(context);
        size.setMaxFileSize(new FileSize(LOG_BYTES_MAX));
        size.start();
        appender.setRollingPolicy(names);
        appender.setTriggeringPolicy(size);
        appender.start();
        context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(appender);
    }
}
