package io.kagami.sim.lifecycle;

import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.fault.Faults;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.mirror.TargetWorld;
import io.kagami.sim.source.ManagedTopic;
import io.kagami.sim.world.Invariant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Three further topics of the mirror, on which the source's administrator makes mistakes while Kagami's operator gives commands. */
final class Mistakes {
    private static final long WEEK_MS = 604_800_000;
    private static final long SHORT_RETENTION_MS = 8_000;
    private static final int TICK_MS = 900;
    private static final int LAG_MS_MAX = 6_000;
    private static final int RESPONSE_MS_MAX = 4_000;

    /** The producers write for this long after a step, which keeps the logs of a long seed small. */
    private static final long ACTIVE_MS = 4_000;

    /** The config sync, and then Kagami's retention and cleaner, have run by then. */
    private static final long SETTLE_MS = 5_000;

    private enum Event {
        WRONG_RETENTION,
        WRONG_POLICY,
        REVERT,
        DELETE_UNREAD,
        DELETE_TOPIC,
        RECREATE_TOPIC,
        PURGE,
        LAG,
        /** The producer replaces most values, and the cleaner runs before the mirror has fetched them. */
        OVERWRITE,
        DECAY,
        PAUSE,
        RESUME,
        FAILOVER,
        RESTORE,
        START,
        RECOVER,
        ACCEPT_CONFIG,
        SALVAGE_TAIL,
        LOCAL_WRITE
    }

    private final LifecycleWorld world;
    private final Commands commands;
    private final Faults faults;
    private final Random random;
    private final Applications applications;
    private final List<LastCopyAudit> audits;
    private final boolean decays;
    private LastCopyAudit current;
    private long lastStepMs;
    private boolean ended;

    /** @param decays whether a batch may be damaged on all its replicas, which exceeds the fault budget */
    Mistakes(
            LifecycleWorld world,
            Commands commands,
            Faults faults,
            boolean decays,
            Consumer<LastCopyAudit.Fate> fates) {
        this.world = world;
        this.commands = commands;
        this.faults = faults;
        this.decays = decays;
        this.random = new Random(world.simulated.scheduler().newRandom().nextLong());
        this.applications = new Applications(world.simulated);
        this.audits = Stream.of(
                        new ManagedTopic(world.source, random, "trades", "delete", WEEK_MS),
                        new ManagedTopic(world.source, random, "tariffs", "compact", SHORT_RETENTION_MS),
                        new ManagedTopic(world.source, random, "traces", "delete", SHORT_RETENTION_MS))
                .map(topic -> new LastCopyAudit(world, topic, applications, fates))
                .toList();
        this.current = audits.get(random.nextInt(2));
        for (LastCopyAudit audit : audits) {
            audit.topic.produce(6);
            tick(audit.topic, Mix.pick(random, List.of(0, 0, 5, 25)));
        }
    }

    /** The applications stay on the source after a failover. */
    private void tick(ManagedTopic topic, int groupLag) {
        if (!ended) {
            topic.produce(world.nowMs() < lastStepMs + ACTIVE_MS ? 1 : 0);
            topic.consume(groupLag);
            topic.clean();
            world.source.env.after(TICK_MS / 2 + random.nextInt(TICK_MS), () -> tick(topic, groupLag));
        }
    }

    /** A config that is wrong from the start is no change that Kagami could hold. */
    void awaitTopics() {
        world.mirror.await(
                "the topics", () -> audits.stream().allMatch(audit -> world.mirror.log(audit.topic.name, 0) != null));
    }

    /** Most steps stay with the topic of the previous one. */
    void step() {
        lastStepMs = world.nowMs();
        if (random.nextInt(6) == 0) {
            current = Mix.pick(random, audits);
        }
        if (current.isSuperseded()) {
            return;
        }
        Event event = Mix.pick(random, random.nextInt(4) == 0 ? List.of(Event.values()) : likelyEvents());
        world.simulated.note("MISTAKES", current.topic.name + " is " + world.role(current.topic.name) + ": " + event);
        run(event, current, current.topic);
        current.sample();
    }

    private List<Event> likelyEvents() {
        List<Event> events = new ArrayList<>(
                switch (world.role(current.topic.name)) {
                    case MIRRORED ->
                        List.of(Event.PAUSE, Event.FAILOVER, Event.LAG, Event.PURGE, Event.DELETE_UNREAD, Event.DECAY);
                    case PAUSED -> List.of(Event.RESUME, Event.RESUME, Event.OVERWRITE, Event.DECAY, Event.DECAY);
                    default ->
                        List.of(
                                Event.RESTORE,
                                Event.RESTORE,
                                Event.RESTORE,
                                Event.LOCAL_WRITE,
                                Event.LOCAL_WRITE,
                                Event.SALVAGE_TAIL);
                });
        events.addAll(
                current.topic.isMisconfigured()
                        ? List.of(Event.REVERT, Event.REVERT, Event.FAILOVER)
                        : List.of(Event.WRONG_RETENTION, Event.WRONG_POLICY));
        return events;
    }

    private void run(Event event, LastCopyAudit audit, ManagedTopic topic) {
        switch (event) {
            case WRONG_RETENTION ->
                misconfigure(
                        topic, random.nextInt(3) == 0 ? ManagedTopic.RETENTION_BYTES : ManagedTopic.RETENTION_MS, "50");
            case WRONG_POLICY ->
                misconfigure(
                        topic,
                        ManagedTopic.POLICY,
                        random.nextInt(3) == 0 ? "compact,delete" : topic.has("delete") ? "compact" : "delete");
            case REVERT -> {
                if (topic.isMisconfigured()) {
                    audit.beforeRevert();
                    topic.revert();
                }
            }
            case DELETE_UNREAD -> topic.deleteUnread();
            case DELETE_TOPIC -> topic.delete();
            case RECREATE_TOPIC -> topic.recreate();
            case PURGE -> topic.purge();
            case LAG -> topic.log.delayMs = topic.log.delayMs > 0 ? 0 : random.nextInt(LAG_MS_MAX);
            case OVERWRITE -> {
                topic.produce(10);
                topic.clean();
            }
            case DECAY -> decay(audit);
            case PAUSE -> order(Command.PAUSE);
            case RESUME -> order(Command.RESUME);
            case FAILOVER -> order(Command.FAILOVER, "force");
            case RESTORE -> order(Command.RESTORE);
            case START -> order(Command.START, "truncate-local");
            case RECOVER -> order(random.nextBoolean() ? Command.RECOVER : Command.RECOPY);
            case ACCEPT_CONFIG -> accept(audit);
            case SALVAGE_TAIL -> world.attempt(() -> salvageTail(topic));
            case LOCAL_WRITE -> {
                MemoryRecords batch = topic.newBatch();
                audit.onLocalWrite(batch);
                world.attempt(() -> applications.records.produce(audit.partition, null, batch));
            }
        }
    }

    /** A topic has one wrong config at a time. */
    private void misconfigure(ManagedTopic topic, String key, String value) {
        if (topic.exists() && !topic.isMisconfigured()) {
            world.simulated.note("MISTAKES", topic.name + " gets " + key + "=" + value);
            topic.configs().put(key, value);
        }
    }

    /** Half of the orders have the options. */
    private void order(Command command, String... options) {
        commands.start(Order.of(command, current.topic.name, random.nextBoolean() ? options : new String[0]));
        world.simulated.scheduler().awaitUntil(random.nextInt(RESPONSE_MS_MAX), commands::areIdle);
    }

    /** Without a response, the operator cannot know when the command takes effect. */
    private void accept(LastCopyAudit audit) {
        Runnable end = audit.beginAcceptance();
        if (world.attempt(() -> commands.send(Order.of(Command.RECOVER, audit.topic.name, "accept-config")))) {
            end.run();
        }
    }

    private MirrorResponse salvageTail(ManagedTopic topic) {
        MirrorResponse response;
        do {
            response = world.mirror.operator.salvage(topic.name);
            world.simulated.note("RESULT", response.toString());
        } while (TargetWorld.codes(response).contains(StatusCode.TAIL_CONTINUES));
        return response;
    }

    private void decay(LastCopyAudit audit) {
        if (decays) {
            faults.corruption().strikeAllReplicas(audit.partition, batch -> {
                audit.onDamage(batch);
                // The auditor knows no placeholders.
                world.mirror.auditor.waive(audit.topic.name, Invariant.IDENTICAL_BATCHES);
                world.mirror.auditor.waive(audit.topic.name, Invariant.NO_UNASKED_TRUNCATION);
            });
        }
    }

    /** Stops the source's applications and lags, so that the running commands can end. */
    void end() {
        ended = true;
        audits.forEach(audit -> audit.topic.log.delayMs = 0);
    }

    /** The faults and the commands must have ended. The operator fails over each topic that the source has lost, as the guide says. */
    void check() {
        for (LastCopyAudit audit : audits) {
            if (!audit.topic.exists()
                    && !audit.isSuperseded()
                    && world.role(audit.topic.name).followsSource()) {
                Operator.ok(commands.send(Order.of(Command.FAILOVER, audit.topic.name, "force")));
            }
        }
        world.mirror.run(SETTLE_MS);
        audits.forEach(LastCopyAudit::finish);
        for (LastCopyAudit audit : audits) {
            if (audit.topic.exists() && world.role(audit.topic.name) == Role.WRITABLE) {
                Operator.ok(salvageTail(audit.topic));
                audit.checkTail();
            }
        }
    }
}
