package io.kagami.mirror.runtime;

import io.kagami.mirror.coordinator.MirrorCommands;
import io.kagami.mirror.core.ConfigRules;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.LocalGroups.Committed;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.runtime.Auditor.Promise;
import io.kagami.mirror.runtime.SimSourceLog.Batch;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;

/**
 * Everything at once: a seed picks which troubles exist in its world and how often each comes, lets them happen, and in the end heals all and
 * expects that what can be copied is copied. A uniform mix would hide what only a few troubles together show.
 */
class Swarm {
    private static final int TROUBLES = 80;
    private static final int PAUSE_MAX_MS = 400;
    private static final long HEALED_MAX_MS = 120_000;

    /** What can happen. */
    enum Trouble {
        PRODUCE,
        BACKLOG,
        ELECT,
        ELECT_UNCLEAN,
        ZOMBIE,
        SOURCE_CRASH,
        TRIM,
        CLEAN,
        SOURCE_BROKER,
        SOURCE_AWAY,
        CUT,
        NEW_TOPIC,
        DELETE_TOPIC,
        RECREATE_TOPIC,
        IMPOSTOR,
        QUOTA,
        CRASH,
        FAIL_OVER,
        FOLLOWER,
        BEGIN_ANEW,
        PAUSE,
        RESUME,
        STOP,
        START,
        RECOVER,
        ALLOW_UNCLEAN,
        WRITE_HERE,
        COMMIT_THERE,
        COMMIT_HERE,
        REFUSE,
        MOVE_GROUP,
        DELETE_GROUP,
        HUNG_DISK,
        CRASH_NODE,
        PAUSE_NODE,
        ISOLATE_NODE,
        MOVE_LEADER,
        MOVE_COORDINATOR
    }

    private final SimWorld world;
    private final Sim sim;
    private final SimSource source;
    private final SimBroker broker;
    final List<Trouble> troubles = new ArrayList<>();
    final Set<String> stopRequested = new HashSet<>();
    private long deletedMs;

    /** @param possible the seed picks among these */
    Swarm(SimWorld world, Set<Trouble> possible, boolean tells) {
        long seed = world.sim.seed;
        SplittableRandom choice = new SplittableRandom(seed);
        this.world = world;
        sim = world.sim;
        sim.tells = tells;
        source = world.source;
        broker = world.broker;
        for (Trouble trouble : possible) {
            int weight = trouble == Trouble.PRODUCE ? 20 : choice.nextInt(3) == 0 ? 1 + choice.nextInt(10) : 0;
            for (int i = 0; i < weight; i++) {
                troubles.add(trouble);
            }
        }
        source.fetchVersion = List.of(10, 12, 17, 17).get(choice.nextInt(4));
        world.leaderLatencyMs = seed % 3 == 0 ? 40 : 0;
        source.lies = rate(choice);
        source.emptied = choice.nextInt(4) * 0.3;
        source.flips = rate(choice);
        if (choice.nextInt(3) == 0) {
            world.configs.put("bad.batch.policy", "quarantine");
        }
        source.holes = choice.nextInt(2) * 0.1;
        broker.journal = rate(choice);
        broker.trouble = rate(choice);
        broker.disk = rate(choice) / 10;
        world.ledger.trouble = rate(choice);
        for (int i = choice.nextInt(5); i > 2; i--) {
            broker.brokers.add(i);
        }
        if (choice.nextInt(6) == 0) {
            world.configs.put("retention.gap.policy", "halt");
        }
        world.configs.put("groups.sync.interval.ms", "1000");
    }

    private static double rate(SplittableRandom choice) {
        return List.of(0.0, 0.0, 0.01, 0.1).get(choice.nextInt(4));
    }

    /** Runs one seed; a failure tells the seed, the step and the last events. */
    static SimWorld run(long seed) {
        Set<Trouble> possible = EnumSet.range(Trouble.PRODUCE, Trouble.HUNG_DISK);
        return run(seed, tells -> new Swarm(new SimWorld(seed), possible, tells));
    }

    /** @param create is told whether to record events */
    static SimWorld run(long seed, Function<Boolean, Swarm> create) {
        try {
            Swarm swarm = create.apply(false);
            swarm.live();
            return swarm.world;
        } catch (RuntimeException | AssertionError first) {
            Swarm again = create.apply(true);
            try {
                again.live();
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError(
                        "seed " + seed + ", " + e.getMessage() + "\n" + again + "\nthe last events:\n  "
                                + String.join("\n  ", again.sim.told()),
                        e);
            }
            throw new AssertionError("seed " + seed + " failed once and not when it was run again", first);
        }
    }

    @Override
    public String toString() {
        Set<Trouble> kinds = new java.util.TreeSet<>(troubles);
        return "troubles: " + kinds + ", Fetch v" + source.fetchVersion + ", followers " + broker.brokers + ", lies "
                + source.lies + ", flips " + source.flips + ", disk " + broker.disk + ", journal " + broker.journal
                + ", " + world.configs;
    }

    private void live() {
        topic("t0");
        topic("t1");
        world.claims.recordEnds();
        world.startMirror();
        int drainAt = sim.random.nextInt(TROUBLES / 2, 3 * TROUBLES / 2);
        for (int i = 0; i < TROUBLES; i++) {
            world.run(sim.random.nextInt(PAUSE_MAX_MS));
            world.checkDescription();
            if (i == drainAt) {
                drain("t" + sim.random.nextInt(2));
            }
            Trouble trouble = troubles.get(sim.random.nextInt(troubles.size()));
            sim.tell(() -> "+ " + trouble);
            happen(trouble);
        }
        heal();
        world.run(5000);
        operate();
        for (long ms = 0; problem() != null && ms < HEALED_MAX_MS; ms += 2000) {
            world.run(2000);
        }
        broker.auditor.require(Promise.PROGRESS, problem() == null, String.valueOf(problem()));
        broker.auditor.afterEvent();
        drain("all");
    }

    /** The source changes just before the drain and in its first seconds, and keeps the faults that it has. */
    private void drain(String topics) {
        List<Trouble> changes = List.of(
                Trouble.PRODUCE,
                Trouble.NEW_TOPIC,
                Trouble.QUOTA,
                Trouble.COMMIT_THERE,
                Trouble.COMMIT_HERE,
                Trouble.MOVE_GROUP,
                Trouble.DELETE_GROUP);
        Runnable change = () -> changes.stream().filter(each -> sim.chance(0.4)).forEach(this::happen);
        change.run();
        // Another stop may be under way, whose result this one would repeat.
        Set<String> contested = Set.copyOf(stopRequested);
        sim.tell(() -> "+ drain " + topics);
        MirrorResponse response =
                world.stop(new StopRequest(List.of(topics), List.of(), Set.of(Permit.DRAIN), 15_000), () -> {
                    world.run(sim.random.nextInt(4_800));
                    change.run();
                });
        if (response.equals(ClusterWorld.LOST)) {
            // The drain may have stopped its topics.
            stopRequested.addAll(topics.equals("all") ? broker.topics.keySet() : Set.of(topics));
        }
        for (TopicResult result : response.topics()) {
            stopRequested.add(result.topic());
            if (result.errorCode() == 0 && !contested.contains(result.topic())) {
                world.claims.checkDrained(result.topic(), result.errorMessage() + response.warnings());
            }
        }
    }

    private void topic(String name) {
        if (sim.chance(0.3)) {
            source.configs.put(name, Map.of("cleanup.policy", "compact"));
        } else {
            source.configs.remove(name);
        }
        source.create(name, 1 + sim.random.nextInt(2));
    }

    void happen(Trouble trouble) {
        SimSourceLog log = source.topics.isEmpty() ? null : source.randomLog();
        int node = 1 + sim.random.nextInt(3);
        switch (trouble) {
            case BACKLOG -> IntStream.range(0, 12).forEach(i -> produce(log));
            case PRODUCE -> produce(log);
            case HUNG_DISK -> broker.hang("t" + sim.random.nextInt(2), sim.random.nextInt(4_000));
            case ELECT -> elect(log);
            case ELECT_UNCLEAN, ZOMBIE, SOURCE_CRASH, TRIM, CLEAN -> lose(trouble, log);
            case SOURCE_BROKER -> {
                if (!source.down.remove(node)) {
                    source.down.add(node);
                    world.disconnect(node);
                }
            }
            case SOURCE_AWAY -> {
                source.down.addAll(source.nodes.keySet());
                source.nodes.keySet().forEach(world::disconnect);
                world.run(sim.random.nextInt(60_000));
                source.down.clear();
            }
            case CUT -> world.disconnect(node);
            case NEW_TOPIC, DELETE_TOPIC, RECREATE_TOPIC -> topics(trouble);
            case IMPOSTOR -> {
                source.impostor(!source.impostor && broker.pinned != null);
                source.nodes.keySet().forEach(world::disconnect);
            }
            case QUOTA -> source.throttleMs = source.throttleMs > 0 ? 0 : sim.random.nextInt(3000);
            case CRASH,
                    FAIL_OVER,
                    FOLLOWER,
                    BEGIN_ANEW,
                    CRASH_NODE,
                    PAUSE_NODE,
                    ISOLATE_NODE,
                    MOVE_LEADER,
                    MOVE_COORDINATOR -> here(trouble);
            case PAUSE, RESUME, STOP, START, RECOVER -> command(trouble, "t" + sim.random.nextInt(3));
            case ALLOW_UNCLEAN -> allowUnclean("t" + sim.random.nextInt(3), sim.chance(0.7));
            case WRITE_HERE, COMMIT_THERE, COMMIT_HERE -> clients(trouble);
            case REFUSE ->
                refuse(
                        source.refused != Errors.NONE
                                ? Errors.NONE
                                : sim.chance(0.5) ? Errors.TOPIC_AUTHORIZATION_FAILED : Errors.UNKNOWN_SERVER_ERROR);
            case MOVE_GROUP -> source.groups.movedTo.put("g" + sim.random.nextInt(2), node);
            case DELETE_GROUP -> source.groups.committed.remove("g" + sim.random.nextInt(2));
        }
        world.claims.recordEnds();
    }

    private void refuse(Errors error) {
        source.refused = error;
        source.configsError = sim.chance(0.5) ? error : Errors.NONE;
    }

    private void produce(SimSourceLog log) {
        for (int i = sim.random.nextInt(12); log != null && i >= 0; i--) {
            source.produce(log.zombie != null && sim.chance(0.3) ? log.zombie : log);
        }
    }

    private void elect(SimSourceLog log) {
        if (log != null) {
            source.elect(log);
            if (sim.chance(0.3)) {
                world.claims.misreported(log);
                log.hide(1 + sim.random.nextInt(5), sim.random.nextInt(3000));
            }
        }
    }

    private void lose(Trouble trouble, SimSourceLog log) {
        if (log == null) {
            return;
        }
        if (trouble != Trouble.TRIM && trouble != Trouble.CLEAN) {
            world.claims.misreported(log);
        }
        switch (trouble) {
            case ELECT_UNCLEAN -> source.electUnclean(log);
            case ZOMBIE -> {
                log.raiseZombie(sim.random.nextInt(5000));
                if (sim.chance(0.5)) {
                    source.elect(log);
                } else {
                    source.electUnclean(log);
                }
            }
            case SOURCE_CRASH -> {
                if (!compacted(log)) { // a cleaner could remove the only trace
                    world.disconnect(log.leader);
                    log.crash(1 + sim.random.nextInt(4));
                    produce(log);
                }
            }
            case TRIM -> log.trim(log.start + sim.random.nextInt((int) (log.end - log.start) + 1));
            default -> {
                if (compacted(log)) {
                    log.clean();
                }
            }
        }
    }

    private boolean compacted(SimSourceLog log) {
        return source.topics.entrySet().stream()
                .anyMatch(e -> e.getValue().partitions.contains(log) && source.configs.containsKey(e.getKey()));
    }

    private void topics(Trouble trouble) {
        String name = "t" + sim.random.nextInt(3);
        if (source.impostor) {
            return;
        }
        boolean there = source.topics.containsKey(name);
        boolean seen = source.fetchVersion >= 13 || sim.nowMs() - deletedMs > 1500;
        if (trouble == Trouble.NEW_TOPIC) {
            if (!there) {
                if (seen) {
                    topic(name);
                }
            } else if (source.topics.get(name).partitions.size() < 3) {
                source.addPartition(name, source.topics.get(name));
            }
        } else if (there && source.topics.size() > 1) {
            source.topics.remove(name);
            deletedMs = sim.nowMs();
            // one that is asked for by name must be seen to be gone
            if (trouble == Trouble.RECREATE_TOPIC && source.fetchVersion >= 13) {
                topic(name);
            }
        }
    }

    void here(Trouble trouble) {
        switch (trouble) {
            case CRASH -> world.crash(broker.brokers.isEmpty() && sim.chance(0.5));
            case FAIL_OVER -> world.failOver();
            case BEGIN_ANEW -> {
                if (sim.chance(0.5)) { // while states are on their way
                    command(sim.chance(0.5) ? Trouble.PAUSE : Trouble.RESUME, "t" + sim.random.nextInt(2));
                    world.run(sim.random.nextInt(20));
                }
                world.beginAnew();
            }
            default -> {
                if (!broker.brokers.isEmpty()) {
                    broker.follower(broker.brokers.get(sim.random.nextInt(broker.brokers.size())), sim.chance(0.5));
                }
            }
        }
    }

    void command(Trouble trouble, String topic) {
        CompletableFuture<List<TopicResult>> answer = new CompletableFuture<>();
        MirrorCommands commands = world.mirror.commands();
        List<String> named = List.of(topic);
        if (trouble == Trouble.STOP) {
            stopRequested.add(topic);
        }
        Set<Permit> permits = permits(trouble);
        sim.tell(() -> trouble + " " + topic + " " + permits);
        world.executor.post(() -> {
            boolean stopped = desired(topic) == Desired.STOPPED;
            switch (trouble) {
                case PAUSE -> commands.pause(named, List.of(), answer);
                case RESUME -> commands.resume(named, List.of(), answer);
                case STOP -> commands.stop(named, List.of(), permits, answer);
                case START -> commands.start(named, List.of(), permits, answer);
                default -> commands.recover(named, List.of(), permits, answer);
            }
            boolean illegal = stopped && (trouble == Trouble.PAUSE || trouble == Trouble.RESUME);
            answer.thenAccept(results -> results.forEach(result -> {
                sim.tell(() -> trouble + ": " + result);
                broker.auditor.require(
                        Promise.STATES,
                        !illegal || result.errorCode() != 0,
                        trouble + " of " + topic + ", which is stopped, was answered with success");
            }));
        });
    }

    Set<Permit> permits(Trouble trouble) {
        return switch (trouble) {
            case STOP -> sim.chance(0.6) ? Set.of(Permit.FORCE) : sim.chance(0.3) ? Set.of(Permit.DRAIN) : Set.of();
            case START, RECOVER ->
                sim.chance(0.5)
                        ? Set.of(Permit.TRUNCATE_LOCAL)
                        : sim.chance(0.4) ? Set.of(sim.chance(0.5) ? Permit.FROM_SCRATCH : Permit.RECOPY) : Set.of();
            default -> Set.of();
        };
    }

    private Desired desired(String topic) {
        return broker.topic(topic).map(LocalTopic::desired).orElse(null);
    }

    void allowUnclean(String topic, boolean allow) {
        Map<String, String> configs = new HashMap<>(broker.configs(topic));
        configs.put(ConfigRules.UNCLEAN_ELECTION, String.valueOf(allow));
        broker.configs.put(topic, configs);
        if (allow) {
            broker.auditor.permitted.add(topic);
        }
    }

    private void clients(Trouble trouble) {
        List<MirrorPartition> all = broker.logs.keySet().stream()
                .sorted((a, b) -> a.toString().compareTo(b.toString()))
                .toList();
        if (all.isEmpty()) {
            return;
        }
        MirrorPartition id = all.get(sim.random.nextInt(all.size()));
        SimLog log = broker.logs.get(id);
        String group = "g" + sim.random.nextInt(2);
        if (trouble == Trouble.WRITE_HERE) {
            if (log.writable) {
                log.write(log.leaderEpoch, 1 + sim.random.nextInt(5));
                broker.auditor.touched(id);
                sim.tell(() -> "clients write to " + id + ", up to " + log.end);
            }
        } else if (trouble == Trouble.COMMIT_HERE) {
            long offset = log.start + sim.random.nextInt((int) (log.highWatermark() - log.start) + 1);
            world.groups
                    .groups
                    .computeIfAbsent(group, g -> new HashMap<>())
                    .put(new At(id.topic(), id.partition()), new Committed(offset, -1, ""));
        } else if (source.topics.containsKey(id.topic())
                && id.partition() < source.topics.get(id.topic()).partitions.size()) {
            SimSourceLog there = source.topics.get(id.topic()).partitions.get(id.partition());
            source.groups.commit(
                    group, id.topic(), id.partition(), sim.random.nextInt((int) there.end + 1), there.epoch);
        }
    }

    /** No trouble goes on, and none comes any more. */
    void heal() {
        sim.tell(() -> "+ all is well again");
        source.impostor(false);
        source.down.clear();
        source.old = null;
        source.lies = 0;
        source.flips = 0;
        source.throttleMs = 0;
        refuse(Errors.NONE);
        source.topics
                .values()
                .forEach(topic -> topic.partitions.forEach(log -> {
                    log.zombie = null;
                    log.hidden = 0;
                }));
        source.nodes.keySet().forEach(world::disconnect);
        broker.journal = 0;
        broker.trouble = 0;
        broker.disk = 0;
        world.ledger.trouble = 0;
        broker.logs.values().forEach(log -> log.offlineUntil = 0);
        List.copyOf(broker.brokers).forEach(each -> broker.follower(each, true));
    }

    /** What an operator does who wants that everything is mirrored that was not stopped. */
    private void operate() {
        if (world.configs.remove("retention.gap.policy") != null) {
            world.beginAnew();
            world.run(1000);
        }
        for (LocalTopic topic : List.copyOf(broker.topics.values())) {
            allowUnclean(topic.name(), true);
            if (topic.desired() == Desired.PAUSED) {
                command(Trouble.RESUME, topic.name());
            }
        }
        world.run(2000);
        recoverAll(Set.of(Permit.TRUNCATE_LOCAL, Permit.FROM_SCRATCH));
    }

    void recoverAll(Set<Permit> permits) {
        MirrorCommands commands = world.mirror.commands();
        world.executor.post(() -> commands.recover(List.of("all"), List.of(), permits, new CompletableFuture<>()));
    }

    /** Null, or what is not as it should be in the end. */
    String problem() {
        for (LocalTopic topic : broker.topics.values()) {
            SimSource.SimTopic there = source.topics.get(topic.name());
            boolean same = there != null && there.id.equals(topic.sourceTopicId());
            for (int p = 0; p < topic.partitions(); p++) {
                MirrorPartition id = new MirrorPartition("m", topic.name(), topic.topicId(), p);
                PartitionState state = broker.states.get(id);
                SimLog log = broker.logs.get(id);
                Phase expected = topic.desired() == Desired.MIRRORING && !same
                        ? Phase.FAILED
                        : Phase.valueOf(topic.desired().name());
                if (state == null || state.phase() != expected) {
                    return id + " should be " + expected + ", and is " + state;
                }
                if (expected == Phase.STOPPED && !log.writable) {
                    return id + " is stopped and not writable";
                }
                String lacks = expected == Phase.MIRRORING ? difference(id, there.partitions.get(p), log) : null;
                if (lacks != null) {
                    return id + " " + lacks + ", " + world.diagnose(id);
                }
            }
        }
        return broker.topics.isEmpty() ? "nothing is mirrored" : null;
    }

    private String difference(MirrorPartition id, SimSourceLog there, SimLog here) {
        for (Batch batch : there.history.tailMap(there.start).values()) {
            boolean missed = batch.removed() || broker.auditor.inLedger(id, batch.base(), batch.next() - 1);
            if (!missed && !batch.same(here.batches.get(batch.base()))) {
                return "lacks " + batch + ", and ends at " + here.end;
            }
        }
        for (Batch batch : here.batches.values()) {
            if (!batch.removed() && !batch.same(there.history.get(batch.base()))) {
                return "has " + batch + ", which the source has not";
            }
        }
        return here.start == Math.min(there.start, here.end)
                ? null
                : "starts at " + here.start + ", not " + there.start;
    }
}
