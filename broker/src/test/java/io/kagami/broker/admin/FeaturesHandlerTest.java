package io.kagami.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.ApiTable;
import io.kagami.protocol.Request;
import io.netty.buffer.Unpooled;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData.FeatureUpdateKey;
import org.apache.kafka.common.message.UpdateFeaturesResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What is refused here and not by Apache Kafka; the rest is compared with it in {@code diff/metadata.txt}. */
class FeaturesHandlerTest {
    private static final int SAFE_DOWNGRADE = 2;

    private final FeaturesHandler handler = new FeaturesHandler(1);

    private static Request request(ApiMessage body, int version) {
        return new Request(
                ApiTable.find(body.apiKey()),
                new RequestHeaderData().setRequestApiKey(body.apiKey()).setRequestApiVersion((short) version),
                body,
                Unpooled.EMPTY_BUFFER,
                0);
    }

    private static ApiMessage now(CompletionStage<ApiMessage> answer) {
        return answer.toCompletableFuture().join();
    }

    @ParameterizedTest
    @CsvSource({
        "transaction.version, 2, 0, ''",
        "transaction.version, 1, 95, 'Local controller 1 only supports version 2, which is fixed here.'",
        "group.version, 0, 95, 'Local controller 1 only supports version 1, which is fixed here.'",
        "share.version, 1, 0, ''",
        "streams.version, 1, 0, ''",
        "share.version, 2, 95, 'Local controller 1 only supports version 1, which is fixed here.'",
        "other.version, 2, 95, Local controller 1 does not support this feature."
    })
    void featuresKeepTheirLevels(String feature, short level, short error, String reason) {
        UpdateFeaturesRequestData body = new UpdateFeaturesRequestData();
        body.featureUpdates()
                .add(new FeatureUpdateKey()
                        .setFeature(feature)
                        .setMaxVersionLevel(level)
                        .setUpgradeType((byte) SAFE_DOWNGRADE));
        UpdateFeaturesResponseData answer =
                (UpdateFeaturesResponseData) now(handler.updateFeatures(request(body, 1), null));
        assertThat(answer.errorCode()).isEqualTo(error);
        assertThat(answer.results()).hasSize(error == 0 ? 1 : 0);
        if (error != 0) {
            assertThat(answer.errorMessage())
                    .endsWith("Invalid update version " + level + " for feature " + feature + ". " + reason);
        }
    }
}
