package io.kagami.broker.bucket.round;

import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointState;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.upload.UploadCalls;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BucketRecord;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.HeadUpdate;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.protocol.Printable;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt to store a point. It blocks its thread, for a bounded time in each step. A broker that fails a step takes part in no later one,
 * and its partitions are behind.
 */
final class Round {
    private static final Logger LOG = LoggerFactory.getLogger(Round.class);

    private static final long STEP_TIMEOUT_MS = 10_000;
    private static final long UPLOAD_TIMEOUT_MS = 20_000;
    private static final long WRITE_TIMEOUT_MS = 30_000;
    private static final long CALL_TIMEOUT_MS = UPLOAD_TIMEOUT_MS + STEP_TIMEOUT_MS;
    private static final int MARKINGS_MAX = 4;

    /** Ends the round without a point. */
    private static final class Failed extends Exception {
        private static final long serialVersionUID = 1L;
        private final transient Notice notice;

        Failed(Notice notice) {
            super(notice.cause());
            this.notice = notice;
        }
    }

    private final Cluster cluster;
    private final NodeCalls calls;
    private final BucketAccess access;
    private final InstantSource clock;
    private final Supplier<Map<String, String>> settings;
    private final Consumer<String> onOwned;
    private final Random random = Platform.current().newRandom();
    private final Set<Integer> members = new TreeSet<>();
    private final Map<Integer, Notice> failures = new TreeMap<>();
    /** That of step 1. Its index is the round's number. */
    private ClusterImage image;

    private long timeMs;

    Round(
            Cluster cluster,
            NodeCalls calls,
            BucketAccess access,
            InstantSource clock,
            Supplier<Map<String, String>> settings,
            Consumer<String> onOwned) {
        this.cluster = cluster;
        this.calls = calls;
        this.access = access;
        this.clock = clock;
        this.settings = settings;
        this.onOwned = onOwned;
    }

    void runAfter(long lastRound) throws InterruptedException {
        try {
            image = propose(new BucketRecord.RoundBegun(lastRound, cluster.nodeId()));
            image.brokers().active().forEach(broker -> members.add(broker.id()));
            try {
                if (access.config().isPresent()) {
                    storePoint();
                } else {
                    requireAgreement();
                    propose(new BucketRecord.TargetSet(image.index(), BucketState.Target.NONE));
                    LOG.warn("The backup has ended, because no broker has bucket.url. Its objects stay in the bucket");
                }
            } catch (Failed e) {
                end(BucketState.Outcome.FAILED, List.of(e.notice.with(Notice.NODE, cluster.nodeId())));
            } catch (RuntimeException e) {
                end(BucketState.Outcome.FAILED, List.of(BucketAccess.causeOf(e).with(Notice.NODE, cluster.nodeId())));
                throw e;
            }
        } catch (Failed e) {
            LOG.debug("The metadata has not recorded a backup round, which is repeated: {}", e.getMessage());
        }
    }

    private void storePoint() throws Failed, InterruptedException {
        String witness = settleTarget();
        if (image.bucket().onlyCopy()
                && !image.bucket().hasOffloaded()
                && !await(access.send(BucketAccess.READ_TIMEOUT_MS, store -> OnlyCopy.hasPins(store, image)))) {
            propose(new BucketRecord.OnlyCopyEnded(image.index()));
        }
        onOwned.accept(image.bucket().prefix());
        probe(witness);
        PointDraft draft = mark();
        for (int markings = 1; !draft.isComplete() && markings < MARKINGS_MAX; markings++) {
            image = propose(new BucketRecord.RoundBegun(image.index(), cluster.nodeId()));
            draft = mark();
        }
        long round = image.index();
        Map<Integer, UploadCalls.Uploaded> uploads =
                step(UploadCalls.class, CALL_TIMEOUT_MS, node -> node.upload(round, UPLOAD_TIMEOUT_MS));
        if (isDirectory()) {
            // A directory that was unmounted meanwhile has accepted the packs.
            probe(witness);
            uploads.keySet().retainAll(members);
        }
        long nonce = random.nextLong();
        BucketState committed = commit(draft, uploads, nonce);
        PointState.Sealed state = PointState.seal((ClusterState) image, access.credentials());
        Point point = draft.point(
                new PointKey(committed.prefix(), round, timeMs, nonce, draft.isComplete()),
                committed.floor(),
                state,
                settings.get());
        List<Notice> causes = new ArrayList<>(draft.causes(failures.values()));
        causes.addAll(keyProblems(state));
        Optional<Notice> lost = inspect(committed).lost();
        if (lost.isPresent()) {
            beginAnew(List.of(lost.get()));
            end(BucketState.Outcome.FAILED, List.of());
            return;
        }
        await(access.send(WRITE_TIMEOUT_MS, store -> {
            point.store(store, point.key().path());
            return null;
        }));
        end(draft.isComplete() ? BucketState.Outcome.COMPLETE : BucketState.Outcome.PARTIAL, causes);
    }

    /** Makes sure that the heads describe this broker's bucket. Returns the key of an object in it. */
    private String settleTarget() throws Failed, InterruptedException {
        BucketState bucket = image.bucket();
        if (!bucket.isActive()) {
            return beginAnew(await(access.send(WRITE_TIMEOUT_MS, store -> LostCluster.of(new Points(store), image)))
                    .map(last -> List.of(StatusCode.BACKUP_OF_LOST_CLUSTER.of(
                            "prefix", last.prefix(), "time", Instant.ofEpochMilli(last.timeMs()))))
                    .orElse(List.of()));
        }
        if (!bucket.url().equals(access.ownUrl())) {
            requireAgreement();
            return beginAnew(
                    List.of(StatusCode.BACKUP_MOVED.of("url", bucket.url()).with("prefix", bucket.prefix())));
        }
        Ownership ownership = inspect(bucket);
        if (ownership.lost().isPresent()) {
            return beginAnew(List.of(ownership.lost().get()));
        }
        return ownership.newest().isPresent() ? ownership.newest().get() : storeWitness(bucket.prefix());
    }

    /** One broker with a wrong file must not make the cluster abandon its backup. */
    private void requireAgreement() throws Failed, InterruptedException {
        Optional<Notice> refusal = OnlyCopy.refuses(image, access.ownUrl());
        if (refusal.isPresent()) {
            throw new Failed(refusal.get());
        }
        int active = members.size();
        int agreeing = Collections.frequency(
                step(AccessCalls.class, STEP_TIMEOUT_MS, AccessCalls::url).values(), access.ownUrl());
        if (2 * agreeing <= image.brokers().all().size() || (access.config().isEmpty() && agreeing < active)) {
            throw new Failed(access.differsFrom(image.bucket().url()));
        }
    }

    private Ownership inspect(BucketState bucket) throws Failed, InterruptedException {
        Ownership ownership = await(access.send(
                BucketAccess.READ_TIMEOUT_MS,
                store -> Ownership.of(store, bucket, image.incidents().recoveryIndex())));
        if (ownership.lost().isPresent()
                && ownership.newest().isEmpty()
                && isDirectory()
                && !image.bucket().onlyCopy()) {
            // A bare mount point looks the same, and a backup on the local disk would protect nothing.
            throw new Failed(StatusCode.BACKUP_DIRECTORY_EMPTY.of("url", bucket.url()));
        }
        if (ownership.newest().isEmpty()
                && image.bucket().onlyCopy()
                && !await(access.send(BucketAccess.READ_TIMEOUT_MS, store -> OnlyCopy.isIn(store, image)))) {
            throw new Failed(StatusCode.BUCKET_LACKS_OFFLOADED.of(
                    "url",
                    bucket.url(),
                    "topics",
                    OnlyCopy.topics(image, bucket.heads()),
                    "marker",
                    OnlyCopy.emptiedMarker(image)));
        }
        return ownership;
    }

    private boolean isDirectory() {
        return access.config().orElseThrow().isDirectory();
    }

    /** The heads are dropped only once the bucket has accepted a write. Returns the key of that object. */
    private String beginAnew(List<Notice> reasons) throws Failed, InterruptedException {
        // A deposed coordinator takes its successor's points for foreign ones, and ends here.
        image = propose(new BucketRecord.RoundBegun(image.index(), cluster.nodeId()));
        String prefix = BucketState.Target.newPrefix(image.clusterId(), random.nextInt());
        String witness = storeWitness(prefix);
        if (image.bucket().url().equals(access.ownUrl())) {
            pinOffloaded(prefix);
        }
        image = propose(new BucketRecord.TargetSet(
                image.index(), new BucketState.Target(access.ownUrl(), prefix, clock.millis(), reasons)));
        reasons.forEach(reason -> LOG.warn(reason.text()));
        LOG.info("Backing up to {} under the prefix {}", access.ownUrl(), prefix);
        return witness;
    }

    /** Another cluster may continue under the old prefix, and collect the chunks that the new one inherits. */
    private void pinOffloaded(String heir) throws Failed, InterruptedException {
        Map<PartitionId, Long> evictedEnds = new TreeMap<>();
        step(AccessCalls.class, STEP_TIMEOUT_MS, AccessCalls::evicted).values().stream()
                .flatMap(List::stream)
                .filter(each ->
                        each.endOffset() > image.bucket().head(each.partition()).offloadedEnd())
                .forEach(each -> evictedEnds.merge(each.partition(), each.endOffset(), Math::max));
        ClusterImage current = image;
        if (!evictedEnds.isEmpty()) {
            List<HeadUpdate> updates =
                    await(access.send(WRITE_TIMEOUT_MS, store -> OnlyCopy.forgotten(store, image, evictedEnds)));
            for (BucketRecord record : BucketRecord.HeadsCommitted.split(image.index(), updates)) {
                current = propose(record);
            }
        }
        BucketState bucket = current.bucket();
        if (bucket.hasOffloaded()) {
            await(access.send(WRITE_TIMEOUT_MS, store -> {
                new Points(store).pinHeads(Points.inheritedPinName(heir), bucket, OnlyCopy.offloaded(bucket.heads()));
                return null;
            }));
        }
    }

    /** Stands in for the first point when the brokers probe the bucket. The collection deletes it. */
    private String storeWitness(String prefix) throws Failed, InterruptedException {
        String key = new ObjectKey(prefix, image.index(), random.nextLong()).path();
        return await(access.send(WRITE_TIMEOUT_MS, store -> {
            store.put(key, List.of(ByteBuffer.allocate(1)));
            return key;
        }));
    }

    private void probe(String witness) throws InterruptedException {
        step(
                        AccessCalls.class,
                        BucketAccess.READ_TIMEOUT_MS + 1_000,
                        node -> node.probe(cluster.nodeId(), access.ownUrl(), witness))
                .forEach((node, problem) -> problem.ifPresent(cause -> exclude(node, cause)));
    }

    /** Steps 1 to 3. In this order, every offset that the internal topics name lies within the marked logs. */
    private PointDraft mark() throws Failed, InterruptedException {
        long round = image.index();
        members.removeIf(node -> !image.brokers().isActive(node));
        step(UploadCalls.class, STEP_TIMEOUT_MS, node -> node.markStarts(round));
        step(UploadCalls.class, STEP_TIMEOUT_MS, node -> node.markEnds(round, true));
        step(UploadCalls.class, STEP_TIMEOUT_MS, node -> node.markEnds(round, false));
        timeMs = Math.max(0, clock.millis());
        return new PointDraft(image, await(within(WRITE_TIMEOUT_MS, cluster.barrier())));
    }

    private BucketState commit(PointDraft draft, Map<Integer, UploadCalls.Uploaded> uploads, long nonce)
            throws Failed, InterruptedException {
        List<HeadUpdate> updates = new ArrayList<>();
        uploads.forEach((node, result) -> {
            draft.uploaded(node, result);
            result.updates().stream()
                    .filter(update -> draft.leads(node, update.partition()))
                    .forEach(updates::add);
        });
        for (BucketRecord.HeadsCommitted record : BucketRecord.HeadsCommitted.split(image.index(), updates)) {
            draft.committed(record.updates(), propose(record));
        }
        long floor = uploads.values().stream()
                .mapToLong(UploadCalls.Uploaded::oldestRound)
                .reduce(image.index(), Math::min);
        draft.finish(cluster.image().bucket(), failures);
        // A higher floor would void the chunks that a silent leader has yet to propose.
        boolean allReported = failures.isEmpty() || draft.isComplete();
        return propose(new BucketRecord.PointClaimed(image.index(), nonce, allReported ? floor : 0))
                .bucket();
    }

    /** Any broker may seal the next point, so the key file that the operator has saved must be that of all. */
    private List<Notice> keyProblems(PointState.Sealed state) throws InterruptedException {
        List<Notice> problems = new ArrayList<>();
        state.problem().ifPresent(reason -> problems.add(StatusCode.BACKUP_WITHOUT_SECRETS.of("reason", reason)));
        if (problems.isEmpty() && state.secrets().hasRemaining()) {
            String sample = access.credentials().seal("");
            step(AccessCalls.class, STEP_TIMEOUT_MS, node -> node.opens(sample)).forEach((node, opens) -> {
                if (!opens) {
                    problems.add(StatusCode.BACKUP_KEY_DIFFERS
                            .of("coordinator", cluster.nodeId())
                            .with(Notice.NODE, node));
                }
            });
        }
        return problems;
    }

    private void end(BucketState.Outcome outcome, List<Notice> causes) throws Failed, InterruptedException {
        propose(new BucketRecord.RoundEnded(image.index(), outcome, timeMs, causes));
        BucketState.Progress last = image.bucket().progress();
        for (Notice cause : causes) {
            if (last.causes().stream().noneMatch(known -> known.code().equals(cause.code()))) {
                LOG.warn("The backup is incomplete: {}", Printable.text(cause.text()));
            }
        }
        if (outcome == BucketState.Outcome.COMPLETE && (last.misses() > 0 || last.completeMs() < 0)) {
            LOG.info("The backup has stored a complete point");
        }
    }

    /** Calls all members at once, and returns the results by broker. */
    private <A, T> Map<Integer, T> step(Class<A> api, long timeoutMs, Function<A, CompletionStage<T>> call)
            throws InterruptedException {
        Map<Integer, CompletableFuture<T>> pending = new TreeMap<>();
        for (int node : members) {
            pending.put(
                    node,
                    within(
                            timeoutMs,
                            CompletableFuture.completedFuture(calls.on(node, api, "", timeoutMs))
                                    .thenCompose(call)));
        }
        Map<Integer, T> results = new TreeMap<>();
        for (Map.Entry<Integer, CompletableFuture<T>> each : pending.entrySet()) {
            try {
                results.put(each.getKey(), await(each.getValue()));
            } catch (Failed e) {
                exclude(each.getKey(), e.notice);
            }
        }
        return results;
    }

    private void exclude(int node, Notice cause) {
        members.remove(node);
        failures.put(node, cause.with(Notice.NODE, node));
    }

    private ClusterImage propose(BucketRecord record) throws Failed, InterruptedException {
        return await(within(WRITE_TIMEOUT_MS, cluster.propose(record)));
    }

    private static <T> CompletableFuture<T> within(long timeoutMs, CompletionStage<T> stage) {
        return Tasks.orTimeout(stage.toCompletableFuture().copy(), timeoutMs);
    }

    private static <T> T await(CompletableFuture<T> future) throws Failed, InterruptedException {
        try {
            return future.get();
        } catch (ExecutionException e) {
            throw new Failed(BucketAccess.causeOf(e.getCause()));
        }
    }
}
