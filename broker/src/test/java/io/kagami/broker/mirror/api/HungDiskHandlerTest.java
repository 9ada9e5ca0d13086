package io.kagami.broker.mirror.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.broker.storage.hang.DiskHang;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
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
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** The handler runs on node 1. Node 2 is active and node 3 is fenced. */
class HungDiskHandlerTest {
    private final List<DiskHang> hangs = new ArrayList<>();
    private final List<Runnable> timers = new ArrayList<>();
    private CompletableFuture<ApiMessage> inner;

    private void hang(int node) {
        hangs.clear();
        hangs.add(new DiskHang(node, "/data", "fsync", "/data/t-0", 12_000));
    }

    private CompletableFuture<Body> send(PrivateApi api, Body body) {
        inner = new CompletableFuture<>();
        return new HungDiskHandler((request, session) -> inner, 1, node -> node != 3, () -> hangs, timers::add)
                .handle(new Request(null, null, PrivateMessages.request(api, body), null, 0), null)
                .thenApply(response -> ((PrivateMessage) response).body())
                .toCompletableFuture();
    }

    private Body call(PrivateApi api, Body request, Body response) {
        CompletableFuture<Body> result = send(api, request);
        inner.complete(PrivateMessages.response(api, response));
        return result.join();
    }

    private static MirrorTopicsRequest topics(String... options) {
        return new MirrorTopicsRequest("m", List.of("t"), List.of(), List.of(options));
    }

    private void pass(long ms) {
        for (long passed = 0; passed < ms; passed += 1_000) {
            List<Runnable> due = List.copyOf(timers);
            timers.clear();
            due.forEach(Runnable::run);
        }
    }

    private List<MirrorFinding> check() {
        Body ready = new CheckClusterMirrorResponse((short) 0, null, 1, 1, 0, List.of(), null, null, null, null, null);
        return ((CheckClusterMirrorResponse) call(PrivateApi.CHECK_CLUSTER_MIRROR, topics(), ready)).findings();
    }

    @Test
    void aHungDiskFailsTheCheckUnlessItsNodeIsAnotherOneAndFenced() {
        assertThat(check()).isEmpty();
        for (int node : List.of(1, 2, 3)) {
            hang(node);
            assertThat(check())
                    .extracting(MirrorFinding::severity, MirrorFinding::kind, MirrorFinding::notice)
                    .containsExactly(tuple(
                            node == 3 ? Severity.WARNING : Severity.ERROR,
                            "HUNG_DISK",
                            StatusCode.DISK_HUNG
                                    .of(
                                            "directory",
                                            "/data",
                                            "nodeId",
                                            node,
                                            "operation",
                                            "fsync",
                                            "file",
                                            "/data/t-0",
                                            "seconds",
                                            12)
                                    .with("disk", hangs.get(0).text())));
        }
    }

    @Test
    void aDescriptionNamesTheDisk() {
        hang(2);
        MirrorDescription mirror = new MirrorDescription(
                "m", (short) 0, null, "source", "", "", List.of(), List.of(), 0, List.of(), null, null, List.of(),
                List.of());
        DescribeClusterMirrorsResponse response = (DescribeClusterMirrorsResponse) call(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsRequest(List.of()),
                new DescribeClusterMirrorsResponse((short) 0, null, null, List.of(mirror), List.of(), List.of()));

        assertThat(response.mirrors().get(0).syncs())
                .extracting(MirrorSync::name, MirrorSync::errorMessage)
                .containsExactly(tuple(MirrorSync.HUNG_DISKS, hangs.get(0).text()));
    }

    @Test
    void aStopThatWaitsForADiskOfThisNodeGetsAResponse() {
        CompletableFuture<Body> stop = send(PrivateApi.STOP_MIRROR_TOPICS, topics());
        hang(2);
        pass(2 * HungDiskHandler.PATIENCE_MS);
        assertThat(stop).as("another node is fenced in time").isNotDone();

        hang(1);
        pass(1_000);
        assertThat((MirrorResponse) stop.getNow(null))
                .returns(Errors.REQUEST_TIMED_OUT.code(), MirrorResponse::errorCode)
                .returns(DiskHang.lines(hangs), MirrorResponse::warnings);
        assertThat(inner).as("the stop goes on").isNotDone();
        assertThat(timers).isEmpty();
    }

    @Test
    void aHandoverKeepsItsTimeout() {
        hang(1);
        CompletableFuture<Body> handover = send(PrivateApi.HAND_OVER_MIRROR_TOPICS, topics());
        pass(60_000);
        assertThat(handover).isNotDone();
        pass(HungDiskHandler.PATIENCE_MS);
        assertThat(handover).isCompleted();
    }

    @Test
    void aDrainKeepsItsTimeout() {
        hang(1);
        CompletableFuture<Body> drain =
                send(PrivateApi.STOP_MIRROR_TOPICS, topics("drain", MirrorTopicsRequest.TIMEOUT_OPTION + 100_000));
        pass(100_000);
        assertThat(drain).isNotDone();
        pass(HungDiskHandler.PATIENCE_MS);
        assertThat(drain).isCompleted();
    }

    @Test
    void aCheckThatWaitsForADiskOfThisNodeFails() {
        hang(1);
        CompletableFuture<Body> check = send(PrivateApi.CHECK_CLUSTER_MIRROR, topics());
        pass(HungDiskHandler.PATIENCE_MS);

        assertThat(((CheckClusterMirrorResponse) check.getNow(null)).findings())
                .isNotEmpty()
                .allMatch(finding -> finding.severity() == Severity.ERROR);
    }
}
