package io.kagami.broker;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.rolling.FixedWindowRollingPolicy;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.util.FileSize;
import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BrokerConfig.HostPort;
import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.broker.config.ListenerReader;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.mirror.ports.CoordinatorRecords;
import io.kagami.broker.monitoring.metrics.MoveMonitor;
import io.kagami.broker.network.BindFailure;
import io.kagami.log.disk.Disk;
import io.kagami.mirror.move.EmbeddedNode;
import io.kagami.mirror.move.Move;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.MoveRequest;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.MoveView;
import io.kagami.protocol.move.Mover;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Route;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.slf4j.LoggerFactory;

/** The service behind {@code kagami move}: the engine's {@link Move}, with this broker as its node. */
public final class InProcessMover implements Mover {
    private static final String METRICS_LISTENER = "http://127.0.0.1:9465";
    private static final long LOG_BYTES_MAX = 8 << 20;

    private final AtomicBoolean logs = new AtomicBoolean();
    private final Move move = new Move(
            (configs, log, onFatal) -> {
                if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context && !logs.getAndSet(true)) {
                    logTo(log, context);
                }
                return startNode(configs, onFatal, UnaryOperator.identity());
            },
            new CoordinatorRecords());

    @Override
    public Optional<Route> find(Path dir) {
        return move.find(dir);
    }

    @Override
    public Outcome run(MoveRequest request, MoveView view) {
        if (!request.has(Option.FOLLOW)) {
            return move.run(request, view);
        }
        String listener = request.settings().metricsListener();
        try (MoveMonitor monitor = new MoveMonitor(move::reading)) {
            Optional<String> failure = listen(monitor, Objects.requireNonNullElse(listener, METRICS_LISTENER));
            if (failure.isPresent() && listener != null) {
                return Outcome.error(failure.get());
            }
            // Several moves can run on one machine.
            failure.ifPresent(text -> view.warn(List.of(Finding.Code.ERROR.of(
                    null, text + ". The move serves no metrics until it is started with a free port"))));
            return move.run(request, view);
        }
    }

    /** Returns why it cannot. */
    private static Optional<String> listen(MoveMonitor monitor, String listener) {
        Optional<HostPort> address = ListenerReader.http(listener);
        if (address.isEmpty()) {
            return Optional.of("--metrics-listener must be http://HOST:PORT, but is " + Printable.of(listener));
        }
        try {
            monitor.start(address.get());
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(
                    "--metrics-listener cannot listen on " + listener + ": " + BindFailure.text(e.getCause()));
        }
    }

    @Override
    public Outcome join(MoveRequest request, MoveView view, BooleanSupplier cancelled) {
        return move.join(request, view, cancelled);
    }

    @Override
    public void interrupt() {
        move.interrupt();
    }

    /** @param dataDisk wraps the disk of the log directory */
    static EmbeddedNode.Running startNode(
            Map<String, String> configs, Consumer<String> onFatal, UnaryOperator<Disk> dataDisk) throws IOException {
        Broker broker = Broker.startUnbound(
                parse(configs),
                (what, failure) -> {
                    LoggerFactory.getLogger(InProcessMover.class).error(what, failure);
                    onFatal.accept(what);
                },
                dataDisk);
        return new EmbeddedNode.Running() {
            @Override
            public CompletionStage<Body> serve(PrivateApi api, Body request) {
                return broker.serve(api, request);
            }

            @Override
            public CompletionStage<?> deleteTopic(String name) {
                ClusterImage image = broker.cluster().image();
                TopicImage topic = image.topics().get(name);
                return broker.cluster()
                        .propose(new TopicRecord.MirrorTopicDeleted(
                                topic.mirror(),
                                image.coordinatorTerm(topic.mirror()),
                                topic.id(),
                                topic.desiredIndex()));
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
