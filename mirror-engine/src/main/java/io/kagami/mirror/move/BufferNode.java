package io.kagami.mirror.move;

import io.kagami.log.disk.FileReason;
import io.kagami.protocol.Causes;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.move.MoveRequest;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.MoveView;
import io.kagami.protocol.platform.Tasks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

/** The node inside the command. It is started only when a step may need it, because it resumes the pushes that its directory has. */
final class BufferNode implements AutoCloseable {
    private static final long BUFFER_BYTES = 512 << 20;
    private static final long DRY_RUN_BYTES = 16 << 20;
    private static final long ROOM_MIN_MIB = 128;
    private static final String UNBOUNDED = Integer.toString(Integer.MAX_VALUE);

    private final EmbeddedNode nodes;
    private final MoveDirectory directory;
    private final StoredMove stored;
    private final MoveRequest request;
    private final Side source;
    private final Side target;
    private final MoveView view;

    /** Null until it is started. */
    private CompletableFuture<EmbeddedNode.Running> running;

    private Relay relay;
    private boolean closed;

    BufferNode(
            EmbeddedNode nodes,
            MoveDirectory directory,
            StoredMove stored,
            MoveRequest request,
            Side source,
            Side target,
            MoveView view) {
        this.nodes = nodes;
        this.directory = directory;
        this.stored = stored;
        this.request = request;
        this.source = source;
        this.target = target;
        this.view = view;
    }

    /** Starts the node in the background, unless that has happened. */
    synchronized CompletableFuture<EmbeddedNode.Running> start() {
        if (closed) {
            throw new Refused("The command has been interrupted.");
        } else if (running != null) {
            return running;
        }
        long room = directory.room(stored.isBack());
        if (room < ROOM_MIN_MIB << 20) {
            throw new Refused("The disk of " + directory.node(stored.isBack()).getParent() + " has only " + (room >> 20)
                    + " MiB free, and a move needs " + ROOM_MIN_MIB + " MiB.");
        }
        Map<String, String> configs =
                configs(Math.min(request.has(Option.DRY_RUN) ? DRY_RUN_BYTES : BUFFER_BYTES, room / 2));
        Stream.of(source, target)
                .forEach(side -> side.login()
                        .brokerConfig()
                        .forEach((key, value) -> configs.merge(key, value, (one, other) -> one + "," + other)));
        running = CompletableFuture.supplyAsync(() -> open(configs), Tasks.blocking("move-node"));
        return running;
    }

    private Map<String, String> configs(long bufferBytes) {
        Map<String, String> configs = new TreeMap<>();
        configs.put("mirror.buffer.bytes", Long.toString(bufferBytes));
        configs.put("log.dirs", directory.node(stored.isBack()).toString());
        configs.put("log.disk.min.free.bytes", Long.toString(16 << 20));
        // It is never bound.
        configs.put("listeners", "PLAINTEXT://127.0.0.1:0");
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
        configs.put("group.streams.min.task.offset.interval.ms", "1");
        configs.put("group.share.max.delivery.count.limit", "25");
        configs.put("group.share.max.partition.max.record.locks", "10000");
        configs.put("group.share.min.record.lock.duration.ms", "1000");
        configs.put("group.share.max.record.lock.duration.ms", "3600000");
        return configs;
    }

    private EmbeddedNode.Running open(Map<String, String> configs) {
        try {
            return nodes.start(
                    configs,
                    directory.log(),
                    what -> view.crash("The move has stopped because " + what + "; see " + directory.log() + "."));
        } catch (IOException e) {
            throw new UncheckedIOException(FileReason.of(e), e);
        }
    }

    /** The first call waits for the node, and gives it the clusters, which must be identified. */
    Relay relay() {
        if (relay == null) {
            Relay opened;
            try {
                opened = new Relay(start().join());
            } catch (CompletionException e) {
                throw new Refused(
                        "The buffer in " + directory.node(stored.isBack()) + " cannot be opened: "
                                + Causes.of(e).getMessage(),
                        e);
            }
            opened.define(source, target, stored, stored.bytesPerSecond(request));
            relay = opened;
        }
        return relay;
    }

    /** A clean stop spares the next command the wait for writes that may still be under way. */
    @Override
    public synchronized void close() {
        if (!closed && running != null) {
            running.handle((node, failedToStart) -> Optional.ofNullable(node))
                    .join()
                    .ifPresent(EmbeddedNode.Running::close);
        }
        closed = true;
    }
}
