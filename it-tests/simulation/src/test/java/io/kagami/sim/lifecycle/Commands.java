package io.kagami.sim.lifecycle;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorDefinition;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.mirror.TargetWorld;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Invariant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;

/** Sends the operator's orders, and compares checks and dry runs with what happens. */
final class Commands {
    static final String THROTTLE = "throttle.rate";
    static final String KEEP_CUT = "failover.consistent";
    static final String EXCLUDE = "topics.exclude";

    /** For this long after its last measurement, the check counts an idle partition as lag 0. */
    private static final long IDLE_MS = 3_000;

    /** The operator's request timeout, and a margin. */
    private static final long RESPONSE_MS = 330_000;

    private static final long EXCLUDE_MS = 10_000;

    /** A dry run does not predict whether a lag ends in time. */
    private static final Set<StatusCode> TIMEOUTS = Set.of(StatusCode.NOT_DRAINED, StatusCode.NOT_HANDED_OVER);

    /** A cut can be proven, or replace an unusable one, between a dry run and its command. */
    private static final Set<StatusCode> UNTIL_NEXT_CUT = Set.of(
            StatusCode.CUT_UNPROVEN,
            StatusCode.CUT_OMITS_TOPICS,
            StatusCode.CUT_TOPICS_STOPPED,
            StatusCode.CUT_LOG_CLEANED,
            StatusCode.CUT_LOG_REPAIRED,
            StatusCode.CUT_LOG_TRUNCATED);

    final CutOrders cutOrders;
    private final LifecycleWorld world;
    private final Operator operator;
    private final History history;
    private final Traffic traffic;
    private final SourceAudit sourceAudit;
    private int sent;
    private int pending;

    Commands(LifecycleWorld world, History history, Traffic traffic, SourceAudit sourceAudit) {
        this.world = world;
        this.cutOrders = new CutOrders(world);
        this.operator = world.mirror.operator;
        this.history = history;
        this.traffic = traffic;
        this.sourceAudit = sourceAudit;
    }

    /** Does not wait. The request may fail. */
    void start(Order order) {
        pending++;
        world.source.env.after(0, () -> {
            world.attempt(() -> {
                run(order);
                order.topics().forEach(this::checkGuard);
            });
            pending--;
        });
    }

    boolean areIdle() {
        return pending == 0 && world.mirror.auditor.operations().running().isEmpty();
    }

    void awaitIdle() {
        world.simulated.await(
                RESPONSE_MS,
                this::areIdle,
                () -> "A command does not end: "
                        + world.mirror.auditor.operations().running());
    }

    private void run(Order order) {
        String topics = String.join(",", order.topics());
        switch (order.command()) {
            case CHECK -> passesCheck(order.topics().get(0));
            case VERIFY -> operator.cli("mirrors", "verify", MirrorWorld.MIRROR, "--topics", topics);
            case DELETE -> deletes(order.isDryRun());
            case EXCLUDE -> note(order, operator.alter(EXCLUDE, world.random.nextInt(3) == 0 ? null : topics));
            case INCLUDE -> note(order, operator.alter("topics.include", world.random.nextBoolean() ? "t.*" : topics));
            case THROTTLE -> note(order, operator.alter(THROTTLE, world.random.nextBoolean() ? null : "300"));
            case KEEP_CUT -> note(order, operator.alter(KEEP_CUT, world.random.nextBoolean() ? null : "true"));
            case APPLY -> apply(anyFilters(order), order.isDryRun());
            default -> followHint(order, send(order));
        }
    }

    /** After half of the responses, the operator runs any command that they offer. That would cost the pipelines their cut too often. */
    private void followHint(Order order, MirrorResponse response) {
        List<Order> offered = response.topics().stream()
                .filter(result -> LifecycleWorld.TOPICS.contains(result.topic()))
                .flatMap(result -> result.causes().stream()
                        .flatMap(cause -> Advice.offered(cause).stream())
                        .flatMap(advice -> advice.order(order, result.topic()).stream()))
                .toList();
        if (!offered.isEmpty() && !order.isDryRun() && world.pipelines == null && world.random.nextBoolean()) {
            send(Mix.pick(world.random, offered));
        }
    }

    private boolean deletes(boolean dryRun) {
        return operator.cli("mirrors", "delete", MirrorWorld.MIRROR, dryRun ? "--dry-run" : "--yes")
                        .exitCode()
                == 0;
    }

    private Map<String, String> anyFilters(Order order) {
        return world.random.nextInt(3) == 0 ? Map.of(EXCLUDE, String.join(",", order.topics())) : Map.of();
    }

    ApplyClusterMirrorsResponse apply(Map<String, String> changes, boolean dryRun) {
        Map<String, String> configs = new TreeMap<>(world.mirror.configs);
        configs.putAll(changes);
        return note(
                Command.APPLY,
                operator.send(
                        PrivateApi.APPLY_CLUSTER_MIRRORS,
                        new ApplyClusterMirrorsRequest(
                                List.of(new MirrorDefinition(MirrorWorld.MIRROR, configs)), dryRun),
                        ApplyClusterMirrorsResponse.class));
    }

    /** For a command that changes topics. The operator stops the source's applications for a drain. */
    MirrorResponse send(Order order) {
        sourceAudit.onOrder(order);
        Supplier<MirrorResponse> request = () ->
                note(order, operator.command(order.command().api, order.request(order.mirror(), "order-" + ++sent)));
        return switch (order.isDryRun() ? Command.CHECK : order.command()) {
            case DRAIN -> traffic.drain(request);
            case CONSISTENT -> cutOrders.watch(request);
            default -> request.get();
        };
    }

    private <T> T note(Object order, T response) {
        world.simulated.note("RESULT", order + ": " + response);
        return response;
    }

    /** A check that passes states a lag, and Kagami has all older records. */
    private boolean passesCheck(String topic) {
        long checkedAtMs = world.nowMs();
        Object before = commandsOf(topic);
        CheckClusterMirrorResponse check = note(Command.CHECK, operator.check(topic));
        boolean passes = check.errorCode() == 0
                && check.findings().stream().allMatch(finding -> finding.severity() == Severity.WARNING);
        if (passes && before.equals(commandsOf(topic)) && world.role(topic).followsSource()) {
            for (TopicPartition partition : LifecycleWorld.partitions(topic)) {
                Map<Long, String> onSource = world.visibleOnSource(partition);
                long end = world.mirror.log(topic, partition.partition()).end();
                history.acknowledged(partition)
                        .filter(write -> write.offset >= end && write.name.equals(onSource.get(write.offset)))
                        .forEach(write -> world.require(
                                write.acknowledgedAtMs >= checkedAtMs - Math.max(check.lagMs(), IDLE_MS)
                                        || world.wasUnderstated(partition, write.offset),
                                Invariant.READINESS,
                                () -> "Kagami lacks " + write + " at " + checkedAtMs + " ms, despite " + check));
            }
            world.outcomes.accept(Outcome.PASSED_CHECK);
        }
        return passes;
    }

    /** What the commands so far have made of the topic. */
    private List<?> commandsOf(String name) {
        TopicImage topic = world.mirror.topic(name);
        return topic == null ? List.of() : List.of(Role.of(topic), topic.desiredIndex());
    }

    /** While Kagami lacks records that it has had, even the dry run of a failover must ask for {@code --force}. */
    private void checkGuard(String topic) {
        Object before = commandsOf(topic);
        if (lacksCopiedRecords(topic)) {
            MirrorResponse preview = send(Order.of(Command.FAILOVER, topic).dryRun());
            world.require(
                    Operator.errorOf(preview) != 0 || !lacksCopiedRecords(topic) || !before.equals(commandsOf(topic)),
                    Invariant.GUARDED_FAILOVER,
                    () -> topic + " lacks records that it has had, but a failover needs no --force: " + preview);
        }
    }

    private boolean lacksCopiedRecords(String topic) {
        return world.role(topic).followsSource()
                && LifecycleWorld.partitions(topic).stream().anyMatch(partition -> {
                    ReplicaLog log = world.mirror.log(topic, partition.partition());
                    return log != null && log.end() < history.copied(partition);
                });
    }

    /** Runs the dry run and then the command. There must be no faults, applications or other commands. */
    void rehearse(Order order) {
        if (order.command() == Command.DELETE) {
            requireSame(order, deletes(true), deletes(false));
        } else if (order.command() == Command.APPLY) {
            Map<String, String> filters = anyFilters(order);
            requireSame(order, changesOf(apply(filters, true)), changesOf(apply(filters, false)));
            if (filters.containsKey(EXCLUDE)) {
                world.simulated.await(
                        EXCLUDE_MS,
                        () -> order.topics().stream().noneMatch(name -> world.role(name) == Role.MIRRORED),
                        () -> order + " has excluded a topic that is still mirrored");
            }
        } else {
            rehearseOnTopics(order);
        }
    }

    private static List<?> changesOf(ApplyClusterMirrorsResponse response) {
        return List.of(
                response.errorCode(),
                response.mirrors().stream()
                        .map(diff -> List.of(diff.created(), diff.changes()))
                        .toList());
    }

    private void requireSame(Order order, Object preview, Object result) {
        world.require(
                preview.equals(result),
                Invariant.HONEST_DRY_RUN,
                () -> order + " had the dry run " + preview + " and gets " + result);
    }

    /** The mirror still makes progress, so the results count only if the states and logs have stayed the same during the dry run. */
    private void rehearseOnTopics(Order order) {
        // The check judges the failover that no flag changes.
        boolean ready = order.command() == Command.FAILOVER
                && !order.options().contains("latest-offsets")
                && order.topics().size() == 1
                && passesCheck(order.topics().get(0));
        List<?> commanded = order.topics().stream().map(this::commandsOf).toList();
        List<?> before = stateOf(order);
        MirrorResponse preview = send(order.dryRun());
        boolean unchanged = before.equals(stateOf(order));
        world.require(
                commanded.equals(order.topics().stream().map(this::commandsOf).toList()),
                Invariant.HONEST_DRY_RUN,
                () -> order + " changes a topic in its dry run: " + preview);
        MirrorResponse result = send(order);
        world.require(
                !ready || Operator.errorOf(result) == 0,
                Invariant.READINESS,
                () -> "The check has passed, but the failover gets " + result);
        for (String name : unchanged ? order.topics() : List.<String>of()) {
            // The silence for which the dry run waits can be complete a moment later.
            boolean timedOut = TargetWorld.codes(preview).contains(StatusCode.PUSH_SLOW_WRITERS)
                    || TargetWorld.codes(preview).stream().anyMatch(UNTIL_NEXT_CUT::contains)
                    || TargetWorld.codes(result).stream().anyMatch(TIMEOUTS::contains)
                    || (TargetWorld.codes(result).contains(StatusCode.FORWARD_UNAVAILABLE) && lags(name));
            world.require(
                    (errorOf(preview, name) == 0) == (errorOf(result, name) == 0) || timedOut,
                    Invariant.HONEST_DRY_RUN,
                    () -> order + " had the dry run " + preview + " and gets " + result);
            world.outcomes.accept(Outcome.REHEARSAL);
        }
    }

    /** A lag that was acceptable in the dry run can be too old a moment later. */
    private boolean lags(String topic) {
        return world.role(topic) == Role.MIRRORED
                && LifecycleWorld.partitions(topic).stream().anyMatch(partition -> {
                    ReplicaLog log = world.mirror.log(topic, partition.partition());
                    SourceLog onSource = world.sourceLog(partition);
                    return log != null && onSource != null && log.end() < onSource.end;
                });
    }

    private List<?> stateOf(Order order) {
        List<Object> state = new ArrayList<>();
        for (String topic : order.topics()) {
            state.add(world.mirror.topic(topic));
            for (TopicPartition partition : LifecycleWorld.partitions(topic)) {
                ReplicaLog log = world.mirror.log(topic, partition.partition());
                SourceLog onSource = world.sourceLog(partition);
                state.add(world.mirror.state(topic, partition.partition()));
                state.add(log == null ? -1 : log.end());
                state.add(onSource == null ? -1 : onSource.end);
            }
        }
        return state;
    }

    private static short errorOf(MirrorResponse response, String topic) {
        return response.topics().stream()
                .filter(each -> each.topic().equals(topic))
                .map(TopicResult::errorCode)
                .findAny()
                .orElse(response.errorCode());
    }
}
