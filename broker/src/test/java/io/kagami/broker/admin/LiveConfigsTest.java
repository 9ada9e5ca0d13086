package io.kagami.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.config.BrokerSetting;
import io.kagami.broker.config.ClientMetricsConfigs;
import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.metadata.core.MirrorRecord.SourcePinned;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Admissions;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.network.api.HostPort;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.protocol.Api;
import io.kagami.protocol.ClusterTopics;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorResource;
import io.kagami.protocol.Request;
import io.netty.buffer.Unpooled;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What can be changed while the broker runs, beside topics: mirrors, groups, loggers, subscriptions and settings of the broker. */
class LiveConfigsTest {
    private static final byte MIRROR = MirrorResource.TYPE;
    private static final byte BROKER = 4;
    private static final byte LOGGERS = 8;
    private static final byte METRICS = 16;
    private static final byte GROUP = 32;
    private static final int SET = 0;
    private static final int DELETE = 1;
    private static final int APPEND = 2;
    private static final int SUBTRACT = 3;
    private static final String RATE = "mirror.replication.throttled.rate";

    @TempDir
    Path directory;

    private RaftCluster cluster;
    private Map<Short, Handler> handlers;

    @BeforeEach
    void start() {
        open();
        cluster.propose(new MirrorCreated("m", Map.of("bootstrap.servers", "a:1", "topics.exclude", "__.*")))
                .toCompletableFuture()
                .join();
    }

    private void open() {
        cluster = RaftCluster.start(directory, 1, null, InstantSource.system(), failure -> {
            throw new AssertionError(failure);
        });
        handlers = MetadataApis.handlers(
                cluster,
                new MetadataOptions(
                        listener -> new HostPort("h", 1),
                        true,
                        true,
                        4,
                        (short) 1,
                        Map.of(),
                        Map.of(
                                RATE,
                                new BrokerSetting("1000", null, ConfigDef.Type.LONG, "rate", true),
                                "mirror.num.replica.fetchers",
                                new BrokerSetting("1", null, ConfigDef.Type.INT, "fetchers", true),
                                "log.dirs",
                                new BrokerSetting("d", null, ConfigDef.Type.LIST, "directories", false)),
                        (wanted, together) ->
                                wanted.containsKey("bad") ? Optional.of("not these: " + together) : Optional.empty(),
                        Map.of()),
                (topic, partition) -> true,
                Admissions.in(directory));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private ApiMessage ask(ApiMessage body, int version) {
        short v = (short) version;
        Request request = new Request(
                new Api(body.apiKey(), "x", v, v, v, Api.Visibility.PUBLIC),
                new RequestHeaderData().setRequestApiKey(body.apiKey()).setRequestApiVersion(v),
                body,
                Unpooled.EMPTY_BUFFER,
                0);
        Session session = new Session(new InetSocketAddress(InetAddress.getLoopbackAddress(), 1), "PLAINTEXT");
        return handlers.get(body.apiKey())
                .handle(request, session)
                .toCompletableFuture()
                .join();
    }

    private AlterConfigsResourceResponse alter(byte type, String name, String key, int operation, String value) {
        AlterConfigsResource resource =
                new AlterConfigsResource().setResourceType(type).setResourceName(name);
        resource.configs()
                .add(new AlterableConfig()
                        .setName(key)
                        .setConfigOperation((byte) operation)
                        .setValue(value));
        IncrementalAlterConfigsRequestData body = new IncrementalAlterConfigsRequestData();
        body.resources().add(resource);
        return ((IncrementalAlterConfigsResponseData) ask(body, 1)).responses().get(0);
    }

    private DescribeConfigsResult describe(byte type, String name, String... keys) {
        DescribeConfigsRequestData body = new DescribeConfigsRequestData()
                .setIncludeSynonyms(true)
                .setResources(List.of(new DescribeConfigsResource()
                        .setResourceType(type)
                        .setResourceName(name)
                        .setConfigurationKeys(keys.length == 0 ? null : List.of(keys))));
        return ((DescribeConfigsResponseData) ask(body, 4)).results().get(0);
    }

    private List<String> told(byte type, String name, String... keys) {
        return describe(type, name, keys).configs().stream()
                .map(c -> c.name() + "=" + c.value() + " " + c.configSource() + (c.readOnly() ? " fixed" : "") + " "
                        + c.synonyms().stream()
                                .map(s -> s.value() + ":" + s.source())
                                .toList())
                .toList();
    }

    @Test
    void theConfigurationOfAMirrorIsShownAndChangedLikeThatOfATopic() {
        assertThat(describe(MIRROR, "m").configs()).hasSameSizeAs(MirrorKey.allNames());
        assertThat(told(MIRROR, "m", "bootstrap.servers", "fetch.min.bytes"))
                .containsExactly("bootstrap.servers=a:1 9 [a:1:9, :5]", "fetch.min.bytes=1 5 [1:5]");
        assertThat(alter(MIRROR, "m", "fetch.min.bytes", SET, "7").errorCode()).isZero();
        assertThat(alter(MIRROR, "m", "topics.exclude", APPEND, "b,c").errorCode())
                .isZero();
        assertThat(alter(MIRROR, "m", "topics.exclude", SUBTRACT, "b").errorCode())
                .isZero();
        assertThat(cluster.image().mirrors().get("m").configs())
                .isEqualTo(Map.of("bootstrap.servers", "a:1", "fetch.min.bytes", "7", "topics.exclude", "__.*,c"));
        assertThat(alter(MIRROR, "m", "topics.exclude", DELETE, null).errorCode())
                .isZero();
        assertThat(told(MIRROR, "m", "topics.exclude"))
                .containsExactly("topics.exclude=" + ClusterTopics.PATTERN + " 5 [" + ClusterTopics.PATTERN + ":5]");
    }

    @Test
    void whatAMirrorCantHaveIsRefusedWithKeyValueAndReasonAndChangesNothing() {
        assertThat(describe(MIRROR, "x").errorCode()).isEqualTo(MirrorError.UNKNOWN_CLUSTER_MIRROR.code());
        assertThat(alter(MIRROR, "x", "fetch.min.bytes", SET, "1").errorCode())
                .isEqualTo(MirrorError.UNKNOWN_CLUSTER_MIRROR.code());
        AlterConfigsResourceResponse bad = alter(MIRROR, "m", "fetch.min.bytes", SET, "-7");
        assertThat(bad.errorCode()).isEqualTo(Errors.INVALID_CONFIG.code());
        assertThat(bad.errorMessage()).contains("fetch.min.bytes", "-7", "between 1 and");
        assertThat(alter(MIRROR, "m", "no.such", SET, "1").errorMessage()).contains("no.such");
        assertThat(alter(MIRROR, "m", "no.such", APPEND, "1").errorMessage()).contains("no.such");
        assertThat(alter(MIRROR, "m", "bootstrap.servers", DELETE, null).errorMessage())
                .contains("bootstrap.servers is required");
        assertThat(alter(MIRROR, "m", "topics.include", SET, "a(").errorMessage())
                .contains("topics.include", "a(");
        assertThat(cluster.image().mirrors().get("m").configs()).hasSize(2);
    }

    @Test
    void theSourceOfAMirrorStaysTheClusterThatItHasMet() {
        assertThat(alter(MIRROR, "m", "source.cluster.id", SET, "one").errorCode())
                .isZero();
        assertThat(alter(MIRROR, "m", "source.cluster.id", SET, "other").errorCode())
                .as("nothing is mirrored yet")
                .isZero();
        cluster.propose(new SourcePinned("m", "other")).toCompletableFuture().join();
        assertThat(told(MIRROR, "m", "source.cluster.id")).containsExactly("source.cluster.id=other 9 [other:9, :5]");
        assertThat(alter(MIRROR, "m", "source.cluster.id", SET, "third").errorMessage())
                .contains("is other permanently", "third");
        assertThat(alter(MIRROR, "m", "source.cluster.id", SET, "other").errorCode())
                .isZero();
    }

    @Test
    void anExcludedTopicIsNamedAsPaused() {
        for (String topic : List.of("a1", "a2", "b")) {
            cluster.createTopic(
                            topic, Uuid.ZERO_UUID, List.of(0), Map.of(), "m", Uuid.ZERO_UUID, Placement.automatic(1))
                    .toCompletableFuture()
                    .join();
        }
        AlterConfigsResourceResponse answer = alter(MIRROR, "m", "topics.exclude", APPEND, "a.*");
        assertThat(answer.errorCode()).isZero();
        assertThat(answer.errorMessage())
                .contains("paused: a1, a2;", "read-only until failover")
                .doesNotContain("consistent cut");
        assertThat(alter(MIRROR, "m", "failover.consistent", SET, "true").errorMessage())
                .contains("paused: a1, a2;", "consistent cut");
        assertThat(alter(MIRROR, "m", "fetch.min.bytes", SET, "2").errorMessage())
                .as("as long as the mirror has not paused them")
                .contains("a1");
    }

    @Test
    void settingsOfTheBrokerAreChangedLiveForOneOrForAllAndOutliveARestart() {
        assertThat(told(BROKER, "1", RATE)).containsExactly(RATE + "=1000 4 [1000:4]");
        assertThat(alter(BROKER, "", RATE, SET, "2000").errorCode()).isZero();
        assertThat(alter(BROKER, "1", RATE, SET, "3000").errorCode()).isZero();
        stop();
        open();
        assertThat(told(BROKER, "1", RATE)).containsExactly(RATE + "=3000 2 [3000:2, 2000:3, 1000:4]");
        assertThat(told(BROKER, "")).containsExactly(RATE + "=2000 3 [2000:3]");
        assertThat(alter(BROKER, "1", RATE, DELETE, null).errorCode()).isZero();
        assertThat(alter(BROKER, "", RATE, DELETE, null).errorCode()).isZero();
        assertThat(cluster.image().brokerConfigs()).isEmpty();
    }

    @Test
    void theThrottlesOfAReassignmentAreSetAndRemovedAndShownOnlyWhileSet() {
        String throttle = "leader.replication.throttled.rate";
        assertThat(alter(BROKER, "1", throttle, DELETE, null).errorCode()).isZero();
        assertThat(told(BROKER, "1", throttle)).isEmpty();
        assertThat(alter(BROKER, "1", throttle, SET, "5000").errorCode()).isZero();
        assertThat(told(BROKER, "1", throttle)).containsExactly(throttle + "=5000 2 [5000:2]");
    }

    @Test
    void aGroupChoosesItsTimesWithinTheBrokersBoundsAndKeepsThem() {
        String heartbeat = "consumer.heartbeat.interval.ms";
        assertThat(told(GROUP, "g", heartbeat)).containsExactly(heartbeat + "=5000 5 [5000:5]");
        assertThat(alter(GROUP, "g", heartbeat, SET, "6000").errorCode()).isZero();
        stop();
        open();
        assertThat(told(GROUP, "g", heartbeat)).containsExactly(heartbeat + "=6000 8 [6000:8, 5000:5]");
        assertThat(told(GROUP, "other", heartbeat)).containsExactly(heartbeat + "=5000 5 [5000:5]");
        assertThat(alter(GROUP, "g", heartbeat, SET, "4999").errorMessage()).contains(heartbeat, "range 5000 to 15000");
        assertThat(alter(GROUP, "g", heartbeat, SET, "often").errorMessage()).contains(heartbeat, "often");
        assertThat(alter(GROUP, "g", "consumer.x", SET, "1").errorMessage()).contains("consumer.x");
        assertThat(alter(GROUP, "", heartbeat, SET, "6000").errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(alter(GROUP, "g", heartbeat, DELETE, null).errorCode()).isZero();
        assertThat(cluster.image().groupConfigs()).isEmpty();
    }

    @Test
    void whatTheBrokerRefusesIsNotChanged() {
        assertThat(told(BROKER, "1", "log.dirs")).containsExactly("log.dirs=d 4 fixed [d:4]");
        assertThat(alter(BROKER, "1", "log.dirs", SET, "e").errorMessage())
                .isEqualTo("Cannot update these configs dynamically: [log.dirs]");
        for (String ofKafka : List.of("broker.id", "node.id", "broker.rack", "controller.quorum.voters")) {
            assertThat(alter(BROKER, "", ofKafka, SET, "1").errorMessage())
                    .isEqualTo("Cannot update these configs dynamically: [" + ofKafka + "]");
        }
        assertThat(alter(BROKER, "", RATE, SET, "5").errorCode()).isZero();
        AlterConfigsResourceResponse refused = alter(BROKER, "1", "bad", SET, "e");
        assertThat(refused.errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(refused.errorMessage()).contains("bad=e", RATE + "=5");
        assertThat(alter(BROKER, "7", RATE, SET, "5").errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(cluster.image().brokerConfigs()).containsOnlyKeys("");
    }

    @Test
    void aSettingThatNobodyKnowsIsKeptAndItsValueNotShown() {
        assertThat(alter(BROKER, "1", "plugin.password", SET, "secret").errorCode())
                .isZero();
        assertThat(told(BROKER, "1", "plugin.password")).containsExactly("plugin.password=null 2 fixed [null:2]");
        assertThat(cluster.image().brokerConfigs().get("1")).containsEntry("plugin.password", "secret");
    }

    @Test
    void aSettingThatOnlyKafkaHasIsShownUnlessItIsASecret() {
        assertThat(alter(BROKER, "1", "num.io.threads", SET, "9").errorCode()).isZero();
        assertThat(alter(BROKER, "1", "sasl.jaas.config", SET, "secret").errorCode())
                .isZero();
        assertThat(told(BROKER, "1", "num.io.threads", "sasl.jaas.config"))
                .containsExactly("num.io.threads=9 2 [9:2]", "sasl.jaas.config=null 2 [null:2]");
        assertThat(alter(BROKER, "", "ssl.provider", SET, "a").errorMessage())
                .isEqualTo("Cannot update these configs at default cluster level, broker id must be specified:"
                        + " [ssl.provider]");
        assertThat(alter(BROKER, "1", "ssl.key.password", SET, "a").errorMessage())
                .isEqualTo("These security configs can be dynamically updated only per-listener using the listener"
                        + " prefix: [ssl.key.password]");
    }

    @Test
    void topicsFollowTheDefaultsOfTheBroker() {
        cluster.createTopic(
                        "t",
                        Uuid.ZERO_UUID,
                        List.of(0),
                        Map.of("segment.bytes", "2000000"),
                        null,
                        Uuid.ZERO_UUID,
                        Placement.automatic(1))
                .toCompletableFuture()
                .join();
        assertThat(told((byte) 2, "t", "retention.ms")).containsExactly("retention.ms=604800000 5 []");
        assertThat(alter(BROKER, "", "log.retention.ms", SET, "8").errorCode()).isZero();
        assertThat(alter(BROKER, "1", "log.retention.ms", SET, "7").errorCode()).isZero();
        assertThat(alter(BROKER, "1", "log.segment.bytes", SET, "3000000").errorCode())
                .isZero();
        assertThat(told((byte) 2, "t", "retention.ms", "segment.bytes"))
                .containsExactly(
                        "retention.ms=7 2 [7:2, 8:3, 168:5]",
                        "segment.bytes=2000000 1 [2000000:1, 3000000:2, 1073741824:5]");
    }

    @Test
    void subscriptionsToMetricsAreListedWhileTheyHaveASettingAndOutliveARestart() {
        assertThat(told(METRICS, "s", "interval.ms")).containsExactly("interval.ms=300000 5 []");
        assertThat(alter(METRICS, "s", "interval.ms", SET, "1000").errorCode()).isZero();
        stop();
        open();
        assertThat(told(METRICS, "s", "interval.ms")).containsExactly("interval.ms=1000 7 [1000:7]");
        assertThat(cluster.image().subscriptions()).containsOnlyKeys("s");
        assertThat(alter(METRICS, "s", "interval.ms", DELETE, null).errorCode()).isZero();
        assertThat(cluster.image().subscriptions()).isEmpty();
    }

    @ParameterizedTest(name = "{0}={1}")
    @CsvSource(
            delimiter = '|',
            nullValues = "-",
            value = {
                "interval.ms | 100 | -",
                "interval.ms | 99 | 42",
                "interval.ms | 3600001 | 42",
                "interval.ms | often | 40",
                "metrics | a.,b. | -",
                "nonsense | 1 | 42",
                "match | client_id=a.*, client_source_port=90.. | -",
                "match | client_id | 40",
                "match | who=me | 40",
                "match | client_id=( | 40"
            })
    void aSubscriptionIsJudgedAsKafkaDoes(String key, String value, Short error) {
        Refusal refusal = ClientMetricsConfigs.problem("s", Map.of(key, value));
        assertThat(refusal == null ? null : refusal.errorCode()).isEqualTo(error);
    }

    @Test
    void aLoggerLogsAsItsLevelSaysUntilThatIsRemoved() {
        String name = "io.kagami.broker.api.tried";
        Logger logger = LoggerFactory.getLogger(name);
        String usual = describe(LOGGERS, "1", name).configs().get(0).value();
        assertThat(alter(LOGGERS, "1", name, SET, "TRACE").errorCode()).isZero();
        assertThat(logger.isTraceEnabled()).isTrue();
        assertThat(describe(LOGGERS, "1", name).configs().get(0).value()).isEqualTo("TRACE");
        assertThat(alter(LOGGERS, "1", name, SET, "FATAL").errorCode()).isZero();
        assertThat(logger.isErrorEnabled()).isFalse();
        assertThat(alter(LOGGERS, "1", name, SET, "loud").errorCode()).isEqualTo(Errors.INVALID_CONFIG.code());
        assertThat(describe(LOGGERS, "1", name).configs().get(0).value()).isEqualTo("FATAL");
        assertThat(alter(LOGGERS, "1", name, DELETE, null).errorCode()).isZero();
        assertThat(describe(LOGGERS, "1", name).configs().get(0).value()).isEqualTo(usual);
    }
}
