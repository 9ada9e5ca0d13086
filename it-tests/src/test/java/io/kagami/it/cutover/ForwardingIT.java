package io.kagami.it.cutover;

import static io.kagami.it.support.KagamiCluster.SOON;
import static io.kagami.protocol.PrivateApi.FORWARD_MIRROR_TOPICS;
import static io.kagami.protocol.PrivateApi.START_MIRROR_TOPICS;
import static io.kagami.protocol.PrivateApi.STOP_MIRROR_TOPICS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Operator;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.Reading;
import io.kagami.it.support.Seed;
import io.kagami.it.support.SteadyLoad;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.SecuredClients;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.SecuredKagami;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Remedy;
import io.kagami.protocol.status.StatusCode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which writes one node forwards to Apache Kafka, and which it refuses. Each test has a topic and a mirror of the same name. */
@FullTier
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ForwardingIT {
    @AutoClose
    private static SecuredKafka kafka;

    @AutoClose
    private static SecuredKagami kagami;

    @AutoClose
    private static Operator operator;

    private static ClientProperties source;
    private static ClientProperties destination;

    @BeforeAll
    static void start() throws Exception {
        kafka = new SecuredKafka("forwarding", "3.9.1");
        SourceAccess.addListener(kafka);
        kafka.start();
        kagami = new SecuredKagami("forwarding").scramListener();
        kagami.start();
        operator = new Operator(kagami.process());
        source = ClientProperties.of("bootstrap.servers", kafka.plaintext());
        destination = ClientProperties.of("bootstrap.servers", kagami.process().bootstrap());
    }

    private static void mirror(String topic, Map<String, String> configs) throws Exception {
        Fill.create(source.address(), topic, 1, configs);
        kafka.allow(SourceAccess.MIRROR_USER, topic);
        SourceAccess.createMirror(operator, topic, kafka, Map.of("acls.exclude", "*"));
        operator.done(START_MIRROR_TOPICS, topic, topic);
        operator.becomes(topic, topic, 0, partition -> "MIRRORING".equals(partition.state()) && partition.lag() == 0);
    }

    private static void forward(String topic, Map<String, String> configs) throws Exception {
        mirror(topic, configs);
        kafka.grant(SourceAccess.MIRROR_USER, topic, AclOperation.WRITE);
        operator.done(FORWARD_MIRROR_TOPICS, topic, topic);
    }

    @Test
    void thePlanNamesTheMissingAclAndChangesNothing() throws Exception {
        String topic = "planned";
        mirror(topic, Map.of());
        TopicResult denied =
                operator.tell(FORWARD_MIRROR_TOPICS, topic, topic, "dry-run").get(0);
        assertThat(denied.errorCode()).isNotZero();
        assertThat(cause(denied, StatusCode.FORWARD_DENIED).get("operation")).isEqualToIgnoringCase("WRITE");
        assertThat(cause(denied, StatusCode.FORWARD_DENIED).get("resource")).contains(topic);
        operator.refused(FORWARD_MIRROR_TOPICS, topic, topic);

        kafka.grant(SourceAccess.MIRROR_USER, topic, AclOperation.WRITE);
        TopicResult plan =
                operator.done(FORWARD_MIRROR_TOPICS, topic, topic, "dry-run").get(0);
        assertThat(cause(plan, StatusCode.FORWARD_PLAN)).containsEntry("topic", topic);
        assertNotForwarded(topic);
        assertThat(sourceEnd(topic)).isZero();
    }

    @Test
    void theCommandNeedsAlterAndIsAudited() throws Exception {
        String topic = "audited";
        forward(topic, Map.of());
        try (Operator guest = new Operator(kagami.scramClient("guest"))) {
            var off = new MirrorTopicsRequest(topic, List.of(topic), List.of(), List.of("off"));
            assertThat(guest.ask(FORWARD_MIRROR_TOPICS, off, MirrorResponse.class)
                            .errorCode())
                    .isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
        }
        Fill.one(destination.address(), topic);
        operator.done(FORWARD_MIRROR_TOPICS, topic, topic, "off");
        assertNotForwarded(topic);
        assertThat(sourceEnd(topic)).isOne();

        Eventually.succeeds(
                SOON,
                () -> assertThat(kagami.audit("mirror.forward").stream()
                                .map(line -> (Map<?, ?>) JsonText.read(line))
                                .filter(event -> Map.of(topic, "NONE").equals(event.get("topics")))
                                .map(event -> event.get("principal") + " " + event.get("options")))
                        .containsExactly("User:ANONYMOUS []", "User:ANONYMOUS [off]"));
    }

    @Test
    void aTransactionalProducerIsRefusedWithTheRemedy() throws Exception {
        String topic = "transactional";
        forward(topic, Map.of());
        Notice refusal = StatusCode.FORWARD_TRANSACTIONAL.of("topic", topic);
        assertThat(refusal.remedy()).contains(Remedy.MOVE_AT_DRAIN);
        assertThatThrownBy(() -> write(destination.with("transactional.id", "app"), topic))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining(refusal.text());
        assertThat(sourceEnd(topic)).isZero();

        operator.done(STOP_MIRROR_TOPICS, topic, topic, "drain", "timeout-ms=55000");
        write(destination.with("transactional.id", "app"), topic);
        Eventually.succeeds(
                SOON,
                () -> assertThat(Reading.values(kagami.process(), topic, "read_committed"))
                        .hasSize(1));
    }

    @Test
    void aDirectWriterFailsTheDrainAndIsNamed() throws Exception {
        String topic = "direct";
        forward(topic, Map.of());
        try (SteadyLoad direct = new SteadyLoad(source, topic, 1, 200)) {
            direct.awaitProgress();
            TopicPartition partition = new TopicPartition(topic, 0);
            long id = Fill.get(
                            kafka.admin().describeProducers(List.of(partition)).partitionResult(partition))
                    .activeProducers()
                    .get(0)
                    .producerId();
            Fill.one(destination.address(), topic);

            var drain =
                    new MirrorTopicsRequest(topic, List.of(topic), List.of(), List.of("drain"), null, 15_000L, null);
            TopicResult failed = operator.ask(STOP_MIRROR_TOPICS, drain, MirrorResponse.class)
                    .topics()
                    .get(0);
            assertThat(failed.errorCode()).isNotZero();
            TopicResult plan = operator.tell(STOP_MIRROR_TOPICS, topic, topic, "drain", "dry-run")
                    .get(0);
            assertThat(List.of(failed, plan))
                    .allSatisfy(result -> assertThat(cause(result, StatusCode.DIRECT_WRITERS))
                            .containsEntry("producerIds", Long.toString(id)));
            assertThat(operator.describe(topic).forwards())
                    .flatMap(ForwardedTopic::directProducers)
                    .containsExactly(id);
            direct.stopAndVerify();
        }
        long end = sourceEnd(topic);
        Fill.one(destination.address(), topic);
        assertThat(sourceEnd(topic))
                .as("after a write that follows the failed drain")
                .isEqualTo(end + 1);

        operator.done(STOP_MIRROR_TOPICS, topic, topic, "drain", "timeout-ms=55000");
        Fill.one(destination.address(), topic);
        assertThat(sourceEnd(topic)).as("after a local write").isEqualTo(end + 1);
    }

    @Test
    void aUserWithoutWriteCannotWriteToTheSource() throws Exception {
        String topic = "guarded";
        forward(topic, Map.of());
        ClientProperties reader = kagami.scramClient("reader");
        // Write on another topic gets the user a producer id, so that the Produce request itself is refused.
        TestAcls.create(kagami.admin(), "ALLOW reader READ TOPIC " + topic, "ALLOW reader WRITE TOPIC other");
        assertThatThrownBy(() -> write(reader, topic)).isInstanceOf(TopicAuthorizationException.class);

        TestAcls.create(kagami.admin(), "ALLOW reader WRITE TOPIC " + topic);
        write(reader, topic);
        assertThat(sourceEnd(topic)).isOne();
    }

    @Test
    void theProducerQuotaApplies() throws Exception {
        String topic = "throttled";
        forward(topic, Map.of());
        Fill.get(kagami.admin()
                .alterClientQuotas(List.of(new ClientQuotaAlteration(
                        new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, "limited")),
                        List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 10_000.0)))))
                .all());
        assertThat(throttleMs("unlimited", topic)).isZero();
        assertThat(throttleMs("limited", topic)).isPositive();
        assertThat(sourceEnd(topic)).isEqualTo(2);
    }

    private static double throttleMs(String clientId, String topic) {
        try (var producer = SecuredClients.producer(destination.with("client.id", clientId))) {
            Fill.get(producer.send(new ProducerRecord<>(topic, new byte[150_000])));
            return metric(producer, "produce-throttle-time-max");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"CreateTime", "LogAppendTime"})
    void everyCodecIsStoredAsOnTheSource(String timestampType) throws Exception {
        String topic = "codecs-" + timestampType;
        forward(topic, Map.of("message.timestamp.type", timestampType));
        long created = 1_700_000_000_000L;
        try (var producer = SecuredClients.producer(destination);
                var consumer = Reading.consumer(source.address(), Map.of())) {
            RecordMetadata acknowledged =
                    Fill.get(producer.send(new ProducerRecord<>(topic, 0, created, null, new byte[1])));
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            assertThat(acknowledged.timestamp())
                    .isEqualTo(Reading.poll(consumer, 1).get(0).timestamp());
            assertThat(acknowledged.timestamp() == created).isEqualTo(timestampType.equals("CreateTime"));
        }
        Fill.everyKindOfBatch(destination.address(), topic, 1, Seed.random(topic));
        RawComparer.assertIdentical(source.address(), destination.address(), topic);
        assertThat(operator.describe(topic).forwards())
                .extracting(ForwardedTopic::directRecords)
                .containsExactly(0L);
    }

    @Test
    @Order(Integer.MAX_VALUE) // It leaves the source down.
    void aProducerRetriesThroughTheLossOfTheSourceAndAFailover() throws Exception {
        String topic = "disaster";
        forward(topic, Map.of());
        Fill.create(destination.address(), "local", 1, Map.of());
        try (SteadyLoad load = new SteadyLoad(destination, topic, 1);
                var producer = SecuredClients.producer(destination)) {
            load.awaitProgress();
            kafka.process().kill(1);
            Future<RecordMetadata> waiting = producer.send(new ProducerRecord<>(topic, Fill.bytes("waiting")));
            Eventually.within(SOON).until(() -> waiting.isDone() || metric(producer, "record-retry-total") >= 2);
            // The local write shares its connection with the retries.
            assertThat(producer.send(new ProducerRecord<>("local", new byte[1])))
                    .succeedsWithin(Duration.ofSeconds(5));
            assertThat(waiting).isNotDone();

            operator.done(STOP_MIRROR_TOPICS, topic, topic);
            Fill.get(waiting);
            load.awaitProgress();
            load.stopAndVerify();
        }
        assertThat(Reading.values(kagami.process(), topic, "read_committed")).containsOnlyOnce("waiting");
    }

    private static void assertNotForwarded(String topic) {
        assertThat(operator.describe(topic).forwards()).isEmpty();
        assertThatThrownBy(() -> write(destination, topic)).isInstanceOf(InvalidRequestException.class);
    }

    private static void write(ClientProperties client, String topic) {
        SecuredClients.write(client, topic, Fill.bytes("value"));
    }

    private static long sourceEnd(String topic) {
        return Eventually.ends(source.address(), List.of(topic)).get(topic + "-0");
    }

    private static Map<String, String> cause(TopicResult result, StatusCode code) {
        return result.causes().stream()
                .filter(cause -> cause.is(code))
                .findFirst()
                .orElseThrow(() -> new AssertionError("No " + code + " in " + result))
                .values();
    }

    private static double metric(KafkaProducer<?, ?> producer, String name) {
        return (Double) producer.metrics().values().stream()
                .filter(metric -> metric.metricName().name().equals(name)
                        && metric.metricName().group().equals("producer-metrics"))
                .findFirst()
                .orElseThrow()
                .metricValue();
    }
}
