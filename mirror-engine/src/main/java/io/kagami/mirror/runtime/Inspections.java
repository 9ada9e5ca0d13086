package io.kagami.mirror.runtime;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.inspect.StartPlan;
import io.kagami.mirror.loop.MirrorLoop;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.RangeReader;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsRequest;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import io.kagami.protocol.client.ClusterClient;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** The reads of a source that need no coordinator: plans of new mirrors, and the batches for a verification. Thread-safe. */
public final class Inspections implements SourceReads {
    /** Each plan of a new mirror has a thread and connections of its own. */
    private static final int NEW_MIRRORS_AT_ONCE = 4;

    private static final long NEW_MIRROR_TIMEOUT_S = 120;

    private final RunningMirrors mirrors;
    private final Semaphore newMirrors = new Semaphore(NEW_MIRRORS_AT_ONCE);

    public Inspections(RunningMirrors mirrors) {
        this.mirrors = mirrors;
    }

    /** Plans a mirror that does not exist. Neither the mirror nor its source's cluster id is stored. */
    public CompletionStage<PlanClusterMirrorResponse> plan(String mirror, MirrorConfig config, TopicRequest start) {
        if (!newMirrors.tryAcquire()) {
            return CompletableFuture.failedFuture(new Refused(
                    Errors.THROTTLING_QUOTA_EXCEEDED.code(),
                    NEW_MIRRORS_AT_ONCE + " other plans are running on this node; retry when they have ended."));
        }
        MirrorLoop loop = mirrors.loop("plan-" + mirror);
        MirrorContext context = mirrors.context(mirror, config, loop, new SimpleMeterRegistry());
        ClusterClient client = mirrors.planClient(mirror, config);
        CompletableFuture<PlanClusterMirrorResponse> response = Stages.branch(
                context.flow().on(client.metadata(List.of())),
                metadata -> {
                    // A source whose id is already known is not pinned.
                    String id = config.expectedClusterId() == null ? metadata.clusterId() : config.expectedClusterId();
                    return StartPlan.ofNewMirror(context, new SourceCluster(context, client, id, other -> {}), start);
                },
                failure -> completedFuture(StartPlan.unreachable(config, failure)));
        loop.after(
                TimeUnit.SECONDS.toMillis(NEW_MIRROR_TIMEOUT_S),
                () -> response.completeExceptionally(new Refused(
                        Errors.REQUEST_TIMED_OUT.code(),
                        "The source did not answer the plan's requests within " + NEW_MIRROR_TIMEOUT_S + " s.")));
        return response.whenComplete((plan, failure) -> {
            client.close();
            loop.post(loop::shutdown);
            newMirrors.release();
        });
    }

    @Override
    public CompletionStage<RangeReader.Batches> readSource(
            String mirror, String topic, int partition, long offset, int bytes) {
        return mirrors.running(mirror).readSource(topic, partition, offset, bytes);
    }

    /**
     * Discards the consistent cut before the source's batches replace stored ones.
     *
     * @throws Refused if there is no such mirror
     */
    public CompletionStage<Void> beforeRepair(MirrorPartition id) {
        return mirrors.running(id.mirror()).beforeRepair(id);
    }

    @Override
    public CompletionStage<Boolean> isCompacted(String mirror, String topic) {
        return mirrors.running(mirror).isCompacted(topic);
    }

    @Override
    public CompletionStage<VerifyMirrorRecordsResponse> verifyPushed(VerifyMirrorRecordsRequest request, Uuid topicId) {
        return mirrors.view(PushCalls.class, request.mirror())
                .verify(
                        new MirrorPartition(request.mirror(), request.topic(), topicId, request.partition()),
                        request.fromOffset(),
                        request.toOffset(),
                        request.maxBytes());
    }
}
