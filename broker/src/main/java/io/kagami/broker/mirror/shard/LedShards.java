package io.kagami.broker.mirror.shard;

import io.kagami.broker.metadata.InternalTopic;
import io.kagami.broker.partition.Partition;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;

/** The partitions of an internal topic that this broker leads, each read anew for every tenure. Thread-safe; nothing blocks. */
public final class LedShards<B extends GroupCommit.Batch, C extends GroupCommit.Contents<B>> implements AutoCloseable {
    public record Shard<B extends GroupCommit.Batch, C>(
            Partition partition, int tenure, C contents, GroupCommit<B> commits) {
        public boolean isLoaded() {
            return commits.loaded().isDone();
        }

        /** Fails with NOT_COORDINATOR if the tenure has ended meanwhile. */
        public <T> CompletionStage<T> submit(GroupCommit.Write<B, T> write) {
            return commits.submit(write)
                    .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                            partition.tenure() == tenure
                                    ? Causes.of(failure)
                                    : notLed(partition.topic(), partition.partition())));
        }
    }

    private final ShardContext node;
    private final InternalTopic topic;
    private final BiFunction<Integer, Integer, C> contents;
    private final Consumer<Shard<B, C>> onLoaded;
    private final Map<Integer, Shard<B, C>> shards = new ConcurrentHashMap<>();
    private volatile boolean closed;

    /** @param contents makes the empty contents for a partition number and a tenure */
    public LedShards(
            ShardContext node,
            InternalTopic topic,
            BiFunction<Integer, Integer, C> contents,
            Consumer<Shard<B, C>> onLoaded) {
        this.node = node;
        this.topic = topic;
        this.contents = contents;
        this.onLoaded = onLoaded;
    }

    /** Opens and closes shards as the leaderships are now. */
    public void follow() {
        for (int number = 0; number < topic.partitions(); number++) {
            find(number);
        }
    }

    public Optional<Shard<B, C>> find(int number) {
        Shard<B, C> known = shards.get(number);
        return Optional.ofNullable(isCurrent(number, known) ? known : shards.compute(number, this::replace));
    }

    /** @throws Refused NOT_COORDINATOR unless this broker leads the partition */
    public Shard<B, C> get(int number) {
        return find(number).orElseThrow(() -> notLed(topic.name(), number));
    }

    private static Refused notLed(String topic, int number) {
        return new Refused(Errors.NOT_COORDINATOR.code(), "the broker does not lead " + topic + "-" + number);
    }

    /** Unlike {@link #find}, it opens and closes nothing. */
    public Optional<Shard<B, C>> known(int number) {
        return Optional.ofNullable(shards.get(number));
    }

    public Collection<Shard<B, C>> all() {
        return List.copyOf(shards.values());
    }

    @SuppressWarnings("ReferenceEquality") // A reopened log is another object.
    private boolean isCurrent(int number, Shard<B, C> known) {
        Partition leader =
                closed ? null : node.partitions().get(topic.name(), number).orElse(null);
        return known == null ? leader == null : known.partition() == leader && known.tenure() == leader.tenure();
    }

    private Shard<B, C> replace(int number, Shard<B, C> known) {
        if (isCurrent(number, known)) {
            return known;
        }
        if (known != null) {
            known.commits().close();
        }
        Partition leader = node.partitions().get(topic.name(), number).orElse(null);
        int tenure = leader == null || closed ? Partition.NOT_LEADER : leader.tenure();
        if (tenure == Partition.NOT_LEADER) {
            return null;
        }
        C empty = contents.apply(number, tenure);
        Shard<B, C> fresh = new Shard<>(
                leader,
                tenure,
                empty,
                new GroupCommit<>(new PartitionRecords(leader, tenure, node.clock()), empty, node.later()));
        fresh.commits().loaded().thenRun(() -> onLoaded.accept(fresh));
        fresh.commits().start();
        return fresh;
    }

    /** Before the partitions close. What is being written still ends. */
    @Override
    public void close() {
        closed = true;
        shards.values().forEach(shard -> shard.commits().close());
    }
}
