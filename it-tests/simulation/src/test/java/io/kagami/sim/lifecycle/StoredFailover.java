package io.kagami.sim.lifecycle;

import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.sim.cut.CutAudit;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.net.Network;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Invariant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;

/** An operator who stores the choice of failover or leaves it to the defaults, gets a passing check, loses the source, and runs the runbook's one command. */
final class StoredFailover {

    private static final String UNSET = "unset";
    private static final int CHECKS_MAX = 60;
    private static final int CHECKS_WITH_CHURN = 5;
    private static final int CHECK_PAUSE_MS = 1_500;
    /** The check counts a partition as lag 0 for two fetch waits and a second after its last measurement. */
    private static final long IDLE_MS = 2_000;
    /** Longer than the minute of copied records that a stored choice may discard. The outage itself must not count towards that. */
    private static final int LONG_OUTAGE_MS = 70_000;

    /** For the {@link CutTally}. */
    final Set<String> facts = new TreeSet<>();

    private final LifecycleWorld world;
    private final Commands commands;
    private final Operator operator;
    private final Applications applications;
    private final Random random;
    private final String mode;
    private final String gap;
    private final Map<TopicPartition, Long> sourceEnds = new LinkedHashMap<>();
    private boolean stored;

    StoredFailover(LifecycleWorld world, Commands commands) {
        this.world = world;
        this.commands = commands;
        this.operator = world.mirror.operator;
        this.applications = world.mirror.applications;
        this.random = world.random;
        this.mode = Mix.pick(random, List.of("consistent", UNSET, UNSET, UNSET, "covered", "latest"));
        this.gap = Mix.pick(random, List.of("none", UNSET, UNSET, "1000"));
        if (world.isUpgraded()) {
            world.mirror.configs.putAll(choice());
            stored = true;
            if (random.nextBoolean()) {
                world.mirror.configs.remove(Commands.KEEP_CUT);
            }
        }
    }

    private Map<String, String> choice() {
        Map<String, String> choice = new TreeMap<>(Map.of("failover.mode", mode, "failover.offset.gap", gap));
        choice.values().removeIf(UNSET::equals);
        return choice;
    }

    /** The faults and commands must have ended. A cluster that still has an old node stores no choice, and so has the default one. */
    void run() {
        if (!stored && world.isUpgraded()) {
            choice().forEach((key, value) -> Operator.ok(operator.alter(key, value)));
            stored = true;
            facts.add("stored after an upgrade");
        }
        for (int checks = 0; ; checks++) {
            if (checks < CHECKS_WITH_CHURN && random.nextInt(3) == 0) {
                world.churn();
            }
            long checkedAtMs = world.nowMs();
            CheckClusterMirrorResponse check = operator.check(".*");
            world.simulated.note("RESULT", check.toString());
            List<MirrorFinding> errors = check.findings().stream()
                    .filter(finding -> finding.severity() != Severity.WARNING)
                    .toList();
            if (check.errorCode() == 0 && errors.isEmpty()) {
                failOver(check, checkedAtMs);
                return;
            }
            world.require(checks < CHECKS_MAX, Invariant.NO_DEAD_END, () -> "The check keeps failing with " + errors);
            world.topics().forEach(this::mend);
            // A busy partition that is always late never counts as caught up.
            world.pipelines.delayFetches(0);
            world.mirror.run(random.nextInt(2 * CHECK_PAUSE_MS));
        }
    }

    /** The operator recovers a failed topic, gives up the copy of a replaced one, and resumes or gives up a paused one. */
    private void mend(String name) {
        Source.Topic newest = world.source.known.values().stream()
                .filter(topic -> topic.name.equals(name))
                .reduce((earlier, later) -> later)
                .orElseThrow();
        Role role = world.role(name);
        if (role == Role.ABSENT) {
            return;
        }
        boolean churned = world.pipelines.churn.names().contains(name);
        boolean replaced = !newest.id.equals(world.mirror.topic(name).sourceTopicId());
        if (replaced || (churned && role == Role.PAUSED && random.nextBoolean())) {
            Order order = Order.of(Command.FAILOVER, name, "force");
            Operator.ok(commands.send(stored ? order.with("covered-offsets").with("no-offset-gap") : order));
            world.attempt(() -> applications.admin.deleteTopic(name));
        } else if (role == Role.PAUSED) {
            Operator.ok(operator.alter(Commands.EXCLUDE, null));
            commands.send(Order.of(Command.RESUME, name));
        } else if (world.source.topics.containsKey(name)
                && world.mirror.states(name).stream()
                        .anyMatch(state -> state != null && state.phase() == Phase.FAILED)) {
            commands.send(Order.of(Command.RECOVER, name));
        }
    }

    private void failOver(CheckClusterMirrorResponse check, long checkedAtMs) {
        facts.add("passed check with " + (stored ? mode : "an old node"));
        List<String> topics = world.topics().stream()
                .filter(name -> world.role(name).followsSource())
                .toList();
        world.cutAudit.expect(promise(check, checkedAtMs));
        world.pipelines.delayFetches(CHECK_PAUSE_MS);
        world.mirror.run(random.nextBoolean() ? 0 : random.nextInt(CHECK_PAUSE_MS));
        noteSourceEnds(topics);
        loseSource();
        world.mirror.run(random.nextInt(20) == 0 ? LONG_OUTAGE_MS : random.nextInt(2 * CHECK_PAUSE_MS));

        Operator.CliResult result = operator.cli("mirrors", "failover", MirrorWorld.MIRROR, "--topics", "all", "--yes");
        world.simulated.note("RESULT", result.toString());
        world.require(
                result.exitCode() == 0 && topics.stream().allMatch(name -> world.role(name) == Role.WRITABLE),
                Invariant.STORED_FAILOVER,
                () -> "The failover ends with " + result + " after " + check);
    }

    void checkWrites() {
        sourceEnds.forEach(this::checkWrite);
    }

    private CutAudit.Promise promise(CheckClusterMirrorResponse check, long checkedAtMs) {
        long lagMs = Math.max(check.lagMs(), IDLE_MS);
        boolean consistent = stored ? mode.equals("consistent") || mode.equals(UNSET) : check.cut() != null;
        // The latest offsets are limited to what was copied at their sync.
        long offsetsAgeMs = check.offsetsAgeMs() + (stored && mode.equals("latest") ? lagMs : 0);
        return new CutAudit.Promise(
                checkedAtMs - Math.max(lagMs, consistent ? check.cut().ageMs() : 0),
                check.offsetsAgeMs() < 0 ? 0 : checkedAtMs - offsetsAgeMs,
                consistent);
    }

    private void noteSourceEnds(List<String> topics) {
        for (String name : topics) {
            for (int number = 0; number < world.mirror.topic(name).partitions(); number++) {
                TopicPartition partition = new TopicPartition(name, number);
                SourceLog log = world.sourceLog(partition);
                sourceEnds.put(partition, log == null ? 0 : log.end);
            }
        }
    }

    /** The source refuses connections, or falls silent. */
    private void loseSource() {
        world.simulated.note("FAULT", "the source dies");
        world.pipelines.pause();
        if (random.nextInt(3) == 0) {
            world.source.links().forEach(Network.Link::cut);
        } else {
            world.source.stopAll();
        }
    }

    /** With a gap, a new record has an offset that no consumer of the source has seen. */
    private void checkWrite(TopicPartition partition, long sourceEnd) {
        long offset = applications.produce(partition.topic(), partition.partition());
        world.require(
                !stored || gap.equals("none") || offset >= sourceEnd,
                Invariant.STORED_FAILOVER,
                () -> partition + " continues at " + offset + " with the gap " + gap + ", but the source ended at "
                        + sourceEnd);
    }
}
