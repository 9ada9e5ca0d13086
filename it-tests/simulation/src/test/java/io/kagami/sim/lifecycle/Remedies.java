package io.kagami.sim.lifecycle;

import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.push.Push;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Invariant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** An operator who wants a topic to be mirrored or writable, and knows only the obvious command and the remedies that the notices name. */
final class Remedies {
    private static final long DEAD_END_MS = 300_000;
    private static final long POLL_MS = 1_500;

    /** How many remedies of refused remedies are followed in one attempt. */
    private static final int DEPTH_MAX = 4;

    enum Goal {
        /** Whichever of the two is nearer. */
        EITHER,
        MIRRORED,
        WRITABLE
    }

    private final LifecycleWorld world;
    private final History history;
    private final Commands commands;
    private String lastRefusal = "none";

    Remedies(LifecycleWorld world, History history, Commands commands) {
        this.world = world;
        this.history = history;
        this.commands = commands;
    }

    /** Returns when the topic is at rest. The applications must be held. */
    void reach(String topic, Goal goal) {
        long deadlineMs = world.nowMs() + DEAD_END_MS;
        while (true) {
            List<Notice> failures = failures(topic);
            if (failures.isEmpty() && isAtRest(topic) && intent(topic, goal).isEmpty()) {
                return;
            }
            world.require(
                    world.nowMs() < deadlineMs,
                    Invariant.NO_DEAD_END,
                    () -> topic + " stays " + world.role(topic) + " with " + failures + " on its way to " + goal
                            + "; the last refusal: " + lastRefusal + "; " + world.mirror.topic(topic));
            if (failures.isEmpty()) {
                intent(topic, goal).ifPresent(order -> follow(order, DEPTH_MAX));
            } else {
                Order recover = Order.of(Command.RECOVER, topic);
                follow(remedy(failures.get(0), recover).orElse(recover), DEPTH_MAX);
            }
            world.mirror.run(POLL_MS);
        }
    }

    private List<Notice> failures(String topic) {
        return failures(
                world.mirror.applications.client.retry(LifecycleWorld.PATIENCE_MS, world.mirror.operator::describe),
                topic);
    }

    static List<Notice> failures(MirrorDescription description, String topic) {
        // A pushed topic is also listed as a stopped one.
        return Stream.concat(description.pushes().stream(), description.topics().stream())
                .filter(each -> each.topic().equals(topic))
                .limit(1)
                .flatMap(each -> each.partitions().stream())
                .filter(partition -> "FAILED".equals(partition.state()) && partition.error() != null)
                .map(MirrorPartitionDescription::error)
                .toList();
    }

    private Optional<Order> intent(String topic, Goal goal) {
        Command command = switch (world.role(topic)) {
            case ABSENT -> Command.START;
            case PAUSED -> goal == Goal.WRITABLE ? Command.FAILOVER : Command.RESUME;
            case MIRRORED, FORWARDED -> goal == Goal.WRITABLE ? Command.FAILOVER : null;
            case WRITABLE -> isRecreating(topic) ? Command.RECREATE : goal == Goal.MIRRORED ? Command.START : null;
            case PUSHED ->
                world.mirror.topic(topic).push().paused()
                        ? Command.RESUME
                        : goal == Goal.MIRRORED ? Command.HANDOVER : null;
            case STOPPING, HANDING_OVER -> null;
        };
        return Optional.ofNullable(command).map(each -> Order.of(each, topic));
    }

    /** The operator repeats a recreate that has failed, as the guide says. */
    private boolean isRecreating(String topic) {
        Push push = world.mirror.topic(topic).push();
        return push != null
                && !push.mirror().equals(Relays.MIRROR)
                && push.memory().recreation() != null;
    }

    private boolean isAtRest(String topic) {
        Role role = world.role(topic);
        if (role == Role.WRITABLE) {
            return world.mirror.topic(topic).mirror() == null
                    || history.lastStop(topic).orElseThrow().receipt != null;
        }
        return (role == Role.PUSHED || role == Role.MIRRORED || role == Role.FORWARDED)
                && LifecycleWorld.partitions(topic).stream().allMatch(partition -> {
                    PartitionState state = world.mirror.state(topic, partition.partition());
                    ReplicaLog log = world.mirror.log(topic, partition.partition());
                    SourceLog onSource = world.sourceLog(partition);
                    return log != null
                            && onSource != null
                            && log.end() == onSource.end
                            && isCommitted(partition)
                            && (role == Role.PUSHED || (state != null && state.phase() == Phase.MIRRORING));
                });
    }

    private boolean isCommitted(TopicPartition partition) {
        return world.mirror
                .leader(partition.topic(), partition.partition())
                .partitions()
                .replica(partition.topic(), partition.partition())
                .filter(leader ->
                        leader.watermarks(leader.view()).high() == leader.view().endOffset())
                .isPresent();
    }

    private void follow(Order order, int depth) {
        world.attempt(() -> {
            MirrorResponse response = commands.send(order);
            if (Operator.errorOf(response) != 0) {
                lastRefusal = order + " " + response;
                response.topics().stream()
                        .flatMap(result -> result.causes().stream())
                        .filter(cause -> depth > 0)
                        .flatMap(cause -> remedy(cause, order).stream())
                        .findFirst()
                        .ifPresent(next -> follow(next, depth - 1));
            }
        });
    }

    private Optional<Order> remedy(Notice notice, Order refused) {
        String topic = refused.topics().get(0);
        Optional<Order> next = Advice.unblocking(notice)
                .flatMap(advice ->
                        advice == Advice.DELETE_TOPIC ? Optional.of(deleteTopic(topic)) : advice.order(refused, topic));
        next.ifPresent(order -> world.outcomes.accept(Outcome.REMEDY));
        return next.map(order -> order.naming(
                notice.is(StatusCode.TOPIC_PUSHED) ? notice.values().get("mirror") : refused.mirror()));
    }

    private Order deleteTopic(String topic) {
        history.onDeleted(topic);
        world.mirror.applications.admin.deleteTopic(topic);
        return Order.of(Command.START, topic);
    }
}
