package io.kagami.protocol.config;

import static java.util.Map.entry;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Keys of Kafka's Java clients, librdkafka and schema registry clients that appear in operators' client files. */
final class ClientKeys {
    /** Ignoring one of these does not weaken the connection. */
    static final Set<String> HARMLESS = Set.of(
            """
            acks allow.auto.create.topics api.version.fallback.ms api.version.request application.id
            auto.commit.interval.ms auto.include.jmx.reporter auto.offset.reset auto.register.schemas batch.num.messages
            batch.size bootstrap.controllers bootstrap.resolve.timeout.ms bootstrap.servers broker.address.family
            broker.version.fallback buffer.memory buffer.memory.allocation.strategy check.crcs client.dns.lookup
            client.id client.rack compression.codec compression.gzip.level compression.lz4.level compression.type
            compression.zstd.level connections.max.idle.ms debug default.api.timeout.ms delivery.timeout.ms
            enable.auto.commit enable.auto.offset.store enable.idempotence enable.metrics.push enable.partition.eof
            exclude.internal.topics fetch.max.bytes fetch.max.wait.ms fetch.min.bytes fetch.wait.max.ms group.id
            group.instance.id group.protocol group.remote.assignor heartbeat.interval.ms interceptor.classes
            internal.throw.on.fetch.stable.offset.unsupported isolation.level key.deserializer key.serializer
            key.subject.name.strategy linger.ms log.connection.close max.block.ms max.in.flight.requests.per.connection
            max.partition.fetch.bytes max.poll.interval.ms max.poll.records max.request.size message.max.bytes
            message.timeout.ms metadata.cluster.check.enable metadata.max.age.ms metadata.max.idle.ms
            metadata.recovery.rebootstrap.trigger.ms metadata.recovery.strategy metric.reporters metrics.num.samples
            metrics.recording.level metrics.sample.window.ms partition.assignment.strategy
            partitioner.adaptive.partitioning.enable partitioner.availability.timeout.ms partitioner.class
            partitioner.ignore.keys partitioner.rack.aware queue.buffering.max.ms receive.buffer.bytes
            reconnect.backoff.max.ms reconnect.backoff.ms replication.factor request.timeout.ms retries
            retry.backoff.max.ms retry.backoff.ms send.buffer.bytes session.timeout.ms share.acknowledgement.mode
            share.acquire.mode socket.connection.setup.timeout.max.ms socket.connection.setup.timeout.ms
            socket.keepalive.enable socket.timeout.ms specific.avro.reader statistics.interval.ms transaction.timeout.ms
            transaction.two.phase.commit.enable transactional.id use.latest.version value.deserializer value.serializer
            value.subject.name.strategy

            sasl.enabled.mechanisms sasl.kerberos.min.time.before.relogin sasl.kerberos.ticket.renew.jitter
            sasl.kerberos.ticket.renew.window.factor sasl.login.connect.timeout.ms sasl.login.read.timeout.ms
            sasl.login.refresh.buffer.seconds sasl.login.refresh.min.period.seconds sasl.login.refresh.window.factor
            sasl.login.refresh.window.jitter sasl.login.retry.backoff.max.ms sasl.login.retry.backoff.ms
            sasl.mechanism.inter.broker.protocol sasl.oauthbearer.allow.unverified.audience
            sasl.oauthbearer.allow.unverified.issuer sasl.oauthbearer.clock.skew.seconds
            sasl.oauthbearer.expected.audience sasl.oauthbearer.expected.issuer sasl.oauthbearer.jwks.endpoint.refresh.ms
            sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms sasl.oauthbearer.jwks.endpoint.retry.backoff.ms
            sasl.oauthbearer.jwks.endpoint.url ssl.client.auth
            """
                    .split("\\s+"));

    private static final List<String> HARMLESS_PREFIXES = List.of(
            "schema.registry.",
            "basic.auth.",
            "bearer.auth.",
            "apicurio.registry.",
            "confluent.monitoring.",
            "metrics.context.");

    private static final String LOGIN = "sasl.jaas.config=<login module> required username=\"...\" password=\"...\";";
    private static final String KERBEROS = "sasl.jaas.config with the keyTab and principal options of Krb5LoginModule";
    private static final String KEY_STORE =
            "ssl.keystore.type=PEM and ssl.keystore.location, one file with the private key and the certificate chain";

    private static final Map<String, String> LIBRDKAFKA = Map.ofEntries(
            entry("metadata.broker.list", "bootstrap.servers"),
            entry("sasl.mechanisms", "sasl.mechanism"),
            entry("sasl.username", LOGIN),
            entry("sasl.password", LOGIN),
            entry("sasl.kerberos.keytab", KERBEROS),
            entry("sasl.kerberos.principal", KERBEROS),
            entry("sasl.oauthbearer.client.id", "sasl.oauthbearer.client.credentials.client.id"),
            entry("sasl.oauthbearer.client.secret", "sasl.oauthbearer.client.credentials.client.secret"),
            entry("sasl.oauthbearer.method", "sasl.login.callback.handler.class"),
            entry("sasl.oauthbearer.config", "sasl.jaas.config"),
            entry("sasl.oauthbearer.extensions", "extension_NAME options in sasl.jaas.config"),
            entry("ssl.ca.location", "ssl.truststore.location with ssl.truststore.type=PEM"),
            entry("ssl.ca.pem", "ssl.truststore.certificates with ssl.truststore.type=PEM"),
            entry("ssl.certificate.location", KEY_STORE),
            entry("ssl.key.location", KEY_STORE),
            entry("ssl.certificate.pem", "ssl.keystore.certificate.chain with ssl.keystore.type=PEM"),
            entry("ssl.key.pem", "ssl.keystore.key with ssl.keystore.type=PEM"),
            entry("enable.ssl.certificate.verification", "ssl.truststore.location (certificates are always verified)"));

    private ClientKeys() {}

    static boolean isHarmless(String key) {
        return HARMLESS.contains(key) || HARMLESS_PREFIXES.stream().anyMatch(key::startsWith);
    }

    static boolean concernsSecurity(String key) {
        return key.toLowerCase(Locale.ROOT).matches("(ssl|sasl|security)\\..*");
    }

    /** What a Java client uses in place of a librdkafka key. */
    static Optional<String> javaCounterpart(String key) {
        return Optional.ofNullable(LIBRDKAFKA.get(key));
    }
}
