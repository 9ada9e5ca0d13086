package io.kagami.sim.lifecycle;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.sim.client.Client;
import io.kagami.sim.client.Records;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.client.ShareMember;
import io.kagami.sim.client.ShareMember.Delivery;
import io.kagami.sim.fault.Fault;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.SourceShareGroups;
import io.kagami.sim.world.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/** A {@code read_committed} share group with two members, on the cluster that has the topic's applications. They join for each step, so that a handover can succeed. */
final class ShareQueue {
    static final String ID = "q";

    /** A member that could not leave is soon removed. */
    static final Map<String, String> SETTINGS = Map.of(
            "group.share.min.session.timeout.ms",
            "6000",
            "group.share.session.timeout.ms",
            "6000",
            "group.share.delivery.count.limit",
            "10");

    private static final int HOLD_MS_MAX = 600;
    private static final int WAIT_MS = 300;
    private static final int LOCK_MS = 30_000;

    /** A period in which the topic is writable on Kagami. */
    private record Period(TopicPartition partition, int starts) {}

    /** What one fetch has locked, until the member acknowledges it. */
    private record Held(Period period, int tenure, List<Delivery> deliveries, List<String> takenAway) {}

    final List<Worker> workers;
    private final LifecycleWorld world;
    private final History history;
    private final Traffic traffic;

    /** The records that a member has accepted or rejected, whether or not that was confirmed. */
    private final Set<String> processed = new HashSet<>();

    private final Map<Period, Set<Long>> confirmed = new HashMap<>();
    private final List<Held> held = new ArrayList<>();

    ShareQueue(LifecycleWorld world, History history, Traffic traffic) {
        this.world = world;
        this.history = history;
        this.traffic = traffic;
        this.workers = List.of(new Worker("a"), new Worker("b"));
        world.source.shares.enable();
        Worker first = workers.get(0);
        first.client.retry(LifecycleWorld.PATIENCE_MS, () -> {
            first.member.configure(new TreeMap<>(
                    Map.of("share.auto.offset.reset", "earliest", "share.isolation.level", "read_committed")));
            return null;
        });
    }

    private void requireProcessed(TopicPartition partition, long offset, String name, String cluster) {
        world.require(
                processed.contains(name)
                        || history.hasDiverged(partition)
                        || history.isAbortedByStop(history.write(name)),
                Invariant.SHARE_DELIVERY,
                () -> "The share group skips " + history.write(name) + " at " + offset + " on " + cluster);
    }

    void consumeOnSource(TopicPartition partition) {
        SourceLog log = world.sourceLog(partition);
        world.require(
                world.source.shares.fencingReads == 0,
                Invariant.UNHARMED_TARGET,
                () -> "The mirror has fenced a leader of the source's share group");
        if (log == null) {
            return;
        }
        SourceShareGroups.State state = world.source.shares.state(ID, partition.topic(), partition.partition());
        NavigableMap<Long, String> visible = world.visibleOnSource(partition);
        Map<Long, ShareState.Delivery> results = new TreeMap<>();
        for (long offset = 0; offset < Math.min(log.shown(), log.firstUnstable); offset++) {
            String name = visible.get(offset);
            if (state.isDone(offset) && name != null) {
                requireProcessed(partition, offset, name, "the source");
            } else if (name != null && world.random.nextInt(4) == 0) {
                results.put(offset, ShareState.Delivery.AVAILABLE);
            } else if (!state.isDone(offset)) {
                results.put(offset, name == null ? ShareState.Delivery.ARCHIVED : ShareState.Delivery.ACKNOWLEDGED);
                processed.add(name);
            }
        }
        if (!results.isEmpty()) {
            state.acknowledge(results, log.epoch);
        }
    }

    /** Consumes all that the partition has on Kagami. The other applications must be held. */
    void finish(TopicPartition partition) {
        Worker worker = workers.get(0);
        worker.client.retry(LifecycleWorld.PATIENCE_MS, () -> {
            long end = worker.records.offset(partition, Records.LATEST, IsolationLevel.READ_COMMITTED);
            NavigableMap<Long, String> visible = LifecycleWorld.names(worker.records.consume(partition, 0, end));
            worker.consume(partition, true);
            // The offsets of a gap at the log end are passed with the next batch.
            if (!visible.isEmpty() && worker.member.position(partition).offset() <= visible.lastKey()) {
                throw new RequestFailed(
                        Errors.OFFSET_NOT_AVAILABLE,
                        "the share group has not passed " + visible.lastKey() + " of " + partition);
            }
            visible.forEach((offset, name) -> requireProcessed(partition, offset, name, "Kagami"));
            return null;
        });
    }

    final class Worker {
        final Client client;
        private final Records records;
        private final ShareMember member;

        private Worker(String memberId) {
            this.client = new Client(world.simulated, "share " + memberId, Duration.ofSeconds(20));
            this.records = new Records(client);
            this.member = new ShareMember(client, ID, memberId);
        }

        void step(TopicPartition partition) {
            Role role = world.role(partition.topic());
            if (role.isWritable()) {
                if (!world.attempt(() -> consume(partition, false))) {
                    client.backOff();
                }
            } else if (role.followsSource() && traffic.usesSource(partition.topic())) {
                consumeOnSource(partition);
            }
        }

        private Period period(TopicPartition partition) {
            return world.role(partition.topic()).isWritable()
                    ? new Period(partition, history.starts(partition.topic()))
                    : null;
        }

        private int tenure(TopicPartition partition) {
            TopicImage topic = world.mirror.topic(partition.topic());
            return topic == null ? -1 : topic.partition(partition.partition()).electedEpoch();
        }

        /** @param eager whether it accepts everything at once */
        private void consume(TopicPartition partition, boolean eager) {
            Period period = period(partition);
            Set<Long> confirmedBefore = Set.copyOf(confirmed.getOrDefault(period, Set.of()));
            int tenure = tenure(partition);
            long askedAtMs = world.nowMs();
            member.join(partition.topic());
            Held own = new Held(
                    period,
                    tenure,
                    member.fetch(
                            partition, eager ? 500 : 1 + world.random.nextInt(8), world.random.nextBoolean(), WAIT_MS),
                    new ArrayList<>());
            if (period != null && period.equals(period(partition))) {
                judge(own, confirmedBefore);
            }
            held.add(own);
            world.simulated.sleep(eager ? 0 : world.random.nextInt(HOLD_MS_MAX));
            held.remove(own);
            SortedMap<Long, AcknowledgeType> results = new TreeMap<>();
            Set<Long> done = new HashSet<>();
            for (Delivery each : own.deliveries()) {
                int choice = eager || each.count() > 2 ? 0 : world.random.nextInt(8);
                if (choice < 7) {
                    results.put(
                            each.offset(),
                            choice < 4
                                    ? AcknowledgeType.ACCEPT
                                    : choice < 5 ? AcknowledgeType.REJECT : AcknowledgeType.RELEASE);
                }
                if (choice < 5 && each.record() != null) {
                    processed.add(Write.nameOf(each.record()));
                    done.add(each.offset());
                }
            }

            Errors error = member.acknowledge(results, true);
            if (period != null && period.equals(period(partition))) {
                world.require(
                        own.takenAway().isEmpty()
                                || tenure != tenure(partition)
                                || world.nowMs() - askedAtMs >= LOCK_MS
                                || mayLoseState(),
                        Invariant.SHARE_DELIVERY,
                        () -> "Two members have locked " + own.takenAway() + " of " + partition);
                if (error == Errors.NONE && !done.isEmpty()) {
                    confirmed.computeIfAbsent(period, any -> new HashSet<>()).addAll(done);
                    world.outcomes.accept(Outcome.SHARE_ACKNOWLEDGEMENT);
                }
            }
            member.leave();
        }

        private void judge(Held own, Set<Long> confirmedBefore) {
            for (Delivery each : own.deliveries()) {
                String name = each.record() == null ? null : Write.nameOf(each.record());
                world.require(
                        !confirmedBefore.contains(each.offset()) || mayLoseState(),
                        Invariant.SHARE_DELIVERY,
                        () -> history.write(name) + " is delivered again at " + each.offset()
                                + " after its acknowledgement was confirmed");
                held.stream()
                        .filter(other -> own.period().equals(other.period())
                                && other.deliveries().stream()
                                        .anyMatch(earlier ->
                                                earlier.offset() == each.offset() && earlier.count() <= each.count()))
                        .forEach(other -> other.takenAway().add(name + " at " + each.offset()));
            }
        }
    }

    /** Damage can cost a single node its committed offsets. */
    private boolean mayLoseState() {
        return world.mix.nodes() == 1 && world.mix.faults().contains(Fault.CORRUPTION);
    }
}
