package io.kagami.mirror;

import io.kagami.mirror.core.Decision;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Effect;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.client.ClusterClient;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One mirror: its partitions and what keeps them going. Every event of a partition goes through {@link Lifecycle}, in {@link PartitionStates};
 * the effects run here. Used on its {@link Turns} only.
 */
final class Mirror implements DataPath.Events, Alignment.Outcome, Discovery.Parts, PartitionStates.Owner {
    private static final long LOCAL_WAIT_MS = 200;
    private static final long JOURNAL_RETRY_MS = 1000;
    private static final long REARM_MAX_MS = 5000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionStates states;
    private final Fetchers fetchers;
    private final DataPath data;
    private final CompactionWatch compaction;
    private final Priority priority;
    private final Alignment alignment;
    private final Discovery discovery;
    private final SourceMirrors sourceMirrors;
    private final TopicStarter starter;
    private final Syncs syncs;
    private final MirrorCommands commands;
    private final EpochRaise epochs;
    private final Stopping stopping;
    private final Receipts receipts;
    private final LagTimer lag;
    private final Map<MirrorPartition, MirrorPart> parts = new HashMap<>();
    private final Map<String, Map<Integer, MirrorPart>> byTopic = new HashMap<>();
    private final Map<MirrorPartition, PartitionState> journalled = new HashMap<>();
    private boolean begun;
    private boolean closed;

    Mirror(MirrorContext mirror, ClusterClient client, String pinned) {
        this.mirror = mirror;
        this.source = new SourceCluster(mirror, client, pinned, this::onForeign);
        this.states = new PartitionStates(mirror, source, this);
        Questions questions = new Questions(mirror, source);
        this.data = new DataPath(mirror, this, new LogStartFollower(mirror));
        this.fetchers = new Fetchers(mirror, source, data);
        this.compaction = new CompactionWatch(mirror, source, fetchers);
        BatchProbe probe = new BatchProbe(mirror, source);
        data.wire(source, fetchers, compaction, probe);
        this.priority = new Priority(mirror, parts::values, fetchers);
        fetchers.holdBack(priority::holds);
        this.sourceMirrors = new SourceMirrors(mirror, source);
        CutFinder cuts = new CutFinder(mirror, source, questions, probe);
        this.alignment = new Alignment(mirror, source, questions, sourceMirrors, cuts, this);
        this.starter = new TopicStarter(mirror, source, sourceMirrors, cuts);
        this.discovery =
                new Discovery(mirror, source, fetchers, questions, sourceMirrors, starter, data, compaction, this);
        this.syncs = new Syncs(mirror, source, parts::values);
        this.epochs = new EpochRaise(
                mirror, source, part -> states.event(part, () -> Lifecycle.onEpochRaised(part.state)), this::failed);
        this.stopping =
                new Stopping(mirror, source, part -> states.event(part, () -> Lifecycle.onHandedOver(part.state)));
        this.commands = new MirrorCommands(mirror, this);
        this.lag = new LagTimer(mirror, source, parts::values, priority::holds);
        this.receipts =
                new Receipts(mirror, source, new LateEnds(mirror, source, questions), syncs, commands::released);
    }

    /** First turn: when it is known, takes up every partition where the journal left it. */
    void begin() {
        source.onLoop(mirror.journal().loaded(), nothing -> takeUp(), failure -> mirror.turns()
                .after(JOURNAL_RETRY_MS, this::begin));
    }

    private void takeUp() {
        if (closed) {
            return;
        }
        begun = true;
        journalled.putAll(mirror.journal().states(mirror.name()));
        priority.begin();
        reconcile();
        discovery.run();
        syncs.begin();
        lag.publish();
        mirror.turns().after(JOURNAL_RETRY_MS, () -> List.copyOf(parts.values()).forEach(states::lookAgain));
    }

    /**
     * Another configuration of the mirror holds from now on; states and logs are not touched.
     *
     * @param client makes one for the new configuration, if the way to the source is another
     */
    void configure(MirrorConfig now, Supplier<ClusterClient> client) {
        MirrorConfig before = mirror.config();
        if (closed) {
            return;
        }
        mirror.settings().change(now);
        if (!now.sameWay(before)) {
            source.reconnect(client.get(), now.expectedClusterId());
        }
        configured();
    }

    /** The broker's settings for all mirrors are others now. */
    void configure(EngineOptions now) {
        if (!closed) {
            mirror.settings().change(now);
            configured();
        }
    }

    private void configured() {
        fetchers.configured();
        if (begun) {
            priority.configured();
            syncs.configured();
            discovery.configured();
        }
    }

    MirrorCommands commands() {
        return commands;
    }

    TopicStarter starter() {
        return starter;
    }

    Discovery discovery() {
        return discovery;
    }

    Syncs syncs() {
        return syncs;
    }

    /** One last round of groups and configs; {@code done} gets sentences on what it could not do, none when all went well. */
    void syncNow(Collection<String> topics, Consumer<List<String>> done) {
        syncs.now(topics, done);
    }

    LagTimer lag() {
        return lag;
    }

    SourceCluster source() {
        return source;
    }

    SourceMirrors sourceMirrors() {
        return sourceMirrors;
    }

    /** The metadata changed: takes up new partitions, drops deleted ones, evaluates those whose desired state is another now. */
    void reconcile() {
        if (closed || !begun) {
            return;
        }
        Set<MirrorPartition> seen = new HashSet<>();
        for (LocalTopic topic : mirror.cluster().topicsOf(mirror.name())) {
            for (int p = 0; p < topic.partitions(); p++) {
                MirrorPartition id = new MirrorPartition(mirror.name(), topic.name(), topic.topicId(), p);
                seen.add(id);
                MirrorPart part = parts.get(id);
                if (part == null) {
                    part = new MirrorPart(id, topic.sourceTopicId());
                    part.state = journalled.remove(id);
                    compaction.begin(part);
                    mirror.meters().moved(null, part.phase());
                    parts.put(id, part);
                    byTopic.computeIfAbsent(topic.name(), t -> new HashMap<>()).put(p, part);
                }
                if (!part.source.topicId().equals(topic.sourceTopicId())) {
                    fetchers.detach(part);
                    part.identify(topic.sourceTopicId());
                    fetchers.attach(part);
                }
                boolean newRequest = part.evaluatedIndex != topic.desiredIndex();
                part.evaluatedIndex = topic.desiredIndex();
                if (part.evaluatedFor != topic.desired() || (newRequest && topic.desired() == Desired.STOPPED)) {
                    evaluate(part);
                } else if (newRequest) {
                    recover(part);
                }
            }
        }
        for (Iterator<MirrorPart> it = parts.values().iterator(); it.hasNext(); ) {
            MirrorPart part = it.next();
            if (!seen.contains(part.id)) {
                it.remove();
                drop(part);
            }
        }
    }

    private void drop(MirrorPart part) {
        byTopic.getOrDefault(part.id.topic(), Map.of()).remove(part.id.partition(), part);
        part.retry.cancel();
        part.work++;
        fetchers.stop(part);
        mirror.meters().moved(part.shownPhase(), null);
    }

    Desired desired(MirrorPart part) {
        Optional<LocalTopic> topic = mirror.cluster().topic(part.id.topic());
        boolean ours = topic.isPresent()
                && topic.get().topicId().equals(part.id.topicId())
                && mirror.name().equals(topic.get().mirror());
        return ours ? topic.get().desired() : null;
    }

    private void evaluate(MirrorPart part) {
        Desired wanted = desired(part);
        if (wanted == null) {
            return;
        }
        part.evaluatedFor = wanted;
        boolean empty = mirror.local()
                .position(part.id)
                .map(at -> at.startOffset() == at.endOffset())
                .orElse(false); // an offline log may hold records
        long rearm = RetryPolicy.backoffMs(
                part.state == null ? 1 : Math.max(1, part.state.retryAttempt()),
                mirror.options().retry().initialMs(),
                REARM_MAX_MS,
                mirror.turns().jitter());
        states.event(part, () -> Lifecycle.onDesired(part.state, wanted, empty, rearm));
        recover(part);
    }

    @Override
    public boolean has(MirrorPart part) {
        return !closed && parts.get(part.id) == part;
    }

    @Override
    public void entered(MirrorPart part, Phase before, List<Effect> effects) {
        Phase now = part.phase();
        if (before != now && now == Phase.MIRRORING) {
            syncs.mirroring();
        }
        if (now == Phase.STOPPED) {
            Failpoint.reached("stop:stopped");
        }
        runAll(part, effects);
        boolean resting = now == Phase.PAUSED || now == Phase.STOPPED;
        Desired wanted = desired(part);
        if (resting && wanted != null && wanted != Desired.valueOf(now.name())) {
            evaluate(part); // the operator changed his mind on the way
        }
    }

    @Override
    public void stay(MirrorPart part, List<Effect> effects) {
        runAll(part, effects);
    }

    @Override
    public void replaced(MirrorPart part) {
        part.quiescing = false;
        part.work++;
        part.retry.cancel();
        fetchers.stop(part);
        evaluate(part);
    }

    private void runAll(MirrorPart part, List<Effect> effects) {
        if (!effects.isEmpty()) {
            part.work++;
            part.retry.cancel();
        }
        effects.forEach(effect -> run(part, effect));
    }

    private void run(MirrorPart part, Effect effect) {
        boolean asks =
                effect instanceof Effect.Align || effect instanceof Effect.Converge || effect instanceof Effect.Fetch;
        if (asks && source.isForeign()) {
            failed(part, Failure.permanent(source.foreignText()));
        } else if (effect instanceof Effect.Align) {
            alignment.align(part);
        } else if (effect instanceof Effect.Converge) {
            alignment.converge(part);
        } else if (effect instanceof Effect.RaiseEpoch) {
            epochs.now(part);
        } else if (effect instanceof Effect.Fetch) {
            part.wantFetch = true;
            fetchers.attach(part);
        } else if (effect instanceof Effect.StopFetch) {
            fetchers.stop(part);
        } else if (effect instanceof Effect.Quiesce) {
            if (part.phase() == Phase.STOPPING) {
                Receipts.remember(mirror, part);
            }
            fetchers.stop(part);
            part.quiescing = true;
            if (part.appendsInFlight == 0) {
                quiet(part);
            }
        } else if (effect instanceof Effect.HandOver) {
            stopping.begin(part);
        } else if (effect instanceof Effect.Release) {
            release(part);
        } else if (effect instanceof Effect.RetryAfter retry) {
            part.retry = mirror.turns().after(retry.delayMs(), () -> retryDue(part));
        } else {
            throw new AssertionError(effect);
        }
    }

    private void retryDue(MirrorPart part) {
        Desired wanted = desired(part);
        if (wanted == Desired.MIRRORING && mirror.local().position(part.id).isEmpty()) {
            // its log takes no writes: the partition stays as it is, with the reason, until it does
            part.retry = mirror.turns().after(LOCAL_WAIT_MS, () -> retryDue(part));
        } else if (wanted != null) {
            part.evaluatedFor = wanted;
            states.event(part, () -> Lifecycle.onRetryDue(part.state, wanted));
        }
    }

    /** Applies the topic's recover request, if it has one that the partition has not applied yet. */
    void recover(MirrorPart part) {
        mirror.cluster()
                .topic(part.id.topic())
                .filter(topic -> topic.permits().contains(Permit.RECOVER))
                .ifPresent(topic -> {
                    boolean recopy = topic.permits().contains(Permit.RECOPY);
                    states.event(
                            part,
                            () -> desired(part) == Desired.MIRRORING
                                    ? Lifecycle.onRecoverRequest(part.state, topic.desiredIndex(), recopy)
                                    : new Decision.Illegal("a pause or a stop replaced the recover request"));
                });
    }

    private void release(MirrorPart part) {
        fetchers.stop(part);
        if (mirror.local().position(part.id).isEmpty()) {
            // writable from the start when its log is opened
            long work = part.work;
            mirror.turns().after(LOCAL_WAIT_MS, () -> {
                if (part.work == work && !closed) {
                    release(part);
                }
            });
            return;
        }
        long work = part.work;
        source.onLoop(
                mirror.local().closeMirror(part.id, true),
                done -> {
                    part.released = part.work == work;
                    released(part.id.topic());
                },
                failure -> {
                    part.note = "it could not be made writable: " + SourceCluster.text(failure);
                    mirror.turns().after(JOURNAL_RETRY_MS, () -> {
                        if (part.work == work && !closed) {
                            release(part);
                        }
                    });
                });
    }

    private void released(String name) {
        Failpoint.reached("stop:released");
        Optional<LocalTopic> topic = mirror.cluster().topic(name);
        List<MirrorPart> all = of(name);
        boolean stopped = topic.isPresent()
                && topic.get().desired() == Desired.STOPPED
                && all.size() == topic.get().partitions()
                && all.stream().allMatch(part -> part.phase() == Phase.STOPPED && part.released);
        if (stopped) {
            receipts.stopped(topic.get(), all);
        }
        commands.released(name);
    }

    Receipts receipts() {
        return receipts;
    }

    @Override
    public void failed(MirrorPart part, Failure failure) {
        fetchers.detach(part);
        double jitter = mirror.turns().jitter();
        states.event(
                part,
                () -> Lifecycle.onFailure(part.state, failure, mirror.options().retry(), jitter));
    }

    @Override
    public void epochTooLow(MirrorPart part) {
        fetchers.detach(part);
        states.event(part, () -> Lifecycle.onEpochTooLow(part.state));
    }

    @Override
    public void raiseEpoch(MirrorPart part, int target) {
        epochs.meanwhile(part, target);
    }

    @Override
    public void appended(MirrorPart part) {
        part.note = null;
        if (part.state != null && part.phase() == Phase.MIRRORING && part.state.retryAttempt() != 0) {
            states.event(part, () -> Lifecycle.onProgress(part.state));
        }
    }

    @Override
    public void outOfRange(MirrorPart part) {
        fetchers.detach(part);
        if (part.appendsInFlight > 0) {
            fetchers.attach(part); // asked again when the append is done
        } else {
            alignment.outOfRange(part);
        }
    }

    @Override
    public void compare(MirrorPart part) {
        alignment.newLeader(part);
    }

    @Override
    public void diverged(MirrorPart part, int sourceEpoch, long sourceEnd) {
        fetchers.detach(part);
        alignment.diverged(part, sourceEpoch, sourceEnd);
    }

    @Override
    public void suspectDeleted(MirrorPart part) {
        discovery.suspect(part.id.topic());
    }

    @Override
    public void quiet(MirrorPart part) {
        if (part.quiescing) {
            part.quiescing = false;
            states.event(part, () -> Lifecycle.onQuiet(part.state));
        }
    }

    @Override
    public void leftAlone(MirrorPart part) {
        quiet(part);
        fetchers.attach(part);
    }

    @Override
    public void aligned(MirrorPart part, boolean epochTooLow) {
        long work = part.work;
        states.event(
                part,
                () -> part.work == work
                        ? Lifecycle.onAligned(part.state, epochTooLow)
                        : new Decision.Illegal("the alignment was superseded while its result was queued"));
    }

    @Override
    public void followUnclean(MirrorPart part) {
        states.event(part, () -> Lifecycle.onDiverged(part.state));
    }

    @Override
    public void converged(MirrorPart part) {
        states.event(part, () -> Lifecycle.onConverged(part.state));
    }

    @Override
    public void restarted(MirrorPart part) {
        fetchers.attach(part);
    }

    @Override
    public void leaderNeeded(MirrorPart part, Runnable then) {
        source.metadata(List.of(part.id.topic()), answer -> then.run(), failure -> then.run());
    }

    private void onForeign(String found) {
        for (MirrorPart part : List.copyOf(parts.values())) {
            if (part.phase() != Phase.STOPPED) {
                failed(part, Failure.permanent(source.foreignText()));
            }
        }
    }

    @Override
    public Collection<MirrorPart> all() {
        return List.copyOf(parts.values());
    }

    @Override
    public List<MirrorPart> of(String topic) {
        return List.copyOf(byTopic.getOrDefault(topic, Map.of()).values());
    }

    /** Ends fetching; states stay as they are. Appends on their way still complete. */
    void close() {
        closed = true;
        discovery.close();
        lag.close();
        priority.close();
        compaction.store(parts.values());
        syncs.close();
        fetchers.close();
        parts.values().forEach(part -> {
            part.retry.cancel();
            part.work++; // what is half done, a cut above all, is for whoever comes next
        });
        commands.close();
        stopping.close();
        receipts.close();
        source.close();
        mirror.meters().close();
    }
}
