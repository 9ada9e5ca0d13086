package io.kagami.cli.move;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.file.FileReason;
import io.kagami.cli.mirrors.action.OperationWait;
import io.kagami.cli.view.Numbers;
import io.kagami.protocol.Causes;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.command.EmbeddedNode;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.security.ClientSecurity;
import io.kagami.protocol.security.MirrorLogin;
import io.kagami.protocol.security.SecurityKeys;
import io.kagami.protocol.security.SecurityPolicy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/** The node inside the command. It listens on loopback, and only this process knows its password. */
final class BufferNode implements AutoCloseable {
    static final long BUFFER_BYTES = 512 << 20;
    static final long DRY_RUN_BYTES = 16 << 20;
    private static final long ROOM_MIN = 128 << 20;
    private static final String PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required ";
    private static final String UNBOUNDED = Integer.toString(Integer.MAX_VALUE);

    private final String password = HexFormat.of().formatHex(randomBytes());
    private final MoveDirectory directory;
    private final CompletableFuture<EmbeddedNode.Running> running;
    private boolean closed;

    /** Starts the node in the background. */
    BufferNode(MoveDirectory directory, long bufferBytes, List<MirrorLogin> logins, Consumer<String> onFatal) {
        this.directory = directory;
        long room = directory.room();
        if (room < ROOM_MIN) {
            throw new Refused("The disk of " + directory.node().getParent() + " has only " + Numbers.bytes(room)
                    + " free, and a move needs " + Numbers.bytes(ROOM_MIN) + ".");
        }
        Map<String, String> configs = configs(Math.min(bufferBytes, room / 2));
        logins.forEach(login -> login.brokerConfig()
                .forEach((key, value) -> configs.merge(key, value, (one, other) -> one + "," + other)));
        running = CompletableFuture.supplyAsync(() -> start(configs, onFatal), Tasks.blocking("move-node"));
    }

    private static byte[] randomBytes() {
        byte[] bytes = new byte[24];
        new SecureRandom().nextBytes(bytes);
        return bytes;
    }

    private Map<String, String> configs(long bufferBytes) {
        Map<String, String> configs = new TreeMap<>();
        configs.put("mirror.buffer.bytes", Long.toString(bufferBytes));
        configs.put("log.dirs", directory.node().toString());
        configs.put("log.disk.min.free.bytes", Long.toString(16 << 20));
        configs.put("listeners", "SASL_PLAINTEXT://127.0.0.1:0");
        configs.put("sasl.enabled.mechanisms", "PLAIN");
        configs.put(
                "listener.name.sasl_plaintext.plain.sasl.jaas.config",
                PLAIN + login() + " user_move=\"" + password + "\";");
        configs.put("metrics.listener", "");
        configs.put("num.network.threads", "1");
        configs.put("auto.create.topics.enable", "false");
        configs.put("offsets.topic.num.partitions", "1");
        configs.put("transaction.state.log.num.partitions", "1");
        configs.put("mirror.state.topic.num.partitions", "1");
        configs.put("mirror.metadata.refresh.interval.ms", "5000");
        // The command's timeout ends the retries.
        configs.put("mirror.failed.retry.max.attempts", Short.toString(Short.MAX_VALUE));
        configs.put("mirror.failed.retry.max.backoff.ms", "5000");
        // The node must hold whatever the source has accepted.
        configs.put("mirror.fetch.hard.max.bytes", Integer.toString(1 << 30));
        configs.put("offset.metadata.max.bytes", "10922");
        for (String type : List.of("consumer", "share", "streams")) {
            configs.put("group." + type + ".min.heartbeat.interval.ms", "1");
            configs.put("group." + type + ".min.session.timeout.ms", "1");
            for (String key : List.of("heartbeat.interval.ms", "session.timeout.ms", "assignment.interval.ms")) {
                configs.put("group." + type + ".max." + key, UNBOUNDED);
            }
        }
        configs.put("group.streams.max.standby.replicas", UNBOUNDED);
        configs.put("group.share.max.delivery.count.limit", "25");
        configs.put("group.share.max.partition.max.record.locks", "10000");
        configs.put("group.share.min.record.lock.duration.ms", "1000");
        configs.put("group.share.max.record.lock.duration.ms", "3600000");
        return configs;
    }

    private String login() {
        return "username=\"move\" password=\"" + password + "\"";
    }

    private EmbeddedNode.Running start(Map<String, String> configs, Consumer<String> onFatal) {
        EmbeddedNode node = ServiceLoader.load(EmbeddedNode.class)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("the broker's jar is missing"));
        try {
            return node.start(configs, directory.log(), onFatal);
        } catch (IOException e) {
            throw new UncheckedIOException(FileReason.of(e), e);
        }
    }

    /** Waits for the start. */
    Wire connect(Clusters clusters) {
        int port;
        try {
            port = running.join().port();
        } catch (CompletionException e) {
            throw new Refused(
                    "The buffer in " + directory.node() + " cannot be opened: "
                            + Causes.of(e).getMessage(),
                    e);
        }
        ClientSecurity security = ClientSecurity.of(
                Map.of(
                        SecurityKeys.PROTOCOL,
                        "SASL_PLAINTEXT",
                        "sasl.mechanism",
                        "PLAIN",
                        "sasl.jaas.config",
                        PLAIN + login() + ";"),
                SecurityPolicy.local());
        // The node ends an operation that makes no progress.
        ClientOptions options = new ClientOptions(
                        List.of("127.0.0.1:" + port),
                        "kagami-move",
                        OperationWait.REQUEST_TIMEOUT,
                        Duration.ofSeconds(30),
                        -1,
                        256 << 20)
                .withSecurity(security);
        return new Wire(clusters.client(options), options, null);
    }

    /** A clean stop spares the next command the wait for writes that may still be under way. */
    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            running.handle((node, failedToStart) -> Optional.ofNullable(node))
                    .join()
                    .ifPresent(EmbeddedNode.Running::close);
        }
    }
}
