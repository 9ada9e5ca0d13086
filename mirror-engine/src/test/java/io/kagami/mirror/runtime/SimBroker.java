package io.kagami.mirror.runtime;

import io.kagami.log.StorageFault;
import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.Receipt.AbortedTransaction;
import io.kagami.mirror.core.Salvaged;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.LocalPartitions.AppendOutcome;
import io.kagami.mirror.ports.LocalPartitions.EpochEnd;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.LocalPartitions.StopMarks;
import io.kagami.mirror.ports.MirrorJournal;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.runtime.SimSourceLog.Batch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;

/** The broker around a simulated mirror: metadata, journal and logs survive its crashes. Every append is checked against the source. */
final class SimBroker implements LocalPartitions, LocalCluster, MirrorJournal {

    final Map<String, Map<String, String>> configs = new HashMap<>();
    final Map<String, String> defaults = new HashMap<>(Map.of("retention.ms", "1000"));
    final Map<String, Map<String, String>> cleaning = new HashMap<>();
    long passedProducerId = -1;
    String clusterId = "here";
    /** Processes that have died. */
    int lives;

    /** Whether several nodes change the metadata, which then applies the rules that guard against stale ones. */
    boolean replicated;

    private long index;
    private final Sim sim;
    private final SimSource source;
    final Map<String, LocalTopic> topics = new TreeMap<>();
    final SimAcls acls = new SimAcls(topics);
    final Map<MirrorPartition, PartitionState> states = new HashMap<>();
    final Map<MirrorPartition, SimLog> logs = new HashMap<>();
    final Map<MirrorPartition, Map<Long, Long>> salvaged = new HashMap<>();
    final Map<List<?>, LastPosition> positions = new HashMap<>();
    final Map<List<?>, Cuts> cuts = new HashMap<>();
    /** Damaged batches by partition and offset. */
    final Map<List<?>, ByteBuffer> kept = new HashMap<>();

    /** Topics that cannot be created, with the reason. */
    final Map<String, String> refused = new HashMap<>();

    SimLedger ledger;
    Runnable onChange = () -> {};
    String pinned;
    /** A transaction that never ends, or -1. */
    long openTransaction = -1;

    int appends;
    int restarts;
    /** Of steps of a stop that fail. */
    double trouble;
    /** Of writes of states that fail, or of which nobody hears that they did not. */
    double journal = 0.01;
    /** Of writes that take the log offline for a while. */
    double disk;
    /** This broker, which leads, and those that follow. */
    int node;

    /** The mirror that was begun last, and when; null before the first. */
    private Sim.SimExecutor newest;

    private long newestSinceMs;

    private final Set<Runnable> writing = new LinkedHashSet<>();
    final List<Integer> brokers = new ArrayList<>();
    final Auditor auditor;

    SimBroker(Sim sim, SimSource source) {
        this.sim = sim;
        this.source = source;
        this.auditor = new Auditor(sim, source, this);
    }

    /** Whoever mirrored before is closed, or about to be. */
    void mirrored(Sim.SimExecutor by) {
        newest = by;
        newestSinceMs = sim.nowMs();
    }

    /** What a loss of power takes: the newest batches that were not on disk. */
    void loseTails() {
        logs.forEach((id, log) -> {
            if (log.loseTail(sim.random.nextInt(3))) {
                sim.tell(() -> id + " lost its tail and ends at " + log.end);
                auditor.powerLost(id);
            }
        });
    }

    /** The process ends, and what was queued in it; its logs are closed. */
    void die() {
        lives++;
        cleaning.clear();
        // what is being written when a process ends is there afterwards, or not
        List.copyOf(writing).stream().filter(write -> sim.chance(0.5)).forEach(Runnable::run);
        writing.clear();
        logs.values().forEach(log -> {
            log.closed = false;
            log.offlineUntil = 0;
        });
    }

    void require(boolean condition, String text) {
        if (!condition) {
            throw new AssertionError(text + " (seed " + sim.seed + ")");
        }
    }

    /** On the partition's loop: in order of the calls. */
    private <T> CompletionStage<T> onLoop(MirrorPartition partition, Supplier<T> work) {
        SimLog log = logs.get(partition);
        CompletableFuture<T> future = new CompletableFuture<>();
        log.loopFreeAt = Math.max(log.loopFreeAt, sim.nowMs() + sim.latency(5));
        int life = lives;
        int tenure = log.tenure;
        sim.after(log.loopFreeAt - sim.nowMs(), () -> {
            if (life != lives) {
                return;
            }
            if (tenure != log.tenure) {
                future.completeExceptionally(new IllegalStateException("the partition's leader has changed"));
                return;
            }
            auditor.touched(partition);
            try {
                if (sim.chance(disk)) {
                    log.offlineUntil = sim.nowMs() + sim.random.nextInt(3000);
                    sim.tell(() -> "the log of " + partition + " is offline until " + (log.offlineUntil - 1_000_000));
                }
                if (sim.nowMs() < log.offlineUntil) {
                    throw new StorageFault(partition + " is offline", null);
                }
                future.complete(work.get());
            } catch (IllegalStateException | StorageFault e) {
                future.completeExceptionally(e);
            }
            followSoon(log);
        });
        return future;
    }

    /** Followers fetch what they lack, one sooner, one later. */
    void followSoon(SimLog log) {
        for (SimLog.Follower follower : log.followers) {
            if (!follower.fetching && !follower.down) {
                follower.fetching = true;
                int life = lives;
                sim.after(1 + sim.latency(20), () -> {
                    follower.fetching = false;
                    if (life == lives && !follower.down) {
                        log.follow(follower, !sim.chance(0.3));
                        if (follower.end != log.end) {
                            followSoon(log);
                        }
                    }
                });
            }
        }
    }

    /** A broker with replicas ends or comes back; one that is away for long is not in sync any more. */
    void follower(int broker, boolean up) {
        for (SimLog log : logs.values()) {
            for (SimLog.Follower follower : log.followers) {
                if (follower.broker == broker) {
                    follower.down = !up;
                    follower.fetching = false;
                    sim.after(500, () -> follower.inSync &= !follower.down);
                }
            }
            followSoon(log);
        }
    }

    /** Another broker leads, if there is one that has all that is committed. */
    boolean failOver() {
        List<Integer> able = brokers.stream()
                .filter(broker -> logs.values().stream().allMatch(log -> log.followers.stream()
                        .anyMatch(replica -> replica.broker == broker && replica.inSync && !replica.down)))
                .toList();
        if (able.isEmpty() || logs.isEmpty()) {
            return false;
        }
        int next = able.get(sim.random.nextInt(able.size()));
        sim.tell(() -> "broker " + next + " leads after " + node);
        logs.forEach((id, log) -> {
            log.failOver(
                    log.followers.stream()
                            .filter(f -> f.broker == next)
                            .findFirst()
                            .orElseThrow(),
                    node);
            auditor.touched(id);
        });
        brokers.remove((Integer) next);
        brokers.add(node);
        node = next;
        return true;
    }

    private Position at(MirrorPartition partition) {
        return positionOf(logs.get(partition));
    }

    static Position positionOf(SimLog log) {
        int lastEpoch =
                log.batches.isEmpty() ? -1 : log.batches.lastEntry().getValue().epoch();
        return new Position(log.start, log.end, log.highWatermark(), lastEpoch, log.leaderEpoch, 0);
    }

    /** The disk of the topic's logs stops responding. */
    void hang(String topic, long durationMs) {
        logs.forEach((id, log) -> {
            if (id.topic().equals(topic) && sim.nowMs() >= log.hungUntil) {
                log.hungSince = sim.nowMs();
                log.hungUntil = sim.nowMs() + durationMs;
                log.loopFreeAt = Math.max(log.loopFreeAt, log.hungUntil);
            }
        });
    }

    @Override
    public Optional<CompletionStage<Void>> pendingWrites(MirrorPartition partition) {
        return Optional.ofNullable(logs.get(partition))
                .filter(log -> log.loopFreeAt >= sim.nowMs())
                .map(log -> {
                    CompletableFuture<Void> done = new CompletableFuture<>();
                    sim.after(log.loopFreeAt - sim.nowMs(), () -> done.complete(null));
                    return done;
                });
    }

    @Override
    public long blockedMs(MirrorPartition partition) {
        SimLog log = logs.get(partition);
        return log != null && sim.nowMs() < log.hungUntil ? sim.nowMs() - log.hungSince : 0;
    }

    @Override
    public long openTransaction(MirrorPartition partition) {
        return openTransaction;
    }

    @Override
    public Optional<Position> position(MirrorPartition partition) {
        SimLog log = logs.get(partition);
        return log == null || sim.nowMs() < log.offlineUntil ? Optional.empty() : Optional.of(at(partition));
    }

    @Override
    public CompletionStage<AppendOutcome> appendMirrored(
            MirrorPartition partition, long expectedEndOffset, ByteBuffer batches) {
        int life = sim.life();
        long submittedAtMs = sim.nowMs();
        auditor.require(
                Auditor.Promise.WRITER,
                newest == null || life < 0 || life == newest.life || sim.nowMs() == newestSinceMs,
                partition + " gets an append of mirror " + life + ", which is closed");
        return onLoop(partition, () -> {
            SimLog log = logs.get(partition);
            if (log.writable || log.closed) {
                return new AppendOutcome(Result.NOT_MIRRORED, at(partition));
            }
            if (log.end != expectedEndOffset) {
                return new AppendOutcome(Result.STALE, at(partition));
            }
            append(partition, log, batches, life, submittedAtMs);
            return new AppendOutcome(Result.APPENDED, at(partition));
        });
    }

    private void append(MirrorPartition partition, SimLog log, ByteBuffer batches, int life, long submittedAtMs) {
        int at = batches.position();
        while (at < batches.limit()) {
            byte[] bytes = new byte[BatchHeader.sizeInBytes(batches, at)];
            batches.get(at, bytes);
            long base = BatchHeader.baseOffset(batches, at);
            Batch added = source.find(partition.topicId(), partition.partition(), base, bytes);
            auditor.appending(
                    partition,
                    log,
                    added,
                    "offset " + base + ", epoch " + BatchHeader.leaderEpoch(batches, at),
                    life,
                    submittedAtMs);
            if (added == null) {
                throw new IllegalStateException("foreign bytes at " + base);
            }
            sim.tell(() -> partition + " gets " + added);
            log.batches.put(base, added);
            log.end = added.next();
            appends++;
            at += bytes.length;
        }
    }

    @Override
    public CompletionStage<Position> advanceStart(MirrorPartition partition, long startOffset) {
        return onLoop(partition, () -> {
            SimLog log = logs.get(partition);
            require(startOffset <= log.end, "log start past the log end");
            log.start = Math.max(log.start, startOffset);
            sim.tell(() -> partition + " starts at " + log.start);
            log.batches.headMap(log.start).values().removeIf(batch -> batch.next() <= log.start);
            return at(partition);
        });
    }

    @Override
    public CompletionStage<Position> truncateTo(MirrorPartition partition, long endOffset) {
        long submittedAtMs = sim.nowMs();
        return onLoop(partition, () -> {
            SimLog log = logs.get(partition);
            if (endOffset < log.end) {
                auditor.cutting(partition, log, endOffset, submittedAtMs);
                log.cutTo(endOffset);
                log.cuts++;
                auditor.cut(partition, log);
                sim.tell(() -> partition + " is cut to " + log.end);
            }
            return at(partition);
        });
    }

    @Override
    public CompletionStage<Long> endIfTruncated(MirrorPartition partition, long endOffset) {
        return onLoop(partition, () -> logs.get(partition).endIfCut(endOffset));
    }

    @Override
    public CompletionStage<Optional<ByteBuffer>> lastBatch(MirrorPartition partition, long below) {
        return onLoop(partition, () -> logs.get(partition).lastBatch(below));
    }

    @Override
    public CompletionStage<Optional<Salvaged>> salvage(MirrorPartition partition, long from, long to) {
        return onLoop(partition, () -> {
            salvaged.computeIfAbsent(partition, p -> new HashMap<>()).merge(from, to, Math::max);
            return Optional.of(new Salvaged(1, partition + "-" + from + "-" + to, "", to - from));
        });
    }

    @Override
    public CompletionStage<Salvaged> keep(MirrorPartition partition, long from, long to, ByteBuffer batch) {
        return onLoop(partition, () -> {
            trouble();
            kept.put(List.of(partition, from), batch);
            return new Salvaged(1, partition + "-" + from + "-" + to, "", batch.remaining());
        });
    }

    @Override
    public List<Integer> replicasApart(MirrorPartition partition, boolean all) {
        SimLog log = logs.get(partition);
        return log.followers.stream()
                .filter(follower -> (all || follower.inSync) && (follower.down || follower.end != log.end))
                .map(follower -> follower.broker)
                .sorted()
                .toList();
    }

    @Override
    public CompletionStage<Position> restartAt(MirrorPartition partition, long offset) {
        long submittedAtMs = sim.nowMs();
        return onLoop(partition, () -> {
            SimLog log = logs.get(partition);
            auditor.restarting(partition, log, offset, submittedAtMs);
            log.restartAt(offset);
            restarts++;
            auditor.cut(partition, log);
            sim.tell(() -> partition + " is emptied and begins at " + offset);
            return at(partition);
        });
    }

    @Override
    public CompletionStage<Position> raiseLeaderEpoch(MirrorPartition partition, int epoch) {
        return onLoop(partition, () -> {
            SimLog log = logs.get(partition);
            log.leaderEpoch = Math.max(log.leaderEpoch, epoch);
            return at(partition);
        });
    }

    @Override
    public Optional<EpochEnd> endOfEpoch(MirrorPartition partition, int epoch) {
        SimLog log = logs.get(partition);
        return log.epochs().endOf(epoch, log.end).map(end -> new EpochEnd(end.epoch(), end.endOffset()));
    }

    @Override
    public CompletionStage<Position> closeMirror(MirrorPartition partition, boolean writable) {
        // As on the broker, a release names the stop that was current when it was requested.
        LocalTopic requested = topics.get(partition.topic());
        return onLoop(partition, () -> {
            LocalTopic topic = topics.get(partition.topic());
            if (writable && topic.desired() == Desired.STOPPED) {
                if (topic.desiredIndex() != requested.desiredIndex()) {
                    throw new IllegalStateException("the release belongs to an earlier stop");
                }
                auditor.released(partition, logs.get(partition));
                logs.get(partition).writable = true;
            } else if (!writable) {
                logs.get(partition).closed = true;
            }
            return at(partition);
        });
    }

    private void trouble() {
        if (sim.chance(trouble)) {
            throw new IllegalStateException("the disk has a bad moment");
        }
    }

    private SimLog stopping(MirrorPartition partition, int epoch) {
        SimLog log = logs.get(partition);
        if (!log.closed || log.writable) {
            throw new IllegalStateException(partition + " is not being stopped");
        }
        require(epoch <= log.leaderEpoch, "marks above the leader epoch");
        require(
                log.batches.isEmpty()
                        || epoch >= log.batches.lastEntry().getValue().epoch(),
                "epochs fall");
        return log;
    }

    @Override
    public CompletionStage<Position> force(MirrorPartition partition) {
        return onLoop(partition, () -> {
            trouble();
            logs.get(partition).forcedEnd = logs.get(partition).end;
            return at(partition);
        });
    }

    @Override
    public CompletionStage<List<AbortedTransaction>> abortOpen(MirrorPartition partition, int leaderEpoch) {
        return onLoop(partition, () -> {
            SimLog log = stopping(partition, leaderEpoch);
            List<AbortedTransaction> aborted = new ArrayList<>();
            for (long id : log.open()) {
                trouble();
                log.aborts.put(log.end, id);
                log.write(leaderEpoch, 1);
                aborted.add(new AbortedTransaction(id, 0, id));
            }
            trouble();
            log.forcedEnd = log.end;
            sim.tell(() -> partition + " aborts " + aborted.size() + " transactions, to " + log.end);
            return aborted;
        });
    }

    @Override
    public CompletionStage<Reset> resetProducers(MirrorPartition partition, int leaderEpoch) {
        return onLoop(partition, () -> {
            SimLog log = stopping(partition, leaderEpoch);
            require(log.open().isEmpty(), "a reset with open transactions");
            trouble();
            boolean there = log.resets.contains(log.end - 1)
                    && log.batches.get(log.end - 1).epoch() == leaderEpoch;
            if (!there) {
                log.resets.add(log.end);
                log.write(leaderEpoch, 1);
            }
            trouble();
            log.forcedEnd = log.end;
            return new Reset(
                    at(partition),
                    log.aborts.isEmpty() ? -1 : log.aborts.lastEntry().getValue());
        });
    }

    @Override
    public CompletionStage<StopMarks> stopMarks(MirrorPartition partition, long mirroredEnd) {
        return onLoop(partition, () -> {
            SimLog log = logs.get(partition);
            List<AbortedTransaction> aborted = new ArrayList<>();
            log.aborts.tailMap(mirroredEnd, true).forEach((at, id) -> aborted.add(new AbortedTransaction(id, 0, id)));
            Long reset = log.resets.ceiling(mirroredEnd);
            return new StopMarks(-1, aborted, reset == null ? -1 : reset + 1);
        });
    }

    @Override
    public Optional<LastPosition> lastPosition(String sourceClusterId, Uuid topicId, int partition) {
        return Optional.ofNullable(positions.get(List.of(sourceClusterId, topicId, partition)));
    }

    @Override
    public CompletionStage<LastPosition> putLastPosition(
            String sourceClusterId, Uuid topicId, int partition, LastPosition position) {
        CompletableFuture<LastPosition> future = new CompletableFuture<>();
        sim.after(sim.latency(10), () -> {
            if (sim.chance(trouble)) {
                future.completeExceptionally(new IllegalStateException("not stored"));
                return;
            }
            LastPosition stored = storePosition(sourceClusterId, topicId, partition, position);
            if (sim.chance(trouble)) {
                future.completeExceptionally(new IllegalStateException("outcome unknown"));
            } else {
                future.complete(stored);
            }
        });
        return future;
    }

    @Override
    public CompletionStage<Void> lowerPositions(Uuid topicId, int partition, long endOffset) {
        CompletableFuture<Void> future = new CompletableFuture<>();
        sim.after(sim.latency(10), () -> {
            if (sim.chance(trouble)) {
                future.completeExceptionally(new IllegalStateException("not stored"));
                return;
            }
            storeTruncation(topicId, partition, endOffset);
            future.complete(null);
        });
        return future;
    }

    LastPosition storePosition(String sourceClusterId, Uuid topicId, int partition, LastPosition position) {
        return positions.merge(
                List.of(sourceClusterId, topicId, partition),
                position,
                (before, given) -> before.stopId() < given.stopId() ? given : before);
    }

    void storeTruncation(Uuid topicId, int partition, long endOffset) {
        positions.replaceAll(
                (key, at) -> key.subList(1, 3).equals(List.of(topicId, partition)) ? at.lowered(endOffset) : at);
        cuts.merge(
                List.of(topicId, partition),
                Cuts.NONE.with(endOffset, sim.nowMs()),
                (before, first) -> before.with(endOffset, sim.nowMs()));
    }

    @Override
    public Cuts cuts(Uuid topicId, int partition) {
        return cuts.getOrDefault(List.of(topicId, partition), Cuts.NONE);
    }

    /** Of the last stop, whatever it knew of its source. */
    LastPosition lastPosition(MirrorPartition id) {
        return positions.entrySet().stream()
                .filter(e -> e.getKey().subList(1, 3).equals(List.of(id.topicId(), id.partition())))
                .map(Map.Entry::getValue)
                .max(Comparator.comparingLong(LastPosition::stopId))
                .orElse(null);
    }

    @Override
    public String clusterId() {
        return clusterId;
    }

    @Override
    public Optional<LocalTopic> topic(String name) {
        return Optional.ofNullable(topics.get(name));
    }

    @Override
    public Collection<LocalTopic> topicsOf(String mirror) {
        return topics.values().stream()
                .filter(topic -> mirror.equals(topic.mirror()))
                .toList();
    }

    private <T> CompletionStage<T> change(Supplier<T> work) {
        CompletableFuture<T> future = new CompletableFuture<>();
        sim.after(sim.latency(10), () -> {
            T value;
            try {
                value = work.get();
            } catch (RuntimeException e) {
                future.completeExceptionally(e);
                return;
            }
            onChange.run();
            future.complete(value);
        });
        return future;
    }

    @Override
    public String configDefault(String key) {
        return defaults.get(key);
    }

    @Override
    public void allowCleaning(String topic, Map<String, String> values) {
        cleaning.put(topic, values);
    }

    @Override
    public void suspendCleaning(String topic) {
        cleaning.remove(topic);
    }

    @Override
    public CompletionStage<LocalTopic> createMirrorTopic(
            String mirror,
            String topic,
            Uuid sourceTopicId,
            Map<Integer, Integer> leaderEpoch,
            Map<String, String> configs) {
        return change(() -> {
            if (topics.containsKey(topic)) {
                throw new Refused((short) 36, "exists");
            }
            if (refused.containsKey(topic)) {
                throw new Refused((short) 44, refused.get(topic));
            }
            LocalTopic made = new LocalTopic(
                    topic,
                    sourceTopicId,
                    leaderEpoch.size(),
                    mirror,
                    Desired.MIRRORING,
                    sourceTopicId,
                    ++index,
                    Set.of());
            topics.put(topic, made);
            this.configs.putIfAbsent(topic, configs);
            leaderEpoch.forEach((p, epoch) -> addLog(made, p, epoch));
            return made;
        });
    }

    private void addLog(LocalTopic topic, int partition, int epoch) {
        SimLog log = new SimLog();
        log.leaderEpoch = epoch;
        brokers.forEach(broker -> log.followers.add(new SimLog.Follower(broker)));
        logs.put(new MirrorPartition(topic.mirror(), topic.name(), topic.topicId(), partition), log);
    }

    @Override
    public CompletionStage<LocalTopic> adoptMirrorTopic(
            String mirror, String topic, Uuid sourceTopicId, Set<Permit> permits) {
        return change(() -> {
            boolean stopping = logs.keySet().stream()
                    .filter(id -> id.topic().equals(topic))
                    .anyMatch(id -> states.get(id) == null
                            || states.get(id).phase() != Phase.STOPPED
                            || (replicated && !logs.get(id).writable));
            if (stopping) {
                throw new Refused((short) 10004, "its stop has not ended");
            }
            LocalTopic made =
                    with(topics.get(topic), Desired.MIRRORING, topics.get(topic).partitions(), ++index, permits);
            logs.forEach((id, log) -> {
                if (id.topic().equals(topic)) {
                    log.writable = false;
                    log.closed = false;
                }
            });
            return made;
        });
    }

    @Override
    public CompletionStage<Void> learnSourceIds(String mirror, Map<String, Uuid> byTopic) {
        return change(() -> {
            byTopic.forEach((name, id) -> topics.computeIfPresent(
                    name,
                    (n, t) -> new LocalTopic(
                            n,
                            t.topicId(),
                            t.partitions(),
                            t.mirror(),
                            t.desired(),
                            id,
                            t.desiredIndex(),
                            t.permits())));
            return null;
        });
    }

    @Override
    public CompletionStage<LocalTopic> growMirrorTopic(String mirror, String topic, int partitions, int leaderEpoch) {
        return change(() -> {
            LocalTopic before = topics.get(topic);
            if (replicated && (before.desired() == Desired.STOPPED || partitions <= before.partitions())) {
                throw new Refused((short) 37, "the topic is stopped or has these partitions");
            }
            LocalTopic made = with(before, before.desired(), partitions, before.desiredIndex(), before.permits());
            for (int p = before.partitions(); p < partitions; p++) {
                addLog(made, p, leaderEpoch);
            }
            return made;
        });
    }

    private LocalTopic with(LocalTopic topic, Desired desired, int partitions, long at, Set<Permit> permits) {
        LocalTopic made = new LocalTopic(
                topic.name(), topic.topicId(), partitions, topic.mirror(), desired, topic.sourceTopicId(), at, permits);
        topics.put(topic.name(), made);
        if (permits.stream().anyMatch(Set.of(Permit.TRUNCATE_LOCAL, Permit.FROM_SCRATCH, Permit.RECOPY)::contains)) {
            auditor.permitted.add(topic.name());
        }
        return made;
    }

    @Override
    public CompletionStage<Void> setDesired(
            String mirror, Collection<String> names, Desired desired, Set<Permit> permits) {
        return change(() -> {
            for (String name : names) {
                LocalTopic topic = topics.get(name);
                if (topic.desired() == Desired.STOPPED && desired != Desired.STOPPED) {
                    throw new Refused((short) 10004, "stopped");
                }
            }
            index++;
            for (String name : names) {
                if (topics.get(name).desired() != desired || desired != Desired.STOPPED) {
                    with(topics.get(name), desired, topics.get(name).partitions(), index, permits);
                }
            }
            return null;
        });
    }

    @Override
    public CompletionStage<Void> alterConfigs(String topic, Map<String, String> changes) {
        return change(() -> {
            Map<String, String> merged = new HashMap<>(configs(topic));
            changes.forEach((key, value) -> {
                if (value == null) {
                    merged.remove(key);
                } else {
                    merged.put(key, value);
                }
            });
            configs.put(topic, merged);
            return null;
        });
    }

    @Override
    public Map<String, String> configs(String topic) {
        return configs.getOrDefault(topic, Map.of());
    }

    @Override
    public CompletionStage<Void> passProducerId(long producerId) {
        return change(() -> {
            passedProducerId = Math.max(passedProducerId, producerId);
            return null;
        });
    }

    @Override
    public CompletionStage<Void> pinSource(String mirror, String sourceClusterId) {
        return change(() -> {
            require(pinned == null || pinned.equals(sourceClusterId), "pinned twice");
            pinned = sourceClusterId;
            return null;
        });
    }

    @Override
    public Optional<PartitionState> state(MirrorPartition partition) {
        return Optional.ofNullable(states.get(partition));
    }

    @Override
    public CompletionStage<PartitionState> propose(
            MirrorPartition partition, PartitionState next, int expectedStateEpoch) {
        CompletableFuture<PartitionState> future = new CompletableFuture<>();
        int life = sim.life();
        Runnable write = () -> {
            PartitionState before = states.get(partition);
            int epoch = before == null ? 0 : before.stateEpoch();
            if (epoch != expectedStateEpoch) {
                future.completeExceptionally(new Fenced("epoch " + epoch));
                return;
            }
            if (sim.chance(journal)) {
                future.completeExceptionally(new IllegalStateException("not proposed"));
                return;
            }
            PartitionState stored = withStateEpoch(next, epoch + 1);
            auditor.changed(partition, before, stored, newest != null && life != newest.life);
            auditor.checkReplicas(partition, before, stored);
            states.put(partition, stored);
            if (sim.chance(journal)) {
                future.completeExceptionally(new IllegalStateException("outcome unknown"));
            } else {
                future.complete(stored);
            }
        };
        writing.add(write);
        sim.after(sim.latency(10), () -> {
            if (writing.remove(write)) {
                write.run();
            }
        });
        return future;
    }

    static PartitionState withStateEpoch(PartitionState state, int epoch) {
        return new PartitionState(
                state.phase(),
                epoch,
                state.previous(),
                state.retryAttempt(),
                state.errorMessage(),
                state.recoveryIndex());
    }

    @Override
    public LocalAcls acls() {
        return acls;
    }
}
