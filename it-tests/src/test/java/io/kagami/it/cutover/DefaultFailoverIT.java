package io.kagami.it.cutover;

import static io.kagami.it.cutover.Clusters.MIRROR;
import static io.kagami.it.cutover.MigrationHistory.PATIENCE;
import static io.kagami.it.cutover.ReadmeSites.GUEST;
import static io.kagami.it.cutover.Side.KAFKA;
import static io.kagami.it.cutover.Side.KAGAMI;
import static io.kagami.it.cutover.SourceAccess.APPLICATION_USER;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Reading;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.status.CutStatus;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.assertj.core.api.SoftAssertions;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.assertj.core.api.junit.jupiter.InjectSoftAssertions;
import org.assertj.core.api.junit.jupiter.SoftAssertionsExtension;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The README's commands, with no option set, take ordinary applications through the loss of their cluster. One run reports every broken promise. */
@FullTier
@ExtendWith(SoftAssertionsExtension.class)
class DefaultFailoverIT {
    private static final String CREATE = "kagami mirrors create prod --source ";
    private static final String START = "kagami mirrors start prod --topics all";
    private static final String FAILOVER = "kagami mirrors failover prod --topics all";

    /** A share group of the same name works on it. */
    private static final String JOBS = "jobs";
    /** Its consumer stores its own offset. */
    private static final String CLICKS = "clicks";
    /** It is created after the start, like its group of the same name. */
    private static final String REFUNDS = "refunds";

    private static final String STREAMS = "bank-streams";
    private static final int RECORDS = 20;
    private static final int RELEASED_JOB = 5;
    private static final int REFUNDS_DONE = 8;
    private static final Duration SYNC = Duration.ofSeconds(30);

    private static final String KEY_FILE = "mirror-secrets.key";
    private static final Pattern SERVER_LINE = Pattern.compile("(?m)^ +([\\w.-]+)=(.+)$");

    @InjectSoftAssertions
    private SoftAssertions softly;

    private ReadmeSites sites;
    private Bank bank;
    private List<String> earlyStatements;
    private long storedOffset;
    private long lostSchemaId;

    @AfterEach
    void stop() throws IOException {
        if (bank != null) {
            bank.close();
        }
        if (sites != null) {
            sites.close();
        }
    }

    @Test
    void theReadmeHasTheseCommands() {
        assertThat(Checkout.read(Checkout.root().resolve("README.md"))).contains(CREATE, START, FAILOVER);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void applicationsSurviveTheLossOfTheirCluster(boolean movedTooEarly) throws Exception {
        sites = new ReadmeSites("readme", false);
        sites.start();
        startApplications();

        sites.run(CREATE + sites.overLink().address()).ok();
        sites.run(START).ok();

        workOnKafka();
        loseKafka();
        if (movedTooEarly) {
            bank.startLastTransfers(KAGAMI);
            soon(() -> assertThat(Fill.get(sites.nodes()
                                    .admin()
                                    .describeConsumerGroups(List.of(STREAMS))
                                    .all())
                            .get(STREAMS)
                            .groupState())
                    .isEqualTo(GroupState.STABLE));
        }
        sites.run(FAILOVER).ok();
        if (!movedTooEarly) {
            bank.startLastTransfers(KAGAMI);
        }
        continueOnKagami();
    }

    @Test
    void aSecuredSourceNeedsAnAuthorizerAndThenStaysClosed() throws Exception {
        sites = new ReadmeSites("readme-secured", true);
        sites.start();
        grantAcls();
        startApplications();
        assertGuestReadsNothing(KAFKA, List.of(CLICKS));

        String create = "kagami mirrors create prod --mirror-config "
                + sites.overLink().write(sites.kafka().dir());
        shareKey(sites.run(create));
        sites.run(create).ok();
        Cli.Result refused = sites.run(START);
        softly.assertThat(refused.exitCode()).as("start without an authorizer").isNotZero();
        softly.assertThat(Fill.get(sites.nodes().admin().listTopics().names()))
                .as("the topics that a refused start has copied")
                .doesNotContain(CLICKS, JOBS, SchemaRegistry.TOPIC);
        addAuthorizer(refused);
        sites.run(START).ok();

        workOnKafka();
        promise("the standby denies the guest", () -> assertGuestReadsNothing(KAGAMI, allTopics()));
        loseKafka();
        sites.run(FAILOVER).ok();
        bank.startLastTransfers(KAGAMI);
        continueOnKagami();
        promise("the failover denies the guest", () -> assertGuestReadsNothing(KAGAMI, allTopics()));
    }

    /** The mirror has the rights that the guide to a secured source names. */
    private void grantAcls() {
        TestAcls.create(
                sites.kafka().admin(),
                "ALLOW kagami READ TOPIC *",
                "ALLOW kagami DESCRIBE_CONFIGS TOPIC *",
                "ALLOW kagami DESCRIBE GROUP *",
                "ALLOW kagami DESCRIBE_CONFIGS GROUP *",
                "ALLOW kagami DESCRIBE CLUSTER kafka-cluster",
                "ALLOW kagami DESCRIBE_CONFIGS CLUSTER kafka-cluster",
                "ALLOW kagami CLUSTER_ACTION CLUSTER kafka-cluster",
                "ALLOW app ALL TOPIC *",
                "ALLOW app READ GROUP *",
                "ALLOW app WRITE TRANSACTIONAL_ID bank*",
                "ALLOW * READ TOPIC *",
                "DENY guest READ TOPIC *");
        Eventually.succeeds(
                PATIENCE, () -> assertThat(TestAcls.list(sites.kafka().admin()))
                        .contains(TestAcls.parse("DENY guest READ TOPIC *")));
    }

    private void shareKey(Cli.Result refused) throws IOException {
        assertThat(refused.exitCode())
                .as("create without a key for the password")
                .isNotZero();
        assertThat(refused.err()).contains(KEY_FILE);
        for (int id : sites.nodes().ids()) {
            Files.writeString(sites.nodes().metadataDirectory(id).resolve(KEY_FILE), Clusters.SECRETS_KEY);
        }
    }

    /** Adds the printed lines to the server files, and the nodes and the administrator to the super users. */
    private void addAuthorizer(Cli.Result refused) {
        String password = Canary.password("kagami-admin");
        Map<String, String> lines = new HashMap<>();
        SERVER_LINE
                .matcher(refused.out() + refused.err())
                .results()
                .forEach(line -> lines.put(line.group(1), line.group(2).replace("<PASSWORD>", password)));
        softly.assertThat(lines).as("the remedy in %s", refused).containsKey("authorizer.class.name");
        lines.merge("super.users", "User:node;User:admin", (printed, own) -> printed + ";" + own);
        sites.restartKagamiWith(lines);
    }

    private void startApplications() throws Exception {
        Map<String, String> oneBroker = Map.of("replication.factor", "-1", "session.timeout.ms", "6000");
        bank = new Bank(
                "bank",
                Bank.compile(),
                Map.of(
                        KAFKA,
                        application(KAFKA).with(oneBroker),
                        KAGAMI,
                        application(KAGAMI).with(oneBroker)));
        String kafka = sites.kafka().plaintext();
        bank.topicsToCreate().forEach(topic -> Fill.create(kafka, topic.name(), topic.numPartitions(), Map.of()));
        bank.start(KAFKA);
        Fill.create(kafka, SchemaRegistry.TOPIC, 1, Map.of("cleanup.policy", "compact"));
        Fill.create(kafka, JOBS, 1, Map.of());
        Fill.create(kafka, CLICKS, 1, Map.of());
        registry(KAFKA).register("orders");
        produce(KAFKA, CLICKS, "copied");
        earlyStatements = bank.awaitStatements(KAFKA);
    }

    private void workOnKafka() throws IOException {
        processAllJobsButOne();
        Fill.create(sites.kafka().plaintext(), REFUNDS, 1, Map.of());
        produce(KAFKA, REFUNDS, "refund");
        try (var consumer = consumer(application(KAFKA).with("group.id", REFUNDS))) {
            consumer.assign(List.of(partition(REFUNDS)));
            consumer.commitSync(Map.of(partition(REFUNDS), new OffsetAndMetadata(REFUNDS_DONE)));
        }
        promise(
                "the later topic and its group are mirrored",
                () -> soon(() -> assertThat(Fill.get(sites.nodes()
                                .admin()
                                .listConsumerGroupOffsets(REFUNDS)
                                .partitionsToOffsetAndMetadata()))
                        .extractingByKey(partition(REFUNDS))
                        .returns((long) REFUNDS_DONE, OffsetAndMetadata::offset)));
        promise("the mirror keeps a cut", this::awaitNewCut);
        promise(
                "the check passes",
                () -> soon(() -> sites.run("kagami mirrors check prod").ok()));
    }

    /** The start offset of the share group stays at the released job. */
    private void processAllJobsButOne() {
        ConfigEntry earliest = new ConfigEntry("share.auto.offset.reset", "earliest");
        Fill.get(sites.kafka()
                .admin()
                .incrementalAlterConfigs(Map.of(
                        new ConfigResource(ConfigResource.Type.GROUP, JOBS),
                        List.of(new AlterConfigOp(earliest, AlterConfigOp.OpType.SET))))
                .all());
        produce(KAFKA, JOBS, "job");
        try (ShareWorker worker = new ShareWorker(application(KAFKA), JOBS, JOBS)) {
            worker.pollUntil(
                    job -> job.offset() == RELEASED_JOB ? RELEASE : ACCEPT,
                    done -> done.confirmed().size() == RECORDS - 1);
        }
    }

    /** What has happened so far is then no part of the lag. */
    private void awaitNewCut() {
        long began = System.nanoTime();
        ClientProperties admin = sites.client(KAGAMI, "admin");
        try (Operator operator =
                new Operator(admin.with("bootstrap.servers", admin.address().split(",", -1)[0]))) {
            soon(() -> {
                long waitedMs = Duration.ofNanos(System.nanoTime() - began).toMillis();
                CutStatus cut = operator.describe(MIRROR).health().cut();
                assertThat(cut).isNotNull();
                assertThat(cut.ageMs()).isBetween(0L, waitedMs);
            });
        }
    }

    /** The applications go on for a moment after the link has failed, so the standby lacks their last work. */
    private void loseKafka() throws IOException {
        sites.cutLink();
        lostSchemaId = registry(KAFKA).register("lost");
        produce(KAFKA, CLICKS, "lost");
        try (var consumer = consumer(application(KAFKA))) {
            consumer.assign(List.of(partition(CLICKS)));
            Reading.poll(consumer, 2 * RECORDS);
            storedOffset = consumer.position(partition(CLICKS));
        }
        sites.kafka().process().kill(1);
        bank.close();

        assertThat(registry(KAGAMI).ids()).as("the copied schemas").containsExactly(lostSchemaId - 1);
        try (var consumer = consumer(application(KAGAMI))) {
            assertThat(consumer.endOffsets(List.of(partition(CLICKS))))
                    .as("the copied clicks")
                    .containsValue(storedOffset - RECORDS);
        }
    }

    private void continueOnKagami() {
        promise(
                "no schema ID is issued twice",
                () -> assertThat(registry(KAGAMI).register("payments")).isGreaterThan(lostSchemaId));
        promise("a consumer with its own offset skips nothing", this::resumeClicks);
        promise("the later group resumes where it has committed", this::resumeRefunds);
        promise("the share group gets only its open jobs", this::resumeJobs);
        promise("every transfer is booked once", () -> {
            Bank.Books books = bank.finish(KAGAMI);
            books.assertExact();
            assertThat(books.statements()).containsAll(earlyStatements);
        });
    }

    private void resumeClicks() {
        List<String> written = new ArrayList<>(produce(KAGAMI, CLICKS, "new"));
        written.addAll(produce(KAGAMI, CLICKS, "newer"));
        try (var consumer = consumer(application(KAGAMI))) {
            consumer.assign(List.of(partition(CLICKS)));
            consumer.seek(partition(CLICKS), storedOffset);
            assertThat(readToEnd(consumer, CLICKS)).isEqualTo(written);
        }
    }

    private void resumeRefunds() {
        ClientProperties member = application(KAGAMI).with("group.id", REFUNDS).with("auto.offset.reset", "latest");
        try (var consumer = consumer(member)) {
            assertThat(consumer.partitionsFor(REFUNDS)).isNotEmpty();
            consumer.subscribe(List.of(REFUNDS));
            assertThat(readToEnd(consumer, REFUNDS)).isEqualTo(values("refund").subList(REFUNDS_DONE, RECORDS));
        }
    }

    private void resumeJobs() {
        produce(KAGAMI, JOBS, "new");
        try (ShareWorker worker = new ShareWorker(application(KAGAMI), JOBS, JOBS)) {
            soon(() -> {
                worker.poll(job -> ACCEPT);
                assertThat(worker.confirmed())
                        .filteredOn(job -> job.offset() >= RECORDS)
                        .hasSize(RECORDS);
            });
            assertThat(worker.delivered())
                    .map(ShareWorker.Delivery::offset)
                    .filteredOn(offset -> offset < RECORDS)
                    .containsExactly((long) RELEASED_JOB);
        }
    }

    private void assertGuestReadsNothing(Side side, List<String> topics) {
        for (String topic : topics) {
            try (var consumer = consumer(sites.client(side, GUEST))) {
                consumer.assign(List.of(partition(topic)));
                consumer.seek(partition(topic), 0);
                assertThatThrownBy(() -> consumer.poll(SYNC), "the guest can read %s", topic)
                        .isInstanceOf(TopicAuthorizationException.class);
            }
        }
    }

    private List<String> allTopics() {
        return Stream.concat(bank.topics().stream(), Stream.of(SchemaRegistry.TOPIC, JOBS, CLICKS, REFUNDS))
                .toList();
    }

    private void promise(String promise, ThrowingCallable proof) {
        Announce.say("checking that " + promise);
        softly.assertThatCode(proof).as(promise).doesNotThrowAnyException();
    }

    private static void soon(ThrowingRunnable assertion) {
        Eventually.within(SYNC).pollInSameThread().ignoreExceptions().untilAsserted(assertion);
    }

    /** Writes one batch, and returns its values. */
    private List<String> produce(Side side, String topic, String prefix) {
        ClientProperties client = application(side).with("linger.ms", "60000");
        try (var producer = Fill.producer(client.address(), client.configs())) {
            var sent = values(prefix).stream()
                    .map(value -> producer.send(new ProducerRecord<>(topic, Fill.bytes(value))))
                    .toList();
            producer.flush();
            sent.forEach(Fill::get);
        }
        return values(prefix);
    }

    private static List<String> values(String prefix) {
        return IntStream.range(0, RECORDS).mapToObj(i -> prefix + "-" + i).toList();
    }

    private static List<String> readToEnd(KafkaConsumer<byte[], byte[]> consumer, String topic) {
        TopicPartition log = partition(topic);
        long end = consumer.endOffsets(List.of(log)).get(log);
        List<String> values = new ArrayList<>();
        Eventually.within(PATIENCE).pollInSameThread().until(() -> {
            consumer.poll(Duration.ofMillis(100))
                    .forEach(record -> values.add(new String(record.value(), StandardCharsets.UTF_8)));
            return consumer.assignment().contains(log) && consumer.position(log) >= end;
        });
        return values;
    }

    private static TopicPartition partition(String topic) {
        return new TopicPartition(topic, 0);
    }

    private static KafkaConsumer<byte[], byte[]> consumer(ClientProperties client) {
        return Reading.consumer(client.address(), client.configs());
    }

    private SchemaRegistry registry(Side side) {
        return new SchemaRegistry(application(side));
    }

    private ClientProperties application(Side side) {
        return sites.client(side, APPLICATION_USER);
    }
}
