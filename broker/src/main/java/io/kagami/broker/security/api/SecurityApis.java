package io.kagami.broker.security.api;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.metadata.MetadataErrors;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.network.ErrorResponses;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.security.audit.SecurityWriter;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** The handlers of this package, by API key. */
public final class SecurityApis {
    /** Each change of a user or a quota is a metadata record, which holds an image until it is published. */
    static final int CHANGES_MAX = 10_000;

    static final String TOO_MANY_CHANGES =
            "A request can have at most " + CHANGES_MAX + " changes. Split it into several.";

    private SecurityApis() {}

    public static Map<Short, Handler> handlers(SecurityWriter security, boolean hasAuthorizer) {
        AclHandler acls = new AclHandler(security);
        ScramHandler credentials = new ScramHandler(security);
        QuotaHandler quotas = new QuotaHandler(security);
        // A connection handles these two itself while it expects them.
        Handler unexpectedSasl =
                failing(Errors.ILLEGAL_SASL_STATE, "SaslAuthenticate request received after successful authentication");
        Handler disabled = failing(Errors.SECURITY_DISABLED, "No Authorizer is configured.");
        return Map.of(
                ApiKeys.SASL_HANDSHAKE.id,
                unexpectedSasl,
                ApiKeys.SASL_AUTHENTICATE.id,
                unexpectedSasl,
                ApiKeys.DESCRIBE_ACLS.id,
                hasAuthorizer
                        ? acls::describe
                        : failing(Errors.SECURITY_DISABLED, "No Authorizer is configured on the broker"),
                ApiKeys.CREATE_ACLS.id,
                hasAuthorizer ? acls::create : disabled,
                ApiKeys.DELETE_ACLS.id,
                hasAuthorizer ? acls::delete : disabled,
                ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS.id,
                credentials::describe,
                ApiKeys.ALTER_USER_SCRAM_CREDENTIALS.id,
                credentials::alter,
                ApiKeys.DESCRIBE_CLIENT_QUOTAS.id,
                quotas::describe,
                ApiKeys.ALTER_CLIENT_QUOTAS.id,
                quotas::alter);
    }

    private static Handler failing(Errors error, String message) {
        return (request, session) -> completedFuture(ErrorResponses.of(request, error, message));
    }

    /** The error of a metadata change, or NONE. */
    static CompletableFuture<Refusal> outcome(CompletionStage<Void> change) {
        return change.handle((done, failure) ->
                        failure == null ? Refusal.of(Errors.NONE, null) : MetadataErrors.refusalIn(failure))
                .toCompletableFuture();
    }
}
