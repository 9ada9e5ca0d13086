package io.kagami.broker.server.coordinators;

import io.kagami.broker.group.CoordinatorGroups;
import io.kagami.broker.group.GroupCoordinator;
import io.kagami.broker.group.api.CommitHandler;
import io.kagami.broker.group.api.ConsumerGroupHandler;
import io.kagami.broker.group.api.GroupHandler;
import io.kagami.broker.group.core.offsets.OffsetRetention;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.network.api.PatternLoop;
import io.kagami.broker.network.peer.Peers;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.node.Clocks;
import io.kagami.broker.node.ShardSize;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.api.produce.PendingFailovers;
import io.kagami.broker.partition.shard.CoordinatorMemory;
import io.kagami.broker.transaction.TxnAborts;
import io.kagami.broker.transaction.TxnCoordinator;
import io.kagami.broker.transaction.api.MirroredCommits;
import io.kagami.broker.transaction.api.ProducerIds;
import io.kagami.broker.transaction.api.TransactionAdminHandler;
import io.kagami.broker.transaction.api.TransactionHandler;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;

/** The group and the transaction family, wired: who answers which api key. */
public final class GroupApis implements AutoCloseable {
    private final GroupCoordinator coordinator;
    private final TxnCoordinator transactions;
    private final TxnAborts aborts;
    private final PendingFailovers failovers;
    private final MirroredCommits mirroredCommits;
    private final PatternLoop patterns;
    private final Map<Short, Handler> handlers;

    private GroupApis(
            GroupCoordinator coordinator,
            TxnCoordinator transactions,
            TxnAborts aborts,
            PendingFailovers failovers,
            MirroredCommits mirroredCommits,
            PatternLoop patterns,
            Map<Short, Handler> handlers) {
        this.aborts = aborts;
        this.failovers = failovers;
        this.mirroredCommits = mirroredCommits;
        this.patterns = patterns;
        this.coordinator = coordinator;
        this.transactions = transactions;
        this.handlers = handlers;
    }

    /** Starts to load the groups; {@link #openTransactions} must follow. */
    public static GroupApis start(
            Cluster cluster,
            Partitions partitions,
            Peers peers,
            NodeCalls calls,
            GroupOptions options,
            TxnOptions txnOptions,
            Clocks clocks) {
        GroupCoordinator coordinator = GroupCoordinator.start(
                cluster,
                partitions,
                options.topic(),
                options.limits(),
                new CoordinatorMemory(options.stateBytesMax(), clocks::awakeMs),
                options.consumers(),
                options.expiryMs(),
                clocks);
        TxnCoordinator transactions = new TxnCoordinator(
                cluster, partitions, peers, coordinator, txnOptions.topic(), txnOptions.limits(), clocks);
        GroupHandler groups = new GroupHandler(coordinator);
        PatternLoop patterns = new PatternLoop();
        ConsumerGroupHandler consumers = new ConsumerGroupHandler(coordinator, patterns);
        CommitHandler commits = new CommitHandler(cluster, coordinator);
        PendingFailovers failovers = new PendingFailovers(partitions);
        MirroredCommits mirroredCommits = new MirroredCommits(cluster.nodeId(), partitions, calls, clocks.wall());
        TransactionHandler producers = new TransactionHandler(
                transactions, coordinator, commits, partitions, new ProducerIds(cluster), mirroredCommits, failovers);
        TransactionAdminHandler admin = new TransactionAdminHandler(transactions, partitions, patterns, clocks.wall());
        FindCoordinatorHandler find =
                new FindCoordinatorHandler(cluster, coordinator, transactions, options.advertised());
        return new GroupApis(
                coordinator,
                transactions,
                new TxnAborts(cluster, calls, transactions),
                failovers,
                mirroredCommits,
                patterns,
                Map.ofEntries(
                        Map.entry(ApiKeys.FIND_COORDINATOR.id, find),
                        Map.entry(ApiKeys.JOIN_GROUP.id, groups::join),
                        Map.entry(ApiKeys.SYNC_GROUP.id, groups::sync),
                        Map.entry(ApiKeys.HEARTBEAT.id, groups::heartbeat),
                        Map.entry(ApiKeys.LEAVE_GROUP.id, groups::leave),
                        Map.entry(ApiKeys.LIST_GROUPS.id, groups::list),
                        Map.entry(ApiKeys.DESCRIBE_GROUPS.id, groups::describe),
                        Map.entry(ApiKeys.DELETE_GROUPS.id, groups::delete),
                        Map.entry(ApiKeys.CONSUMER_GROUP_HEARTBEAT.id, consumers::heartbeat),
                        Map.entry(ApiKeys.CONSUMER_GROUP_DESCRIBE.id, consumers::describe),
                        Map.entry(ApiKeys.OFFSET_COMMIT.id, commits::commit),
                        Map.entry(ApiKeys.OFFSET_FETCH.id, commits::fetch),
                        Map.entry(ApiKeys.OFFSET_DELETE.id, commits::delete),
                        Map.entry(ApiKeys.INIT_PRODUCER_ID.id, producers::init),
                        Map.entry(ApiKeys.ADD_PARTITIONS_TO_TXN.id, producers::addPartitions),
                        Map.entry(ApiKeys.ADD_OFFSETS_TO_TXN.id, producers::addOffsets),
                        Map.entry(ApiKeys.END_TXN.id, producers::end),
                        Map.entry(ApiKeys.TXN_OFFSET_COMMIT.id, producers::commitOffsets),
                        Map.entry(ApiKeys.WRITE_TXN_MARKERS.id, admin::writeMarkers),
                        Map.entry(ApiKeys.DESCRIBE_PRODUCERS.id, admin::producers),
                        Map.entry(ApiKeys.DESCRIBE_TRANSACTIONS.id, admin::describe),
                        Map.entry(ApiKeys.LIST_TRANSACTIONS.id, admin::list)));
    }

    /** As {@link TxnCoordinator#open}. */
    public void openTransactions() {
        transactions.open();
    }

    public MirroredCommits mirroredCommits() {
        return mirroredCommits;
    }

    public Map<Short, Handler> handlers() {
        return handlers;
    }

    /** The other APIs share it. */
    public PatternLoop patterns() {
        return patterns;
    }

    /** Who lets transactional records in. */
    public TxnCoordinator transactions() {
        return transactions;
    }

    public GroupCoordinator groups() {
        return coordinator;
    }

    /** Groups as the mirrors see them. */
    public CoordinatorGroups local() {
        return new CoordinatorGroups(coordinator, aborts::abort);
    }

    /** Produce shares it. */
    public PendingFailovers failovers() {
        return failovers;
    }

    /** Lets the mirrors delay the expiry of committed offsets. */
    public void retainOffsets(OffsetRetention mirrors) {
        coordinator.retainOffsets(mirrors);
    }

    /** What of the groups and transactions is not available, a sentence each. Any thread. */
    public List<String> troubles() {
        return Stream.concat(coordinator.troubles().stream(), transactions.troubles().stream())
                .toList();
    }

    /** Of the partitions of both coordinators that this broker leads. Any thread. */
    public Map<TopicPartition, ShardSize> shardSizes() {
        Map<TopicPartition, ShardSize> sizes = new HashMap<>(coordinator.shardSizes());
        sizes.putAll(transactions.shardSizes());
        sizes.putAll(coordinator.memory().mirrorShards());
        return sizes;
    }

    /** Before the partitions close. */
    @Override
    public void close() {
        patterns.close();
        transactions.close();
        coordinator.close();
    }
}
