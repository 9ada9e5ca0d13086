package io.kagami.it.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.wire.Ledger;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DeleteClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.MirroredPosition;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.Transports;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.NettyClusterClient;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.security.ClientSecurity;
import io.kagami.protocol.security.SecurityPolicy;
import io.netty.channel.EventLoopGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/** What {@code bin/kagami mirrors} asks of one Kagami, without a process for each question. One thread at a time. */
public final class Operator implements AutoCloseable {
    private static final Duration SOON = Duration.ofSeconds(60);

    private static final EventLoopGroup GROUP = Transports.newGroup(1, "operator");

    private final Wire wire;

    public Operator(KagamiProcess kagami) {
        this(kagami.bootstrap());
    }

    public Operator(String bootstrap) {
        this(ClientProperties.of("bootstrap.servers", bootstrap));
    }

    public Operator(ClientProperties client) {
        ClientOptions options = new ClientOptions(
                        List.of(client.address()),
                        "operator",
                        Duration.ofSeconds(60),
                        Duration.ofSeconds(10),
                        -1,
                        64 << 20)
                .withSecurity(ClientSecurity.of(client.values(), SecurityPolicy.local()));
        wire = new Wire(new NettyClusterClient(options, GROUP), options, null);
    }

    /** @param configs as {@code key=value}, beside bootstrap.servers */
    public void create(String mirror, String source, String... configs) {
        Map<String, String> all = new HashMap<>(Map.of("bootstrap.servers", source));
        for (String config : configs) {
            int equals = config.indexOf('=');
            all.put(config.substring(0, equals), config.substring(equals + 1));
        }
        ok(ask(PrivateApi.CREATE_CLUSTER_MIRROR, new CreateClusterMirrorRequest(mirror, all)));
    }

    public void delete(String mirror) {
        ok(ask(PrivateApi.DELETE_CLUSTER_MIRROR, new DeleteClusterMirrorRequest(mirror)));
    }

    private MirrorResponse ask(PrivateApi api, Body request) {
        return wire.mirrors(api, request, MirrorResponse.class);
    }

    /** Any private request. */
    public <T extends Body> T ask(PrivateApi api, Body request, Class<T> answer) {
        return wire.mirrors(api, request, answer);
    }

    private static void ok(MirrorResponse answer) {
        assertThat(answer.errorCode()).as(answer.errorMessage()).isZero();
    }

    /** One of the commands on topics; what it says of each. {@code topics} as on the command line, {@code options} too, without dashes. */
    public List<TopicResult> tell(PrivateApi command, String mirror, String topics, String... options) {
        MirrorResponse answer =
                ask(command, new MirrorTopicsRequest(mirror, List.of(topics.split(",")), List.of(), List.of(options)));
        ok(answer);
        return answer.topics();
    }

    /** As {@link #tell}, and every topic must succeed. */
    public List<TopicResult> done(PrivateApi command, String mirror, String topics, String... options) {
        List<TopicResult> results = tell(command, mirror, topics, options);
        assertThat(results)
                .isNotEmpty()
                .allSatisfy(r -> assertThat(r.errorCode())
                        .as("%s of %s with %s: %s", command, r.topic(), Arrays.toString(options), r.errorMessage())
                        .isZero());
        return results;
    }

    /** As {@link #tell}, and every topic must be refused; why, all in one. */
    public String refused(PrivateApi command, String mirror, String topics, String... options) {
        List<TopicResult> results = tell(command, mirror, topics, options);
        assertThat(results)
                .isNotEmpty()
                .allSatisfy(r -> assertThat(r.errorCode()).as(r.topic()).isNotZero());
        return results.stream().map(TopicResult::errorMessage).collect(Collectors.joining("\n"));
    }

    /** What {@code --check} finds with this {@code --max-lag}. */
    public List<MirrorFinding> check(String mirror, Duration maxLag) {
        var request = new MirrorTopicsRequest(mirror, List.of(), List.of(), List.of(), null, null, maxLag.toMillis());
        var answer = ask(PrivateApi.CHECK_CLUSTER_MIRROR, request, CheckClusterMirrorResponse.class);
        assertThat(answer.errorCode()).as(answer.errorMessage()).isZero();
        return answer.findings();
    }

    public MirrorDescription describe(String mirror) {
        return wire.mirrors(
                        PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                        new DescribeClusterMirrorsRequest(List.of(mirror)),
                        DescribeClusterMirrorsResponse.class)
                .mirrors()
                .get(0);
    }

    /** In the order of their numbers; none while the topic is not there. */
    public List<MirrorPartitionDescription> partitions(String mirror, String topic) {
        return describe(mirror).topics().stream()
                .filter(t -> t.topic().equals(topic))
                .flatMap(t -> t.partitions().stream())
                .toList();
    }

    public MirrorPartitionDescription partition(String mirror, String topic, int partition) {
        return partitions(mirror, topic).stream()
                .filter(p -> p.partition() == partition)
                .findFirst()
                .orElseThrow(() -> new AssertionError(topic + "-" + partition + " is not in mirror " + mirror));
    }

    /** Waits until it is as wanted. */
    public MirrorPartitionDescription becomes(
            String mirror, String topic, int partition, Predicate<MirrorPartitionDescription> wanted) {
        MirrorPartitionDescription[] last = new MirrorPartitionDescription[1];
        Eventually.succeeds(SOON, () -> {
            last[0] = partition(mirror, topic, partition);
            assertThat(wanted.test(last[0])).as(last[0].toString()).isTrue();
        });
        return last[0];
    }

    /** Where mirrors from that cluster ended here. */
    public List<MirroredPosition> positions(String sourceClusterId, Uuid topicId) {
        return wire.mirrors(
                        PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                        new DescribeClusterMirrorsRequest(List.of(), false, sourceClusterId, List.of(topicId)),
                        DescribeClusterMirrorsResponse.class)
                .positions();
    }

    /** The loss ledger, of this topic. */
    public List<Map<String, Object>> ledger(String topic) {
        List<Map<String, Object>> entries = new ArrayList<>();
        new Ledger(wire, System.err::println).entries(null, topic::equals, entry -> entries.add(entry.json()));
        return entries;
    }

    public List<Map<String, Object>> receipts(String topic) {
        List<Map<String, Object>> receipts = new ArrayList<>();
        new Ledger(wire, System.err::println).receiptsAsJson(null, topic::equals, receipts::add);
        return receipts;
    }

    @Override
    public void close() {
        wire.close();
    }
}
