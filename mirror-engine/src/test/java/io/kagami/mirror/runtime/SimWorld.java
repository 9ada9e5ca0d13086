package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.EngineOptions;
import io.kagami.mirror.MirrorConfig;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.MirrorMeters;
import io.kagami.mirror.coordinator.MirrorCommands;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.fetch.FlightBudget;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.MirrorPeer;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** A source, a broker that mirrors it, and all that can happen to either; in one thread and with a clock that jumps. */
class SimWorld {
    static final EngineOptions OPTIONS =
            new EngineOptions(2000, 2, RetryPolicy.DEFAULT, 4 * 1024 * 1024, 128 * 1024 * 1024);

    static final MirrorPeer.Directory NO_PEERS = (node, mirror, timeoutMs) -> {
        throw new AssertionError("a single node calls node " + node);
    };

    final Sim sim;
    final SimSource source;
    final SimBroker broker;
    final SimLedger ledger;
    final SimGroups groups;
    final SimSynced synced;
    final Claims claims = new Claims(this);
    /** Of the process that runs. */
    FlightBudget budget = new FlightBudget(OPTIONS.inFlightBytesMax());

    Sim.SimExecutor executor;
    /** Of the mirror that was started last. */
    SimpleMeterRegistry registry;

    /** The longest delay between the coordinator and the partition leaders. */
    int leaderLatencyMs;

    SimClient client;
    Mirror mirror;
    MirrorContext context;
    final Map<String, String> configs = new HashMap<>(Map.of(
            "bootstrap.servers", "host1:9092",
            "topics.include", "t.*",
            "fetch.max.bytes", "1024",
            "fetch.response.max.bytes", "4096"));

    SimWorld(long seed) {
        sim = new Sim(seed);
        sim.tells = System.getProperty("seed") != null;
        source = new SimSource(sim, 3);
        broker = new SimBroker(sim, source);
        ledger = new SimLedger(sim);
        broker.ledger = ledger;
        groups = new SimGroups(sim);
        groups.auditor = broker.auditor;
        groups.source = source.groups;
        synced = new SimSynced(sim);
    }

    static List<Long> seeds(int standard) {
        String one = System.getProperty("seed");
        if (one != null) {
            return List.of(Long.parseLong(one));
        }
        long first = Long.getLong("seeds.from", 1);
        List<Long> seeds = new ArrayList<>();
        for (int i = 0; i < Integer.getInteger("seeds", standard); i++) {
            seeds.add(first + i);
        }
        System.out.println(
                "simulation seeds " + first + " to " + (first + seeds.size() - 1) + "; replay with -Dseed=N");
        return seeds;
    }

    void startMirror() {
        executor = sim.new SimExecutor();
        broker.mirrored(executor);
        client = new SimClient(sim, source);
        registry = new SimpleMeterRegistry();
        MirrorConfig config = MirrorConfig.parse(configs);
        context = new MirrorContext(
                "m",
                config,
                OPTIONS,
                executor,
                broker,
                broker,
                broker,
                ledger,
                groups,
                synced,
                new MirrorMeters(registry, "m", executor));
        Mirror made = new Mirror(
                context,
                budget,
                client,
                broker.pinned,
                NO_PEERS,
                leaders -> leaderLatencyMs == 0
                        ? leaders
                        : SlowLeaders.of(leaders, executor, () -> sim.latency(leaderLatencyMs)));
        mirror = made;
        Sim.SimExecutor own = executor;
        broker.onChange = () -> own.post(made::reconcile);
        executor.post(made::begin);
    }

    void crash() {
        crash(sim.chance(0.5));
    }

    /** @param power what was not on disk is gone as well */
    void crash(boolean power) {
        die();
        if (power) {
            broker.loseTails();
        }
        startMirror();
    }

    private void die() {
        executor.crash();
        budget = new FlightBudget(OPTIONS.inFlightBytesMax());
        broker.die();
        groups.die();
        client.close();
    }

    /** The broker ends, and another one leads its partitions if it can. */
    void failOver() {
        die();
        broker.failOver();
        startMirror();
    }

    /** The mirror is closed and begins anew, while the broker goes on. */
    void beginAnew() {
        executor.post(mirror::close);
        startMirror();
    }

    /** Closes the mirror's connections to a broker of the source. */
    void disconnect(int sourceNode) {
        client.disconnect(sourceNode);
    }

    void checkDescription() {
        claims.checkLags(describe(true), sim.nowMs());
    }

    /** What the engine reports about a partition, for the message of a failure. */
    String diagnose(MirrorPartition id) {
        return diagnose(mirror, id);
    }

    static String diagnose(Mirror mirror, MirrorPartition id) {
        return mirror.leader()
                .snapshot(List.of(id.topic()))
                .all()
                .filter(part -> part.id().equals(id))
                .map(part -> part + ", leader " + mirror.source().leader(id.topic(), id.partition()))
                .findFirst()
                .orElse("unknown to the mirror");
    }

    void run(long ms) {
        sim.run(ms, broker.auditor::afterEvent);
    }

    CompletableFuture<List<TopicResult>> command(Desired to, String... words) {
        CompletableFuture<List<TopicResult>> answer = new CompletableFuture<>();
        MirrorCommands commands = mirror.commands();
        executor.post(() -> {
            switch (to) {
                case MIRRORING -> commands.resume(List.of(words), List.of(), answer);
                case PAUSED -> commands.pause(List.of(words), List.of(), answer);
                case STOPPED -> commands.stop(List.of(words), List.of(), Set.of(Permit.FORCE), answer);
            }
        });
        return answer;
    }

    CompletableFuture<List<TopicResult>> stop(Set<Permit> permits, String... words) {
        CompletableFuture<List<TopicResult>> answer = new CompletableFuture<>();
        MirrorCommands commands = mirror.commands();
        executor.post(() -> commands.stop(List.of(words), List.of(), permits, answer));
        return answer;
    }

    /** Runs a stop to its end, or for at most two minutes; {@code meanwhile} runs first. */
    MirrorResponse stop(StopRequest request, Runnable meanwhile) {
        CompletableFuture<List<TopicResult>> answer = new CompletableFuture<>();
        List<String> warnings = new ArrayList<>();
        MirrorCommands commands = mirror.commands();
        executor.post(() -> commands.stop(request, warnings, answer));
        meanwhile.run();
        for (int step = 0; step < 600 && !answer.isDone(); step++) {
            run(200);
        }
        assertThat(answer).as("the stop has ended").isDone();
        return new MirrorResponse(
                (short) 0, null, answer.isCompletedExceptionally() ? List.of() : answer.join(), warnings);
    }

    /** A failure with all that is needed to understand it. */
    AssertionError failed(Throwable why) {
        String told = sim.tells ? "\n" + String.join("\n", sim.told()) : "";
        return new AssertionError("seed " + sim.seed + ": " + why.getMessage() + told, why);
    }

    CompletableFuture<List<TopicResult>> recover(String topic, Permit... permits) {
        CompletableFuture<List<TopicResult>> answer = new CompletableFuture<>();
        MirrorCommands commands = mirror.commands();
        executor.post(() -> commands.recover(List.of(topic), List.of(), Set.of(permits), answer));
        return answer;
    }

    CompletableFuture<List<TopicResult>> start(String... words) {
        return start(Set.of(), words);
    }

    CompletableFuture<List<TopicResult>> start(Set<Permit> permits, String... words) {
        CompletableFuture<List<TopicResult>> answer = new CompletableFuture<>();
        MirrorCommands commands = mirror.commands();
        executor.post(() -> commands.start(List.of(words), List.of(), permits, answer));
        return answer;
    }

    /** Of the topic's first partition. */
    Phase phase(String topic) {
        return broker.states
                .get(new MirrorPartition("m", topic, broker.topics.get(topic).topicId(), 0))
                .phase();
    }

    /** Partitions of t0 that hold the last batch of the source. */
    long copied() {
        return broker.logs.entrySet().stream()
                .filter(e -> e.getValue().end
                        == source.topics
                                .get("t0")
                                .partitions
                                .get(e.getKey().partition())
                                .history
                                .lastEntry()
                                .getValue()
                                .next())
                .count();
    }

    void assertEqual(String... except) {
        for (Map.Entry<String, SimSource.SimTopic> e : source.topics.entrySet()) {
            if (List.of(except).contains(e.getKey())) {
                continue;
            }
            for (int p = 0; p < e.getValue().partitions.size(); p++) {
                SimSourceLog there = e.getValue().partitions.get(p);
                MirrorPartition id = new MirrorPartition("m", e.getKey(), e.getValue().id, p);
                String what = id + ", state " + broker.states.get(id) + ", seed " + sim.seed;
                assertThat(broker.states.get(id)).as(what).isNotNull();
                assertThat(broker.states.get(id).phase()).as(what).isEqualTo(Phase.MIRRORING);
                assertThat(broker.logs.get(id).end).as("end of " + what).isEqualTo(endOf(there, broker.logs.get(id)));
                assertThat(broker.logs.get(id).start)
                        .as("start of " + what)
                        .isEqualTo(Math.min(there.start, broker.logs.get(id).end));
            }
        }
    }

    /** A hole at the very end of the source is not visible in its batches. */
    private static long endOf(SimSourceLog there, SimLog here) {
        return there.history.isEmpty() || there.start >= there.end
                ? here.end
                : Math.max(there.start, there.history.lastEntry().getValue().next());
    }

    /** What describe would respond, without running any event. */
    static MirrorDescription describe(MirrorContext context, Mirror mirror, boolean withPartitions) {
        return mirror.coordinator().description(mirror.leader().snapshot(context.topicNames()), withPartitions);
    }

    MirrorDescription describe(boolean withPartitions) {
        return describe(context, mirror, withPartitions);
    }

    /** Of the topic's first partition. */
    PartitionStatus status(String topic) {
        return mirror.leader().snapshot(List.of(topic)).of(topic).get(0);
    }
}
