package io.kagami.broker.config;

import io.kagami.protocol.security.LoginPlugins;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Decides whether a broker key that only Apache Kafka implements may be ignored in a server file. */
final class KafkaServerKeys {
    /** Keys of earlier Kafka releases, and a client key and a topic key that Kafka's own examples and tests give to brokers. */
    private static final Set<String> OTHERS = Set.of("""
            advertised.host.name advertised.port auto.include.jmx.reporter
            broker.id.generation.enable control.plane.listener.name controlled.shutdown.max.retries
            controlled.shutdown.retry.backoff.ms delegation.token.master.key file.delete.delay.ms host.name inter.broker.protocol.version
            leader.imbalance.per.broker.percentage log.message.downconversion.enable log.message.format.version
            log.message.timestamp.difference.max.ms offsets.commit.required.acks port reserved.broker.max.id
            security.protocol
            """.split("\\s+"));

    private static final List<String> PREFIXES = List.of(
            "zookeeper.",
            "listener.name.",
            "password.encoder.",
            "metrics.jmx.",
            "kafka.csv.metrics.",
            "rsm.config.",
            "rlmm.config.");

    private static final Set<String> NODE_SECURITY = Set.of(
            "authorizer.class.name",
            "super.users",
            "allow.everyone.if.no.acl.found",
            "security.providers",
            "create.topic.policy.class.name",
            "alter.config.policy.class.name",
            "client.quota.callback.class");

    static final String SECURITY = "is not supported, and ignoring it would weaken security: ";
    static final String DURABILITY = "is not supported with this value, and ignoring it would weaken durability: ";
    private static final String PLAINTEXT = "has no effect, and ignoring it would weaken security: "
            + "all listeners are PLAINTEXT. Add an SSL or SASL listener, or remove the key; TLS and SASL towards a source belong in the mirror's config";

    private KafkaServerKeys() {}

    static boolean contains(String key) {
        return KafkaDynamicConfigs.isOfKafka(key)
                || OTHERS.contains(key)
                || PREFIXES.stream().anyMatch(key::startsWith);
    }

    /** The rest of a sentence that begins with the key, or empty if it may be ignored. Never contains the value. */
    static Optional<String> refusal(String key, String value) {
        if (value.isEmpty()) {
            return Optional.empty();
        }
        ListenerKey.Name name = ListenerKey.Name.parse(key);
        if (name.listener() != null && NODE_SECURITY.contains(name.key())) {
            return Optional.of(
                    SECURITY + "it cannot differ between listeners. Set the key without its listener prefix");
        }
        return switch (key) {
            case "create.topic.policy.class.name", "alter.config.policy.class.name", "client.quota.callback.class" ->
                Optional.of(SECURITY + "Kagami runs no policy or quota plug-ins. Remove it to accept that");
            case "security.providers" ->
                Optional.of(SECURITY + "Kagami uses the JVM's providers. Register it in java.security instead");
            case "security.protocol" -> unless(value.equalsIgnoreCase("PLAINTEXT"), PLAINTEXT);
            case "ssl.client.auth" -> unless(value.equalsIgnoreCase("none"), PLAINTEXT);
            // They only decide whom a node would trust, and promise its clients nothing.
            case "ssl.truststore.location", "ssl.truststore.password", "ssl.truststore.type" -> Optional.empty();
            case "transaction.state.log.min.isr" ->
                unless(
                        value.equals("1") || value.equals("2"),
                        DURABILITY + "the minimum ISR of internal topics is 2. Remove it to accept that");
            case "port", "host.name" -> Optional.of("is obsolete; use listeners=PLAINTEXT://HOST:PORT");
            case "advertised.port", "advertised.host.name" ->
                Optional.of("is obsolete; use advertised.listeners=PLAINTEXT://HOST:PORT");
            case "log.message.timestamp.difference.max.ms" ->
                Optional.of(
                        "is obsolete; use log.message.timestamp.before.max.ms and log.message.timestamp.after.max.ms");
            default ->
                key.matches("listener\\.name\\..*\\.max\\.connection.*")
                        ? Optional.of(
                                SECURITY + "Kagami has no limits per listener. Set the key without its listener prefix")
                        : unless(!key.matches("(listener\\.name\\..*\\.)?(ssl|sasl)\\..*"), PLAINTEXT);
        };
    }

    /** Whether the key names a plug-in, with or without a prefix. */
    static boolean namesPlugin(Map<String, String> file, String key) {
        return file.entrySet().stream()
                .anyMatch(entry -> entry.getKey().endsWith(key) && LoginPlugins.isPlugin(entry.getValue()));
    }

    /** Refuses the plug-ins that a listener would not run. The other unread TLS and SASL keys tune a broker as the client of another. */
    static Optional<String> pluginRefusal(ListenerKey.Name name, String value) {
        if (!LoginPlugins.isPlugin(value)) {
            return Optional.empty();
        }
        return switch (name.key()) {
            case "ssl.engine.factory.class" ->
                Optional.of(SECURITY + "Kagami runs no TLS plug-ins. Remove it only if its checks are not required");
            case "sasl.oauthbearer.jwt.validator.class" ->
                Optional.of(
                        SECURITY + "Kagami runs no validator plug-ins. Make its checks in a " + LoginPlugins.HANDLER);
            case LoginPlugins.HANDLER ->
                unless(
                                name.mechanism() != null,
                                "has no effect without the prefix listener.name.LISTENER.MECHANISM, as in Kafka; add the prefix")
                        .or(() -> unless(
                                !name.mechanism().equals("gssapi"),
                                SECURITY + "GSSAPI runs no callback handler. Make its checks in a "
                                        + LoginPlugins.BUILDER))
                        .or(() -> unless(
                                !value.endsWith(".OAuthBearerUnsecuredValidatorCallbackHandler"),
                                "would accept unsigned tokens; set sasl.oauthbearer.jwks.endpoint.url instead"));
            default -> Optional.empty();
        };
    }

    private static Optional<String> unless(boolean harmless, String refusal) {
        return harmless ? Optional.empty() : Optional.of(refusal);
    }
}
