package io.kagami.broker.metadata.core;

import static io.kagami.broker.metadata.core.PartitionImage.NO_LEADER;

import io.kagami.broker.metadata.core.PartitionImage.LogEnd;
import io.kagami.broker.metadata.core.ReplicationChange.Failure;
import io.kagami.broker.metadata.core.ReplicationChange.IsrChange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * Computes the next state of one partition: events change the draft, and {@link #result} draws the consequences.
 *
 * <p>The invariant is that every member of the ISR and the ELR has all committed records. It holds for the ELR because the high watermark
 * stands still while the ISR is below its minimum.
 */
final class PartitionChange {
    private final PartitionImage before;
    private final Brokers brokers;
    private final ReplicationPolicy policy;
    private final Map<Integer, LogEnd> logEnds;
    private List<Integer> replicas;
    private List<Integer> adding;
    private List<Integer> removing;
    private List<Integer> isr;
    private List<Integer> elr;
    private List<Integer> lastKnownElr;
    private List<Integer> offline;
    private List<Integer> lastRemoved;
    private List<Integer> lost;
    private Mirroring mirroring;
    private int leader;
    private boolean elected;
    private boolean bumped;
    private boolean uncleanRequested;
    private boolean lossy;
    private boolean lostOnlyLog;

    /** @param brokers as they are after the record */
    PartitionChange(PartitionImage before, Brokers brokers, ReplicationPolicy policy) {
        this.before = before;
        this.brokers = brokers;
        this.policy = policy;
        this.replicas = before.replicas();
        this.adding = before.adding();
        this.removing = before.removing();
        this.isr = before.isr();
        this.elr = before.elr();
        this.lastKnownElr = before.lastKnownElr();
        this.offline = before.offline();
        this.lastRemoved = before.lastRemoved();
        this.lost = before.lost();
        this.logEnds = new HashMap<>(before.logEnds());
        this.mirroring = before.mirroring();
        this.leader = before.leader();
    }

    /** The broker has started again. It reports replicas that are still offline before it is unfenced. */
    void restarted(int broker, boolean clean) {
        if (!clean) {
            failed(broker, Failure.RECOVERED);
        }
        offline = minus(offline, List.of(broker));
    }

    void failed(int broker, Failure failure) {
        if (!replicas.contains(broker)) {
            return;
        }
        boolean tracksLoss = failure == Failure.LOST && brokers.supports(PastFeature.REPLICA_LOSS);
        // A single node has no other replica to elect, so it stays the leader.
        if (brokers.singleNode()) {
            // A new leader epoch tells consumers that offsets are reused. A mirror fetches the same records again.
            lossy |= tracksLoss;
            lostOnlyLog |= tracksLoss;
            bumped |= tracksLoss && !mirroring.readOnly();
            return;
        }
        List<Integer> one = List.of(broker);
        replaceIsr(minus(isr, one));
        if (elr.contains(broker)) {
            elr = minus(elr, one);
            lastKnownElr = plus(lastKnownElr, one);
        }
        logEnds.remove(broker);
        if (tracksLoss) {
            lastKnownElr = minus(lastKnownElr, one);
            lastRemoved = lastRemoved.contains(broker) ? List.of() : lastRemoved;
            lost = plus(lost, one);
            return;
        }
        if (failure == Failure.LOST && lastKnownElr.contains(broker)) {
            // The best remaining log can be on any replica.
            lastKnownElr = minus(minus(replicas, isr), elr);
        }
        // A new epoch makes the leader forget what the replica acknowledged.
        bumped |= failure == Failure.OFFLINE;
        offline = failure == Failure.OFFLINE ? plus(offline, one) : minus(offline, one);
    }

    /** The proposal proves that the leader ran with its log after the loss, so the lost logs are not the last copies. */
    void discardLost(int proposer, int partitionEpoch, long index) {
        if (leader == proposer && partitionEpoch == before.partitionEpoch()) {
            mirroring = mirroring.truncate(lost, Truncation.restartAt(0), index);
            lost = List.of();
        }
    }

    void changeIsr(int proposer, IsrChange change) {
        Map<Integer, Long> members = change.members();
        if (leader != proposer || change.partitionEpoch() != before.partitionEpoch()) {
            return;
        }
        // A leader may resign in favor of enough in-sync followers, as it does when its disk is full.
        boolean mayResign = brokers.supports(PastFeature.REPLICA_LOSS)
                && isr.containsAll(members.keySet())
                && members.size() >= policy.minIsr(replicas.size() - adding.size());
        if (!members.containsKey(leader) && !mayResign) {
            return;
        }
        for (Map.Entry<Integer, Long> member : members.entrySet()) {
            int id = member.getKey();
            boolean eligible = replicas.contains(id)
                    && available(id)
                    && !lost.contains(id)
                    && brokers.epoch(id) == member.getValue();
            if (!eligible && !isr.contains(id)) {
                return;
            }
        }
        replaceIsr(replicasThat(members::containsKey));
    }

    void reportLogEnd(int broker, int leaderEpoch, LogEnd end) {
        if (before.comparesLogOf(broker, brokers) && leaderEpoch == before.leaderEpoch()) {
            logEnds.put(broker, end);
        }
    }

    void electPreferred() {
        int preferred = replicas.isEmpty() ? leader : replicas.get(0);
        if (preferred != leader && isr.contains(preferred) && available(preferred)) {
            lead(preferred);
        }
    }

    void allowUncleanElection() {
        uncleanRequested = true;
    }

    /** {@link ReplicationRules#checkReassignment} has accepted the target. An empty one cancels the reassignment. */
    void reassign(List<Integer> wanted, long index) {
        List<Integer> target = wanted.isEmpty() ? minus(replicas, adding) : wanted;
        if (brokers.supports(PastFeature.REPLICATED_MIRRORS)) {
            // A broker that was down may have kept a log from an earlier assignment, and has missed its truncations.
            mirroring = mirroring.truncate(minus(target, replicas), Truncation.restartAt(0), index);
        }
        // Replicas of a superseded reassignment may hold the only copy, so they stay until the new one completes.
        adding = plus(adding, minus(target, replicas));
        removing = minus(replicas, target);
        replicas = plus(target, removing);
    }

    PartitionImage result() {
        if (replicas.isEmpty()) {
            return brokers.all().isEmpty()
                    ? before
                    : PartitionImage.created(List.of(brokers.all().get(0).id()), before.leaderEpoch())
                            .with(mirroring);
        }
        // A single node leads even while it is fenced, so that it starts without an election.
        boolean standalone = brokers.singleNode() && replicas.size() == 1 && leader != NO_LEADER;
        if (!standalone) {
            replaceIsr(replicasThat(id -> isr.contains(id) && available(id)));
            List<Integer> target = minus(replicas, removing);
            if ((!adding.isEmpty() || !removing.isEmpty()) && mayComplete(target)) {
                restrictTo(target);
            }
            if (!isr.contains(leader)) {
                elect();
            }
        }
        PartitionImage after = build(before.partitionEpoch());
        return after.equals(before) ? before : build(before.partitionEpoch() + 1);
    }

    /** After {@link #result}: whether the partition continues with a log that may lack committed records. */
    boolean lossy() {
        return lossy;
    }

    /** After {@link #result}: whether the cause of {@link #lossy} is the loss of the only replica's log. */
    boolean lostOnlyLog() {
        return lostOnlyLog;
    }

    private PartitionImage build(int partitionEpoch) {
        int leaderEpoch = before.leaderEpoch() + (elected || bumped ? 1 : 0);
        int electedEpoch = elected ? leaderEpoch : before.electedEpoch();
        return new PartitionImage(
                replicas,
                adding,
                removing,
                leader,
                leaderEpoch,
                electedEpoch,
                partitionEpoch,
                isr,
                elr,
                lastKnownElr,
                offline,
                lastRemoved,
                lost,
                logEnds,
                mirroring);
    }

    /** A cancellation need not wait for every original replica, but must not drop a copy that counts towards the minimum ISR. */
    private boolean mayComplete(List<Integer> target) {
        List<Integer> lagging = minus(target, isr);
        boolean cancelled = adding.containsAll(removing) && removing.containsAll(adding);
        boolean dropsCopy =
                removing.stream().anyMatch(id -> isr.contains(id) || elr.contains(id) || lastKnownElr.contains(id));
        return lagging.isEmpty()
                || (cancelled && (!dropsCopy || target.size() - lagging.size() >= policy.minIsr(target.size())));
    }

    private void restrictTo(List<Integer> remaining) {
        List<Integer> dropped = minus(replicas, remaining);
        replicas = remaining;
        adding = List.of();
        removing = List.of();
        isr = minus(isr, dropped);
        elr = minus(elr, dropped);
        lastKnownElr = minus(lastKnownElr, dropped);
        offline = minus(offline, dropped);
        lastRemoved = minus(lastRemoved, dropped);
        lost = minus(lost, dropped);
        dropped.forEach(logEnds::remove);
        mirroring = mirroring.without(dropped);
        bumped |= !dropped.isEmpty();
    }

    /** Replaces the ISR. Members that leave it stay eligible if it ends below its minimum. */
    private void replaceIsr(List<Integer> next) {
        if (next.size() >= policy.minIsr(replicas.size() - adding.size())) {
            elr = List.of();
            lastKnownElr = List.of();
            if (brokers.supports(PastFeature.REPLICA_LOSS) && !next.containsAll(isr)) {
                lastRemoved = minus(isr, next);
            }
        } else {
            elr = minus(plus(elr, isr), next);
            lastKnownElr = minus(lastKnownElr, next);
        }
        lastRemoved = minus(lastRemoved, next);
        isr = next;
    }

    private void elect() {
        if (!isr.isEmpty()) {
            lead(isr.get(0));
            return;
        }
        Optional<Integer> clean = firstAvailable(elr)
                .or(
                        brokers.supports(PastFeature.REPLICA_LOSS)
                                ? this::bestOfComparedLogs
                                : this::mostCompleteOfVersion4);
        Optional<Integer> unclean = uncleanRequested || policy.uncleanElection() ? leastBehind() : Optional.empty();
        if (clean.isPresent() && !(elr.isEmpty() && lastKnownElr.isEmpty())) {
            lossy |= elr.isEmpty() && comparison().provesLoss(clean.get());
            replaceIsr(List.of(clean.get()));
            lead(clean.get());
        } else if (clean.isPresent() || unclean.isPresent()) {
            leadWithLoss(clean.or(() -> unclean).orElseThrow());
        } else if (leader != NO_LEADER) {
            lead(NO_LEADER);
        }
    }

    /** The replica's log is the truth from now on, so the claims of the others end. */
    private void leadWithLoss(int broker) {
        List<Integer> one = List.of(broker);
        lostOnlyLog = replicas.size() == 1 && lost.contains(broker);
        if (lost.contains(broker) && (mirroring.readOnly() || mirroring.releasedAtMs() >= 0)) {
            // An older copy can predate a mirror's truncation, which leader epochs do not reveal.
            lost = replicas;
        }
        lossy = true;
        isr = one;
        elr = List.of();
        lastKnownElr = List.of();
        lastRemoved = minus(lastRemoved, one);
        lost = minus(lost, one);
        lead(broker);
    }

    private LogComparison comparison() {
        return new LogComparison(replicas, lastKnownElr, lastRemoved, lost, logEnds);
    }

    /** Empty while a replica is eligible, or one whose log must be compared has not reported it. */
    private Optional<Integer> bestOfComparedLogs() {
        if (!elr.isEmpty()) {
            return Optional.empty();
        }
        List<Integer> required = comparison().required(id -> brokers.hasReturned(id) && !offline.contains(id));
        return required.size() == 1 || logEnds.keySet().containsAll(required)
                ? firstAvailable(comparison().best(required))
                : Optional.empty();
    }

    /** The last known eligible replica with the best log, once no replica is eligible and all of them have reported. */
    private Optional<Integer> mostCompleteOfVersion4() {
        if (!elr.isEmpty() || lastKnownElr.size() <= 1) {
            return elr.isEmpty() ? firstAvailable(lastKnownElr) : Optional.empty();
        }
        if (!logEnds.keySet().containsAll(lastKnownElr)) {
            return Optional.empty();
        }
        LogEnd best = lastKnownElr.stream().map(logEnds::get).max(LogEnd.ORDER).orElseThrow();
        return firstAvailable(replicasThat(id -> best.equals(logEnds.get(id))));
    }

    /** The candidate of an unclean election. A last known eligible replica had all committed records until it crashed. */
    private Optional<Integer> leastBehind() {
        if (brokers.supports(PastFeature.REPLICA_LOSS)) {
            // Only an operator's request elects a lost replica while another one may return.
            return firstAvailable(
                    comparison().best(replicasThat(id -> available(id) && (uncleanRequested || !lost.contains(id)))));
        }
        if (brokers.metadataVersion() <= Registration.VERSION_3) {
            return firstAvailable(replicas);
        }
        return replicasThat(id -> available(id) && logEnds.containsKey(id)).stream()
                .max(Comparator.comparing(logEnds::get, LogEnd.ORDER))
                .or(() -> firstAvailable(lastKnownElr))
                .or(() -> firstAvailable(replicas));
    }

    private void lead(int broker) {
        leader = broker;
        elected = true;
        mirroring = mirroring.withPointDue(mirroring.readOnly() && replicas.size() > 1);
        logEnds.clear();
    }

    private Optional<Integer> firstAvailable(List<Integer> candidates) {
        return replicasThat(id -> candidates.contains(id) && available(id)).stream()
                .findFirst();
    }

    private boolean available(int broker) {
        return brokers.isActive(broker) && !offline.contains(broker);
    }

    private List<Integer> replicasThat(IntPredicate test) {
        return filter(replicas, test);
    }

    private static List<Integer> minus(List<Integer> all, Collection<Integer> removed) {
        return all.isEmpty() || removed.isEmpty() ? all : filter(all, id -> !removed.contains(id));
    }

    /** Returns the same list if all pass: this runs for every partition when a broker is fenced, and the images share the list. */
    private static List<Integer> filter(List<Integer> all, IntPredicate test) {
        List<Integer> kept = new ArrayList<>(all.size());
        for (int i = 0; i < all.size(); i++) {
            if (test.test(all.get(i))) {
                kept.add(all.get(i));
            }
        }
        return kept.size() == all.size() ? all : List.copyOf(kept);
    }

    private static List<Integer> plus(List<Integer> all, List<Integer> added) {
        List<Integer> union = new ArrayList<>(all);
        union.addAll(minus(added, all));
        return union;
    }
}
