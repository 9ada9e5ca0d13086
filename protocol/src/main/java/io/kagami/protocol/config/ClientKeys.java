package io.kagami.protocol.config;

import java.util.List;
import java.util.Locale;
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

            api.version.request.timeout.ms auto.commit.enable broker.address.ttl builtin.features compression.level
            consume.callback.max.messages coordinator.query.interval.ms delivery.report.only.error
            enable.gapless.guarantee enable.random.seed enabled_events fetch.error.backoff.ms fetch.message.max.bytes
            fetch.queue.backoff.ms group.protocol.type internal.termination.signal log.queue log.thread.name log_level
            max.in.flight message.copy.max.bytes message.send.max.retries offset.store.method offset.store.path
            offset.store.sync.interval.ms partitioner produce.offset.report queue.buffering.backpressure.threshold
            queue.buffering.max.kbytes queue.buffering.max.messages queued.max.messages.kbytes queued.min.messages
            queuing.strategy receive.message.max.bytes reconnect.backoff.jitter.ms request.required.acks
            socket.blocking.max.ms socket.max.fails socket.nagle.disable socket.receive.buffer.bytes
            socket.send.buffer.bytes sticky.partitioning.linger.ms topic.auto.commit.enable topic.auto.offset.reset
            topic.message.timeout.ms topic.metadata.propagation.max.ms topic.metadata.refresh.fast.cnt
            topic.metadata.refresh.fast.interval.ms topic.metadata.refresh.interval.ms topic.metadata.refresh.sparse
            topic.partitioner topic.request.required.acks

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

    /** The keys that only librdkafka has and that affect the connection or what it shows. */
    static final Set<String> LIBRDKAFKA = Set.of(
            """
            metadata.broker.list plugin.library.paths topic.blacklist

            enable.ssl.certificate.verification ssl.ca.certificate.stores ssl.ca.location ssl.ca.pem
            ssl.certificate.location ssl.certificate.pem ssl.crl.location ssl.curves.list ssl.engine.id
            ssl.engine.location ssl.key.location ssl.key.pem ssl.providers ssl.sigalgs.list

            enable.sasl.oauthbearer.unsecure.jwt https.ca.location https.ca.pem sasl.kerberos.keytab
            sasl.kerberos.principal sasl.mechanisms sasl.oauthbearer.assertion.jwt.template.file
            sasl.oauthbearer.assertion.private.key.pem sasl.oauthbearer.client.id sasl.oauthbearer.client.secret
            sasl.oauthbearer.config sasl.oauthbearer.extensions sasl.oauthbearer.grant.type
            sasl.oauthbearer.metadata.authentication.type sasl.oauthbearer.method sasl.password sasl.username
            """
                    .split("\\s+"));

    private ClientKeys() {}

    static boolean isHarmless(String key) {
        return HARMLESS.contains(key) || HARMLESS_PREFIXES.stream().anyMatch(key::startsWith);
    }

    static boolean concernsSecurity(String key) {
        return key.toLowerCase(Locale.ROOT).matches("(ssl|sasl|security)\\..*");
    }
}
