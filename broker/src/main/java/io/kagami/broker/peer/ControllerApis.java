package io.kagami.broker.peer;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.net.CloseConnection;
import io.kagami.broker.net.ErrorResponses;
import io.kagami.broker.net.Session;
import io.kagami.broker.peer.ControllerChannel.Kind;
import io.kagami.protocol.ApiVersionsAnswer;
import io.kagami.protocol.MirrorMessages.NodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.NodeMessagesResponse;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.PrivateMessages;
import io.kagami.protocol.Request;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/** Serves the controller listener: node messages from the start, and the quorum's admin APIs once the metadata is loaded. */
final class ControllerApis {
    private static final Set<Short> SASL = Set.of(ApiKeys.SASL_HANDSHAKE.id, ApiKeys.SASL_AUTHENTICATE.id);
    private static final Set<Short> ADMIN = Set.of(
            ApiKeys.DESCRIBE_QUORUM.id,
            ApiKeys.DESCRIBE_CLUSTER.id,
            ApiKeys.ADD_RAFT_VOTER.id,
            ApiKeys.REMOVE_RAFT_VOTER.id);

    private final PeerSettings settings;
    private final Supplier<String> clusterId;
    private final BiConsumer<Kind, byte[]> receiver;
    private final AtomicReference<BiFunction<Request, Session, CompletionStage<ApiMessage>>> admin =
            new AtomicReference<>();

    ControllerApis(PeerSettings settings, Supplier<String> clusterId, BiConsumer<Kind, byte[]> receiver) {
        this.settings = settings;
        this.clusterId = clusterId;
        this.receiver = receiver;
    }

    void serve(BiFunction<Request, Session, CompletionStage<ApiMessage>> handler) {
        admin.set(handler);
    }

    CompletionStage<ApiMessage> handle(Request request, Session session) {
        short key = request.api().key();
        if (request.body() instanceof PrivateMessage message && message.body() instanceof NodeMessagesRequest body) {
            return completedFuture(PrivateMessages.response(PrivateApi.NODE_MESSAGES, deliver(body, session)));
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
        return handler.apply(request, session);
    }

    private static boolean isServed(short key) {
        return key == PrivateApi.NODE_MESSAGES.key()
                || key == ApiKeys.API_VERSIONS.id
                || SASL.contains(key)
                || ADMIN.contains(key);
    }

    private NodeMessagesResponse deliver(NodeMessagesRequest request, Session session) {
        if (!isAuthorized(session)) {
            return new NodeMessagesResponse(
                    Errors.CLUSTER_AUTHORIZATION_FAILED.code(),
                    Printable.of(session.principal()) + " needs CLUSTER_ACTION on the cluster; add this principal to"
                            + " super.users on every node",
                    null);
        }
        String own = clusterId.get();
        if (own != null && request.clusterId() != null && !own.equals(request.clusterId())) {
            return new NodeMessagesResponse(Errors.INCONSISTENT_CLUSTER_ID.code(), null, own);
        }
        Optional<Kind> kind = Arrays.stream(Kind.values())
                .filter(each -> each.code() == request.kind())
                .findFirst();
        if (kind.isEmpty()) {
            return new NodeMessagesResponse(
                    Errors.INVALID_REQUEST.code(),
                    "message kind " + request.kind() + " is unknown; upgrade node " + settings.nodeId(),
                    own);
        }
        request.messages().forEach(message -> receiver.accept(kind.get(), Utils.toArray(message)));
        return new NodeMessagesResponse(Errors.NONE.code(), null, own);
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
