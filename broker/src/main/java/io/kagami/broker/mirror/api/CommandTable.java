package io.kagami.broker.mirror.api;

import static io.kagami.broker.security.guard.MirrorGuards.onMirror;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.ALTER_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.CLUSTER_ACTION;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.CurrentImage;
import io.kagami.broker.network.Access;
import io.kagami.broker.network.ErrorResponses;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.network.peer.ClusterNetwork;
import io.kagami.broker.security.guard.Guard;
import io.kagami.broker.security.guard.MirrorGuards;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.AlterClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DeleteClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeKeptRangesRequest;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsRequest;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.NodeVersionsRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.ScrubRequest;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsRequest;
import io.kagami.protocol.MirrorMessages.WriteProduceJournalRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.codec.PrivateMessages;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/** The table of the private APIs: for each one, the right that it needs, its audit event, its request and its handler. */
public final class CommandTable {
    private static final String NOT_AUDITED = null;

    /** The objects whose methods the table names. */
    public record Handlers(
            MirrorHandler mirrors,
            PushHandler pushes,
            InspectionHandler inspections,
            LedgerHandler ledger,
            KeptRangeHandler ranges,
            ScrubHandler scrubs,
            VersionHandler versions,
            Handler nodeCalls) {}

    private record Command(Guard guard, String auditEvent, Handler handler) {}

    private final Cluster cluster;
    private final CurrentImage currentImage;
    private final UnaryOperator<Handler> diskWatch;
    private final String interBrokerListener;
    private final Handlers to;
    private final Handler userImport;

    public CommandTable(
            Cluster cluster,
            UnaryOperator<Handler> diskWatch,
            String interBrokerListener,
            Handlers handlers,
            Handler userImport) {
        this.cluster = cluster;
        this.currentImage = new CurrentImage(cluster);
        this.diskWatch = diskWatch;
        this.interBrokerListener = interBrokerListener;
        this.to = handlers;
        this.userImport = userImport;
    }

    private Command command(PrivateApi api) {
        return switch (api) {
            case CREATE_CLUSTER_MIRROR ->
                watched(
                        MirrorGuards::create,
                        "mirror.create",
                        on(CreateClusterMirrorRequest.class, to.mirrors::create));
            // MirrorAlteration checks the further right that a change to an ACL sync needs.
            case ALTER_CLUSTER_MIRROR ->
                watched(
                        onMirror(ALTER_CONFIGS),
                        "mirror.alter",
                        withAccess(AlterClusterMirrorRequest.class, to.mirrors::alter));
            case APPLY_CLUSTER_MIRRORS ->
                watched(
                        Guard.IN_HANDLER,
                        "mirror.apply",
                        withAccess(ApplyClusterMirrorsRequest.class, to.mirrors::apply));
            case DELETE_CLUSTER_MIRROR ->
                watched(onMirror(DELETE), "mirror.delete", on(DeleteClusterMirrorRequest.class, to.mirrors::delete));
            case START_MIRROR_TOPICS ->
                watched(onMirror(ALTER), "mirror.start", on(MirrorTopicsRequest.class, to.mirrors::start));
            case STOP_MIRROR_TOPICS ->
                watched(onMirror(ALTER), "mirror.stop", on(MirrorTopicsRequest.class, to.mirrors::stop));
            case RESTORE_MIRROR_TOPICS ->
                watched(onMirror(ALTER), "mirror.restore", on(MirrorTopicsRequest.class, to.mirrors::restore));
            case PUSH_MIRROR_TOPICS ->
                watched(onMirror(ALTER), "mirror.push", withAccess(MirrorTopicsRequest.class, to.pushes::push));
            case HAND_OVER_MIRROR_TOPICS ->
                watched(onMirror(ALTER), "mirror.handover", withAccess(MirrorTopicsRequest.class, to.pushes::handOver));
            case UNDO_MIRROR_TOPICS ->
                watched(onMirror(ALTER), "mirror.undo", withAccess(MirrorTopicsRequest.class, to.pushes::undo));
            case LIST_KEPT_RECORDS ->
                caughtUp(
                        MirrorGuards.onMirrorOrCluster(DESCRIBE),
                        NOT_AUDITED,
                        on(
                                MirrorTopicsRequest.class,
                                request -> to.mirrors.kept().list(request)));
            case ACCEPT_MIRROR_TOPICS ->
                watched(
                        MirrorGuards.onMirrorOrCluster(ALTER),
                        "mirror.accept",
                        withAccess(
                                MirrorTopicsRequest.class,
                                (request, access) -> to.mirrors.kept().accept(request, access)));
            case DESCRIBE_KEPT_RANGES ->
                caughtUp(
                        Guard.IN_HANDLER,
                        NOT_AUDITED,
                        withAccess(
                                DescribeKeptRangesRequest.class,
                                (request, access) -> to.ranges.describe(request, access)));
            case READ_KEPT_RANGE ->
                caughtUp(
                        Guard.IN_HANDLER,
                        NOT_AUDITED,
                        withAccess(ReadKeptRangeRequest.class, (request, access) -> to.ranges.read(request, access)));
            case READ_PRODUCE_JOURNALS ->
                caughtUp(
                        Guard.IN_HANDLER,
                        NOT_AUDITED,
                        withAccess(
                                ReadKeptRangeRequest.class,
                                (request, access) -> to.ranges.readJournals(request, access)));
            case WRITE_PRODUCE_JOURNAL ->
                caughtUp(
                        Guard.IN_HANDLER,
                        NOT_AUDITED,
                        withAccess(
                                WriteProduceJournalRequest.class,
                                (request, access) -> to.ranges.writeJournal(request, access)));
            case FORWARD_MIRROR_TOPICS ->
                watched(onMirror(ALTER), "mirror.forward", on(MirrorTopicsRequest.class, to.mirrors::forward));
            case SALVAGE_MIRROR_TOPICS ->
                watched(onMirror(ALTER), "mirror.salvage", withAccess(MirrorTopicsRequest.class, to.mirrors::salvage));
            case PAUSE_MIRROR_TOPICS ->
                watched(onMirror(ALTER), "mirror.pause", on(MirrorTopicsRequest.class, to.mirrors::pause));
            case RESUME_MIRROR_TOPICS ->
                watched(onMirror(ALTER), "mirror.resume", on(MirrorTopicsRequest.class, to.mirrors::resume));
            case RECOVER_MIRROR_TOPICS ->
                watched(onMirror(ALTER), "mirror.recover", on(MirrorTopicsRequest.class, to.mirrors::recover));
            case LIST_CLUSTER_MIRRORS ->
                watched(
                        Guard.IN_HANDLER,
                        NOT_AUDITED,
                        withAccess(Body.class, (empty, access) -> to.mirrors.list(access)));
            case DESCRIBE_CLUSTER_MIRRORS ->
                watched(
                        MirrorGuards::describe,
                        NOT_AUDITED,
                        withAccess(DescribeClusterMirrorsRequest.class, to.mirrors::describe));
            case DESCRIBE_MIRROR_OPERATIONS ->
                caughtUp(
                        onMirror(DESCRIBE),
                        NOT_AUDITED,
                        on(DescribeMirrorOperationsRequest.class, to.mirrors::operations));
            case CHECK_CLUSTER_MIRROR ->
                watched(onMirror(DESCRIBE), NOT_AUDITED, on(MirrorTopicsRequest.class, to.inspections::check));
            case PLAN_CLUSTER_MIRROR ->
                caughtUp(MirrorGuards::plan, "mirror.plan", on(PlanClusterMirrorRequest.class, to.inspections::plan));
            case VERIFY_MIRROR_TOPICS ->
                caughtUp(onMirror(ALTER), NOT_AUDITED, on(MirrorTopicsRequest.class, to.inspections::verify));
            case VERIFY_MIRROR_RECORDS ->
                caughtUp(
                        onMirror(ALTER),
                        NOT_AUDITED,
                        on(VerifyMirrorRecordsRequest.class, to.inspections::verifyRecords));
            case READ_MIRROR_LEDGER ->
                new Command(
                        MirrorGuards::readLedger,
                        NOT_AUDITED,
                        withAccess(ReadMirrorLedgerRequest.class, to.ledger::read));
            case ACKNOWLEDGE_MIRROR_LEDGER ->
                new Command(
                        MirrorGuards.onMirrorOrCluster(ALTER),
                        "mirror.acknowledge",
                        on(AcknowledgeMirrorLedgerRequest.class, to.ledger::acknowledge));
            case START_SCRUB ->
                new Command(
                        Guard.cluster(ALTER),
                        "storage.scrub",
                        on(ScrubRequest.class, request -> to.scrubs.handle(api, request)));
            case DESCRIBE_SCRUB ->
                new Command(
                        Guard.cluster(DESCRIBE),
                        NOT_AUDITED,
                        on(ScrubRequest.class, request -> to.scrubs.handle(api, request)));
            case DESCRIBE_NODE_VERSIONS ->
                new Command(
                        Guard.cluster(DESCRIBE),
                        NOT_AUDITED,
                        on(NodeVersionsRequest.class, request -> to.versions.handle(request)));
            // The handler writes its own audit lines.
            case IMPORT_USERS -> new Command(Guard.cluster(ALTER), NOT_AUDITED, userImport);
            case NODE_CALLS -> interBroker(to.nodeCalls);
            // The controller listener authorizes and serves these itself.
            case NODE_MESSAGES, POLL_NODE_MESSAGES ->
                new Command(Guard.OPEN, NOT_AUDITED, ClusterNetwork::refuseNodeMessages);
        };
    }

    public Guard guard(PrivateApi api) {
        return command(api).guard();
    }

    /** Null if the API is not audited. */
    public String auditEvent(PrivateApi api) {
        return command(api).auditEvent();
    }

    Handler handler(PrivateApi api) {
        return command(api).handler();
    }

    /** By API key. */
    public Map<Short, Handler> handlers() {
        return Arrays.stream(PrivateApi.values()).collect(Collectors.toMap(PrivateApi::key, this::handler));
    }

    /** Runs once this node knows the mirrors that the request names. */
    private Command caughtUp(Guard guard, String auditEvent, Handler handler) {
        return new Command(guard, auditEvent, new CatchUpHandler(cluster, currentImage, handler));
    }

    /** As {@link #caughtUp}, and responds even while a disk of this node hangs. */
    private Command watched(Guard guard, String auditEvent, Handler handler) {
        return new Command(guard, auditEvent, diskWatch.apply(new CatchUpHandler(cluster, currentImage, handler)));
    }

    /** Refused on other listeners, with or without an authorizer. ClusterAction is not enough, because an ACL sync copies it from the source. */
    private Command interBroker(Handler handler) {
        return new Command(Guard.cluster(CLUSTER_ACTION), NOT_AUDITED, (request, session) -> {
            if (session.listener().equals(interBrokerListener)) {
                return handler.handle(request, session);
            }
            String message = request.api().name() + " is not served on listener " + session.listener()
                    + ". Send it to the inter-broker listener.";
            return completedFuture(ErrorResponses.of(request, Errors.CLUSTER_AUTHORIZATION_FAILED, message));
        });
    }

    private static <B, R extends Body> Handler on(Class<B> type, Function<B, CompletionStage<R>> work) {
        return withAccess(type, (body, access) -> work.apply(body));
    }

    /** Whatever the work throws, or its stage fails with, becomes the API's error response. */
    private static <B, R extends Body> Handler withAccess(
            Class<B> type, BiFunction<B, Access, CompletionStage<R>> work) {
        return (request, session) -> {
            PrivateMessage message = (PrivateMessage) request.body();
            PrivateApi api = message.api();
            return completedFuture(type.cast(message.body()))
                    .thenCompose(body -> work.apply(body, session.access()))
                    .handle((response, failure) ->
                            PrivateMessages.response(api, failure == null ? response : error(api, failure)));
        };
    }

    private static Body error(PrivateApi api, Throwable failure) {
        Refused refused = MirrorHandler.refusal(api, failure);
        return ErrorResponses.ofMirror(api, refused.errorCode(), refused.getMessage());
    }
}
