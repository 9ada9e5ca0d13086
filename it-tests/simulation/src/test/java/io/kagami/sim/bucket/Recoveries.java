package io.kagami.sim.bucket;

import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Freeze;
import io.kagami.protocol.status.FrozenMark;
import io.kagami.sim.bucket.PointAudit.Opened;
import io.kagami.sim.cut.CutAudit;
import io.kagami.sim.fault.Faults;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigResource;

/** Recovers a point beside the running original. The new cluster fails over, takes over, or begins a chain of losses and recoveries. */
final class Recoveries {
    private static final int DISK_CHANGES_MAX = 150;
    private static final int CHAIN_LOSSES = 2;

    /** Mirroring, the syncs, retention and compaction would all have run by then. */
    private static final long FROZEN_MS = 2_500;

    private final MirrorWorld mirror;
    private final World world;
    private final SimBucket bucket;
    private final BucketMix mix;
    private final PointAudit audit;
    private final CutAudit cuts;
    private final Consumer<BucketFact> facts;
    private final RandomGenerator random;
    private int names;

    /** @param cuts null without pipelines */
    Recoveries(
            MirrorWorld mirror,
            SimBucket bucket,
            BucketMix mix,
            PointAudit audit,
            CutAudit cuts,
            Consumer<BucketFact> facts) {
        this.mirror = mirror;
        this.world = mirror.world;
        this.bucket = bucket;
        this.mix = mix;
        this.audit = audit;
        this.cuts = cuts;
        this.facts = facts;
        this.random = world.scheduler().newRandom();
    }

    void drill(Opened point) {
        Recovered cluster = newCluster();
        boolean takesOver = random.nextInt(cuts == null ? 3 : 8) == 0;
        boolean atOnce = takesOver && random.nextBoolean();
        if (!recover(cluster, point, atOnce)) {
            return;
        }
        Drill drill = new Drill(mirror, point, cluster, facts);
        if (!atOnce) {
            cluster.start();
            drill.readBack(Invariant.BUCKET_POINT);
            world.sleep(FROZEN_MS);
            drill.readBack(Invariant.FROZEN);
            facts.accept(BucketFact.FROZEN_CLUSTER);
            if (cluster.node.partitions().replicas().stream()
                    .anyMatch(replica -> !replica.view().evicted().isEmpty())) {
                facts.accept(BucketFact.LAZY_RECOVERY);
                if (cuts == null || random.nextBoolean()) {
                    chain(cluster, point);
                    return;
                }
            }
        }
        if (takesOver) {
            settle(cluster, takeOver(cluster));
        } else {
            drill.failOver(cuts);
        }
        cluster.node.kill();
    }

    private Recovered newCluster() {
        Map<String, String> settings = new TreeMap<>(mix.serverSettings());
        settings.put("mirror.metadata.refresh.interval.ms", "2000");
        Recovered cluster = new Recovered(world, "drill" + ++names, settings);
        audit.frozen.add(cluster.node.machine());
        return cluster;
    }

    /**
     * Each cluster is lost while it is frozen, before it has copied what it has inherited, or afterwards. The next one must serve all records of its
     * point after the clean-up, and after the original's next collections.
     */
    private void chain(Recovered first, Opened firstPoint) {
        CleanUp cleanUp = new CleanUp(world, bucket, mix, audit);
        Recovered cluster = first;
        Opened point = firstPoint;
        for (int loss = 0; loss < CHAIN_LOSSES; loss++) {
            Timeline heir = random.nextInt(5) == 0 ? null : takeOver(cluster);
            if (heir != null && random.nextInt(4) == 0) {
                settle(cluster, heir);
            }
            cleanUp.lose(cluster);
            if (heir != null) {
                List<Opened> points = audit.points(heir).stream()
                        .filter(each -> each.key().complete())
                        .toList();
                point = points.get(random.nextBoolean() ? points.size() - 1 : random.nextInt(points.size()));
            }
            String prefix = point.key().prefix();
            if (!point.objects().stream().allMatch(key -> key.startsWith(prefix))) {
                facts.accept(BucketFact.INHERITED_TWICE);
            }
            cluster = newCluster();
            if (!recover(cluster, point, false)) {
                return;
            }
            cluster.start();
            cleanUp.run(cluster, random.nextInt(4) > 0);
            world.sleep(mix.historyMs());
            new Drill(mirror, point, cluster, facts).readBack(Invariant.BUCKET_POINT);
        }
        settle(cluster, takeOver(cluster));
        if (cleanUp.run(cluster, false)) {
            facts.accept(BucketFact.CLEANED_UP);
        }
        cluster.node.kill();
    }

    /** Only damage, which takes a download to find, and expiry excuse a failure. The machine may lose power during the command, and does so after it. */
    private boolean recover(Recovered cluster, Opened point, boolean takesOver) {
        Machine machine = cluster.node.machine();
        String[] options = Stream.of(
                        takesOver ? "--take-over" : null,
                        mix.damages() ? "--download" : null,
                        point.key().complete() ? null : "--accept-loss")
                .filter(Objects::nonNull)
                .toArray(String[]::new);
        boolean pinned = !bucket.points().contains(point.key());
        machine.crashAt(random.nextInt(DISK_CHANGES_MAX), random.nextInt(4) == 0 ? machine::losePower : null);
        Operator.CliResult first = cluster.recover(point.key(), options);
        machine.crashAt(0, null);
        Operator.CliResult result = first.exitCode() < 0 ? cluster.recover(point.key(), options) : first;
        machine.losePower();
        if (result.exitCode() != 0) {
            Violation.require(
                    !audit.isIntact(point) || !audit.isRetained(point.key()),
                    Invariant.BUCKET_POINT,
                    () -> point + " does not open: " + result);
            return false;
        }
        if (first.exitCode() < 0) {
            facts.accept(BucketFact.REPEATED_RECOVERY);
        }
        if (pinned) {
            facts.accept(BucketFact.PINNED_RECOVERY);
        }
        return point.key().complete() || audit.isIntact(point);
    }

    /** The original keeps running, as one that was only cut off would. Both then collect. Returns after the first complete point. */
    private Timeline takeOver(Recovered cluster) {
        Timeline heir = new Timeline(world, List.of(cluster.node));
        audit.clusters.add(heir);
        audit.frozen.remove(cluster.node.machine());
        cluster.start();
        cluster.node
                .process()
                .spawn("audit", () -> cluster.node.cluster().listen((before, after) -> heir.onImage(after)));
        if (Freeze.isFrozen(cluster.node.cluster().image())) {
            cluster.applications.alterConfig(
                    ConfigResource.Type.BROKER, ClusterImage.ALL_BROKERS, FrozenMark.KEY, null);
        }
        world.await(
                Faults.RECOVERY_MS,
                () -> audit.newestComplete(heir).isPresent(),
                () -> cluster.node.machine() + " stores no complete point");
        return heir;
    }

    /** Waits until the cluster needs no other one's objects. */
    private void settle(Recovered cluster, Timeline heir) {
        world.sleep(2L * mix.historyMs());
        String pin = Points.inheritedPinName(cluster.prefix());
        long deadlineMs = mirror.nowMs() + Faults.RECOVERY_MS / 2;
        while (bucket.keys().stream().anyMatch(key -> key.contains(pin))) {
            Violation.require(mirror.nowMs() < deadlineMs, Invariant.BUCKET_OBJECTS, () -> "Nothing releases " + pin);
            world.sleep(mix.intervalMs());
        }
        heir.sample();
        facts.accept(BucketFact.TAKE_OVER);
    }
}
