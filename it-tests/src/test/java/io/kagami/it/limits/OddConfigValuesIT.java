package io.kagami.it.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.config.KafkaDynamicConfigs;
import io.kagami.it.support.EmbeddedBroker;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Operator;
import io.kagami.it.support.RawKafka;
import io.kagami.it.support.Seed;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorResource;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.config.ConfigText;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordBatches;
import io.netty.util.ResourceLeakDetector;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Odd values of every topic, dynamic broker and mirror key are refused, or the broker keeps serving and restarts. The
 * seed selects a mirror key's values, and the values in force at a restart.
 * {@code -Dvalues=60 -Drestarts=60} restarts on all.
 */
@FullTier
class OddConfigValuesIT {
    private static final int ALL_VALUES = Integer.MAX_VALUE;
    private static final int MIRROR_VALUES = Integer.getInteger("values", 8);
    private static final int RESTARTS = Integer.getInteger("restarts", 2);
    private static final byte TOPIC = ConfigResource.Type.TOPIC.id();
    private static final byte BROKER = ConfigResource.Type.BROKER.id();
    private static final String PROBE = "probe";

    /** What a producer gets when a valid limit excludes its batch. */
    private static final Set<Errors> LIMITS =
            Set.of(Errors.MESSAGE_TOO_LARGE, Errors.RECORD_LIST_TOO_LARGE, Errors.INVALID_TIMESTAMP);

    private final ResourceLeakDetector.Level leakDetection = ResourceLeakDetector.getLevel();
    private EmbeddedBroker kagami;
    /** The only connection, since {@code max.connections=1} is valid. */
    private RawKafka kafka;

    private Operator operator;
    private int accepted;
    private int refused;

    @BeforeEach
    void start() throws IOException {
        // Recording a stack trace at every buffer access would dominate these thousands of requests.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE);
        kagami = new EmbeddedBroker("odd-values", "log.retention.check.interval.ms=200", "log.cleaner.backoff.ms=200");
        kafka = new RawKafka(kagami.bootstrap());
        operator = new Operator(kagami.bootstrap());
        String unlimited = Long.toString(Long.MAX_VALUE);
        assertThat(createTopic(
                        PROBE,
                        Map.of(
                                "max.message.bytes",
                                "100000",
                                "retention.ms",
                                "-1",
                                "retention.bytes",
                                "-1",
                                "segment.ms",
                                "600000",
                                "max.decompressed.message.bytes",
                                "100000",
                                "message.timestamp.before.max.ms",
                                unlimited,
                                "message.timestamp.after.max.ms",
                                unlimited)))
                .isTrue();
    }

    @AfterEach
    void stop() {
        ResourceLeakDetector.setLevel(leakDetection);
        kafka.close();
        operator.close();
        kagami.close();
    }

    @Test
    void topicKeys() throws IOException {
        Map<String, String> keys = changeableKeys(TOPIC, PROBE);
        keys.put("internal.segment.bytes", null);
        // Each key has a topic of its name, so that one key's limit does not hide another's effect.
        keys.keySet().forEach(key -> assertThat(createTopic(key, Map.of())).isTrue());
        tryAll(
                keys,
                ALL_VALUES,
                (key, value) -> {
                    if (alter(TOPIC, key, key, value)) {
                        assertOnline(key);
                    } else if (createTopic("created-" + refused, Map.of(key, value))) {
                        assertOnline("created-" + refused);
                    }
                },
                () -> keys.keySet().forEach(this::assertOnline));
    }

    @Test
    void dynamicBrokerKeys() throws IOException {
        Map<String, String> keys = changeableKeys(BROKER, "1");
        // DescribeConfigs lists Kafka's other dynamic keys only once they are set.
        KafkaDynamicConfigs.kafkaNames().stream()
                .filter(key -> KafkaDynamicConfigs.problem(key, "x,x").isPresent())
                .forEach(key -> keys.putIfAbsent(key, null));
        assertThat(createTopic("defaults", Map.of())).isTrue();
        tryAll(
                keys,
                ALL_VALUES,
                (key, value) -> {
                    if (alter(BROKER, key.length() % 2 == 0 ? "1" : "", key, value)) {
                        assertOnline("defaults");
                    }
                },
                () -> {
                    assertOnline("defaults");
                    assertThat(changeableKeys(BROKER, "1")).isNotEmpty();
                });
    }

    @Test
    void mirrorKeys() throws IOException {
        try (EmbeddedBroker source = new EmbeddedBroker("odd-values-source")) {
            operator.create("keys", source.bootstrap());
            Map<String, String> keys = changeableKeys(MirrorResource.TYPE, "keys");
            keys.keySet().forEach(key -> assertThat(createMirror(key, validMirror(key, source)))
                    .as(key)
                    .isTrue());
            tryAll(
                    keys,
                    MIRROR_VALUES,
                    (key, value) -> {
                        alter(MirrorResource.TYPE, key, key, value);
                        Map<String, String> configs = validMirror(key, source);
                        configs.put(key, value);
                        if (createMirror("created", configs)) {
                            operator.delete("created");
                        }
                    },
                    () -> keys.keySet()
                            .forEach(key -> assertThat(operator.describe(key).errorCode())
                                    .as(key)
                                    .isZero()));
        }
    }

    /** A configuration in which the key is used. */
    private static Map<String, String> validMirror(String key, EmbeddedBroker source) {
        Map<String, String> configs = new HashMap<>(Map.of("bootstrap.servers", source.bootstrap()));
        if (key.startsWith("ssl.")) {
            configs.putAll(Map.of("bootstrap.servers", "127.0.0.1:1", "security.protocol", "SSL"));
        } else if (key.startsWith("sasl.")) {
            configs.putAll(Map.of(
                    "bootstrap.servers",
                    "127.0.0.1:1",
                    "security.protocol",
                    "SASL_PLAINTEXT",
                    "sasl.mechanism",
                    "PLAIN",
                    "sasl.jaas.config",
                    "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"u\" password=\"p\";"));
        }
        return configs;
    }

    private void tryAll(Map<String, String> keys, int count, BiConsumer<String, String> attempt, Runnable afterRestart)
            throws IOException {
        Random random = Seed.random("OddConfigValuesIT");
        Map<String, List<String>> values = new TreeMap<>();
        keys.forEach((key, current) -> values.put(key, OddValues.sample(key, current, count, random)));
        for (int round = 0; round < RESTARTS; round++) {
            for (String key : keys.keySet()) {
                for (int i = round; i < values.get(key).size(); i += RESTARTS) {
                    String value = values.get(key).get(i);
                    try {
                        attempt.accept(key, value);
                    } catch (RuntimeException | AssertionError e) {
                        throw new AssertionError(key + "=" + ConfigText.escape(value), e);
                    }
                }
                assertServes();
            }
            kafka.close();
            operator.close();
            kagami.restart();
            operator = new Operator(kagami.bootstrap());
            assertServes();
            afterRestart.run();
        }
        assertThat(keys).hasSizeGreaterThan(20);
        assertThat(accepted).as("accepted values").isGreaterThan(keys.size());
        assertThat(refused).as("refused values").isGreaterThan(keys.size());
    }

    private void assertServes() {
        var response = produce(PROBE);
        assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NONE);
        ByteBuffer batches = kafka.fetch(RawKafka.address(kagami.bootstrap()), PROBE, 0, response.baseOffset(), 1024);
        assertThat(batches.getLong()).as("base offset of the fetched batch").isEqualTo(response.baseOffset());
    }

    private void assertOnline(String topic) {
        Errors error = Errors.forCode(produce(topic).errorCode());
        assertThat(error).as(topic).matches(each -> each == Errors.NONE || LIMITS.contains(each));
        assertThat(changeableKeys(TOPIC, topic)).isNotEmpty();
    }

    private ProduceResponseData.PartitionProduceResponse produce(String topic) {
        ByteBuffer batch = new BatchBuilder(Codec.NONE)
                .append(System.currentTimeMillis(), Fill.bytes("k"), Fill.bytes("v"))
                .build();
        ProduceRequestData request =
                new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
        request.topicData()
                .add(new TopicProduceData()
                        .setName(topic)
                        .setPartitionData(
                                List.of(new PartitionProduceData().setRecords(RecordBatches.toRecords(batch)))));
        return ((ProduceResponseData) send(request, 9))
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0);
    }

    /** With their current values. */
    private Map<String, String> changeableKeys(byte type, String name) {
        DescribeConfigsRequestData request = new DescribeConfigsRequestData();
        request.resources()
                .add(new DescribeConfigsResource()
                        .setResourceType(type)
                        .setResourceName(name)
                        .setConfigurationKeys(null));
        Map<String, String> keys = new TreeMap<>();
        ((DescribeConfigsResponseData) send(request, 4))
                .results().get(0).configs().stream()
                        .filter(config -> type != BROKER || !config.readOnly())
                        .forEach(config -> keys.put(config.name(), config.value()));
        return keys;
    }

    private boolean alter(byte type, String name, String key, String value) {
        AlterConfigsResource resource =
                new AlterConfigsResource().setResourceType(type).setResourceName(name);
        resource.configs().add(new AlterableConfig().setName(key).setValue(value));
        IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        var response = ((IncrementalAlterConfigsResponseData) send(request, 1))
                .responses()
                .get(0);
        return isAccepted(response.errorCode(), response.errorMessage());
    }

    private boolean createTopic(String name, Map<String, String> configs) {
        CreatableTopic topic =
                new CreatableTopic().setName(name).setNumPartitions(1).setReplicationFactor((short) 1);
        configs.forEach((key, value) ->
                topic.configs().add(new CreatableTopicConfig().setName(key).setValue(value)));
        CreateTopicsRequestData request = new CreateTopicsRequestData().setTimeoutMs(30_000);
        request.topics().add(topic);
        var response = ((CreateTopicsResponseData) send(request, 7)).topics().find(name);
        return isAccepted(response.errorCode(), response.errorMessage());
    }

    private boolean createMirror(String name, Map<String, String> configs) {
        MirrorResponse response = operator.ask(
                PrivateApi.CREATE_CLUSTER_MIRROR, new CreateClusterMirrorRequest(name, configs), MirrorResponse.class);
        return isAccepted(response.errorCode(), response.errorMessage());
    }

    /** A refusal has a reason, and is neither an internal error nor a timeout. */
    private boolean isAccepted(short errorCode, String message) {
        if (errorCode == 0) {
            accepted++;
            return true;
        }
        assertThat(message).as("reason of error %d", errorCode).isNotBlank();
        assertThat(errorCode)
                .as("%s", message)
                .isNotIn(Errors.UNKNOWN_SERVER_ERROR.code(), Errors.REQUEST_TIMED_OUT.code());
        refused++;
        return false;
    }

    private ApiMessage send(ApiMessage request, int version) {
        return kafka.send(
                RawKafka.address(kagami.bootstrap()), ApiKeys.forId(request.apiKey()), (short) version, request);
    }
}
