package io.kagami.broker.network.peer;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.network.CloseConnection;
import io.kagami.broker.network.ErrorResponses;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.peer.ControllerChannel.Kind;
import io.kagami.protocol.ApiVersionsAnswer;
import io.kagami.protocol.MirrorMessages.NodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.NodeMessagesResponse;
import io.kagami.protocol.MirrorMessages.PollNodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.PollNodeMessagesResponse;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Request;
import io.kagami.protocol.codec.PrivateMessages;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/** Serves the controller listener: node messages from the start, and the admin APIs of {@code --bootstrap-controller} once the metadata is loaded. */
final class ControllerApis {
    private static final Set<Short> SASL = Set.of(ApiKeys.SASL_HANDSHAKE.id, ApiKeys.SASL_AUTHENTICATE.id);
    private static final Set<Short> ADMIN = Set.of(
            ApiKeys.DESCRIBE_QUORUM.id,
            ApiKeys.DESCRIBE_CLUSTER.id,
            ApiKeys.ADD_RAFT_VOTER.id,
            ApiKeys.REMOVE_RAFT_VOTER.id,
            ApiKeys.UNREGISTER_BROKER.id,
            ApiKeys.UPDATE_FEATURES.id,
            ApiKeys.DESCRIBE_CONFIGS.id,
            ApiKeys.INCREMENTAL_ALTER_CONFIGS.id,
            ApiKeys.DESCRIBE_ACLS.id,
            ApiKeys.CREATE_ACLS.id,
            ApiKeys.DELETE_ACLS.id,
            ApiKeys.ELECT_LEADERS.id,
            ApiKeys.LIST_PARTITION_REASSIGNMENTS.id,
            ApiKeys.ALTER_PARTITION_REASSIGNMENTS.id,
            PrivateApi.START_SCRUB.key(),
            PrivateApi.DESCRIBE_SCRUB.key(),
            PrivateApi.DESCRIBE_NODE_VERSIONS.key());

    private final PeerSettings settings;
    private final Supplier<String> clusterId;
    private final NettyControllerChannel channel;
    private final AtomicReference<BiFunction<Request, Session, CompletionStage<ApiMessage>>> admin =
            new AtomicReference<>();

    ControllerApis(PeerSettings settings, Supplier<String> clusterId, NettyControllerChannel channel) {
        this.settings = settings;
        this.clusterId = clusterId;
        this.channel = channel;
    }

    void serve(BiFunction<Request, Session, CompletionStage<ApiMessage>> handler) {
        admin.set(handler);
    }

    CompletionStage<ApiMessage> handle(Request request, Session session) {
        short key = request.api().key();
        if (request.body() instanceof PrivateMessage message && message.body() instanceof NodeMessagesRequest body) {
            return completedFuture(PrivateMessages.response(PrivateApi.NODE_MESSAGES, deliver(body, session)));
        }
        if (request.body() instanceof PrivateMessage message
                && message.body() instanceof PollNodeMessagesRequest body) {
            return poll(body, session)
                    .thenApply(response -> PrivateMessages.response(PrivateApi.POLL_NODE_MESSAGES, response));
        }
        if (request.body() instanceof ApiVersionsRequestData body) {
            ApiVersionsResponseData versions =
                    ApiVersionsAnswer.build(request.version(), body, clusterId.get(), settings.nodeId());
            versions.apiKeys().removeIf(api -> !isServed(api.apiKey()));
            return completedFuture(versions);
        }
        if (SASL.contains(key)) {
            return completedFuture(ErrorResponses.of(
                    request, Errors.ILLEGAL_SASL_STATE, "This connection needs no SASL authentication."));
        }
        if (!ADMIN.contains(key)) {
            throw new CloseConnection("a controller listener does not serve this API; connect to a broker's listener");
        }
        BiFunction<Request, Session, CompletionStage<ApiMessage>> handler = admin.get();
        if (handler == null) {
            throw new CloseConnection("this node has not loaded its metadata yet");
        }
        session.markAsOnControllerListener();
        return handler.apply(request, session);
    }

    private static boolean isServed(short key) {
        return key == PrivateApi.NODE_MESSAGES.key()
                || key == PrivateApi.POLL_NODE_MESSAGES.key()
                || key == ApiKeys.API_VERSIONS.id
                || SASL.contains(key)
                || ADMIN.contains(key);
    }

    private NodeMessagesResponse deliver(NodeMessagesRequest request, Session session) {
        String own = clusterId.get();
        return refusal(session, request.clusterId(), own).orElseGet(() -> {
            Optional<Kind> kind = Kind.of(request.kind());
            if (kind.isEmpty()) {
                return new NodeMessagesResponse(
                        Errors.INVALID_REQUEST.code(),
                        "message kind " + request.kind() + " is unknown; upgrade node " + settings.nodeId(),
                        own);
            }
            request.messages().forEach(message -> channel.deliver(kind.get(), Utils.toArray(message)));
            return new NodeMessagesResponse(Errors.NONE.code(), null, own);
        });
    }

    private CompletionStage<PollNodeMessagesResponse> poll(PollNodeMessagesRequest request, Session session) {
        Optional<NodeMessagesResponse> refusal = refusal(session, request.clusterId(), clusterId.get());
        if (refusal.isPresent()) {
            return completedFuture(new PollNodeMessagesResponse(
                    refusal.get().errorCode(), refusal.get().errorMessage(), List.of()));
        }
        if (!Mailboxes.isAddress(request.mailbox())) {
            return completedFuture(new PollNodeMessagesResponse(
                    Errors.INVALID_REQUEST.code(), "the mailbox name is invalid", List.of()));
        }
        return channel.mailboxes()
                .poll(request.mailbox(), request.maxWaitMs())
                .thenApply(messages -> new PollNodeMessagesResponse(Errors.NONE.code(), null, messages));
    }

    private Optional<NodeMessagesResponse> refusal(Session session, String sendersCluster, String ownCluster) {
        if (!isAuthorized(session)) {
            return Optional.of(new NodeMessagesResponse(
                    Errors.CLUSTER_AUTHORIZATION_FAILED.code(),
                    Printable.of(session.principal()) + " needs CLUSTER_ACTION on the cluster; add this principal to"
                            + " super.users on every node",
                    null));
        }
        return ownCluster != null && sendersCluster != null && !ownCluster.equals(sendersCluster)
                ? Optional.of(new NodeMessagesResponse(Errors.INCONSISTENT_CLUSTER_ID.code(), null, ownCluster))
                : Optional.empty();
    }

    /** Before the ACLs are loaded, allow.everyone.if.no.acl.found would admit every user, so only super users pass, as in Kafka. */
    private boolean isAuthorized(Session session) {
        return session.access().checkOnCluster(AclOperation.CLUSTER_ACTION)
                && (admin.get() != null
                        || settings.authorizer()
                                .map(rules -> rules.superUsers().contains(session.principal()))
                                .orElse(true));
    }
}
