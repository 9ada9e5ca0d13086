package io.kagami.sim.undo;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.protocol.MirrorMessages;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.fault.Fault;
import io.kagami.sim.fault.Faults;
import io.kagami.sim.fault.Health;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.net.Network;
import io.kagami.sim.undo.ChangedTopic.Mistake;
import io.kagami.sim.undo.ChangedTopic.State;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.World;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Mistakes on the source, which an operator undoes, accepts or leaves to expire. Meanwhile Kagami has faults and clock jumps, and the source falls
 * silent. The faults rest while a topic is written and synced before its first mistake, so each {@link Incident} knows what Kagami had.
 *
 * <p>A further mistake can strike at any step: between a preview and its accept, in each stage of an undo, and during the copy-back. So can a lost disk.
 */
final class UndoSwarm {
    private static final int STEPS = 9;
    private static final int TOPICS = 2;
    /** With these, the changed topics stay below the third at which expiry stops. */
    private static final int IDLE_TOPICS = 5;

    private static final int IDLE_BYTES = 12_000;
    private static final int RETENTION_MS = 60_000;
    /** An outage of the source begins to count with the next survey. */
    private static final int SURVEY_MS = RETENTION_MS / 20;

    static final int TICK_MS = 250;
    private static final int STORM_MS_MAX = 25_000;

    /** With this limit in bytes per second, an undo and its copy-back each take some seconds. */
    private static final int SLOW_RATE = 600;

    private static final List<Mistake> REMOVALS = List.copyOf(EnumSet.complementOf(EnumSet.of(Mistake.BAD_RECORDS)));

    /** What the default seeds must reach. */
    enum Reached {
        UNDONE,
        UNDONE_TO_POINT,
        UNDO_REPEATED,
        ACCEPTED,
        EXPIRED,
        KEPT_BEYOND_RETENTION,
        SILENCE,
        LOST_DISK,
        MISTAKE_IN_ACCEPT,
        MISTAKE_IN_UNDO,
        MISTAKE_IN_COPY_BACK
    }

    private final UndoWorld world;
    private final MirrorWorld mirror;
    private final Random random;
    private final Consumer<Reached> reached;
    private final Faults faults;

    private final boolean expires;
    private final boolean fillsDisks;
    private final boolean returnsToPoints;
    private final List<ChangedTopic> topics = new ArrayList<>();
    private final Map<String, Incident> incidents = new TreeMap<>();
    private int created;
    private boolean storming;
    private long silentFromMs;
    private long silentUntilMs;
    private long respondedMs;

    private UndoSwarm(World simulated, Consumer<Reached> reached) {
        this.random = new Random(simulated.scheduler().newRandom().nextLong());
        int nodes = random.nextInt(4) == 0 ? 1 : 3;
        boolean backup = random.nextInt(3) == 0;
        Set<Fault> kinds = EnumSet.of(Fault.KILL, Fault.CLOCK_JUMP);
        if (nodes > 1) {
            kinds.addAll(Fault.draw(random));
            kinds.add(Fault.EMPTY_DISK);
        }
        // In so short a history, nothing tells a wrong clock from a right one.
        this.returnsToPoints = backup && random.nextInt(3) > 0;
        if (returnsToPoints) {
            kinds.remove(Fault.CLOCK_JUMP);
        }
        this.fillsDisks = kinds.contains(Fault.FULL_DISKS);
        this.expires = random.nextInt(3) > 0;
        simulated.describe(nodes + " nodes with " + kinds + ", backup " + backup + ", expiry " + expires);
        this.world = UndoWorld.create(simulated, nodes, backup);
        this.mirror = world.mirror;
        this.reached = reached;
        this.faults = new Faults(simulated, kinds);
    }

    /** Returns the hash of the run. */
    static long run(long seed, Consumer<Reached> reached) {
        return World.run(seed, simulated -> new UndoSwarm(simulated, reached).run());
    }

    private void run() {
        mirror.auditor.allowInFlight(UndoWorld.PATIENCE_MS);
        for (int i = 0; i < IDLE_TOPICS; i++) {
            world.source.create("t-idle" + i, 1).partitions.get(0).appendLarge(IDLE_BYTES);
        }
        while (topics.size() < TOPICS) {
            topics.add(new ChangedTopic(world, "t" + created++));
        }
        if (expires) {
            mirror.configs.put("kept.retention.ms", Integer.toString(RETENTION_MS));
        }
        if (world.bucket != null && random.nextBoolean()) {
            note("the topics are offloaded");
            mirror.configs.put("topics.offload", "t[0-9]+");
        }
        if (random.nextInt(3) == 0) {
            note("only the undos' own credentials may write");
            world.denyWrites();
            world.useSourceConfig(Map.of("security.protocol", "PLAINTEXT"));
        }
        if (random.nextBoolean()) {
            // A copy-back then takes several fetches.
            mirror.configs.put("fetch.max.bytes", "1024");
        }
        mirror.startMirror();
        tick();

        for (int step = 0; step < STEPS; step++) {
            ChangedTopic topic = topics.get(random.nextInt(TOPICS));
            Incident incident = incidents.get(topic.name);
            if (incident == null) {
                begin(topic);
                continue;
            }
            if (random.nextInt(4) == 0) {
                loseDisk();
            }
            switch (random.nextInt(8)) {
                case 0 -> mistake(incident);
                case 1 -> accept(incident);
                case 2, 3 -> leave(incident);
                default -> undo(incident);
            }
        }
        List.copyOf(incidents.values()).forEach(expires && random.nextBoolean() ? this::awaitExpiry : this::undo);
    }

    private void tick() {
        boolean silent = mirror.nowMs() > silentFromMs + SURVEY_MS && mirror.nowMs() < silentUntilMs;
        respondedMs += silent ? 0 : TICK_MS;
        incidents.values().forEach(incident -> incident.observe(respondedMs, expires ? RETENTION_MS : Long.MAX_VALUE));
        world.source.env.after(TICK_MS, this::tick);
    }

    private void note(String text) {
        world.simulated.note("EVENT", text);
    }

    /** Starts faults, and sometimes an outage of the source. Does not wait. */
    private void storm() {
        if (!storming && random.nextInt(3) > 0) {
            storming = true;
            world.simulated.scheduler().after(random.nextInt(5_000), () -> {
                faults.run(random.nextInt(STORM_MS_MAX));
                storming = false;
            });
        }
        if (mirror.nowMs() > silentUntilMs && random.nextInt(4) == 0) {
            int lengthMs = random.nextInt(2 * RETENTION_MS);
            note("the source is silent for " + lengthMs + " ms");
            silentFromMs = mirror.nowMs();
            silentUntilMs = silentFromMs + lengthMs;
            world.source.links().forEach(Network.Link::cut);
            world.source.env.after(lengthMs, () -> world.source.links().forEach(Network.Link::restore));
            reached.accept(Reached.SILENCE);
        }
    }

    /** Does not wait. The fault budget may prevent it. */
    private void loseDisk() {
        faults.start(Fault.EMPTY_DISK);
        world.source.env.after(1, () -> faults.budget().damaged().ifPresent(node -> reached.accept(Reached.LOST_DISK)));
    }

    /** Ends the faults, and waits for the operations and a sync. */
    private void calm() {
        mirror.await("the end of the faults", Faults.RECOVERY_MS, () -> !storming);
        faults.end();
        mirror.run(Math.max(0, silentUntilMs - mirror.nowMs()));
        Health.awaitRecovery(world.simulated);
        mirror.await(
                "the end of the operations",
                4 * UndoWorld.PATIENCE_MS,
                () -> mirror.auditor.image().operations().of(MirrorWorld.MIRROR).stream()
                        .allMatch(StoredOperation::hasEnded));
    }

    private boolean attempt(Runnable requests) {
        try {
            requests.run();
            return true;
        } catch (RequestFailed e) {
            note("a request failed: " + e.getMessage());
            return false;
        }
    }

    private void begin(ChangedTopic topic) {
        calm();
        topic.use();
        awaitStandby(topic);
        mirror.run(UndoWorld.SYNCS_MS);
        Long pointMs = null;
        if (returnsToPoints && random.nextInt(3) > 0) {
            world.bucket.awaitPoint();
            pointMs = world.bucket.awaitPoint().timeMs();
            mirror.run(3_000);
        }
        Incident incident = new Incident(world, topic, respondedMs, pointMs, fillsDisks);
        incidents.put(topic.name, incident);
        storm();
        if (pointMs != null) {
            incident.make(Mistake.BAD_RECORDS);
        }
        while (incident.mistakes.isEmpty()) {
            mistake(incident);
        }
    }

    private boolean tryMistake(Incident incident) {
        return incident.make(REMOVALS.get(random.nextInt(REMOVALS.size())));
    }

    private void mistake(Incident incident) {
        if (tryMistake(incident)) {
            mirror.run(random.nextInt(8_000));
            if (random.nextBoolean()) {
                incident.topic.produce();
            }
        }
    }

    /** Kagami has caught up with the topic, and would fail it over without a loss. */
    private void awaitStandby(ChangedTopic topic) {
        mirror.await(
                "the copy of " + topic.name,
                () -> IntStream.range(0, topic.logs().size())
                        .allMatch(partition -> mirror.state(topic.name, partition) != null
                                && mirror.state(topic.name, partition).phase() == Phase.MIRRORING
                                && mirror.log(topic.name, partition) != null
                                && mirror.log(topic.name, partition).end()
                                        == topic.logs().get(partition).end));
        List<MirrorFinding> errors = new ArrayList<>();
        boolean ready = topic.logs().isEmpty()
                || world.poll(() -> attempt(() -> {
                            errors.clear();
                            mirror.operator.check(topic.name).findings().stream()
                                    .filter(finding -> finding.severity() != MirrorMessages.Severity.WARNING)
                                    .forEach(errors::add);
                        })
                        && errors.isEmpty());
        mirror.auditor.require(ready, Invariant.PROGRESS, () -> topic.name + " is not ready: " + errors);
    }

    private void leave(Incident incident) {
        long startMs = mirror.nowMs();
        for (int storms = 1 + random.nextInt(3); storms > 0; storms--) {
            storm();
            mirror.run(STORM_MS_MAX);
            attempt(() -> mirror.operator.kept("all"));
        }
        calm();
        mirror.run(UndoWorld.SYNCS_MS);
        incident.checkReadable("a wait");
        if (incident.hasExpired()) {
            awaitExpiry(incident);
        } else if (world.poll(
                () -> mirror.operator.kept(incident.topic.name).gaps().isEmpty())) {
            incident.checkListed();
            if (mirror.nowMs() > startMs + RETENTION_MS) {
                reached.accept(Reached.KEPT_BEYOND_RETENTION);
            }
        }
    }

    private void awaitExpiry(Incident incident) {
        calm();
        mirror.run(UndoWorld.SYNCS_MS);
        awaitNothingKept(incident.topic, left -> {
            // The source has deleted records that were never mirrored, so an operator must decide.
            if (left.stream().anyMatch(item -> item.cause() == KeptItem.Cause.RETENTION_GAP)) {
                acceptListed(incident, () -> {});
            }
        });
        incident.checkReadable("the expiry");
        if (incident.hasExpired()) {
            reached.accept(Reached.EXPIRED);
        }
        replace(incident);
    }

    /** @param prompt runs between the preview and the command */
    private void acceptListed(Incident incident, Runnable prompt) {
        String topic = incident.topic.name;
        ListKeptRecordsResponse preview = mirror.operator.kept(topic);
        if (!preview.items().isEmpty()) {
            prompt.run();
            incident.onAccept(preview.items());
            note("accept " + preview.items() + ": " + mirror.operator.accept(topic, preview));
        }
    }

    private void accept(Incident incident) {
        storm();
        attempt(() -> acceptListed(incident, () -> {
            if (random.nextBoolean() && tryMistake(incident)) {
                reached.accept(Reached.MISTAKE_IN_ACCEPT);
                mirror.run(random.nextInt(12_000));
            }
        }));
        calm();
        mirror.run(UndoWorld.SYNCS_MS);
        incident.checkReadable("an accept");
        awaitNothingKept(incident.topic, left -> acceptListed(incident, () -> {}));
        incident.checkReadable("the last accept");
        reached.accept(Reached.ACCEPTED);
        replace(incident);
    }

    /** @param step runs for as long as something is listed */
    private void awaitNothingKept(ChangedTopic topic, Consumer<List<KeptItem>> step) {
        List<KeptItem> left = new ArrayList<>();
        boolean ended = world.poll(() -> {
            ListKeptRecordsResponse kept = mirror.operator.kept("all");
            left.clear();
            kept.items().stream()
                    .filter(item -> item.topic().equals(topic.name))
                    // The bytes of a torn write belong to no mistake.
                    .filter(item -> item.cause() != KeptItem.Cause.UNRECORDED || item.records() > 0)
                    .forEach(left::add);
            if (!left.isEmpty()) {
                step.accept(left);
            }
            return left.isEmpty() && kept.errorCode() == 0 && kept.gaps().isEmpty();
        });
        mirror.auditor.require(ended, Invariant.PROGRESS, () -> "Kagami still keeps " + left);
    }

    /** The topic stays as its change has left it, and a new one gets the further mistakes. */
    private void replace(Incident incident) {
        abandon(incident);
        awaitStandby(incident.topic);
        mirror.await(
                "the deletion of the copy",
                () -> !incident.topic.logs().isEmpty() || mirror.topic(incident.topic.name) == null);
    }

    private void abandon(Incident incident) {
        incidents.remove(incident.topic.name);
        topics.set(topics.indexOf(incident.topic), new ChangedTopic(world, "t" + created++));
    }

    /** If the preview finds no place for a key, the operator gives the new topic up. */
    private void clearUnplacedKeys(Incident incident) {
        ChangedTopic topic = incident.topic;
        if (!incident.mistakes.contains(Mistake.RECREATE) || incident.pointMs != null) {
            return;
        }
        calm();
        List<StatusCode> preview = new ArrayList<>();
        world.poll(() -> attempt(() -> preview.addAll(UndoWorld.codes(mirror.operator.command(
                PrivateApi.UNDO_MIRROR_TOPICS, world.request(topic.name, null, Permit.DRY_RUN))))));
        if (preview.contains(StatusCode.TAIL_KEYS_UNPLACED)) {
            note(topic.name + " has keys without a place");
            incident.make(Mistake.DELETE);
        }
    }

    private MirrorResponse sendUndo(Incident incident) {
        MirrorResponse response = mirror.operator.command(
                PrivateApi.UNDO_MIRROR_TOPICS, world.request(incident.topic.name, incident.pointMs));
        note("undo " + incident.topic.name + ": " + response);
        if (response.topics().stream()
                .flatMap(result -> result.causes().stream())
                .anyMatch(cause -> StatusCode.UNDO_CONFIG_REAPPLIED
                        .name()
                        .equals(cause.values().get(Notice.CAUSE)))) {
            incident.correctConfigs();
        }
        return response;
    }

    private static boolean copiesBack(TopicImage topic) {
        return topic.partitionImages().stream()
                .anyMatch(partition -> partition.mirroring().copiesBack());
    }

    /** A slow undo, in one of whose stages the source gets a further mistake. */
    private void undoWithMistake(Incident incident) {
        String name = incident.topic.name;
        List<Predicate<TopicImage>> stages = List.of(
                topic -> true,
                TopicImage::stopping,
                topic -> topic.role().isPushed(),
                topic -> topic.role().isHandingOver(),
                UndoSwarm::copiesBack,
                UndoSwarm::copiesBack);
        Predicate<TopicImage> stage = stages.get(random.nextInt(stages.size()));
        calm();
        world.insist(() -> mirror.operator.alter("throttle.rate", Integer.toString(SLOW_RATE)));
        storm();
        var command = mirror.operator.async(() -> attempt(() -> sendUndo(incident)));
        mirror.await(
                "a stage of the undo",
                4 * UndoWorld.PATIENCE_MS,
                () -> command.isDone() || (mirror.topic(name) != null && stage.test(mirror.topic(name))));
        mirror.run(random.nextInt(1 << random.nextInt(4, 14)));
        if (random.nextInt(3) == 0) {
            loseDisk();
        }
        TopicImage topic = mirror.topic(name);
        boolean mistaken = IntStream.range(0, 3).anyMatch(attempt -> tryMistake(incident));
        if (mistaken) {
            incident.onMistakeInUndo();
        }
        if (mistaken && topic != null) {
            if (!topic.mirrored()) {
                reached.accept(Reached.MISTAKE_IN_UNDO);
            } else if (copiesBack(topic)) {
                reached.accept(Reached.MISTAKE_IN_COPY_BACK);
            }
        }
        command.join();
        calm();
        world.insist(() -> mirror.operator.alter("throttle.rate", null));
        mirror.run(UndoWorld.SYNCS_MS);
        incident.checkReadable("an undo with a mistake");
    }

    /** No undo helps if the source has compacted records before their copy-back. Returns whether the operator has taken the notice's remedy. */
    private boolean takeBack(Incident incident) {
        String name = incident.topic.name;
        boolean lost = incident.mistakes.contains(Mistake.POLICY)
                && mirror.topic(name) != null
                && mirror.states(name).stream()
                        .anyMatch(state ->
                                state.phase() == Phase.FAILED && state.error().is(StatusCode.HANDOVER_LOST));
        if (lost) {
            world.insist(() -> mirror.operator.stop(name, Permit.FORCE));
            incident.checkReadable("the failover");
            abandon(incident);
        }
        return lost;
    }

    /** Each undo reverses one recreation, and tells the operator to repeat it. */
    private static boolean leavesEarlier(MirrorResponse response) {
        return response.topics().stream()
                .flatMap(result -> result.causes().stream())
                .anyMatch(cause -> cause.is(StatusCode.UNDO_LEAVES_EARLIER));
    }

    private void undo(Incident incident) {
        ChangedTopic topic = incident.topic;
        clearUnplacedKeys(incident);
        boolean disturbed = random.nextInt(3) > 0;
        if (disturbed) {
            undoWithMistake(incident);
            if (takeBack(incident)) {
                return;
            }
        }
        State mistaken = topic.state();
        List<MirrorResponse> responses = new ArrayList<>();
        Runnable command = () -> responses.add(sendUndo(incident));
        BooleanSupplier ended = () -> responses.stream()
                .anyMatch(response -> (Operator.errorOf(response) == 0 && !leavesEarlier(response))
                        || UndoWorld.codes(response).contains(StatusCode.UNDO_NOTHING));

        storm();
        attempt(command);
        calm();
        if (!ended.getAsBoolean() && !incident.hasExpired()) {
            reached.accept(Reached.UNDO_REPEATED);
            boolean done = world.poll(() -> attempt(command) && (ended.getAsBoolean() || incident.hasExpired()));
            mirror.auditor.require(
                    done,
                    Invariant.NO_DEAD_END,
                    () -> "The undo after " + incident.mistakes + " ends with " + responses.get(responses.size() - 1));
        }
        if (incident.hasExpired()) {
            attempt(command);
            awaitExpiry(incident);
            return;
        }

        awaitStandby(topic);
        incident.checkReadable("the undo");
        incident.checkUndone(mistaken);
        reached.accept(incident.pointMs == null ? Reached.UNDONE : Reached.UNDONE_TO_POINT);
        awaitNothingKept(topic, left -> {
            // An undo that starts over keeps what its first attempt has written to a recreated topic.
            if (incident.pointMs != null
                    || incident.hasLostSuccessor()
                    || (disturbed && left.stream().allMatch(item -> item.cause() == KeptItem.Cause.TAIL))) {
                acceptListed(incident, () -> {});
            }
        });
        incident.checkReadable("the end of the undo's ranges");
        incidents.remove(topic.name);
    }
}
