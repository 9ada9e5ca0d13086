package io.kagami.mirror.runtime;

import io.kagami.mirror.core.ConfigRules;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.LedgerEntry.Kind;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.runtime.SimSourceLog.Batch;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;

/**
 * Looks on while a mirror is simulated: whatever changes here is held against what the source has and had, against the ledger and against the
 * journal. The first promise that is broken ends the simulation.
 */
final class Auditor {
    /** What a mirror promises at every moment. */
    enum Promise {
        BYTES("B, every mirrored batch is one that the source had at that offset"),
        OFFSETS("O, batches follow each other as they do at the source"),
        GAPS("G, what was not copied is in the ledger"),
        DUPLICATES("D, no offset is there twice"),
        ROLLBACK("R, what consumers saw goes back only as the ledger says"),
        EPOCHS("E, epochs do not fall, and the leader's is above all that is mirrored"),
        WRITER("W, one writer after the other"),
        READ_ONLY("L, the mirror alone appends until it is stopped, and never after"),
        STOPPED("T, a stopped partition has no open transaction and one end of all producers"),
        GROUPS("C, committed offsets lie in the log and go back only when the source's change"),
        STATES("S, states change as the table says, each durable before its effect"),
        REPLICAS("M, no replica keeps what the leader was cut of"),
        ONE_STOP("1, each stop has one position per partition and one complete receipt"),
        SILENT("U, a partition whose leader is silent is unknown"),
        REWIND("F, a rewind is not undone by an earlier decision, nor made by a former leader"),
        PROGRESS("P, when all is well again everything is copied");

        private final String text;

        Promise(String text) {
            this.text = text;
        }
    }

    /** From which states each may be entered, as specified. */
    private static final Map<Phase, String> FROM = Map.of(
            Phase.LOG_ALIGNMENT, "none STOPPED FAILED PAUSED",
            Phase.EPOCH_FENCING, "LOG_ALIGNMENT MIRRORING",
            Phase.ULE_RECOVERY, "MIRRORING PAUSED",
            Phase.MIRRORING, "LOG_ALIGNMENT EPOCH_FENCING ULE_RECOVERY PAUSED FAILED",
            Phase.PAUSING, "none MIRRORING LOG_ALIGNMENT EPOCH_FENCING ULE_RECOVERY FAILED",
            Phase.PAUSED, "PAUSING",
            Phase.STOPPING, "none LOG_ALIGNMENT EPOCH_FENCING ULE_RECOVERY MIRRORING PAUSING PAUSED FAILED",
            Phase.STOPPED, "none STOPPING",
            Phase.FAILED, "none LOG_ALIGNMENT EPOCH_FENCING ULE_RECOVERY MIRRORING PAUSING PAUSED STOPPING");

    /** So long a mirror may go on whose next state was written without its hearing of it. */
    private static final long UNHEARD_MS = 1500;

    private static final Set<Phase> RESTING = EnumSet.of(Phase.PAUSED, Phase.STOPPED, Phase.EPOCH_FENCING);

    private final Sim sim;
    private final SimSource source;
    private final SimBroker broker;
    private final Set<MirrorPartition> touched = new HashSet<>();
    private final Map<MirrorPartition, Long> shown = new HashMap<>();
    private final Map<MirrorPartition, Integer> leaderEpochs = new HashMap<>();
    /** Topics of which somebody allowed at some time that records are cut. */
    final Set<String> permitted = new HashSet<>();

    /** When each partition's state was entered. */
    private final Map<MirrorPartition, Long> sinceMs = new HashMap<>();

    private AssertionError broken;

    /** Set by a test that rolls the stored states back. */
    boolean stateLost;

    Auditor(Sim sim, SimSource source, SimBroker broker) {
        this.sim = sim;
        this.source = source;
        this.broker = broker;
    }

    void require(Promise promise, boolean kept, String text) {
        if (!kept && broken == null) {
            broken =
                    new AssertionError(promise.text + ": " + text + " (seed " + sim.seed + ", step " + sim.steps + ")");
        }
    }

    /** Runs after every event; what was found in the middle of one may have been caught by somebody. */
    void afterEvent() {
        for (MirrorPartition id : touched) {
            look(id, broker.logs.get(id));
        }
        touched.clear();
        if (broken != null) {
            throw broken;
        }
    }

    void touched(MirrorPartition id) {
        touched.add(id);
    }

    private void look(MirrorPartition id, SimLog log) {
        if (log == null) {
            shown.remove(id);
            leaderEpochs.remove(id);
            return;
        }
        long highWatermark = log.highWatermark();
        require(
                Promise.OFFSETS,
                log.start <= highWatermark && highWatermark <= log.end,
                id + " starts at " + log.start + ", shows up to " + highWatermark + " and ends at " + log.end);
        long before = shown.getOrDefault(id, 0L);
        long now = log.shown();
        require(
                Promise.ROLLBACK,
                now >= before || log.start >= before,
                id + " showed records up to " + before + ", now " + now);
        shown.put(id, Math.max(before, now));
        int epoch = leaderEpochs.getOrDefault(id, -1);
        require(Promise.EPOCHS, log.leaderEpoch >= epoch, id + " had epoch " + epoch + ", now " + log.leaderEpoch);
        leaderEpochs.put(id, log.leaderEpoch);
        PartitionState state = broker.states.get(id);
        require(
                Promise.READ_ONLY,
                !log.writable || (state != null && state.phase() == Phase.STOPPED) || restarting(id) || stateLost,
                id + " is writable in state " + state);
    }

    /** The topic is to be mirrored again, and its partitions have not taken note. */
    private boolean restarting(MirrorPartition id) {
        LocalTopic topic = broker.topics.get(id.topic());
        return topic == null || topic.desired() != Desired.STOPPED;
    }

    /** Power was lost on a broker that had the only copy: what was not on disk comes back from the source. */
    void powerLost(MirrorPartition id) {
        shown.remove(id);
        touched(id);
    }

    /**
     * A batch is about to be appended.
     *
     * @param added null when no source ever had these bytes there; {@code told} says what they claim
     * @param life of the mirror that appends
     * @param submittedAtMs an append that waits for a hung disk cannot be withdrawn, so its state counts from this time
     */
    void appending(MirrorPartition id, SimLog log, Batch added, String told, int life, long submittedAtMs) {
        require(Promise.BYTES, added != null, id + " gets a batch that no source had: " + told);
        PartitionState state = broker.states.get(id);
        require(
                Promise.READ_ONLY,
                !log.writable && !log.closed && state != null && state.phase() != Phase.STOPPED,
                "append to " + id + " in state " + state);
        boolean late = state != null
                && state.phase() != Phase.MIRRORING
                && submittedAtMs - sinceMs.getOrDefault(id, 0L) > UNHEARD_MS;
        require(Promise.STATES, !late, "append to " + id + " in state " + state);
        require(
                Promise.WRITER,
                life < 0 || life >= log.writer,
                id + " gets an append of mirror " + life + " after " + log.writer);
        log.writer = Math.max(life, log.writer);
        if (added == null) {
            return;
        }
        require(
                Promise.EPOCHS,
                added.epoch() <= log.leaderEpoch,
                id + " gets " + added + " with leader epoch " + log.leaderEpoch);
        Batch last = log.batches.isEmpty() ? null : log.batches.lastEntry().getValue();
        if (last != null) {
            require(Promise.DUPLICATES, added.base() >= last.next(), id + " has " + last + " and gets " + added);
            require(Promise.EPOCHS, added.epoch() >= last.epoch(), id + " has " + last + " and gets " + added);
            require(
                    Promise.OFFSETS,
                    last.bytes().length > 0,
                    id + " was written to here, " + last + ", and gets " + added + " behind it");
        }
        follows(id, log, last, added);
    }

    /** Goes back from the batch as the source wrote them, to the last one here. */
    private void follows(MirrorPartition id, SimLog log, Batch last, Batch added) {
        long from = last == null ? Math.max(log.start, log.end) : last.next();
        Batch at = added.before();
        while (at != null && !at.same(last) && at.next() > from) {
            require(
                    Promise.GAPS,
                    at.removed() || inLedger(id, Math.max(from, at.base()), at.next() - 1),
                    id + " goes on with " + added + " and lacks " + at + ", of which the ledger knows nothing");
            at = at.before();
        }
        boolean joined = last == null || (at != null && at.same(last));
        require(Promise.OFFSETS, joined, id + " has " + last + " and gets " + added + " of another history");
    }

    boolean inLedger(MirrorPartition id, long first, long last) {
        return entries(id).stream()
                .anyMatch(entry -> entry.kind() != Kind.GROUP_REWOUND
                        && entry.firstOffset() <= first
                        && entry.lastOffset() >= last
                        && (entry.kind() != Kind.QUARANTINED
                                || broker.kept.containsKey(List.of(id, entry.firstOffset()))));
    }

    private List<LedgerEntry> entries(MirrorPartition id) {
        return broker.ledger.entries.values().stream()
                .filter(entry -> entry.topicId().equals(id.topicId()) && entry.partition() == id.partition())
                .toList();
    }

    /** @param to nothing at or above it remains */
    void cutting(MirrorPartition id, SimLog log, long to, long submittedAtMs) {
        long from = Math.max(to, log.start);
        long end = log.end;
        PartitionState state = broker.states.get(id);
        // what was on its way may end in a state on the way to another
        boolean cuts = state != null && !RESTING.contains(state.phase());
        require(Promise.STATES, cuts, id + " is cut in state " + state);
        require(
                Promise.BYTES,
                !source.impostor || submittedAtMs - source.impostorSinceMs < 1000,
                id + " is cut as another cluster says");
        SimSource.SimTopic now = source.topics.get(id.topic());
        require(
                Promise.BYTES,
                now == null || source.impostor || now.id.equals(id.topicId()) || submittedAtMs - now.sinceMs < 1000,
                id + " is cut as another topic of that name says");
        if (from >= end) {
            return;
        }
        boolean gap = entries(id).stream()
                .anyMatch(entry -> entry.kind() == Kind.RETENTION_GAP && entry.firstOffset() == end);
        require(Promise.ROLLBACK, gap || inLedger(id, from, end - 1), range(id, from, end) + " not in the ledger");
        require(
                Promise.ROLLBACK,
                broker.salvaged.getOrDefault(id, Map.of()).entrySet().stream()
                        .anyMatch(kept -> kept.getKey() <= from && kept.getValue() >= end),
                range(id, from, end) + " not salvaged");
        require(
                Promise.ROLLBACK,
                gap
                        || permitted.contains(id.topic())
                        || marksOnly(log, from)
                        || "true".equals(broker.configs(id.topic()).get(ConfigRules.UNCLEAN_ELECTION)),
                range(id, from, end) + " nobody having permitted it");
    }

    /** What was checked before has happened. */
    void cut(MirrorPartition id, SimLog log) {
        shown.put(id, Math.min(shown.getOrDefault(id, 0L), log.shown()));
    }

    private static String range(MirrorPartition id, long from, long to) {
        return "[" + from + ", " + to + ") of " + id + " is cut, ";
    }

    /** The log is emptied and goes on elsewhere; what lies between is lost. */
    void restarting(MirrorPartition id, SimLog log, long offset, long submittedAtMs) {
        cutting(id, log, log.start, submittedAtMs);
        Map<Long, Batch> skipped = log.end < offset ? missing(id, log.end, offset) : Map.of();
        skipped.values()
                .forEach(batch -> require(
                        Promise.GAPS,
                        inLedger(id, Math.max(batch.base(), log.end), Math.min(batch.next(), offset) - 1),
                        id + " goes on at " + offset + " after " + log.end + ", the ledger does not know of " + batch));
    }

    /** What the source has, or had before its log start moved, in the range; nothing when the log here never held anything. */
    private NavigableMap<Long, Batch> missing(MirrorPartition id, long from, long to) {
        SimSource.SimTopic topic = source.known.get(id.topicId());
        if (from == 0 || topic == null || id.partition() >= topic.partitions.size()) {
            return new java.util.TreeMap<>();
        }
        NavigableMap<Long, Batch> history = topic.partitions.get(id.partition()).history;
        Long first = history.floorKey(from);
        return first != null && history.get(first).next() > from
                ? history.subMap(first, true, to, false)
                : history.subMap(from, true, to, false);
    }

    /** @param late it was decided by a mirror that is closed by now: the one that goes on hears of it when it wants to change the state itself */
    void changed(MirrorPartition id, PartitionState before, PartitionState after, boolean late) {
        sim.tell(() -> id + ": " + (before == null ? "none" : before.phase()) + " -> " + after);
        touched(id);
        if (before == null || before.phase() != after.phase()) {
            sinceMs.put(id, late ? Long.MAX_VALUE / 2 : sim.nowMs());
        }
        String from = before == null ? "none" : before.phase().name();
        boolean same = before != null && before.phase() == after.phase();
        require(
                Promise.STATES,
                same || List.of(FROM.get(after.phase()).split(" ")).contains(from),
                id + " goes from " + before + " to " + after);
        boolean resumed = !same && before != null && after.phase() == Phase.MIRRORING;
        require(
                Promise.STATES,
                !resumed || before.phase() != Phase.FAILED || before.previous() == Phase.MIRRORING,
                id + " mirrors without alignment after " + before);
    }

    /** The partition's leader has learned of its stored state, and must act on it from now on. */
    void acknowledged(MirrorPartition id) {
        sinceMs.merge(id, sim.nowMs(), Math::min);
    }

    /** The partition's current leader changes its state. */
    void checkReplicas(MirrorPartition id, PartitionState before, PartitionState after) {
        if (before != null && before.phase() != Phase.MIRRORING && after.phase() == Phase.MIRRORING) {
            boolean all = before.phase() == Phase.ULE_RECOVERY;
            boolean some = before.phase() == Phase.LOG_ALIGNMENT || before.phase() == Phase.EPOCH_FENCING;
            SimLog log = broker.logs.get(id);
            log.followers.stream()
                    .filter(follower -> all || (some && follower.inSync))
                    .forEach(follower -> require(
                            Promise.REPLICAS,
                            !log.differs(follower),
                            id + " is mirrored on, and broker " + follower.broker
                                    + " holds what the leader was cut of"));
        }
    }

    /** Clients may write from now on. */
    void released(MirrorPartition id, SimLog log) {
        PartitionState state = broker.states.get(id);
        require(Promise.READ_ONLY, state != null && state.phase() == Phase.STOPPED, id + " is released in " + state);
        if (log.writable || log.batches.isEmpty()) {
            return;
        }
        LastPosition position = broker.lastPosition(id);
        require(Promise.STOPPED, position != null, id + " is released and its last position is not known");
        List<Long> open = log.openAt(log.end - 1); // when its producers were ended
        require(Promise.STOPPED, open.isEmpty(), id + " has open transactions: " + open);
        require(Promise.STOPPED, log.highWatermark() == log.end, id + " is not replicated to its end");
        long mirrored = position == null ? 0 : position.endOffset();
        require(
                Promise.STOPPED,
                log.resets.tailSet(mirrored, true).size() == 1 && log.resets.contains(log.end - 1),
                id + " ends at " + log.end + ", mirrored to " + mirrored + ", producers were ended at " + log.resets);
        int marks = log.batches.lastEntry().getValue().epoch();
        log.batches
                .headMap(mirrored)
                .values()
                .forEach(batch -> require(
                        Promise.STOPPED,
                        batch.epoch() < marks,
                        id + " ends with epoch " + marks + " and holds " + batch));
    }

    /** It shows nothing until all replicas have its first batch, in which the offset may lie. */
    private static boolean beginsAnew(SimLog log, long offset) {
        return log.start == log.end
                || (log.highWatermark() == log.start
                        && offset < log.batches.firstEntry().getValue().next());
    }

    /** @param before what was committed, or -1; {@code back} whether the source's offset has changed */
    void committed(String group, At at, long before, long offset, int epoch, boolean back) {
        broker.logs.forEach((id, log) -> {
            if (id.topic().equals(at.topic()) && id.partition() == at.partition()) {
                require(
                        Promise.GROUPS,
                        offset <= log.highWatermark() || beginsAnew(log, offset),
                        group + " gets " + offset + " in " + id + ", which shows up to " + log.highWatermark());
                require(Promise.GROUPS, epoch <= log.leaderEpoch, group + " gets epoch " + epoch + " in " + id);
            }
        });
        boolean clampedByStop = broker.logs.entrySet().stream()
                .anyMatch(log ->
                        at.equals(new At(log.getKey().topic(), log.getKey().partition()))
                                && log.getValue().closed
                                && before > log.getValue().highWatermark());
        require(
                Promise.GROUPS,
                offset >= before || back || clampedByStop,
                group + " goes back from " + before + " to " + offset + " in " + at);
    }

    /** What a stop itself wrote is no record of anybody. */
    private static boolean marksOnly(SimLog log, long from) {
        return log.batches.tailMap(from, true).values().stream().allMatch(batch -> batch.bytes().length == 0);
    }
}
