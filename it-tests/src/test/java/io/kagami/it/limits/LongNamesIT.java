package io.kagami.it.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Ports;
import io.kagami.it.support.RawKafka;
import io.kagami.it.support.Scraped;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.SecuredClients;
import io.kagami.it.support.security.TokenServer;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A broker with the heap of the Compose file mirrors 100 topics and fails over, while every name that clients choose has 32,767 bytes. */
@FullTier
class LongNamesIT {
    private static final String HEAP = "384m";
    private static final String ALLOWED_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";
    private static final Duration SOON = Duration.ofMinutes(3);
    private static final String PRINCIPAL = name('u', 0);
    private static final List<String> TOPICS =
            IntStream.range(0, 100).mapToObj(number -> "t" + number).toList();
    private static final List<String> GROUPS =
            IntStream.range(0, 40).mapToObj(number -> name('g', number)).toList();
    private static final Map<TopicPartition, OffsetAndMetadata> OFFSETS = TOPICS.stream()
            .map(topic -> new TopicPartition(topic, 0))
            .collect(Collectors.toMap(Function.identity(), partition -> new OffsetAndMetadata(1, "m".repeat(4096))));

    @AutoClose
    private TokenServer tokens;

    @AutoClose
    private KagamiProcess source;

    @AutoClose
    private KagamiProcess kagami;

    private ClientProperties client;
    private Path tokenFile;

    /** The names of one kind differ only at their end, which no output shows. */
    private static String name(char kind, int number) {
        return String.valueOf(kind).repeat(Short.MAX_VALUE - 3) + "%03d".formatted(number);
    }

    /** Each group and topic takes several times the group's ID, so this heap has room for only a few hundred such pairs. */
    private static Map<TopicPartition, OffsetAndMetadata> offsetsOf(String group) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>(OFFSETS);
        offsets.keySet()
                .removeIf(at -> !group.equals(GROUPS.getFirst())
                        && !List.of("t0", "t99").contains(at.topic()));
        return offsets;
    }

    @Test
    void everyOutputIsBoundedAndTheBrokerRestarts() throws Exception {
        startSource();
        startDestination();
        String allowedBefore = System.getProperty(ALLOWED_URLS, "");
        System.setProperty(ALLOWED_URLS, allowedBefore + ",file:" + tokenFile);
        try {
            mirrorAndFailOver();
        } finally {
            System.setProperty(ALLOWED_URLS, allowedBefore);
        }
        kagami.restart();
        assertOutputs();
        assertReceipts();
        assertOffsets();
        assertLogs();
    }

    private void mirrorAndFailOver() {
        try (Operator operator = new Operator(client)) {
            operator.create("m", source.bootstrap(), "groups.sync.interval.ms=5000");
            operator.done(PrivateApi.START_MIRROR_TOPICS, "m", "all");
        }
        Eventually.succeeds(SOON, this::assertOffsets);
        kagami.kill9();
        kagami.start();
        assertOffsets();
        joinWithALongMemberId();
        try (KafkaConsumer<byte[], byte[]> consumer = SecuredClients.consumer(longClientId()
                        .with("group.id", name('c', 0))
                        .with("group.instance.id", "i".repeat(249))
                        .with("enable.auto.commit", "false"));
                Operator operator = new Operator(client)) {
            consumer.subscribe(TOPICS);
            SecuredClients.poll(consumer);
            consumer.commitSync(OFFSETS);
            assertOutputs();
            kagami.mirrors("--stop", "--dry-run", "--mirror", "m", "--topics", "all")
                    .ok();
            assertThat(operator.done(PrivateApi.STOP_MIRROR_TOPICS, "m", "all", "drain", "timeout-ms=50000"))
                    .hasSize(TOPICS.size())
                    .allSatisfy(result -> assertThat(result.toString().length()).isLessThan(10_000));
        }
        Eventually.succeeds(SOON, this::assertReceipts);
        try (KafkaProducer<byte[], byte[]> producer =
                SecuredClients.producer(client.with("client.id", "producer").with("transactional.id", name('x', 0)))) {
            producer.initTransactions();
            producer.beginTransaction();
            TOPICS.forEach(topic -> producer.send(new ProducerRecord<>(topic, Fill.bytes("after the failover"))));
            producer.commitTransaction();
        }
    }

    private ClientProperties longClientId() {
        return ClientProperties.of("bootstrap.servers", kagami.bootstrap()).with("client.id", name('k', 0));
    }

    private void startSource() {
        source = KagamiProcess.stopped("long-names-source", HEAP, Map.of());
        source.start();
        Fill.create(
                source.bootstrap(),
                TOPICS.stream().map(topic -> new NewTopic(topic, 1, (short) 1)).toList());
        Fill.one(source.bootstrap(), TOPICS.toArray(String[]::new));
        try (Admin admin = Fill.admin(source.bootstrap())) {
            GROUPS.forEach(group -> Fill.get(
                    admin.alterConsumerGroupOffsets(group, offsetsOf(group)).all()));
        }
    }

    /** Only a token can carry a principal of this length. */
    private void startDestination() throws Exception {
        tokens = new TokenServer();
        String secured = "127.0.0.1:" + Ports.free();
        kagami = KagamiProcess.stopped(
                "long-names",
                HEAP,
                Map.of(
                        "authorizer.class.name",
                        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                        "super.users",
                        "User:ANONYMOUS;User:" + PRINCIPAL,
                        "metrics.per.partition.enable",
                        "true",
                        "sasl.enabled.mechanisms",
                        "OAUTHBEARER",
                        "sasl.oauthbearer.jwks.endpoint.url",
                        tokens.jwksUrl(),
                        "sasl.oauthbearer.expected.audience",
                        TokenServer.AUDIENCE,
                        "sasl.oauthbearer.expected.issuer",
                        TokenServer.ISSUER));
        kagami.configure("listeners", "PLAINTEXT://" + kagami.bootstrap() + ",SASL_PLAINTEXT://" + secured);
        kagami.start();
        tokenFile = Files.writeString(kagami.dir().resolve("token"), tokens.issue(PRINCIPAL));
        client = ClientProperties.of("bootstrap.servers", secured)
                .with("security.protocol", "SASL_PLAINTEXT")
                .sasl("OAUTHBEARER", Jaas.of(Jaas.OAUTH, Map.of()))
                .with("sasl.oauthbearer.token.endpoint.url", "file:" + tokenFile)
                .with("sasl.login.callback.handler.class", OAuthBearerLoginCallbackHandler.class.getName());
    }

    /** The Java consumer generates its member ID and limits its instance ID to 249 characters. */
    private void joinWithALongMemberId() {
        ConsumerGroupHeartbeatRequestData join = new ConsumerGroupHeartbeatRequestData()
                .setGroupId(name('h', 0))
                .setMemberId(name('m', 0))
                .setInstanceId(name('i', 0))
                .setRebalanceTimeoutMs(60_000)
                .setSubscribedTopicNames(TOPICS)
                .setTopicPartitions(List.of());
        try (RawKafka raw = new RawKafka(kagami.bootstrap())) {
            var response = (ConsumerGroupHeartbeatResponseData)
                    raw.send(RawKafka.address(kagami.bootstrap()), ApiKeys.CONSUMER_GROUP_HEARTBEAT, (short) 1, join);
            assertThat(response.errorCode()).isZero();
        }
    }

    private void assertOffsets() {
        try (Admin admin = Fill.admin(kagami.bootstrap())) {
            for (String group : GROUPS) {
                Map<TopicPartition, OffsetAndMetadata> offsets =
                        Fill.get(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata());
                assertThat(offsets.values().stream()
                                .filter(offset -> offset.offset() == 1
                                        && offset.metadata().length() == 4096)
                                .count())
                        .isEqualTo(offsetsOf(group).size());
            }
        }
    }

    private void assertOutputs() {
        Eventually.succeeds(SOON, () -> {
            Scraped scrape = Scraped.of(kagami);
            assertThat(scrape.text().length()).isLessThan(5 << 20);
            assertThat(scrape.value("kagami_metrics_omitted_series")).contains(0.0);
            for (String group : GROUPS) {
                assertThat(scrape.value(
                                "kagami_consumer_group_lag{group=\"" + Printable.shorten(group) + "\",topic=\"t99\"}"))
                        .isPresent();
            }
            HttpResponse<String> page = kagami.http("/");
            assertThat(page.statusCode()).isEqualTo(200);
            assertThat(page.body()).contains("data-topic=\"t99\"").hasSizeLessThan(200_000);
        });
        assertThat(kagami.mirrors("--describe", "--mirror", "m").ok().out())
                .contains("t99")
                .hasSizeLessThan(200_000);
        assertThat(Cli.kagami("groups", "--bootstrap-server", kagami.bootstrap(), "--describe", "--all-groups")
                        .ok()
                        .out()
                        .length())
                .isBetween(50_000, 200_000);
    }

    private void assertReceipts() {
        List<Map<String, Object>> receipts = new ArrayList<>();
        try (Operator operator = new Operator(kagami)) {
            List.of("t0", "t99").forEach(topic -> receipts.addAll(operator.receipts(topic)));
        }
        List<String> shortened = GROUPS.stream().map(Printable::shorten).toList();
        assertThat(receipts).hasSize(2).allSatisfy(receipt -> {
            assertThat(JsonText.write(receipt).length()).isLessThan(30_000);
            assertThat(((List<?>) receipt.get("groups")).stream().map(row -> (String) ((Map<?, ?>) row).get("group")))
                    .containsAll(shortened);
        });
        assertThat(kagami.mirrors("--receipt", "--mirror", "m")
                        .ok()
                        .out()
                        .lines()
                        .count())
                .isGreaterThan(TOPICS.size());
    }

    private void assertLogs() throws IOException {
        assertThat(kagami.logText().lines().mapToInt(String::length).max().orElseThrow())
                .isLessThan(10_000);
        assertThat(Files.readAllLines(kagami.data().resolve("cluster_metadata/audit.log")))
                .allMatch(line -> line.length() < 10_000)
                .anyMatch(line ->
                        line.contains("mirror.stop") && line.contains(Printable.shorten("User:" + PRINCIPAL, 4096)));
    }
}
