package io.kagami.broker.server.coordinators;

import io.kagami.broker.group.GroupCoordinator;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.network.api.HostPort;
import io.kagami.broker.transaction.TxnCoordinator;
import io.kagami.protocol.Request;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * FindCoordinator 0-6. Groups and transactional ids: the leader of their partition in the coordinator's topic, which the first request creates.
 * The state of a share partition, whose key is {@code group:topicId:partition}, is at its group's coordinator.
 */
final class FindCoordinatorHandler implements Handler {
    private static final short BATCHED_FROM = 4;
    private static final byte GROUP = 0;
    private static final byte TRANSACTION = 1;
    private static final byte SHARE = 2;
    private static final byte UNKNOWN = -1;
    private static final short SHARE_FROM = 6;
    private static final Pattern SHARE_KEY = Pattern.compile("(.+):[\\w-]{22}:-?\\d{1,10}", Pattern.DOTALL);

    private final Cluster cluster;
    private final GroupCoordinator coordinator;
    private final TxnCoordinator transactions;
    private final Function<String, HostPort> advertised;

    FindCoordinatorHandler(
            Cluster cluster,
            GroupCoordinator coordinator,
            TxnCoordinator transactions,
            Function<String, HostPort> advertised) {
        this.transactions = transactions;
        this.cluster = cluster;
        this.coordinator = coordinator;
        this.advertised = advertised;
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        FindCoordinatorRequestData body = (FindCoordinatorRequestData) request.body();
        List<String> keys = request.version() >= BATCHED_FROM ? body.coordinatorKeys() : List.of(body.key());
        boolean known = body.keyType() == SHARE || body.keyType() == GROUP || body.keyType() == TRANSACTION;
        if (!known || keys.isEmpty()) {
            return CompletableFuture.completedFuture(
                    answer(request.version(), keys, body.keyType(), session.listener()));
        }
        return (body.keyType() == TRANSACTION ? transactions.ensureTopic() : coordinator.ensureTopic())
                .handle((done, failure) -> answer(request.version(), keys, body.keyType(), session.listener()));
    }

    private ApiMessage answer(short version, List<String> keys, byte type, String listener) {
        List<Coordinator> rows = keys.stream()
                .map(key -> row(key, type == SHARE && version < SHARE_FROM ? UNKNOWN : type, listener))
                .toList();
        FindCoordinatorResponseData reply = new FindCoordinatorResponseData();
        if (version >= BATCHED_FROM) {
            return reply.setCoordinators(rows);
        }
        Coordinator only = rows.get(0);
        boolean found = only.errorCode() == Errors.NONE.code();
        return reply.setErrorCode(only.errorCode())
                .setErrorMessage(found ? Errors.NONE.message() : only.errorMessage())
                .setNodeId(only.nodeId())
                .setHost(only.host())
                .setPort(only.port());
    }

    private Coordinator row(String key, byte type, String listener) {
        Coordinator row =
                new Coordinator().setKey(key).setNodeId(-1).setHost("").setPort(-1);
        Matcher share = SHARE_KEY.matcher(key);
        if (type == SHARE ? !share.matches() : type != GROUP && type != TRANSACTION) {
            return row.setErrorCode(Errors.INVALID_REQUEST.code()).setErrorMessage(Errors.INVALID_REQUEST.message());
        }
        int leader = type == TRANSACTION
                ? transactions.leaderOf(key)
                : coordinator.leaderOf(type == SHARE ? share.group(1) : key);
        HostPort address = addressOf(leader, listener).orElse(null);
        if (address == null) {
            return row.setErrorCode(Errors.COORDINATOR_NOT_AVAILABLE.code())
                    .setErrorMessage(Errors.COORDINATOR_NOT_AVAILABLE.message());
        }
        return row.setNodeId(leader).setHost(address.host()).setPort(address.port());
    }

    /** Empty if there is no such broker, or it lacks the listener. */
    private Optional<HostPort> addressOf(int broker, String listener) {
        if (broker == cluster.nodeId()) {
            return Optional.of(advertised.apply(listener));
        }
        return cluster.image()
                .brokers()
                .node(broker)
                .map(node -> node.registration().endpoints().get(listener))
                .map(endpoint -> new HostPort(endpoint.host(), endpoint.port()));
    }
}
