package io.kagami.broker.mirror.api;

import io.kagami.broker.network.ErrorResponses;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.storage.hang.DiskHang;
import io.kagami.broker.storage.hang.HungDisks;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Request;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Names the cluster's hung disks in the responses to mirror commands. A command can wait without end for a disk of this node, so it then gets
 * a response in its place, and goes on waiting.
 */
public final class HungDiskHandler implements Handler {
    private static final long POLL_MS = 1_000;
    /** Longer than a check waits for the source, and shorter than the CLI's request timeout. */
    static final long PATIENCE_MS = 15_000;

    private final Handler handler;
    private final int nodeId;
    private final IntPredicate active;
    private final HungDisks disks;
    private final Executor later;

    /** @param later runs a task after {@link #POLL_MS} */
    HungDiskHandler(Handler handler, int nodeId, IntPredicate active, HungDisks disks, Executor later) {
        this.handler = handler;
        this.nodeId = nodeId;
        this.active = active;
        this.disks = disks;
        this.later = later;
    }

    /** @param active whether a node is an unfenced broker */
    public static UnaryOperator<Handler> around(int nodeId, IntPredicate active, HungDisks disks) {
        return handler -> new HungDiskHandler(handler, nodeId, active, disks, Tasks.delayed(POLL_MS));
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        PrivateMessage message = (PrivateMessage) request.body();
        CompletableFuture<ApiMessage> response =
                handler.handle(request, session).toCompletableFuture().copy();
        watch(message.api(), response, PATIENCE_MS + timeoutMs(message.api(), message.body()));
        return response.thenApply(original -> {
            List<DiskHang> hangs = disks.all();
            return hangs.isEmpty()
                    ? original
                    : PrivateMessages.response(message.api(), naming(hangs, ((PrivateMessage) original).body()));
        });
    }

    /** A drain or a handover waits by design, and reports its own timeout. */
    private static long timeoutMs(PrivateApi api, Body request) {
        if (api == PrivateApi.HAND_OVER_MIRROR_TOPICS) {
            return PushHandler.timeoutMs((MirrorTopicsRequest) request);
        }
        if (!(request instanceof MirrorTopicsRequest topics)
                || !topics.options().contains(Permit.DRAIN.option())) {
            return 0;
        }
        return MirrorHandler.timeoutMs(topics);
    }

    private void watch(PrivateApi api, CompletableFuture<ApiMessage> response, long leftMs) {
        if (response.isDone()) {
            return;
        }
        if (leftMs <= 0 && disks.all().stream().anyMatch(hang -> hang.node() == nodeId)) {
            response.complete(PrivateMessages.response(api, unfinished(api)));
        } else {
            later.execute(() -> watch(api, response, leftMs - POLL_MS));
        }
    }

    private Body unfinished(PrivateApi api) {
        String waits = "The command is still waiting on node " + nodeId;
        if (api == PrivateApi.CHECK_CLUSTER_MIRROR) {
            MirrorFinding finding = FindingKind.HUNG_DISK.of(
                    Severity.ERROR, StatusCode.NOT_CHECKED.of("reason", "the check did not finish on node " + nodeId));
            return new CheckClusterMirrorResponse(
                    (short) 0, null, 0, 0, -1, List.of(finding), null, null, null, null, null);
        }
        boolean reads = api == PrivateApi.LIST_CLUSTER_MIRRORS || api == PrivateApi.DESCRIBE_CLUSTER_MIRRORS;
        return ErrorResponses.ofMirror(
                api,
                Errors.REQUEST_TIMED_OUT.code(),
                waits + (reads ? "" : ", and may take effect later") + ". In a cluster, send it to another node.");
    }

    private Body naming(List<DiskHang> hangs, Body response) {
        List<String> lines = DiskHang.lines(hangs);
        if (response instanceof MirrorResponse result) {
            List<String> warnings = new ArrayList<>(result.warnings());
            warnings.addAll(lines);
            return result.with(result.topics(), warnings);
        }
        if (response instanceof CheckClusterMirrorResponse check) {
            return naming(hangs, lines, check);
        }
        if (response instanceof DescribeClusterMirrorsResponse described) {
            return new DescribeClusterMirrorsResponse(
                    described.errorCode(),
                    withCause(described.errorCode(), described.errorMessage(), lines),
                    described.clusterId(),
                    described.mirrors().stream()
                            .map(mirror -> naming(lines, mirror))
                            .toList(),
                    described.positions(),
                    described.cuts());
        }
        if (response instanceof ListClusterMirrorsResponse list) {
            return new ListClusterMirrorsResponse(
                    list.errorCode(), withCause(list.errorCode(), list.errorMessage(), lines), list.mirrors());
        }
        return response;
    }

    /** A failover does not wait for another node that is fenced; the check of the replicas judges what that node leaves behind. */
    private Body naming(List<DiskHang> hangs, List<String> lines, CheckClusterMirrorResponse check) {
        boolean blocks = hangs.stream().anyMatch(hang -> hang.node() == nodeId || active.test(hang.node()));
        List<MirrorFinding> findings = new ArrayList<>(check.findings());
        Severity severity = blocks ? Severity.ERROR : Severity.WARNING;
        hangs.stream()
                .limit(DiskHang.NAMED_MAX)
                .forEach(hang -> findings.add(
                        FindingKind.HUNG_DISK.of(severity, hang.notice().with("disk", hang.text()))));
        if (hangs.size() > DiskHang.NAMED_MAX) {
            findings.add(FindingKind.HUNG_DISK.of(
                    severity, StatusCode.FINDINGS_OMITTED.of("count", hangs.size() - DiskHang.NAMED_MAX)));
        }
        return check.with(withCause(check.errorCode(), check.errorMessage(), lines), findings);
    }

    private static MirrorDescription naming(List<String> lines, MirrorDescription mirror) {
        List<MirrorSync> syncs = new ArrayList<>(mirror.syncs());
        syncs.add(new MirrorSync(MirrorSync.HUNG_DISKS, "FAILED", String.join("; ", lines), -1, List.of(), null));
        String errorMessage = withCause(mirror.errorCode(), mirror.errorMessage(), lines);
        return mirror.with(errorMessage, mirror.topics(), syncs, mirror.check());
    }

    private static String withCause(short errorCode, String message, List<String> lines) {
        return errorCode == 0 || message == null ? message : message + " (" + String.join("; ", lines) + ")";
    }
}
