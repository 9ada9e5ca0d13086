package io.kagami.sim.mirror;

import io.kagami.cli.CliAccess;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.Causes;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DeleteClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Transports;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.NettyClusterClient;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerJson;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.MachineProcess;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;

/**
 * The operator's requests about one mirror. Each blocks, makes one attempt on a connection of its own, and returns the response with its error codes.
 * Only a missing response is thrown, as {@link RequestFailed}.
 */
public final class Operator {
    private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
    private static final int FRAME_BYTES_MAX = 64 << 20;

    private final World world;
    private final String mirror;
    private final Auditor auditor;
    private final Machine machine;
    private final MachineProcess process;
    private final EventLoopGroup loops;
    private Node only;

    /** How a run of the CLI ended. */
    public record CliResult(int exitCode, String out, String err) {
        public Map<?, ?> json() {
            return (Map<?, ?>) JsonText.read(out);
        }
    }

    public Operator(World world, String mirror, Auditor auditor) {
        this.world = world;
        this.mirror = mirror;
        this.auditor = auditor;
        this.machine = world.newMachine("operator");
        this.process = machine.newProcess("operator");
        this.loops = process.call(() -> Transports.newGroup(1, "io"));
    }

    /** The error of the whole command, or else the first of a topic; 0 if there is none. */
    public static short errorOf(MirrorResponse response) {
        return response.errorCode() != 0
                ? response.errorCode()
                : response.topics().stream()
                        .map(TopicResult::errorCode)
                        .filter(code -> code != 0)
                        .findFirst()
                        .orElse((short) 0);
    }

    /** Asserts that the command has succeeded for every topic. */
    public static MirrorResponse ok(MirrorResponse response) {
        if (errorOf(response) != 0) {
            throw new AssertionError("The command failed: " + response);
        }
        return response;
    }

    /** Runs blocking calls in the background. An exception completes the future and does not fail the run. */
    public <T> CompletableFuture<T> async(Callable<T> calls) {
        return process.start("async", calls);
    }

    public MirrorResponse create(Map<String, String> configs) {
        return send(
                PrivateApi.CREATE_CLUSTER_MIRROR,
                new CreateClusterMirrorRequest(mirror, configs),
                MirrorResponse.class);
    }

    /** @param value null deletes the key */
    public MirrorResponse alter(String key, String value) {
        return send(
                PrivateApi.ALTER_CLUSTER_MIRROR,
                new MirrorMessages.AlterClusterMirrorRequest(mirror, Collections.singletonMap(key, value)),
                MirrorResponse.class);
    }

    public MirrorResponse delete() {
        return send(PrivateApi.DELETE_CLUSTER_MIRROR, new DeleteClusterMirrorRequest(mirror), MirrorResponse.class);
    }

    public MirrorResponse start(String topics, Permit... permits) {
        return command(PrivateApi.START_MIRROR_TOPICS, request(topics, permits));
    }

    public MirrorResponse restore(String topics, Permit... permits) {
        return command(PrivateApi.RESTORE_MIRROR_TOPICS, request(topics, permits));
    }

    public MirrorResponse pause(String topics) {
        return command(PrivateApi.PAUSE_MIRROR_TOPICS, request(topics));
    }

    public MirrorResponse resume(String topics) {
        return command(PrivateApi.RESUME_MIRROR_TOPICS, request(topics));
    }

    public MirrorResponse stop(String topics, Flag... permits) {
        return command(PrivateApi.STOP_MIRROR_TOPICS, request(topics, permits));
    }

    /** @param offsets null for an estimate */
    public MirrorResponse stopWithGap(String topics, Long offsets, Permit... permits) {
        List<String> options = Stream.concat(Stream.of(Permit.OFFSET_GAP), Stream.of(permits))
                .map(Permit::option)
                .toList();
        return command(PrivateApi.STOP_MIRROR_TOPICS, request(topics, options).withOffsetGap(offsets));
    }

    public MirrorResponse drain(String topics, long timeoutMs) {
        return command(
                PrivateApi.STOP_MIRROR_TOPICS,
                request(topics, List.of(Permit.DRAIN.option(), MirrorTopicsRequest.TIMEOUT_OPTION + timeoutMs)));
    }

    public MirrorResponse recover(String topics, Permit... permits) {
        return command(PrivateApi.RECOVER_MIRROR_TOPICS, request(topics, permits));
    }

    public MirrorResponse push(String topics, Permit... permits) {
        return command(PrivateApi.PUSH_MIRROR_TOPICS, request(topics, permits));
    }

    public MirrorResponse salvage(String topics) {
        return command(PrivateApi.SALVAGE_MIRROR_TOPICS, request(topics));
    }

    public MirrorResponse forward(String topics, Permit... permits) {
        return command(PrivateApi.FORWARD_MIRROR_TOPICS, request(topics, permits));
    }

    public MirrorResponse handOver(String topics, long timeoutMs, Permit... permits) {
        MirrorTopicsRequest plain = request(topics, permits);
        return command(
                PrivateApi.HAND_OVER_MIRROR_TOPICS,
                new MirrorTopicsRequest(
                        mirror,
                        plain.topics(),
                        plain.exclude(),
                        plain.options(),
                        plain.operationId(),
                        timeoutMs,
                        null));
    }

    public ListKeptRecordsResponse kept(String topics) {
        return send(PrivateApi.LIST_KEPT_RECORDS, request(topics), ListKeptRecordsResponse.class);
    }

    /** Accepts what the topics keep when the request arrives. */
    public MirrorResponse accept(String topics, Permit... permits) {
        return command(PrivateApi.ACCEPT_MIRROR_TOPICS, request(topics, permits));
    }

    /** Accepts what the preview has shown, which must not be empty. */
    public MirrorResponse accept(String topics, ListKeptRecordsResponse preview) {
        return command(
                PrivateApi.ACCEPT_MIRROR_TOPICS,
                request(topics)
                        .withKeptIds(preview.items().stream()
                                .flatMap(item -> item.ids().stream())
                                .toList()));
    }

    public MirrorResponse command(PrivateApi api, MirrorTopicsRequest request) {
        MirrorResponse response = send(api, request, MirrorResponse.class);
        auditor.operations().onResponse(request.operationId(), response);
        return response;
    }

    /** Without the warning that every single node gets. */
    public CheckClusterMirrorResponse check(String topics) {
        CheckClusterMirrorResponse checked = unfilteredCheck(topics);
        return checked.errorCode() != 0 || world.nodes().size() > 1
                ? checked
                : checked.with(
                        null,
                        checked.findings().stream()
                                .filter(finding -> !finding.notice().is(StatusCode.QUORUM_AT_RISK))
                                .toList());
    }

    CheckClusterMirrorResponse unfilteredCheck(String topics) {
        return send(
                PrivateApi.CHECK_CLUSTER_MIRROR,
                request(topics, List.of(MirrorTopicsRequest.MAX_LAG_OPTION + 30_000)),
                CheckClusterMirrorResponse.class);
    }

    /** Compares everything but the records. {@code cli("mirrors", "--verify", ...)} compares them too. */
    public VerifyMirrorTopicsResponse verify(String topics) {
        return send(PrivateApi.VERIFY_MIRROR_TOPICS, request(topics), VerifyMirrorTopicsResponse.class);
    }

    /** Also audits every lag of 0 in it. An error of the whole request is thrown. */
    public MirrorDescription describe() {
        long requestedAtMs = world.scheduler().nowMs();
        auditor.audit();
        Set<List<?>> leaderless = auditor.claims().leaderless();
        var response = send(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsRequest(List.of(mirror)),
                DescribeClusterMirrorsResponse.class);
        RequestFailed.check(response.errorCode(), response.errorMessage());
        auditor.claims().checkLags(response.mirrors().get(0), requestedAtMs);
        auditor.claims().checkSilent(response.mirrors().get(0), leaderless);
        return response.mirrors().get(0);
    }

    public MirrorPartitionDescription status(String topic, int partition) {
        return describe().topics().stream()
                .filter(each -> each.topic().equals(topic))
                .flatMap(each -> each.partitions().stream())
                .filter(each -> each.partition() == partition)
                .findAny()
                .orElseThrow();
    }

    /** @param name groups, configs or acls */
    public MirrorSync sync(String name) {
        return describe().syncs().stream()
                .filter(sync -> sync.name().equals(name))
                .findAny()
                .orElseThrow();
    }

    /** Without the cluster's incidents. */
    public List<LedgerEntry> ledger() {
        List<String> kinds =
                Stream.of(LedgerEntry.Kind.values()).map(Enum::name).toList();
        return readLedger(false).stream()
                .filter(text -> kinds.contains((String) ((Map<?, ?>) JsonText.read(text)).get("kind")))
                .map(LedgerJson::readEntry)
                .toList();
    }

    public List<Receipt> receipts() {
        return readLedger(true).stream().map(LedgerJson::readReceipt).toList();
    }

    private List<String> readLedger(boolean receipts) {
        List<String> texts = new ArrayList<>();
        for (long offset = 0; offset >= 0; ) {
            var page = send(
                    PrivateApi.READ_MIRROR_LEDGER,
                    new ReadMirrorLedgerRequest(receipts, mirror, List.of(), offset),
                    ReadMirrorLedgerResponse.class);
            RequestFailed.check(page.errorCode(), page.errorMessage());
            texts.addAll(page.texts());
            offset = page.nextOffset();
        }
        return texts;
    }

    /** Runs {@code kagami ARGUMENTS --bootstrap-server ...} in a new process. */
    public CliResult cli(String... arguments) {
        return cli(machine, arguments);
    }

    /** Appends the entry's kept records to its topic. A salvage file is produced on its node. */
    public CliResult produceSalvaged(LedgerEntry entry) {
        Machine host = entry.salvaged().keptId().isPresent()
                ? machine
                : world.node(entry.salvaged().broker()).machine();
        return cli(host, "salvage", "produce", entry.salvaged().path(), "--topic", entry.topic(), "--yes");
    }

    private CliResult cli(Machine host, String... arguments) {
        String[] line = Stream.concat(
                        Stream.of(arguments), Stream.of("--bootstrap-server", String.join(",", servers())))
                .toArray(String[]::new);
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        MachineProcess cli = host.newProcess("cli");
        int exitCode = cli.call(() -> CliAccess.run(out, err, line));
        cli.kill();
        world.note(cli, String.join(" ", arguments) + " exits with " + exitCode);
        auditor.audit();
        return new CliResult(exitCode, out.toString(), err.toString());
    }

    /** @param topics names or patterns, separated by commas */
    private MirrorTopicsRequest request(String topics, Flag... permits) {
        return request(topics, Stream.of(permits).map(Flag::storedName).toList());
    }

    private MirrorTopicsRequest request(String topics, List<String> options) {
        return new MirrorTopicsRequest(
                mirror,
                List.of(topics.split(",", -1)),
                List.of(),
                options,
                "op-" + auditor.operations().nextNumber(),
                null,
                null);
    }

    /** Sends the requests of {@code commands} to this node only. */
    public void via(Node node, Runnable commands) {
        only = node;
        try {
            commands.run();
        } finally {
            only = null;
        }
    }

    public <B extends Body> B send(PrivateApi api, Body request, Class<B> type) {
        return send(api, request, type, REQUEST_TIMEOUT);
    }

    public <B extends Body> B send(PrivateApi api, Body request, Class<B> type, Duration timeout) {
        auditor.audit();
        world.note(process, api.wireName() + " " + request);

        ClientOptions options = new ClientOptions(servers(), "operator", timeout, CONNECT_TIMEOUT, -1, FRAME_BYTES_MAX);
        B response = process.call(() -> {
            try (ClusterClient client = new NettyClusterClient(options, loops);
                    Reply reply = client.sendToAny(PrivateMessages.request(api, request))
                            .join()) {
                return type.cast(((PrivateMessage) reply.body()).body());
            } catch (CompletionException e) {
                Throwable cause = Causes.of(e);
                throw cause instanceof IOException || cause instanceof ApiException
                        ? new RequestFailed(Errors.NETWORK_EXCEPTION, cause.getMessage())
                        : e;
            }
        });
        auditor.audit();
        return response;
    }

    private List<String> servers() {
        return only == null ? world.bootstrapServers() : List.of(only.address(Node.PORT));
    }
}
