package io.kagami.protocol.client;

import io.kagami.protocol.ApiVersionsAnswer;
import io.kagami.protocol.PrivateApi;
import java.util.EnumSet;
import org.apache.kafka.common.message.ApiVersionsResponseData;

/** Whether a peer is Kagami. Other vendors also use API keys from 10000 on, so a listed key proves nothing. */
enum PeerIdentity {
    KAGAMI,
    OTHER,
    /** It lists the keys of the first Kagami release, which does not name itself. {@link #ofAnonymous} decides. */
    UNDECIDED;

    /** From the response to a request with Kagami's client software name. */
    static PeerIdentity of(ApiVersionsResponseData response) {
        if (ApiVersionsAnswer.namesKagami(response)) {
            return KAGAMI;
        }
        boolean listsAll = EnumSet.range(PrivateApi.CREATE_CLUSTER_MIRROR, PrivateApi.BUMP_LEADER_EPOCHS).stream()
                .map(api -> response.apiKeys().find(api.key()))
                .allMatch(range -> range != null && range.maxVersion() == 0);
        return listsAll ? UNDECIDED : OTHER;
    }

    /** From the response to a second request without a software name, from which only Kagami hides those keys. */
    static PeerIdentity ofAnonymous(ApiVersionsResponseData response) {
        boolean hidden = response.errorCode() == 0
                && response.apiKeys().stream().allMatch(api -> PrivateApi.find(api.apiKey()) == null);
        return hidden ? KAGAMI : OTHER;
    }
}
