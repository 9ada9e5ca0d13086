package io.kagami.sim.bucket;

import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.sim.bucket.PointAudit.Opened;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.cut.CutAudit;
import io.kagami.sim.fault.Faults;
import io.kagami.sim.fault.Scrubs;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.runtime.Probe;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.MachineProcess;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.protocol.ApiMessage;

/** The bucket's part of a swarm: its faults, an operator who pins and recovers points beside the running cluster, and their checks. */
public final class Backups {
    private static final int FAULT_MS_MAX = BucketFaults.FAULT_MS_MAX;
    private static final int CLOCK_OFFSET_MS_MAX = 1_800_000;

    /** The check accepts a minute and two intervals. */
    private static final long CHECKED_AGE_MS = 62_000;

    private final MirrorWorld mirror;
    private final World world;
    private final SimBucket bucket;
    private final BucketMix mix;
    private final CutAudit cuts;
    private final Consumer<BucketFact> facts;
    private final RandomGenerator random;
    private final PointAudit audit;
    private final Timeline original;
    private final Recoveries recoveries;
    private final MachineProcess pinner;
    private final Points pins;
    private final BucketFaults faults;
    private final boolean wrongClocks;
    private boolean ending;
    private boolean damaged;
    private boolean damagesNextUpload;
    private int names;
    private int tasks;

    /**
     * @param wrongClocks whether the nodes' own faults include that
     * @param cuts null without pipelines
     */
    public Backups(
            MirrorWorld mirror,
            SimBucket bucket,
            BucketMix mix,
            boolean wrongClocks,
            CutAudit cuts,
            Consumer<BucketFact> facts) {
        this.mirror = mirror;
        this.world = mirror.world;
        this.bucket = bucket;
        this.mix = mix;
        this.cuts = cuts;
        this.facts = facts;
        this.random = world.scheduler().newRandom();
        this.wrongClocks = wrongClocks;
        this.faults = new BucketFaults(bucket);
        this.audit = new PointAudit(bucket, mix, wrongClocks, facts);
        this.original = new Timeline(world, world.nodes());
        this.recoveries = new Recoveries(mirror, bucket, mix, audit, cuts, facts);
        this.pinner = world.newMachine("pinner").newProcess("pinner");
        this.pins = new Points(new SimStore(bucket, pinner.machine()));
    }

    public void start() {
        audit.clusters.add(original);
        original.sample();
        world.onImage(original::onImage);
        mirror.auditor.always(() -> audit.clusters.forEach(Timeline::sample));
        mirror.source.onRequest = this::checkRequest;
        bucket.onChange(this::damageUpload);
        world.scheduler().hooks().watch(Probe.BACKUP_STEP, (round, results) -> {
            if (mix.pauseMsMax() > 0 && random.nextInt(3) == 0) {
                hold(mix.pauseMsMax());
            }
        });
        new LocalTopics(world).runWhile(() -> !ending);
    }

    private void checkRequest(InetAddress client, ApiMessage request) {
        mirror.auditor.require(
                audit.frozen.stream().noneMatch(machine -> machine.address().equals(client)),
                Invariant.FROZEN,
                () -> "A frozen cluster sends " + request);
    }

    /** Does not wait. */
    public void step() {
        damagesNextUpload = mix.damages() && mix.offloads() && random.nextBoolean();
        if (!mix.results().isEmpty() && random.nextInt(4) == 0) {
            spawn(() -> faults.disturb(mix.results(), () -> hold(FAULT_MS_MAX)));
        }
        if (wrongClocks && random.nextInt(4) == 0) {
            spawn(this::setClock);
        }
        List<Opened> points = audit.points(original);
        if (points.isEmpty()) {
            return;
        }
        switch (random.nextInt(6)) {
            case 0, 1 -> spawn(() -> pin(pick(points)));
            case 2 -> spawn(this::check);
            case 3 -> damage(pick(points));
            default -> {}
        }
    }

    private void spawn(Runnable task) {
        tasks++;
        world.scheduler().after(0, () -> {
            task.run();
            tasks--;
        });
    }

    private void hold(int msMax) {
        world.scheduler().awaitUntil(random.nextInt(msMax), () -> ending);
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** In half of the seeds, the cluster cannot use the bucket until the action has ended. */
    public void withOutage(Runnable action) {
        if (random.nextBoolean()) {
            faults.withOutage(action);
        } else {
            action.run();
        }
    }

    /** As {@link #withOutage}, for an action that reads history. If that is offloaded, the outage ends by itself. */
    public void withOutageOfReads(Runnable action) {
        if (mix.offloads()) {
            spawn(() -> withOutage(() -> hold(3 * FAULT_MS_MAX)));
            action.run();
        } else {
            withOutage(action);
        }
    }

    private void setClock() {
        Machine machine = pick(world.nodes()).machine();
        int offsetMs = random.nextInt(-CLOCK_OFFSET_MS_MAX, CLOCK_OFFSET_MS_MAX);
        world.note("FAULT", "the clock of " + machine + " is off by " + offsetMs + " ms");
        machine.setClock(offsetMs);
        hold(FAULT_MS_MAX);
        machine.setClock(0);
    }

    private void damage(Opened point) {
        List<String> intact = point.objects().stream()
                .filter(key -> !audit.damaged.contains(key))
                .toList();
        if (mix.damages() && !mix.offloads() && !intact.isEmpty()) {
            damage(pick(intact));
        }
    }

    /** Later damage could hit the only copy, but the read-back must find this. */
    private void damageUpload(SimBucket.Call call) {
        if (damagesNextUpload
                && call.operation() == SimBucket.Operation.PUT
                && original.has(call.machine())
                && ObjectKey.parse(call.key()).isPresent()) {
            damagesNextUpload = false;
            damage(call.key());
        }
    }

    private void damage(String key) {
        damaged = true;
        audit.damaged.add(key);
        if (random.nextBoolean()) {
            bucket.corrupt(key);
        } else {
            bucket.lose(key);
        }
    }

    /** It races with the collector, so it may find that the point has expired. */
    private void pin(Opened point) {
        String name = "pin" + ++names;
        pinner.call(() -> {
            try {
                pins.pin(name, point.point());
            } catch (BucketException e) {
                Violation.require(!bucket.points().contains(point.key()), Invariant.BUCKET_POINT, e::toString);
                return null;
            }
            Violation.require(
                    audit.isRetained(point.key()), Invariant.BUCKET_POINT, () -> "The expired " + point + " is pinned");
            hold(10 * mix.historyMs());
            pins.unpin(name);
            return null;
        });
    }

    /** Returns whether the check has found no fault of the backup. */
    private boolean check() {
        long askedMs = mirror.nowMs();
        CheckClusterMirrorResponse check;
        try {
            check = mirror.operator.check(".*");
        } catch (RequestFailed e) {
            world.note("EVENT", "a request failed: " + e.getMessage());
            return false;
        }
        world.note("RESULT", check.toString());
        List<MirrorFinding> errors = check.findings().stream()
                .filter(finding -> finding.severity() != Severity.WARNING)
                .toList();
        if (check.errorCode() == 0 && errors.isEmpty()) {
            Optional<Opened> newest = audit.newestComplete(original);
            Violation.require(
                    newest.filter(point -> point.storedMs() >= askedMs - CHECKED_AGE_MS)
                            .isPresent(),
                    Invariant.READINESS,
                    () -> "The check passes, but the last complete point is " + newest);
            facts.accept(BucketFact.PASSED_CHECK);
        }
        return check.errorCode() == 0 && errors.stream().noneMatch(finding -> finding.is(FindingKind.BACKUP));
    }

    /** Begins the {@link Recoveries} with a retained or pinned point. Does not wait. */
    public void startDrill() {
        List<Opened> points = audit.points(original);
        if (!points.isEmpty()) {
            Opened point = random.nextBoolean() ? pick(points) : points.get(cuts == null ? 0 : points.size() - 1);
            spawn(() -> recoveries.drill(point));
        }
    }

    /** The cluster must be healthy. Its backup must then become complete and intact, and lose its garbage. */
    public void finish() {
        ending = true;
        damagesNextUpload = false;
        world.await(2 * Faults.RECOVERY_MS, () -> tasks == 0, () -> "A drill does not end");
        String prefix = bucket.awaitPoint().prefix();
        audit.judge();
        if (damaged) {
            world.nodes().forEach(new Scrubs(world)::repair);
            await(
                    () -> audit.newestComplete(original).filter(audit::isIntact).isPresent(),
                    () -> "The last point still uses one of " + audit.damaged);
            facts.accept(BucketFact.HEALED);
        }
        List<String> garbage = new ArrayList<>(bucket.keys());
        garbage.removeIf(key -> !key.startsWith(ObjectKey.directory(prefix)));
        await(
                () -> {
                    garbage.removeAll(PointAudit.keptObjects(bucket));
                    garbage.removeIf(key -> !bucket.objects.containsKey(key)
                            || audit.userOf(key).isPresent());
                    return garbage.isEmpty();
                },
                () -> "Nothing collects " + garbage);
        await(this::check, () -> "The check keeps reporting a fault of the backup");
        audit.judge();
    }

    private void await(BooleanSupplier condition, Supplier<String> otherwise) {
        long deadlineMs = mirror.nowMs() + Faults.RECOVERY_MS / 2;
        while (!condition.getAsBoolean()) {
            Violation.require(mirror.nowMs() < deadlineMs, Invariant.BUCKET_OBJECTS, otherwise);
            world.sleep(mix.intervalMs());
        }
    }
}
