package io.kagami.protocol;

import io.kagami.protocol.Api.Visibility;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;
import org.apache.kafka.common.protocol.Errors;

/** What ApiVersions answers, derived from {@link ApiTable}; pure. */
public final class ApiVersionsAnswer {
    /** ClientSoftwareName of our own clients; they see the private keys, and a supported feature of this name. */
    public static final String KAGAMI = "kagami";

    private static final Pattern SOFTWARE = Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9\\-.]*[a-zA-Z0-9])?");
    private static final short NAMED_FROM = 3;
    private static final short IDENTITY_FROM = 5;
    /** Older clients cannot read a feature that may be at 0. */
    private static final short FROM_ZERO_FROM = 4;

    private static final int NO_NODE = -1;
    /** Tools infer the release of a cluster from this feature. */
    public static final String METADATA_VERSION = "metadata.version";

    /** The levels of Kafka 3.3 and 4.4. */
    private static final short METADATA_MIN = 7;

    private static final short METADATA_MAX = 33;

    /** The features (KIP-584) by name, each with its highest level. */
    public static final SortedMap<String, Short> FEATURES = Collections.unmodifiableSortedMap(new TreeMap<>(Map.of(
            "eligible.leader.replicas.version",
            (short) 1,
            "group.version",
            (short) 1,
            "kraft.version",
            (short) 1,
            METADATA_VERSION,
            METADATA_MAX,
            "share.version",
            (short) 1,
            "streams.version",
            (short) 1,
            "transaction.version",
            (short) 2)));

    private ApiVersionsAnswer() {}

    /**
     * The features say what clients and tools can use: {@code group.version=1} is the consumer protocol (KIP-848), {@code transaction.version=2}
     * the newer form of the transaction protocol (KIP-890), and {@code kraft.version=1} a quorum whose voters can change (KIP-853).
     *
     * @param version as requested, even one that we do not speak: that is answered with error 35 and the range of this api, which
     *     the codec sends in version 0
     * @param request the body; empty when the version is not ours
     * @param clusterId of this cluster
     * @param nodeId of this broker
     */
    public static ApiVersionsResponseData build(
            short version, ApiVersionsRequestData request, String clusterId, int nodeId) {
        Api self = ApiTable.find(ApiTable.API_VERSIONS);
        ApiVersionsResponseData answer = new ApiVersionsResponseData();
        if (version < self.min() || version > self.max()) {
            answer.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
            answer.apiKeys().add(entry(self));
            return answer;
        }
        Errors error = check(version, request, clusterId, nodeId);
        if (error != Errors.NONE) {
            return answer.setErrorCode(error.code());
        }
        boolean ours = version >= NAMED_FROM && KAGAMI.equals(request.clientSoftwareName());
        for (Api api : ApiTable.SUPPORTED) {
            if (ours || api.visibility() == Visibility.PUBLIC) {
                answer.apiKeys().add(entry(api));
            }
        }
        if (ours) {
            answer.supportedFeatures()
                    .add(new SupportedFeatureKey()
                            .setName(KAGAMI)
                            .setMinVersion((short) 1)
                            .setMaxVersion((short) 1));
        }
        if (version >= NAMED_FROM) {
            // Clients keep the features with the highest epoch, and earlier releases have reported fewer with 0.
            answer.setFinalizedFeaturesEpoch(1);
            FEATURES.forEach((name, level) -> {
                answer.finalizedFeatures()
                        .add(new FinalizedFeatureKey()
                                .setName(name)
                                .setMinVersionLevel(level)
                                .setMaxVersionLevel(level));
                short min = name.equals(METADATA_VERSION) ? METADATA_MIN : 0;
                if (min > 0 || version >= FROM_ZERO_FROM) {
                    answer.supportedFeatures()
                            .add(new SupportedFeatureKey()
                                    .setName(name)
                                    .setMinVersion(min)
                                    .setMaxVersion(level));
                }
            });
        }
        return answer;
    }

    /** Whether the response states that the broker is Kagami. Other vendors also use API keys from 10000 on, so a listed key proves nothing. */
    public static boolean namesKagami(ApiVersionsResponseData response) {
        return response.supportedFeatures().find(KAGAMI) != null;
    }

    private static Errors check(short version, ApiVersionsRequestData request, String clusterId, int nodeId) {
        if (version >= NAMED_FROM
                && !(SOFTWARE.matcher(request.clientSoftwareName()).matches()
                        && SOFTWARE.matcher(request.clientSoftwareVersion()).matches())) {
            return Errors.INVALID_REQUEST;
        }
        if (version < IDENTITY_FROM || (request.clusterId() == null && request.nodeId() == NO_NODE)) {
            return Errors.NONE;
        }
        // A client that names the cluster names the broker too, and the other way round.
        if (request.clusterId() == null || request.nodeId() == NO_NODE) {
            return Errors.INVALID_REQUEST;
        }
        return request.clusterId().equals(clusterId) && request.nodeId() == nodeId
                ? Errors.NONE
                : Errors.REBOOTSTRAP_REQUIRED;
    }

    private static ApiVersion entry(Api api) {
        return new ApiVersion()
                .setApiKey(api.key())
                .setMinVersion(api.advertisedMin())
                .setMaxVersion(api.max());
    }
}
