package io.kagami.broker.group;

import io.kagami.broker.core.group.ConsumerLimits;
import io.kagami.broker.group.core.GroupShard;
import io.kagami.broker.group.core.classic.ForwardedTopics;
import io.kagami.broker.group.core.classic.GroupLimits;
import io.kagami.broker.group.core.classic.Outcome;
import io.kagami.broker.group.core.offsets.OffsetRetention;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.group.core.record.GroupRecords;
import io.kagami.broker.group.core.record.RecordSizes;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.RetiredTopic;
import io.kagami.broker.node.Clocks;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.shard.CoordinatorMemory;
import io.kagami.broker.partition.shard.CoordinatorTimerLoop;
import io.kagami.broker.partition.shard.ShardLoad;
import io.kagami.broker.partition.shard.ShardRuntime;
import io.kagami.broker.partition.shard.core.Allowance;
import io.kagami.log.Appended;
import io.kagami.protocol.Printable;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordHeader;
import io.kagami.protocol.records.RecordView;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Runs the groups of one partition of {@code __consumer_offsets}. */
public final class ShardHost extends ShardRuntime<GroupShard, Outcome> {
    private static final Logger LOG = LoggerFactory.getLogger(ShardHost.class);

    /** Groups looked at in one go by the expiry, so that requests get their turn. */
    private static final int EXPIRY_SLICE = 200;

    /** An event of groups. */
    public interface Event extends ShardRuntime.Event<GroupShard, Outcome> {}

    private final GroupLimits limits;
    private final Supplier<ConsumerLimits> consumerLimits;
    private final Supplier<ForwardedTopics> forwarded;
    private final Cluster cluster;
    private final Partitions partitions;
    /** Deleted topics whose offsets must go before anything else is decided: one that gets the name later must not meet them. */
    private final Set<String> gone = new HashSet<>();
    /** Of these the offsets are being removed. */
    private Set<String> forgotten = Set.of();
    /** Something has happened since the last try. */
    private boolean mayForget;
    /** The load has dropped the offsets of topics that were deleted up to this metadata index. */
    private long checkedIndex = -1;

    ShardHost(
            Partition partition,
            int tenure,
            CoordinatorMemory memory,
            GroupLimits limits,
            Supplier<ConsumerLimits> consumerLimits,
            Supplier<ForwardedTopics> forwarded,
            Cluster cluster,
            Partitions partitions,
            Clocks clocks,
            CoordinatorTimerLoop timers) {
        super(partition, tenure, memory, clocks, timers);
        this.limits = limits;
        this.consumerLimits = consumerLimits;
        this.forwarded = forwarded;
        this.cluster = cluster;
        this.partitions = partitions;
        // The load begins later, on the loop. By then a client may have created one of these topics again.
        noteDeleted(partitions.image());
    }

    private void noteDeleted(ClusterImage image) {
        image.retired().values().stream()
                .map(RetiredTopic::name)
                .filter(name -> !image.topics().containsKey(name))
                .forEach(gone::add);
    }

    @Override
    protected GroupShard fresh(Allowance allowance) {
        return new GroupShard(limits, consumerLimits.get(), cluster.image(), allowance);
    }

    @Override
    protected ShardLoad load(GroupShard into) {
        // A crash or a leader change may have come between a topic's deletion and that of its offsets.
        // The published image may not include this broker's election yet, nor what the previous leader knew.
        ClusterImage image = partitions.image();
        // On a single node, the load misses stale offsets from before format 7, and those of a topic that returns with
        // its ID.
        checkedIndex = image.brokers().singleNode() ? -1 : image.index();
        noteDeleted(image);
        return new ShardLoad(partition()::view, new ShardLoad.Reader() {
            @Override
            public boolean replay(RecordView at, BatchView batch) {
                Optional<GroupRecord> record = GroupRecords.decode(at.key(), at.value())
                        .map(decoded -> CommitStamp.unlessStale(decoded, at.headers(), image));
                if (record.isPresent() && batch.transactional()) {
                    into.await(batch.producerId(), record.get(), at.offset());
                } else {
                    record.ifPresent(known -> into.replay(known, at.offset()));
                }
                return record.isPresent();
            }

            @Override
            public void end(long producerId, boolean commit) {
                into.onTransactionEnd(producerId, commit);
            }
        });
    }

    @Override
    protected List<Supplier<ByteBuffer>> batches(Outcome outcome, long nowMs) {
        return RecordSizes.batches(outcome.records()).stream()
                .<Supplier<ByteBuffer>>map(records -> () -> batch(records, outcome.producer(), nowMs))
                .toList();
    }

    private ByteBuffer batch(List<GroupRecord> records, Outcome.Producer producer, long nowMs) {
        BatchBuilder batch = new BatchBuilder(Codec.NONE);
        if (producer != null) {
            batch.producer(producer.id(), producer.epoch(), -1).transactional();
        }
        ClusterImage image = cluster.image();
        for (GroupRecord record : records) {
            byte[] value = GroupRecords.value(record);
            if (value != null && record instanceof GroupRecord.Offset offset) {
                List<RecordHeader> stamp = CommitStamp.headers(offset, image);
                batch.append(nowMs, ByteBuffer.wrap(GroupRecords.key(record)), ByteBuffer.wrap(value), stamp);
            } else {
                batch.append(nowMs, GroupRecords.key(record), value);
            }
        }
        return batch.build();
    }

    @Override
    protected void loaded(ShardLoad from) {
        shard().onForwarding(forwarded.get());
        LOG.atLevel(from.records() == 0 ? Level.DEBUG : Level.INFO)
                .addKeyValue("partition", name())
                .addKeyValue("groups", shard().groupIds().size())
                .addKeyValue("records", from.records())
                .addKeyValue("foreign", from.foreign())
                .log("Coordinator shard loaded");
    }

    /**
     * Appends the marker that ends the producer's transaction here; what it committed counts from then on.
     *
     * @param writeMarker appends the marker to this shard's partition
     */
    public CompletionStage<Void> endTransaction(
            long producerId, boolean commit, Function<Partition, CompletionStage<Appended>> writeMarker) {
        return append(writeMarker, () -> shard().onTransactionEnd(producerId, commit));
    }

    /** The topics, or the settings of groups or brokers, have changed. */
    void imageChanged() {
        post(() -> {
            if (shard() != null) { // the tenure can end before the first load
                shard().onImage(cluster.image());
                shard().onLimits(consumerLimits.get());
            }
            super.later(() -> {
                if (free()) {
                    shard().onForwarding(forwarded.get());
                }
            });
        });
    }

    /** @param index of the first image without that incarnation of the topic */
    void topicDeleted(String topic, long index) {
        post(() -> {
            if (index <= checkedIndex) {
                return; // the remaining offsets belong to a newer topic with this name
            }
            gone.add(topic);
            mayForget = true;
            drain();
        });
    }

    @Override
    protected void later(Runnable task) {
        mayForget = true;
        super.later(task);
    }

    /** Forgets deleted topics. What cannot be written is tried again with the next event. */
    @Override
    protected void first() {
        if (!free() || gone.isEmpty() || !mayForget) {
            return;
        }
        mayForget = false;
        forgotten = Set.copyOf(gone);
        gone.clear();
        decide(() -> shard().onTopicsDeleted(forgotten, nowMs()));
        if (free()) {
            forgotten = Set.of(); // there were none, or it is done
        }
    }

    @Override
    protected void forgetting() {
        gone.addAll(forgotten);
        mayForget = true;
        forgotten = Set.of();
    }

    /** Looks for offsets and groups whose time is over. */
    void expire(OffsetRetention retention) {
        post(() -> later(() -> {
            if (free()) {
                expireSome(shard().groupIds().iterator(), retention);
            }
        }));
    }

    private void expireSome(Iterator<String> groupIds, OffsetRetention retention) {
        for (int i = 0; i < EXPIRY_SLICE && groupIds.hasNext(); i++) {
            String groupId = groupIds.next();
            later(() -> decide(() -> shard().onExpiry(groupId, retention, settledMs())));
        }
        if (groupIds.hasNext()) {
            later(() -> expireSome(groupIds, retention));
        }
    }

    @Override
    protected void done(Outcome outcome) {
        for (Outcome.Transition moved : outcome.transitions()) {
            LOG.atInfo()
                    .addKeyValue("group", Printable.logValue(moved.groupId()))
                    .addKeyValue("from", moved.from())
                    .addKeyValue("to", moved.to())
                    .addKeyValue("generation", moved.generation())
                    .addKeyValue("members", moved.members())
                    .addKeyValue("reason", moved.reason())
                    .log("Group state changed");
        }
    }

    @Override
    protected void written() {
        if (!forgotten.isEmpty()) {
            forgotten = Set.of();
            force();
        }
    }

    @Override
    protected void notWritten(Outcome outcome, Throwable why) {
        gone.addAll(forgotten);
        forgotten = Set.of();
        LOG.atLevel(why instanceof NotEnoughReplicasException ? Level.DEBUG : Level.WARN)
                .addKeyValue("partition", name())
                .addKeyValue("group", Printable.logValue(outcome.groupId()))
                .addKeyValue("records", outcome.records().size())
                .addKeyValue("reason", why.toString())
                .log("Group records were not written");
    }

    ClusterImage image() {
        return cluster.image();
    }
}
