package io.kagami.broker.admin;

import static io.kagami.broker.Fakes.fake;
import static io.kagami.broker.Stages.get;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Request;
import io.kagami.raft.Node;
import io.kagami.raft.Quorum;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.AddRaftVoterResponseData;
import org.apache.kafka.common.message.RemoveRaftVoterRequestData;
import org.apache.kafka.common.message.RemoveRaftVoterResponseData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Node 1 is a voter, node 2 a learner, and node 3 an observer. Each has its ID as its directory ID. */
class QuorumHandlerTest {
    private final List<String> calls = new ArrayList<>();
    private Quorum quorum = quorum(1, true, "");
    private CompletionStage<Void> change = completedFuture(null);

    private static Quorum quorum(int leader, boolean leading, String problem) {
        return new Quorum(leader, "node" + leader, 1, leading, true, 0, peer(1), peer(2), peer(3), problem);
    }

    private static List<Quorum.Peer> peer(int id) {
        return List.of(new Quorum.Peer(new Node(id, new UUID(0, id), "node" + id), 0, 0));
    }

    private Object node(String method, Object[] arguments) {
        return switch (method) {
            case "image" -> fake(ClusterImage.class, Map.of("clusterId", "own"));
            case "nodeId" -> 1;
            case "quorum" -> quorum;
            case "barrier" -> completedFuture(null);
            default -> {
                calls.add(method + " " + arguments[0] + " " + ((Uuid) arguments[1]).getLeastSignificantBits());
                yield change;
            }
        };
    }

    private Errors send(String method, String clusterId, int id, long directory) {
        ApiMessage body = method.equals("addVoter")
                ? new AddRaftVoterRequestData()
                        .setClusterId(clusterId)
                        .setVoterId(id)
                        .setVoterDirectoryId(new Uuid(0, directory))
                : new RemoveRaftVoterRequestData()
                        .setClusterId(clusterId)
                        .setVoterId(id)
                        .setVoterDirectoryId(new Uuid(0, directory));
        QuorumHandler handler = new QuorumHandler(
                (Cluster) Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {Cluster.class},
                        (self, called, arguments) -> node(called.getName(), arguments)),
                (address, forwarded) -> {
                    calls.add(address);
                    return failedFuture(new IOException("down"));
                },
                "CONTROLLER",
                listener -> null,
                InstantSource.system());
        ApiMessage response = get(handler.handlers()
                .get(body.apiKey())
                .handle(new Request(null, new RequestHeaderData(), body, null, 0), null));
        return Errors.forCode(
                response instanceof AddRaftVoterResponseData added
                        ? added.errorCode()
                        : ((RemoveRaftVoterResponseData) response).errorCode());
    }

    @ParameterizedTest
    @CsvSource({
        "addVoter,    own,   3, 3, NONE",
        "addVoter,    ,      3, 0, NONE",
        "addVoter,    own,   1, 9, NONE",
        "addVoter,    own,   1, 1, DUPLICATE_VOTER",
        "addVoter,    own,   1, 0, DUPLICATE_VOTER",
        "addVoter,    other, 3, 3, INCONSISTENT_CLUSTER_ID",
        "removeVoter, own,   1, 1, NONE",
        "removeVoter, ,      1, 0, NONE",
        "removeVoter, own,   2, 2, NONE",
        "removeVoter, own,   1, 9, VOTER_NOT_FOUND",
        "removeVoter, own,   9, 1, VOTER_NOT_FOUND",
        "removeVoter, own,   3, 3, VOTER_NOT_FOUND",
        "removeVoter, other, 1, 1, INCONSISTENT_CLUSTER_ID"
    })
    void aChangeMustNameThisClusterAndTheDirectoryOfItsNode(
            String method, String clusterId, int id, long directory, Errors error) {
        assertThat(send(method, clusterId, id, directory)).isEqualTo(error);
        assertThat(calls).isEqualTo(error == Errors.NONE ? List.of(method + " " + id + " " + directory) : List.of());
    }

    @ParameterizedTest
    @CsvSource({"addVoter, 3", "removeVoter, 1"})
    void theQuorumsRefusalReachesTheClient(String method, int id) {
        change = failedFuture(new Refused(Errors.INVALID_REQUEST.code(), "refused"));

        assertThat(send(method, "own", id, id)).isEqualTo(Errors.INVALID_REQUEST);
    }

    @ParameterizedTest
    @CsvSource({
        "2, '', REQUEST_TIMED_OUT, node2",
        "1, '', NOT_CONTROLLER,",
        "-1, '', NOT_CONTROLLER,",
        "-1, no majority, BROKER_NOT_AVAILABLE,"
    })
    void anyOtherNodeThanTheLeaderOnlyForwardsAChange(int leader, String problem, Errors error, String forwardedTo) {
        quorum = quorum(leader, false, problem);

        assertThat(send("removeVoter", "own", 1, 1)).isEqualTo(error);
        assertThat(calls).isEqualTo(Stream.ofNullable(forwardedTo).toList());
    }
}
