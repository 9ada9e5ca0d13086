package io.kagami.broker.group.share;

import io.kagami.broker.group.core.share.ShareOffsets.Held;
import io.kagami.broker.group.share.core.Acknowledgement;
import io.kagami.broker.group.share.core.ShareRules;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.StoredGroupConfigs;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.shard.CoordinatorMemory;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The partitions of one share group that this broker leads. One call to the coordinator is in flight at a time, and the next carries all that has
 * changed meanwhile. Thread-safe: one lock guards the partitions, and neither disk reads nor callbacks run under it.
 */
public final class LedShareGroup {
    private static final Logger LOG = LoggerFactory.getLogger(LedShareGroup.class);
    private static final int CALL_PARTITIONS_MAX = 100;

    /** Below the request timeout of clients. An acknowledgement may still take effect afterwards. */
    private static final long CONFIRM_TIMEOUT_MS = 15_000;

    /** A partition is stalled when its state has waited this long for the coordinator. */
    private static final long STALL_MS = 5_000;

    private final String groupId;
    private final ShareLeader leader;
    private final Map<TopicIdPartition, SharePartition> partitions = new LinkedHashMap<>();
    private final Set<SharePartition> due = new LinkedHashSet<>();
    private final Map<SharePartition, Long> waitingSinceMs = new LinkedHashMap<>();
    private boolean stallLogged;
    private List<Runnable> callbacks = new ArrayList<>();
    private boolean calling;

    private record Rules(Map<String, String> stored, ShareRules rules) {}

    private volatile Rules rules;

    LedShareGroup(String groupId, ShareLeader leader) {
        this.groupId = groupId;
        this.leader = leader;
    }

    public ShareRules rules() {
        ClusterImage image = leader.partitions().image();
        Map<String, String> stored = image.groupConfigs().get(groupId);
        Rules known = rules;
        if (known == null || !Objects.equals(known.stored(), stored)) {
            known = new Rules(
                    stored,
                    ShareRules.of(
                            leader.settings(),
                            StoredGroupConfigs.of(image, groupId).overrides()));
            rules = known;
        }
        return known.rules();
    }

    /** Runs the step under the lock. Then it sends what is due, and runs the callbacks. */
    <T> T locked(Supplier<T> step) {
        T result;
        List<Runnable> after = List.of();
        synchronized (this) {
            result = step.get();
            if (!calling && !due.isEmpty()) {
                beginCall();
            }
            if (!callbacks.isEmpty()) {
                after = callbacks;
                callbacks = new ArrayList<>();
            }
        }
        after.forEach(Runnable::run);
        return result;
    }

    void run(Runnable step) {
        locked(() -> {
            step.run();
            return null;
        });
    }

    /** As {@link #locked}, for a step that may change this partition. */
    <T> T with(SharePartition shared, Supplier<T> step) {
        return locked(() -> {
            T result = step.get();
            note(shared);
            return result;
        });
    }

    private void note(SharePartition shared) {
        if (shared.needsExchange()) {
            due.add(shared);
            waitingSinceMs.putIfAbsent(shared, leader.nowMs());
        }
    }

    synchronized boolean isStalled(SharePartition shared) {
        Long sinceMs = waitingSinceMs.get(shared);
        return sinceMs != null && shared.needsExchange() && leader.nowMs() - sinceMs >= STALL_MS;
    }

    synchronized boolean hasStalledPartition() {
        return waitingSinceMs.keySet().stream().anyMatch(this::isStalled);
    }

    String groupId() {
        return groupId;
    }

    private static TopicIdPartition key(Partition partition) {
        return new TopicIdPartition(partition.topicId(), partition.partition(), null);
    }

    /** Under the lock. Null if there is no heap for another partition. */
    SharePartition open(Partition partition) {
        SharePartition known = partitions.get(key(partition));
        if (known != null && known.serves(partition)) {
            return known;
        }
        if (known != null) {
            partitions.remove(key(partition)).close();
        }
        CoordinatorMemory.Share memory = leader.memory().newShare();
        if (!memory.grants(SharePartition.idleBytes(groupId), false)) {
            return null;
        }
        SharePartition opened = new SharePartition(groupId, partition, memory, callback -> callbacks.add(callback));
        partitions.put(key(partition), opened);
        return opened;
    }

    /** Each result completes when its acknowledgements are replicated, or have failed. */
    public Map<Partition, CompletableFuture<Errors>> acknowledge(
            String memberId, Map<Partition, List<Acknowledgement>> all) {
        Map<Partition, CompletableFuture<Errors>> results = new LinkedHashMap<>();
        run(() -> all.forEach((partition, runs) -> {
            SharePartition shared = partitions.get(key(partition));
            if (shared == null || !shared.serves(partition)) {
                results.put(partition, CompletableFuture.completedFuture(Errors.INVALID_RECORD_STATE));
            } else {
                results.put(partition, shared.acknowledge(memberId, runs, rules(), leader.nowMs()));
                note(shared);
            }
        }));
        results.values()
                .forEach(result ->
                        Tasks.completeOnTimeout(result, Errors.COORDINATOR_NOT_AVAILABLE, CONFIRM_TIMEOUT_MS));
        return results;
    }

    /** Makes the records available that the member holds. */
    public void release(String memberId) {
        run(() -> partitions.values().forEach(shared -> {
            shared.release(memberId, rules());
            note(shared);
        }));
    }

    /** Ends expired locks, repeats failed calls, and forgets the partitions that are idle or have moved. */
    void sweep() {
        long nowMs = leader.nowMs();
        run(() -> partitions.values().removeIf(shared -> {
            Partition current = leader.partitions()
                    .get(shared.partition().topicId(), shared.partition().partition())
                    .orElse(null);
            if (!shared.serves(current) || shared.isIdle(nowMs)) {
                shared.close();
                return true;
            }
            shared.expire(nowMs, rules());
            note(shared);
            return false;
        }));
        run(this::reviewStalls);
    }

    private void reviewStalls() {
        waitingSinceMs.keySet().removeIf(shared -> !shared.needsExchange());
        boolean stalled = hasStalledPartition();
        if (stalled && !stallLogged) {
            LOG.atWarn()
                    .addKeyValue("group", Printable.logValue(groupId))
                    .log(
                            "The coordinator does not store the state of a share group; its fetches get a retriable error");
        }
        stallLogged = stalled;
    }

    synchronized boolean isEmpty() {
        return partitions.isEmpty();
    }

    private void beginCall() {
        due.removeIf(shared -> !shared.needsExchange());
        List<SharePartition> batch = due.stream().limit(CALL_PARTITIONS_MAX).toList();
        batch.forEach(due::remove);
        List<ShareStore.Write> writes =
                batch.stream().map(SharePartition::beginExchange).toList();
        calling = !batch.isEmpty();
        if (calling) {
            callbacks.add(() -> leader.exchange(groupId, writes).whenComplete((held, failure) -> {
                if (failure != null) {
                    LOG.atLevel(Causes.of(failure) instanceof Refused ? Level.DEBUG : Level.WARN)
                            .addKeyValue("group", Printable.logValue(groupId))
                            .setCause(failure)
                            .log("The state of a share group was not stored; the call is repeated");
                }
                run(() -> endCall(batch, failure == null ? held : Map.of()));
            }));
        }
    }

    private void endCall(List<SharePartition> batch, Map<PartitionName, Held> held) {
        calling = false;
        for (SharePartition shared : batch) {
            shared.endExchange(held.get(shared.at()), rules(), leader.nowMs());
            if (held.containsKey(shared.at())) {
                waitingSinceMs.remove(shared);
                note(shared);
            } else {
                due.remove(shared);
            }
        }
    }
}
