package io.kagami.sim.mirror.swarm;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.status.FailoverLosses;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.fault.Health;
import io.kagami.sim.fault.MajorityLoss;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.world.Drive;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/** The two promises about a failover: a stop works in a disaster, and a passed check is right. */
final class Failover {
    /** Covers the default replica.lag.time.max.ms twice, for a hung disk and for the ISR. */
    private static final long PATIENCE_MS = 120_000;
    /** For this long after its last measurement, the check counts an idle partition as lag 0. */
    private static final long IDLE_MS = 3_000;

    private static final long SLOW_FSYNC_MS = 400;

    private final MirrorSwarm run;
    private final MirrorWorld world;

    Failover(MirrorSwarm run, MirrorWorld world) {
        this.run = run;
        this.world = world;
    }

    /** The partitions are in whatever state the events have left them. */
    void inDisaster(Mix.Handicap handicap) {
        world.source.stopAll();
        List<Node> nodes = world.world.nodes();
        switch (handicap) {
            case NONE -> {}
            case FULL_DISKS -> nodes.forEach(node -> node.data().leaveFree(World.FLOOR_BYTES * 3 / 4));
            case SLOW_DISKS ->
                nodes.forEach(node -> node.machine().drives().forEach(drive -> drive.slow(SLOW_FSYNC_MS)));
            case BROKEN_NODE -> {
                run.awaitRecovery();
                run.breakIfSurvivable();
            }
            case LOST_MAJORITY -> loseMajority();
        }
        List<TopicImage> topics = run.topics();
        long requestedAtMs = world.nowMs();
        stop(topics, Invariant.FAILOVER, Permit.FORCE);
        topics.stream().filter(TopicImage::mirrored).forEach(topic -> requireStatedWindow(topic.name(), requestedAtMs));
        if (handicap == Mix.Handicap.FULL_DISKS) {
            nodes.forEach(node -> node.data().volume().capacity(Drive.CAPACITY_BYTES));
        }
        use(topics, Invariant.FAILOVER);
        run.outcomes.accept(Outcome.DISASTER_FAILOVER);
    }

    /** Applications get every record that is older than the receipt's period of loss, whichever leader or coordinator has measured it. */
    private void requireStatedWindow(String name, long requestedAtMs) {
        TopicImage topic = world.topic(name);
        world.auditor
                .stores()
                .receipt(topic)
                .map(FailoverLosses::of)
                .filter(loss -> loss.windowMs() >= 0)
                .ifPresent(loss -> world.auditor.claims().checkLoss(topic, requestedAtMs - loss.windowMs()));
    }

    private void loseMajority() {
        run.faults.corruption().finish();
        Health.awaitRecovery(world.world);
        world.auditor.audit();
        Node survivor = world.world.node(1 + world.random.nextInt(3));
        if (!world.auditor.image().topics().values().stream()
                .flatMap(topic -> topic.partitionImages().stream())
                .allMatch(partition -> partition.replicas().contains(survivor.id()))) {
            run.acceptLoss();
        }
        MajorityLoss.recoverOn(world.world, survivor);
    }

    /** Runs the CLI's check. If it passes, the source is lost, and so is one node unless it warned of more than earlier losses. */
    boolean ifReady(boolean mayBreakNode) {
        long checkedAtMs = world.nowMs();
        Operator.CliResult check = world.operator.cli("mirrors", "--check", "--mirror", MirrorWorld.MIRROR, "--json");
        world.world.note("EVENT", check.toString().replaceAll("\\s+", " "));
        if (check.exitCode() != 0) {
            return false;
        }
        world.auditor.require(
                check.json().get("offsetsAgeMs") != null,
                Invariant.READINESS,
                () -> "The age of the offsets is not stated: " + check);
        world.source.stopAll();
        List<?> kinds = ((List<?>) check.json().get("findings"))
                .stream().map(finding -> ((Map<?, ?>) finding).get("kind")).toList();
        if (kinds.stream().allMatch("LEDGER"::equals)
                && mayBreakNode
                && !run.hasBrokenNode()
                && world.world.nodes().size() > 1) {
            run.faults.breakForGood(run.anyNode());
        }
        List<TopicImage> topics = run.topics().stream()
                .filter(topic -> topic.mirrored() || !kinds.contains("STOPPED"))
                .toList();
        world.auditor.require(
                world.ledger().stream().noneMatch(this::isOpenFinding),
                Invariant.READINESS,
                () -> "The check passes despite " + world.ledger());
        stop(topics, Invariant.READINESS);
        long lagMs = ((Number) check.json().get("lagMs")).longValue();
        topics.stream()
                .filter(topic -> world.source.topics.containsKey(topic.name()) || !kinds.contains("DELETED"))
                .forEach(topic -> world.auditor
                        .claims()
                        .checkLoss(world.topic(topic.name()), checkedAtMs - Math.max(lagMs, IDLE_MS)));
        use(topics, Invariant.READINESS);
        run.outcomes.accept(Outcome.CHECKED_FAILOVER);
        return true;
    }

    private boolean isOpenFinding(LedgerEntry entry) {
        TopicImage topic = world.topic(entry.topic());
        return entry.isFinding()
                && world.source.topics.containsKey(entry.topic())
                && topic != null
                && topic.mirrored()
                && topic.id().equals(entry.topicId())
                && entry.lastOffset()
                        >= world.log(entry.topic(), entry.partition()).start();
    }

    /** If the check passes, every in-sync replica has what the source had before the stated lag, because any of them may be elected. */
    static void requireStatedLag(MirrorWorld world, String name) {
        long checkedAtMs = world.nowMs();
        var check = world.operator.check("all");
        if (check.findings().stream().allMatch(finding -> finding.severity() == Severity.WARNING)) {
            world.auditor.claims().checkLoss(world.topic(name), checkedAtMs - Math.max(check.lagMs(), IDLE_MS));
        }
    }

    private void stop(List<TopicImage> topics, Invariant promise, Permit... permits) {
        if (topics.isEmpty()) {
            return;
        }
        String names = topics.stream().map(TopicImage::name).collect(Collectors.joining(","));
        persist(promise, "The stop", () -> {
            MirrorResponse response = world.operator.stop(names, permits);
            if (Operator.errorOf(response) != 0) {
                throw new RequestFailed(Errors.UNKNOWN_SERVER_ERROR, response.toString());
            }
        });
        for (TopicImage topic : topics) {
            TopicImage stopped = world.topic(topic.name());
            world.auditor.require(
                    !stopped.mirrored() && !stopped.stopping(),
                    promise,
                    () -> "The stop has succeeded, but left " + stopped);
        }
    }

    /** Applications write, transact and commit. */
    private void use(List<TopicImage> topics, Invariant promise) {
        Applications applications = world.applications;
        for (TopicImage topic : topics) {
            for (int number = 0; number < topic.partitions(); number++) {
                int partition = number;
                persist(promise, "A write", () -> applications.produce(topic.name(), partition));
            }
            persist(promise, "A transaction", () -> applications.end(applications.begin("tx", topic.name(), 0), true));
            persist(promise, "A commit", () -> applications.commit(run.source.anyGroup(), topic.name(), 0, 1));
        }
    }

    private void persist(Invariant promise, String what, Runnable attempt) {
        long deadlineMs = world.nowMs() + PATIENCE_MS;
        while (true) {
            try {
                attempt.run();
                return;
            } catch (RequestFailed e) {
                world.world.note("EVENT", what + " failed: " + e.getMessage());
                world.auditor.require(
                        world.nowMs() < deadlineMs,
                        promise,
                        () -> what + " fails with " + e.getMessage() + "; " + Health.describe(world.world));
                world.applications.client.backOff();
            }
        }
    }
}
