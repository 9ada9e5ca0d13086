package io.kagami.sim.lifecycle;

import io.kagami.mirror.core.push.Push;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushState;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.Invariant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * A second mirror, which pushes the topics to another cluster. Its operator gives any command, while the source's mirror gets its own. The
 * applications never move there, so a topic is handed over only at the end.
 */
final class Relays {
    static final String MIRROR = "next";

    private static final List<WriteFault> WRITE_FAULTS = List.of(
            WriteFault.REJECTED, WriteFault.UNACKNOWLEDGED, WriteFault.LOST_RESPONSE, WriteFault.SLOW, WriteFault.LATE);

    /** Those that the mirror can get for a topic. */
    private static final List<Command> COMMANDS = Stream.of(Command.values())
            .filter(command -> command.api != null
                    || Set.of(Command.CHECK, Command.VERIFY, Command.DELETE).contains(command))
            .toList();

    /** What a run has completed and checked. */
    enum Fact {
        RELAY,
        /** A relay has continued as a push after the topic's stop. */
        STOPPED_RELAY,
        /** A start or a handover of a relayed topic was refused. */
        REFUSAL,
        IDENTICAL_RELAY,
        HANDOVER
    }

    private final LifecycleWorld world;
    private final History history;
    private final Commands commands;
    private final Remedies remedies;
    private final Consumer<Fact> facts;
    private final Source cluster;
    private final Target target;
    private final Operator operator;
    private final Set<String> relayed = new HashSet<>();
    private int armed;

    Relays(LifecycleWorld world, History history, Commands commands, Remedies remedies, Consumer<Fact> facts) {
        this.world = world;
        this.history = history;
        this.commands = commands;
        this.remedies = remedies;
        this.facts = facts;
        this.cluster = world.source.newCluster("next-cluster");
        this.target = new Target(cluster);
        this.operator = new Operator(world.simulated, MIRROR, world.mirror.auditor);
        target.faults = this::onRequest;
        world.mirror.auditor.always(() -> LifecycleWorld.TOPICS.forEach(this::follow));
    }

    private WriteFault onRequest(ApiMessage request) {
        if (armed == 0 || !Target.appends(request) || world.random.nextBoolean()) {
            return WriteFault.NONE;
        }
        armed--;
        return Mix.pick(world.random, WRITE_FAULTS);
    }

    private void follow(String topic) {
        if (isRelayed(topic)) {
            if (relayed.add(topic)) {
                facts.accept(Fact.RELAY);
            }
        } else if (relayed.remove(topic) && isPushed(topic)) {
            facts.accept(Fact.STOPPED_RELAY);
        }
    }

    private boolean isPushed(String topic) {
        return world.mirror.topic(topic) != null
                && world.mirror.topic(topic).role().isPushedBy(MIRROR);
    }

    private boolean isRelayed(String topic) {
        return isPushed(topic) && world.mirror.topic(topic).mirrored();
    }

    private void create() {
        if (!world.mirror.auditor.image().mirrors().containsKey(MIRROR)) {
            operator.create(Map.of("bootstrap.servers", cluster.bootstrapServers()));
        }
    }

    /** @param topic the one that the source's mirror is about to get a command for */
    void step(String topic, boolean faultsRun) {
        SourceLog log = target.find(topic, 0);
        armed = faultsRun && world.random.nextInt(6) == 0 ? 1 : 0;
        if (faultsRun && log != null && world.random.nextInt(6) == 0) {
            target.elect(log);
        }
        if (!isPushed(topic) && world.role(topic) == Role.MIRRORED && world.random.nextInt(3) > 0) {
            world.attempt(() -> {
                create();
                commands.send(
                        order(log == null || world.random.nextBoolean() ? Command.PUSH : Command.RECREATE, topic));
            });
        } else if (isRelayed(topic) && commands.areIdle() && world.random.nextInt(4) == 0) {
            give(world.random.nextBoolean() ? Command.START : Command.HANDOVER, topic);
        } else if (world.random.nextInt(isPushed(topic) ? 2 : 5) == 0) {
            give(Mix.pick(world.random, COMMANDS), topic);
        }
    }

    private static Order order(Command command, String topic, String... options) {
        return Order.of(command, topic, options).naming(MIRROR);
    }

    private void give(Command command, String topic) {
        Order order = command.permissions.isEmpty() || world.random.nextBoolean()
                ? order(command, topic)
                : order(command, topic, Mix.pick(world.random, command.permissions));
        switch (command) {
            case CHECK -> world.attempt(() -> operator.check(topic));
            case VERIFY -> operator.cli("mirrors", "verify", MIRROR, "--topics", topic);
            case DELETE -> operator.cli("mirrors", "delete", MIRROR, "--yes");
            case START, HANDOVER -> requireRefusal(order, topic);
            default -> commands.start(command.hasDryRun() && world.random.nextInt(10) == 0 ? order.dryRun() : order);
        }
    }

    /** In any other role, these commands could make the topic follow the other cluster. */
    private void requireRefusal(Order order, String topic) {
        if (isRelayed(topic) && commands.areIdle()) {
            world.attempt(() -> {
                MirrorResponse response = commands.send(order);
                world.require(
                        Operator.errorOf(response) != 0,
                        Invariant.COMPLETE_HANDOVER,
                        () -> order + " of a relayed topic gets " + response);
                facts.accept(Fact.REFUSAL);
            });
        }
    }

    /** For a topic at rest. Its push must catch up with an identical copy, or fail for a reason and be repaired. */
    void check(String topic) {
        armed = 0;
        if (!isPushed(topic) || world.mirror.topic(topic).push().stage() == Push.Stage.ENDING) {
            return;
        }
        commands.send(order(Command.RESUME, topic));
        List<Notice> failures = awaitPushed(topic);
        if (!failures.isEmpty()) {
            world.require(
                    mayFail(topic),
                    Invariant.NO_NEEDLESS_FAILURE,
                    () -> "The push of " + topic + " has failed with " + failures);
            insist(order(Command.RECREATE, topic));
            world.require(
                    awaitPushed(topic).isEmpty(),
                    Invariant.NO_DEAD_END,
                    () -> "The recreated push of " + topic + " fails");
        }
        if (isRelayed(topic)) {
            facts.accept(Fact.IDENTICAL_RELAY);
        }
    }

    /** The source has lost records, a fault may have taken some from Kagami, or a command has truncated them. */
    private boolean mayFail(String topic) {
        return LifecycleWorld.partitions(topic).stream().anyMatch(history::hasDiverged)
                || !world.mix.faults().isEmpty()
                || world.mirror.ledger().stream()
                        .anyMatch(entry -> entry.topic().equals(topic) && entry.kind() == LedgerEntry.Kind.TRUNCATED);
    }

    private List<Notice> awaitPushed(String topic) {
        long deadlineMs = world.nowMs() + LifecycleWorld.PATIENCE_MS;
        while (true) {
            MirrorDescription description =
                    world.mirror.applications.client.retry(LifecycleWorld.PATIENCE_MS, operator::describe);
            List<Notice> failures = Remedies.failures(description, topic);
            boolean identical = LifecycleWorld.partitions(topic).stream().allMatch(this::isIdentical);
            boolean pushing = description.pushes().stream()
                    .filter(each -> each.topic().equals(topic))
                    .flatMap(each -> each.partitions().stream())
                    .allMatch(row -> row.lag() == 0 && PushState.PUSHING.name().equals(row.state()));
            if (!failures.isEmpty() || (identical && pushing && !target.hasDelayedWrites())) {
                return failures;
            }
            world.require(
                    world.nowMs() < deadlineMs,
                    pushing ? Invariant.IDENTICAL_PUSH : Invariant.PROGRESS,
                    () -> "The target does not get " + topic + ": " + description + "; "
                            + world.mirror.applications.client.retry(
                                    LifecycleWorld.PATIENCE_MS, world.mirror.operator::describe));
            world.mirror.run(1_500);
            if (deadlineMs - world.nowMs() < LifecycleWorld.PATIENCE_MS / 2) {
                resumeOthers();
            }
        }
    }

    /** A relay rightly waits for the consistent cut, which any paused topic of its source's mirror can hold back. */
    private void resumeOthers() {
        world.mirror.auditor.image().topicsOf(MirrorWorld.MIRROR).values().stream()
                .filter(other -> other.role().isPaused() && !LifecycleWorld.TOPICS.contains(other.name()))
                .forEach(other -> world.attempt(() -> world.mirror.operator.resume(other.name())));
    }

    private boolean isIdentical(TopicPartition partition) {
        SourceLog copy = target.find(partition.topic(), partition.partition());
        return copy != null
                && copy.end
                        == world.mirror
                                .log(partition.topic(), partition.partition())
                                .end()
                && onTarget(partition).equals(onKagami(partition));
    }

    private Map<Long, String> onKagami(TopicPartition partition) {
        ReplicaLog log =
                world.mirror.log(partition.topic(), partition.partition()).reread();
        return visible(
                log.batches().values().stream().map(ReplicaLog.Stored::header).toList(), log.start());
    }

    private Map<Long, String> onTarget(TopicPartition partition) {
        SourceLog copy = cluster.log(partition.topic(), partition.partition());
        return visible(
                copy.history.values().stream().map(SourceLog.Batch::decode).toList(), copy.start);
    }

    private static Map<Long, String> visible(List<RecordBatch> batches, long startOffset) {
        return LifecycleWorld.names(ReadCommitted.visible(batches)).tailMap(startOffset);
    }

    private void insist(Order order) {
        long deadlineMs = world.nowMs() + LifecycleWorld.PATIENCE_MS;
        for (MirrorResponse response = commands.send(order);
                Operator.errorOf(response) != 0;
                response = commands.send(order)) {
            String refusal = order + " gets " + response;
            world.require(world.nowMs() < deadlineMs, Invariant.NO_DEAD_END, () -> refusal);
            world.mirror.run(5_000);
        }
    }

    /** Relays the mirrored topics, stops them, and moves each pushed topic with its group. Nothing may follow this. */
    void handOver() {
        create();
        for (String topic : LifecycleWorld.TOPICS) {
            if (!isPushed(topic) && world.role(topic) == Role.MIRRORED && world.isUpgraded()) {
                insist(order(Command.RECREATE, topic));
            }
            if (isPushed(topic) && world.mirror.topic(topic).push().stage() != Push.Stage.ENDING) {
                check(topic);
                remedies.reach(topic, Remedies.Goal.WRITABLE);
                check(topic);
                handOver(topic);
            }
        }
    }

    private void handOver(String topic) {
        String group = Group.id(world, topic);
        List<TopicPartition> partitions = LifecycleWorld.partitions(topic);
        List<?> records = partitions.stream().map(this::onKagami).toList();
        List<Long> offsets = partitions.stream()
                .map(partition -> world.mirror.committed(group, topic, partition.partition()))
                .toList();
        // A push that was ended with --force has left its unlimited retention on the target.
        insist(order(Command.HANDOVER, topic, "force", "accept-config"));
        List<Long> moved = partitions.stream()
                .map(partition -> LifecycleWorld.offsetOn(cluster, group, partition))
                .toList();
        world.require(
                records.equals(partitions.stream().map(this::onTarget).toList()) && offsets.equals(moved),
                Invariant.COMPLETE_HANDOVER,
                () -> topic + " had " + records + " and the offsets " + offsets + ", and the target has the offsets "
                        + moved);
        facts.accept(Fact.HANDOVER);
    }
}
