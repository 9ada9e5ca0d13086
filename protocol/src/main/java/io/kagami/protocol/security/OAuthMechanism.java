package io.kagami.protocol.security;

import io.kagami.protocol.Causes;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Consumer;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.authenticator.SaslInternalConfigs;
import org.apache.kafka.common.security.oauthbearer.BrokerJwtValidator;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerSaslServer;

/** SASL/OAUTHBEARER. Without a plug-in, tokens are always verified against a JWKS; there is no mode that accepts unsigned ones. */
final class OAuthMechanism implements ServerMechanism {
    private static final String JWKS_URL = SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL;

    private final AuthenticateCallbackHandler validator;

    OAuthMechanism(AuthenticateCallbackHandler plugin) {
        validator = plugin;
    }

    OAuthMechanism(Map<String, String> configs) {
        validator = new OAuthBearerValidatorCallbackHandler();
        SecuritySettings settings = new SecuritySettings(withDefaults(configs), SecurityPolicy.local());
        if (!settings.has(JWKS_URL)) {
            throw new SecurityFault(
                    "OAUTHBEARER needs " + JWKS_URL + " to verify tokens; unsigned tokens are not supported");
        }
        settings.registerOAuthResources();
        try {
            validator.configure(
                    settings.values(), "OAUTHBEARER", settings.jaas().context().configurationEntries());
        } catch (KafkaException | IllegalArgumentException e) {
            throw new SecurityFault("OAUTHBEARER cannot be set up (" + settings.redact(Causes.rootMessage(e))
                    + "); check " + JWKS_URL + " and the expected audience and issuer");
        }
    }

    static Map<String, String> withDefaults(Map<String, String> configs) {
        Map<String, String> complete = new HashMap<>(configs);
        complete.putIfAbsent(SaslConfigs.SASL_JAAS_CONFIG, JaasEntry.OAUTH + " required;");
        complete.put(SaslConfigs.SASL_OAUTHBEARER_JWT_VALIDATOR_CLASS, BrokerJwtValidator.class.getName());
        return complete;
    }

    @Override
    public SaslServer newServer(Consumer<String> claimedUser) {
        return new OAuthBearerSaslServer(validator);
    }

    @Override
    public boolean blocks() {
        return true;
    }

    @Override
    public OptionalLong expiresAtMs(SaslServer server) {
        return OptionalLong.of((Long)
                server.getNegotiatedProperty(SaslInternalConfigs.CREDENTIAL_LIFETIME_MS_SASL_NEGOTIATED_PROPERTY_KEY));
    }

    @Override
    public String reason(Exception failure) {
        return "invalid token; check its signature, expiry, issuer and audience";
    }

    @Override
    public void close() {
        validator.close();
    }
}
