package io.kagami.broker.network.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.network.Session;
import io.kagami.protocol.Request;
import java.net.InetSocketAddress;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PeerHandshakeTest {
    @ParameterizedTest
    @CsvSource({
        "kagami-broker, id, NONE, true, true",
        "kagami, id, NONE, true, false",
        "kagami-broker, , NONE, true, false",
        "kagami-broker, id, INCONSISTENT_CLUSTER_ID, true, false",
        "kagami-broker, id, NONE, false, false"
    })
    void onlyABrokerThatHasLoggedInAndKnowsTheClusterEscapesTheQuotas(
            String software, String clusterId, Errors error, boolean loggedIn, boolean recognized) {
        Session session = new Session(new InetSocketAddress(0), "TEST");
        if (!loggedIn) {
            session.requireLogin();
        }
        Request request = new Request(
                null,
                null,
                new ApiVersionsRequestData().setClientSoftwareName(software).setClusterId(clusterId),
                null,
                0);

        assertThat(PeerHandshake.proves(request, new ApiVersionsResponseData().setErrorCode(error.code()), session))
                .isEqualTo(recognized);
    }
}
