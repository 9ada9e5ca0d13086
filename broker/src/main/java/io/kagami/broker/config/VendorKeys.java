package io.kagami.broker.config;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Decides whether a broker key of a Kafka distribution or of a common plug-in may be ignored in a server file. */
final class VendorKeys {
    private static final List<String> REPORTERS = List.of(
            "confluent.metrics.",
            "confluent.reporters.",
            "confluent.telemetry.",
            "cruise.control.metrics.",
            "external.kafka.",
            "kafka.ganglia.metrics.",
            "kafka.graphite.metrics.",
            "kafka.http.metrics.",
            "kafka.timeline.metrics.",
            "prometheus.metrics.reporter.");

    /** Services that run inside the vendor's broker. Their TLS and SASL keys secure nothing but the service itself. */
    private static final List<String> SERVICES = List.of(
            "confluent.balancer.",
            "confluent.basic.auth.",
            "confluent.cluster.link.",
            "confluent.command.",
            "confluent.consumer.lag.",
            "confluent.http.server.",
            "confluent.license",
            "confluent.metadata.server.advertised.listeners",
            "confluent.metadata.server.listeners",
            "confluent.schema.registry.",
            "confluent.support.",
            "kafka.rest.");

    private static final List<String> OTHERS = List.of("confluent.", "ldap.", "opa.authorizer.", "strimzi.");

    /** Only size an internal topic of a feature that another key turns on. */
    private static final Pattern INTERNAL_TOPIC = Pattern.compile(".*\\.(replication\\.factor|replicas|partitions)");

    private static final Pattern SECURITY = Pattern.compile(
            "^ldap\\.|acl|audit|auth|encrypt|fips|jaas|metadata\\.server|multitenant|rbac|sasl|security|ssl|super\\.user|token|validation");
    private static final Pattern DURABILITY = Pattern.compile("durability|observer|placement|\\.tier\\.");

    private VendorKeys() {}

    static boolean contains(String key) {
        return Stream.of(REPORTERS, SERVICES, OTHERS).anyMatch(prefixes -> hasPrefix(key, prefixes));
    }

    static boolean isReporter(String key) {
        return hasPrefix(key, REPORTERS) || key.equals("metric.reporters") || key.equals("kafka.metrics.reporters");
    }

    /** The rest of a sentence that begins with the key, or empty if it may be ignored. Never contains the value. */
    static Optional<String> refusal(String key, String value) {
        boolean turnedOff = value.isEmpty()
                || (value.equalsIgnoreCase("false") && key.matches(".*\\.(enabled?|feature|validation)"));
        if (turnedOff
                || hasPrefix(key, REPORTERS)
                || hasPrefix(key, SERVICES)
                || INTERNAL_TOPIC.matcher(key).matches()) {
            return Optional.empty();
        }
        if (SECURITY.matcher(key).find()) {
            return Optional.of(KafkaServerKeys.SECURITY
                    + "Kagami has only Apache Kafka's authentication and ACLs. Remove it to accept that");
        }
        return DURABILITY.matcher(key).find()
                ? Optional.of(
                        KafkaServerKeys.DURABILITY
                                + "Kagami keeps all data on local disks, and places replicas by broker.rack. Remove it to accept that")
                : Optional.empty();
    }

    private static boolean hasPrefix(String key, List<String> prefixes) {
        return prefixes.stream().anyMatch(key::startsWith);
    }
}
