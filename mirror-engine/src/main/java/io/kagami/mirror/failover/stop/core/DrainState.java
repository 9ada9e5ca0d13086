package io.kagami.mirror.failover.stop.core;

import io.kagami.mirror.core.failover.Drain;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.status.Notice;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The state machine of a drain. A topic is drained if it is complete in the rounds before and after a successful sync. If any of the drained topics
 * is forwarded, their writes are then held until the end offsets are proven.
 *
 * @param topics those that are being synced or switched, or at the end those that are drained
 * @param last whether this is the one sync after the timeout
 * @param failures why the last sync of each topic has failed
 * @param switchDeadlineMs when a switch gives up
 */
public record DrainState(
        Times times,
        Step step,
        List<String> topics,
        boolean last,
        Round round,
        Map<String, List<Notice>> failures,
        long switchDeadlineMs) {
    /** After the timeout, topics that are complete get this long for their last sync. */
    public static final long GRACE_MS = 30_000;

    /** How long the writes of forwarded topics are held at most, besides {@link Times#allowanceMs}. */
    public static final long PROOF_MS = 5_000;

    /** Watching the source's groups takes longer than the default timeout, so it may use a part of the grace period. */
    private static final long WATCH_MS = Drain.WAIT_MS + 20_000;

    public enum Step {
        /** The first round. */
        BEGIN,
        /** Another round, after a pause. */
        WAIT,
        /** Compares the last batches of the topics that are not forwarded, and flushes the others. */
        COMPARE,
        /** Syncs configs, group offsets and ACLs. */
        SYNC,
        /** The round that must find the synced topics still complete. */
        CONFIRM,
        /** Holds the writes of the forwarded topics. */
        CLOSE,
        /** Waits until their leaders have acknowledged all earlier writes. */
        QUIESCE,
        /** Compares the end offsets and the last batches. */
        PROVE,
        /** Forwards the writes again, after a failed switch. */
        REOPEN,
        /** Another round, once the held writes have passed. */
        RETRY,
        /** Reads who has made the last switch fail. */
        REPORT,
        END
    }

    /** @param allowanceMs the additional time for a request to all leaders of a large mirror */
    public record Times(long startedAtMs, long timeoutMs, long allowanceMs) {
        public long deadlineMs() {
            return startedAtMs + timeoutMs;
        }
    }

    /**
     * The result of the last round.
     *
     * @param waiting why each topic was not complete
     * @param ends of the partitions that had all records
     * @param lateAtMs from when the drain no longer waits for those topics
     */
    public record Round(
            Map<String, List<Notice>> waiting,
            int complete,
            Set<String> forwarded,
            Map<MirrorPartition, Drain> ends,
            long lateAtMs) {}

    public static DrainState begin(Times times) {
        Round none = new Round(Map.of(), 0, Set.of(), Map.of(), times.deadlineMs());
        return new DrainState(times, Step.BEGIN, List.of(), false, none, Map.of(), 0);
    }

    private DrainState to(Step next) {
        return to(next, topics, round);
    }

    private DrainState to(Step next, List<String> nextTopics, Round nextRound) {
        return new DrainState(times, next, nextTopics, last, nextRound, failures, switchDeadlineMs);
    }

    /** @param ties as of the last sync */
    public DrainState afterRound(DrainRound observed, Ties ties, long nowMs) {
        Map<String, List<Notice>> waiting = new HashMap<>();
        Map<MirrorPartition, Drain> ends = new HashMap<>();
        observed.topics().forEach(topic -> waiting.put(topic.name(), topic.judge(ends, observed.requestedAtMs())));
        waiting.values().removeIf(List::isEmpty);
        List<String> complete = observed.topics().stream()
                .map(DrainRound.Topic::name)
                .filter(name -> !waiting.containsKey(name))
                .toList();
        boolean watching =
                times.timeoutMs == Drain.WAIT_MS && observed.topics().stream().anyMatch(DrainRound.Topic::isWatched);
        Round next = new Round(
                waiting,
                complete.size(),
                observed.topics().stream()
                        .filter(DrainRound.Topic::forwarded)
                        .map(DrainRound.Topic::name)
                        .collect(Collectors.toSet()),
                ends,
                watching ? times.startedAtMs + WATCH_MS : times.deadlineMs());
        return decide(complete, next, ties, nowMs);
    }

    private DrainState decide(List<String> complete, Round next, Ties ties, long nowMs) {
        boolean late = nowMs >= next.lateAtMs;
        if (!late && !next.waiting.isEmpty()) {
            // Synced offsets would be old by the time that the other topics are complete.
            return to(Step.WAIT, List.of(), next);
        }
        List<String> healthy =
                complete.stream().filter(topic -> !failures.containsKey(topic)).toList();
        List<String> drained =
                healthy.stream().filter(Set.copyOf(topics)::contains).toList();
        if (drained.size() < complete.size() && !last) {
            // The last sync omits topics that keep failing, so that they do not hold back the others.
            return new DrainState(
                    times, Step.COMPARE, late && !healthy.isEmpty() ? healthy : complete, late, next, failures, 0);
        }
        Map<String, Notice> held = ties.heldBack(drained);
        List<String> moving =
                drained.stream().filter(topic -> !held.containsKey(topic)).toList();
        Map<String, List<Notice>> waiting = new HashMap<>(next.waiting);
        held.forEach((topic, cause) -> waiting.put(topic, List.of(cause)));
        Round decided = new Round(waiting, next.complete, next.forwarded, next.ends, next.lateAtMs);
        Step step = moving.stream().anyMatch(next.forwarded::contains) ? Step.CLOSE : Step.END;
        return new DrainState(times, step, moving, last, decided, failures, nowMs + proofMs());
    }

    public long proofMs() {
        return PROOF_MS + times.allowanceMs;
    }

    /** Earlier failures stay until the sync has ended, so that a drain that times out during it still names them. */
    public DrainState afterComparison(Map<String, List<Notice>> differences) {
        return withFailures(Step.SYNC, List.of(), differences);
    }

    /** @param found includes the differences of the comparison */
    public DrainState afterSync(Map<String, List<Notice>> found) {
        return withFailures(Step.CONFIRM, topics, found);
    }

    private DrainState withFailures(Step next, Collection<String> checked, Map<String, List<Notice>> found) {
        Map<String, List<Notice>> all = new HashMap<>(failures);
        checked.forEach(all::remove);
        all.putAll(found);
        return new DrainState(times, next, topics, last, round, all, switchDeadlineMs);
    }

    /** @param quiet whether no forwarded write awaits its acknowledgement */
    public DrainState afterHold(boolean quiet) {
        return to(quiet ? Step.PROVE : Step.QUIESCE);
    }

    public DrainState afterProof(Map<MirrorPartition, Long> proven, long nowMs) {
        Map<MirrorPartition, Drain> ends = new HashMap<>(round.ends);
        proven.forEach((id, end) -> ends.putIfAbsent(id, new Drain(end, nowMs)));
        return to(Step.END, topics, new Round(round.waiting, round.complete, round.forwarded, ends, round.lateAtMs));
    }

    /** All topics wait again. */
    public DrainState afterFailedSwitch(Notice cause) {
        Map<String, List<Notice>> waiting = new HashMap<>(round.waiting);
        topics.forEach(topic -> waiting.put(topic, List.of(cause)));
        Round next = new Round(waiting, 0, round.forwarded, round.ends, round.lateAtMs);
        return new DrainState(times, Step.REOPEN, List.of(), false, next, failures, 0);
    }

    public DrainState afterReopening(long nowMs) {
        return to(nowMs >= times.deadlineMs() ? Step.REPORT : Step.RETRY);
    }

    /** Ends without a drained topic. */
    public DrainState abandoned() {
        return to(Step.END, List.of(), round);
    }

    /** Whether writes are held, in which case only the switch's own deadline ends the drain. */
    public boolean isSwitching() {
        return step == Step.CLOSE || step == Step.QUIESCE || step == Step.PROVE;
    }

    public boolean isSwitchOverdue(long nowMs) {
        return isSwitching() && nowMs >= switchDeadlineMs;
    }

    /** Whether a request to a source that hangs has outlasted the timeout. A round that is on time has ended by then. */
    public boolean isOverdue(long nowMs) {
        boolean waits = step == Step.BEGIN || step == Step.WAIT || step == Step.RETRY;
        return !isSwitching()
                && (nowMs >= times.deadlineMs() + GRACE_MS + times.allowanceMs
                        || (waits && nowMs >= round.lateAtMs + Drain.STILL_MS + times.allowanceMs / 10));
    }

    /** Empty if the topic only awaits the source's confirmation. */
    public Optional<List<Notice>> obstacles(String topic) {
        return Optional.ofNullable(round.waiting.getOrDefault(topic, failures.get(topic)));
    }
}
