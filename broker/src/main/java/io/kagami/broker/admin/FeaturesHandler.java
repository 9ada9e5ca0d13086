package io.kagami.broker.admin;

import io.kagami.broker.network.Session;
import io.kagami.protocol.ApiVersionsAnswer;
import io.kagami.protocol.Printable;
import io.kagami.protocol.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData.FeatureUpdateKey;
import org.apache.kafka.common.message.UpdateFeaturesResponseData;
import org.apache.kafka.common.message.UpdateFeaturesResponseData.UpdatableFeatureResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** UpdateFeatures 0-2 (KIP-584). The levels of the features are fixed: a request for the current level succeeds, and any other is refused. */
final class FeaturesHandler {
    private static final short NO_RESULTS_FROM = 2;

    private static final byte UPGRADE = 1;
    private static final byte UNSAFE_DOWNGRADE = 3;

    private final int nodeId;

    FeaturesHandler(int nodeId) {
        this.nodeId = nodeId;
    }

    CompletionStage<ApiMessage> updateFeatures(Request request, Session session) {
        UpdateFeaturesRequestData body = (UpdateFeaturesRequestData) request.body();
        UpdateFeaturesResponseData reply = new UpdateFeaturesResponseData().setErrorMessage(null);
        for (FeatureUpdateKey update : body.featureUpdates()) {
            String problem = problem(update);
            if (problem != null) {
                reply.results().clear();
                return CompletableFuture.completedFuture(reply.setErrorCode(Errors.INVALID_UPDATE_VERSION.code())
                        .setErrorMessage("The update failed for all features since the following feature had an error: "
                                + "Invalid update version " + update.maxVersionLevel() + " for feature "
                                + Printable.shorten(update.feature()) + ". " + problem));
            }
            if (request.version() < NO_RESULTS_FROM) {
                reply.results()
                        .add(new UpdatableFeatureResult()
                                .setFeature(update.feature())
                                .setErrorMessage(Errors.NONE.message()));
            }
        }
        return CompletableFuture.completedFuture(reply);
    }

    /** Null when the feature is at that level. */
    private String problem(FeatureUpdateKey update) {
        if (update.upgradeType() < UPGRADE || update.upgradeType() > UNSAFE_DOWNGRADE) {
            return "The controller does not support the given upgrade type.";
        }
        if (update.maxVersionLevel() < 0) {
            return "A feature version cannot be less than 0.";
        }
        if (!ApiVersionsAnswer.FEATURES.containsKey(update.feature())) {
            return update.maxVersionLevel() == 0
                    ? "Feature " + Printable.shorten(update.feature()) + " not found."
                    : "Local controller " + nodeId + " does not support this feature.";
        }
        short level = ApiVersionsAnswer.FEATURES.get(update.feature());
        return update.maxVersionLevel() == level
                ? null
                : "Local controller " + nodeId + " only supports version " + level + ", which is fixed here.";
    }
}
