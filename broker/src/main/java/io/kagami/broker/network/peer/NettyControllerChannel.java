package io.kagami.broker.network.peer;

import io.kagami.broker.network.peer.PeerProblems.Problem;
import io.kagami.protocol.MirrorMessages.NodeMessage;
import io.kagami.protocol.MirrorMessages.PollNodeMessagesRequest;
import io.kagami.protocol.client.AdvertisedHosts;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.HostPort;
import io.kagami.protocol.client.NettyConnection;
import io.kagami.protocol.platform.Platform;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Routes outgoing messages to one {@link MessageSender} per address and kind, or to a mailbox, and incoming ones to their receivers. */
final class NettyControllerChannel implements ControllerChannel, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NettyControllerChannel.class);

    /** A peer responds without waiting for anything, so a longer silence means a dead process or a broken route. */
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration IDLE = Duration.ofMinutes(5);
    private static final int RESPONSE_BYTES_MAX = 1 << 20;

    private record Route(String address, Kind kind) {}

    private final ClientOptions options;
    private final ClientOptions requestOptions;
    private final Supplier<String> clusterId;
    private final LazyEventLoops loops = new LazyEventLoops(1, "controller-client");
    private final PeerProblems problems = new PeerProblems(Platform::nanoTime);
    private final Map<Route, MessageSender> senders = new ConcurrentHashMap<>();
    private final Map<Kind, Consumer<byte[]>> receivers = new ConcurrentHashMap<>();

    private final Mailboxes mailboxes = new Mailboxes(loops::get);

    /** Null unless this node polls for its messages. */
    private final String ownMailbox;

    private final ClientOptions pollOptions;
    private final PeerProblems pollProblems = new PeerProblems(Platform::nanoTime);
    private final Map<String, MailboxPoller> pollers = new ConcurrentHashMap<>();

    NettyControllerChannel(PeerSettings settings, Supplier<String> clusterId) {
        this.clusterId = clusterId;
        this.options = options(settings, TIMEOUT, RESPONSE_BYTES_MAX);
        this.requestOptions = options(settings, REQUEST_TIMEOUT, RESPONSE_BYTES_MAX);
        this.pollOptions = options(settings, TIMEOUT, MESSAGE_BYTES_MAX + RESPONSE_BYTES_MAX);
        this.ownMailbox = settings.polls() ? Mailboxes.newAddress() : null;
    }

    private static ClientOptions options(PeerSettings settings, Duration requestTimeout, int responseBytesMax) {
        return new ClientOptions(
                List.of(),
                "kagami-node-" + settings.nodeId(),
                requestTimeout,
                TIMEOUT,
                -1,
                responseBytesMax,
                IDLE,
                AdvertisedHosts.ANY,
                settings.controllerLogin(),
                requestTimeout);
    }

    @Override
    public void send(String address, Kind kind, byte[] message) {
        if (message.length > MESSAGE_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "a message of " + message.length + " bytes exceeds the limit of " + MESSAGE_BYTES_MAX);
        }
        try {
            if (Mailboxes.isAddress(address)) {
                mailboxes.offer(address, new NodeMessage(kind.code(), ByteBuffer.wrap(message)));
                return;
            }
            if (ownMailbox != null && kind == Kind.RAFT) {
                pollers.computeIfAbsent(address, this::newPoller).keepPolling();
            }
            senders.computeIfAbsent(
                            new Route(address, kind),
                            route -> new MessageSender(
                                    address, kind, options, loops.get().next(), clusterId, problems))
                    .offer(message);
        } catch (RejectedExecutionException e) {
            LOG.debug("Dropping a {} message to {}: this node is shutting down", kind, address);
        }
    }

    private MailboxPoller newPoller(String address) {
        return new MailboxPoller(
                address,
                pollOptions,
                loops.get().next(),
                () -> new PollNodeMessagesRequest(clusterId.get(), ownMailbox, Mailboxes.WAIT_MS_MAX),
                message -> Kind.of(message.kind()).ifPresent(kind -> deliver(kind, Utils.toArray(message.bytes()))),
                pollProblems);
    }

    Optional<String> ownMailbox() {
        return Optional.ofNullable(ownMailbox);
    }

    Mailboxes mailboxes() {
        return mailboxes;
    }

    CompletionStage<NettyConnection> connect(String address) {
        try {
            return NettyConnection.connect(requestOptions, HostPort.parse(address, -1), loops.get());
        } catch (IllegalArgumentException | RejectedExecutionException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Opens a connection for this one request, which may wait for a commit. */
    CompletionStage<ApiMessage> request(String address, ApiMessage request) {
        return connect(address)
                .thenCompose(
                        connection -> connection.send(request).whenComplete((reply, failure) -> connection.close()))
                .thenApply(reply -> {
                    try (reply) {
                        return reply.body();
                    }
                });
    }

    @Override
    public void receive(Kind kind, Consumer<byte[]> receiver) {
        receivers.put(kind, receiver);
    }

    void deliver(Kind kind, byte[] message) {
        Consumer<byte[]> receiver = receivers.get(kind);
        if (receiver != null) {
            receiver.accept(message);
        }
    }

    @Override
    public Optional<String> problem(String address) {
        return problems.of(address).map(Problem::text);
    }

    @Override
    public List<String> problems() {
        return Stream.concat(problems.all().stream(), pollProblems.all().stream())
                .toList();
    }

    @Override
    public Optional<String> foreignCluster(String address) {
        return problems.of(address).map(Problem::foreignCluster);
    }

    @Override
    public void close() {
        mailboxes.close();
        loops.close();
        options.security().logOut();
    }
}
