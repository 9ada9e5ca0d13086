package io.kagami.sim.bucket;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.SecurityChange;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.disk.SimFileSystem;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The coordination of rounds on three nodes, and what the check says of them. */
class BackupRoundsTest {
    private static final long INTERVAL_MS = 5_000;

    private final Map<String, String> settings = new HashMap<>(SimBucket.settings(INTERVAL_MS, 3_600_000));
    private World world;
    private MirrorWorld mirror;
    private SimBucket bucket;

    private void simulate(Runnable scenario) {
        World.run(1, created -> {
            world = created;
            bucket = new SimBucket(world);
            mirror = new MirrorWorld(world, 3, settings);
            mirror.source.create("t0", 6);
            mirror.startMirror();
            produce();
            awaitPoint();
            assertThat(codes(Severity.ERROR)).isEmpty();
            assertThat(codes(Severity.WARNING)).isEmpty();
            scenario.run();
        });
    }

    private void produce() {
        mirror.source.topics.values().forEach(topic -> topic.partitions.forEach(log -> mirror.source.produce(log, 3)));
        mirror.awaitEqual();
    }

    private PointKey awaitPoint() {
        PointKey point = bucket.awaitPoint();
        world.sleep(1_000);
        return point;
    }

    private BucketState state() {
        return world.image().bucket();
    }

    private Node coordinator() {
        return world.node(state().progress().coordinator());
    }

    private List<StatusCode> codes(Severity severity) {
        return mirror.operator.check(".*").findings().stream()
                .filter(found -> found.is(FindingKind.BACKUP) && found.severity() == severity)
                .map(found -> StatusCode.valueOf(found.notice().code()))
                .toList();
    }

    private void awaitCause(StatusCode code) {
        mirror.await(code.name(), () -> state().progress().causes().stream().anyMatch(cause -> cause.is(code)));
    }

    private void restart(Node node, String url) {
        CompletableFuture<Void> stopped = node.stop();
        mirror.await("the shutdown", 10_000, stopped::isDone);
        if (url == null) {
            node.settings().keySet().removeAll(settings.keySet());
        } else {
            node.settings().put("bucket.url", url);
        }
        node.start();
        mirror.await("the start", 20_000, node::ready);
        world.sleep(2_000);
    }

    private Point read(PointKey key) {
        try {
            return Point.load(bucket.view(), key.path());
        } catch (BucketException e) {
            throw new AssertionError(e);
        }
    }

    private void assertBegunAnew(String oldPrefix, StatusCode reason) {
        mirror.await("a new prefix", () -> !state().prefix().equals(oldPrefix));
        bucket.keys().stream().filter(key -> key.startsWith(oldPrefix)).forEach(bucket::lose);
        PartitionId id = new PartitionId(mirror.topic("t0").id(), 0);
        BucketHead head = read(awaitPoint()).head(id);
        List<Long> ends = new ArrayList<>();
        try {
            new BucketReader(bucket.view())
                    .read(
                            id,
                            head,
                            head.startOffset(),
                            head.endOffset(),
                            (piece, batches) -> ends.add(piece.endOffset()));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        assertThat(ends).endsWith(mirror.source.log("t0", 0).end);
        assertThat(codes(Severity.ERROR)).isEmpty();
        assertThat(codes(Severity.WARNING)).containsExactly(reason);
    }

    @Test
    @Tag("full")
    void aCoordinatorThatDiesBeforeItsPutCostsNoWholeInterval() {
        settings.put("bucket.interval.ms", "30000");
        simulate(() -> {
            Node victim = coordinator();
            long completeMs = state().progress().completeMs();
            int claims = state().claims().size();
            bucket.faults = call -> call.operation() == SimBucket.Operation.PUT
                            && call.machine().equals(victim.machine())
                            && PointKey.parse(call.key()).isPresent()
                    ? SimBucket.Result.HANG
                    : SimBucket.Result.SUCCESS;
            mirror.await("a claim", () -> state().claims().size() > claims);
            world.sleep(500);
            assertThat(state().progress().completeMs()).isEqualTo(completeMs);
            victim.kill();
            mirror.await("the next point", 20_000, () -> state().progress().completeMs() > completeMs);
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"DENIED", "HANG"})
    @Tag("full")
    void aCoordinatorWithoutAccessHoldsBackOnlyItsOwnPartitions(SimBucket.Result fault) {
        simulate(() -> {
            Node victim = coordinator();
            bucket.faults = call -> call.machine().equals(victim.machine()) ? fault : SimBucket.Result.SUCCESS;
            produce();
            long index = world.image().index();
            mirror.await("a point", () -> state().progress().storedRound() > index);

            Point point = read(bucket.points().get(bucket.points().size() - 1));
            assertThat(point.key().complete()).isFalse();
            assertThat(point.behind().keySet())
                    .isNotEmpty()
                    .allMatch(id -> world.image().partition(id).orElseThrow().leader() == victim.id());
            bucket.faults = call -> SimBucket.Result.SUCCESS;
            awaitPoint();
        });
    }

    @Test
    @Tag("full")
    void aHungBucketIsReportedAcrossRestartsAndDelaysNoFailover() {
        simulate(() -> {
            bucket.faults = call -> SimBucket.Result.HANG;
            produce();
            world.sleep(70_000);
            world.nodes().forEach(node -> restart(node, SimBucket.URL));
            world.nodes()
                    .forEach(node -> mirror.operator.via(node, () -> {
                        assertThat(codes(Severity.ERROR)).containsExactly(StatusCode.BACKUP_OLD);
                        assertThat(codes(Severity.WARNING)).contains(StatusCode.BUCKET_UNAVAILABLE);
                    }));
            produce();
            ok(mirror.operator.stop(".*"));
            ok(mirror.operator.delete());

            long offset = mirror.applications.produce("t0", 0);
            bucket.faults = call -> SimBucket.Result.SUCCESS;
            assertThat(read(awaitPoint())
                            .head(new PartitionId(mirror.topic("t0").id(), 0))
                            .endOffset())
                    .isGreaterThan(offset);
        });
    }

    @Test
    void nothingIsWrittenToABareMountPoint() {
        simulate(() -> {
            String prefix = state().prefix();
            Map<String, SimBucket.Stored> mounted = new TreeMap<>(bucket.objects);
            bucket.objects.clear();
            produce();
            awaitCause(StatusCode.BACKUP_DIRECTORY_EMPTY);
            world.sleep(3 * INTERVAL_MS);
            assertThat(codes(Severity.ERROR)).contains(StatusCode.BACKUP_DIRECTORY_EMPTY);
            assertThat(bucket.keys()).isEmpty();

            bucket.objects.putAll(mounted);
            assertThat(awaitPoint().prefix()).isEqualTo(prefix);
        });
    }

    @Test
    void anEmptiedBucketIsFilledAgain() {
        settings.putAll(Map.of(
                "bucket.url",
                "s3://bucket",
                "bucket.endpoint",
                "http://127.0.0.1:22000",
                "bucket.region",
                "local",
                "bucket.credentials",
                "/etc/keys"));
        simulate(() -> {
            bucket.keys().forEach(bucket::lose);
            assertBegunAnew(state().prefix(), StatusCode.BACKUP_EMPTIED);
        });
    }

    @Test
    void aDirectoryThatIsRestoredFromAnOlderCopyIsNotContinued() {
        simulate(() -> {
            List<String> older = bucket.keys();
            produce();
            awaitPoint();
            bucket.objects.keySet().retainAll(older);
            assertBegunAnew(state().prefix(), StatusCode.BACKUP_EMPTIED);
        });
    }

    @Test
    @Tag("full")
    void aCoordinatorThatIsIsolatedDuringItsRoundIsReplaced() {
        simulate(() -> {
            Node victim = coordinator();
            String prefix = state().prefix();
            bucket.faults =
                    call -> call.machine().equals(victim.machine()) ? SimBucket.Result.SLOW : SimBucket.Result.SUCCESS;
            mirror.await("a round", () -> state().progress().outcome() == BucketState.Outcome.RUNNING);
            long completeMs = state().progress().completeMs();
            Runnable heal = world.isolate(victim.machine());
            mirror.await("the next point", 30_000, () -> state().progress().completeMs() > completeMs);
            heal.run();
            world.sleep(30_000);
            assertThat(awaitPoint().prefix()).isEqualTo(prefix);
        });
    }

    @Test
    void usersNeedTheSameKeyFileOnAllBrokers() {
        settings.put("mirror.secrets.key.file", "/etc/secrets.key");
        simulate(() -> {
            Node first = world.node(1);
            var user = new SecurityChange.CredentialsChanged("alice", Map.of("SCRAM-SHA-256", "secret"), "seed");
            first.process()
                    .call(() ->
                            first.cluster().propose(user).toCompletableFuture().join());
            awaitCause(StatusCode.BACKUP_WITHOUT_SECRETS);
            world.nodes().forEach(node -> writeKey(node, node.id()));
            awaitCause(StatusCode.BACKUP_KEY_DIFFERS);
            world.nodes().forEach(node -> writeKey(node, 0));
            awaitPoint();
            assertThat(codes(Severity.WARNING)).isEmpty();
        });
    }

    private static void writeKey(Node node, int digit) {
        try (SimFileSystem files = node.machine().files()) {
            Files.writeString(files.getPath("/etc/secrets.key"), digit + "A".repeat(42) + "=");
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** A clone stores a point of an earlier round late, and a rolled-back cluster finds later ones. */
    @ParameterizedTest
    @ValueSource(longs = {-1, 1_000})
    @Tag("full")
    void aForeignPointMakesTheClusterTakeANewPrefix(long roundsAhead) {
        simulate(() -> {
            PointKey own = awaitPoint();
            bucket.objects.put(
                    new PointKey(own.prefix(), own.round() + roundsAhead, own.timeMs(), 7, true).path(),
                    bucket.objects.get(own.path()));
            assertBegunAnew(own.prefix(), StatusCode.BACKUP_FORKED);
        });
    }

    @Test
    @Tag("full")
    void pointsThatArriveLateAreNotForeign() {
        settings.put("bucket.interval.ms", "200");
        simulate(() -> {
            String prefix = state().prefix();
            long first = state().round();
            bucket.faults = call ->
                    call.operation() == SimBucket.Operation.PUT ? SimBucket.Result.LATE : SimBucket.Result.SUCCESS;
            mirror.await("the oldest claims to be dropped", () -> state().claimedFrom() > first + 20);
            bucket.faults = call -> SimBucket.Result.SUCCESS;
            assertThat(awaitPoint().prefix()).isEqualTo(prefix);
        });
    }

    @Test
    @Tag("full")
    void theBackupMovesWithMostBrokersAndEndsWithTheLast() {
        simulate(() -> {
            String prefix = state().prefix();
            List<Node> nodes = world.nodes();
            restart(nodes.get(0), "file:/other");
            awaitCause(StatusCode.BACKUP_URL_DIFFERS);
            assertThat(state().prefix()).isEqualTo(prefix);
            nodes.subList(1, 3).forEach(node -> restart(node, "file:/other"));
            assertBegunAnew(prefix, StatusCode.BACKUP_MOVED);

            nodes.subList(0, 2).forEach(node -> restart(node, null));
            world.sleep(3 * INTERVAL_MS);
            assertThat(codes(Severity.WARNING)).contains(StatusCode.BACKUP_URL_DIFFERS);
            restart(nodes.get(2), null);
            mirror.await("the end of the backup", () -> state().equals(BucketState.NONE));
            world.sleep(1_000);
            assertThat(codes(Severity.ERROR)).isEmpty();
        });
    }
}
