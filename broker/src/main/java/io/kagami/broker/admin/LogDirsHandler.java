package io.kagami.broker.admin;

import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.log.DirectoryNames;
import io.kagami.log.LogDirectories;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogMoves;
import io.kagami.log.LogName;
import io.kagami.log.PartitionLog;
import io.kagami.log.disk.DiskSpace;
import io.kagami.protocol.Request;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDir;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDirTopic;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirPartitionResult;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirTopicResult;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeLogDirsResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * DescribeLogDirs 1-5: what lies in which data directory, and how much room is left there. A directory that fails says so and nothing else.
 * AlterReplicaLogDirs 1-2 (KIP-113): the answer comes when the copy has begun to grow, which DescribeLogDirs then shows beside the log. Asked to be where
 * it is, a log stays, and a copy that grows elsewhere is given up. A partition that there is not yet is made in that directory later.
 */
public final class LogDirsHandler implements Handler {
    private static final Logger LOG = LoggerFactory.getLogger(LogDirsHandler.class);

    private static final int TOPIC_CHARACTERS_MAX = 249;

    private final LogDirectories logs;
    private final Partitions partitions;
    private final Runnable begun;

    /** @param begun called when there may be something to copy */
    public LogDirsHandler(LogDirectories logs, Partitions partitions, Runnable begun) {
        this.logs = logs;
        this.partitions = partitions;
        this.begun = begun;
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        DescribeLogDirsRequestData body = (DescribeLogDirsRequestData) request.body();
        DescribeLogDirsResponseData reply = new DescribeLogDirsResponseData();
        Predicate<LogName> wanted = wanted(body);
        Collection<LogMoves.Growing> growing = logs.moves().growing();
        Map<Path, Collection<PartitionLog>> placed = logs.byDirectory();
        for (LogDirectory.State each : logs.states()) {
            DescribeLogDirsResult row = new DescribeLogDirsResult()
                    .setLogDir(each.path().toAbsolutePath().toString());
            reply.results().add(row);
            if (each.trouble().isPresent() || !placed.containsKey(each.path())) {
                row.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code());
                continue;
            }
            room(each.path(), row);
            Map<String, DescribeLogDirsTopic> topics = new TreeMap<>();
            for (PartitionLog log : placed.get(each.path())) {
                if (log.readable() && wanted.test(log.name())) {
                    add(topics, log.name()).setPartitionSize(log.view().localSizeInBytes());
                }
            }
            for (LogMoves.Growing copy : growing) {
                if (copy.directory().equals(each.path()) && wanted.test(copy.name())) {
                    add(topics, copy.name())
                            .setIsFutureKey(true)
                            .setPartitionSize(copy.sizeInBytes())
                            .setOffsetLag(lag(copy));
                }
            }
            row.topics().addAll(topics.values());
        }
        return CompletableFuture.completedFuture(reply);
    }

    private static DescribeLogDirsPartition add(Map<String, DescribeLogDirsTopic> topics, LogName name) {
        DescribeLogDirsPartition row = new DescribeLogDirsPartition().setPartitionIndex(name.partition());
        topics.computeIfAbsent(name.topic(), topic -> new DescribeLogDirsTopic().setName(topic))
                .partitions()
                .add(row);
        return row;
    }

    private long lag(LogMoves.Growing copy) {
        return logs.get(copy.name())
                .filter(PartitionLog::readable)
                .map(log -> Math.max(0, log.view().endOffset() - copy.endOffset()))
                .orElse(DescribeLogDirsResponse.INVALID_OFFSET_LAG);
    }

    /** Handler of AlterReplicaLogDirs. */
    public CompletionStage<ApiMessage> alter(Request request, Session session) {
        AlterReplicaLogDirsRequestData body = (AlterReplicaLogDirsRequestData) request.body();
        Map<LogName, String> wanted = new LinkedHashMap<>(); // of two wishes for one log the later counts
        for (AlterReplicaLogDir directory : body.dirs()) {
            for (AlterReplicaLogDirTopic topic : directory.topics()) {
                topic.partitions().forEach(each -> wanted.put(new LogName(topic.name(), each), directory.path()));
            }
        }
        Map<String, AlterReplicaLogDirTopicResult> rows = new TreeMap<>();
        List<CompletableFuture<Void>> answers = new ArrayList<>();
        wanted.forEach((name, directory) -> {
            AlterReplicaLogDirPartitionResult row =
                    new AlterReplicaLogDirPartitionResult().setPartitionIndex(name.partition());
            rows.computeIfAbsent(name.topic(), topic -> new AlterReplicaLogDirTopicResult().setTopicName(topic))
                    .partitions()
                    .add(row);
            answers.add(move(name, directory).thenAccept(error -> row.setErrorCode(error.code())));
        });
        return CompletableFuture.allOf(answers.toArray(new CompletableFuture<?>[0]))
                .thenApply(nothing -> {
                    begun.run();
                    return new AlterReplicaLogDirsResponseData().setResults(List.copyOf(rows.values()));
                });
    }

    private CompletableFuture<Errors> move(LogName name, String directory) {
        if (name.topic().length() > TOPIC_CHARACTERS_MAX || !DirectoryNames.hasFuture(name)) {
            return CompletableFuture.completedFuture(Errors.INVALID_TOPIC_EXCEPTION);
        }
        Optional<LogDirectory.State> target = logs.states().stream()
                .filter(each -> each.path().toAbsolutePath().toString().equals(directory))
                .findFirst();
        if (target.isEmpty()) {
            return CompletableFuture.completedFuture(Errors.LOG_DIR_NOT_FOUND);
        }
        Partition partition = partitions.replica(name.topic(), name.partition()).orElse(null);
        if (target.get().trouble().isPresent() || (partition != null && partition.mode() == Partition.Mode.OFFLINE)) {
            return CompletableFuture.completedFuture(Errors.KAFKA_STORAGE_ERROR);
        }
        Path path = target.get().path();
        if (partition == null) {
            logs.moves().wish(name, path);
            // kafka-reassign-partitions retries REPLICA_NOT_AVAILABLE until the reassignment has created the replica.
            boolean exists = partitions.absence(name.topic(), name.partition()) == Errors.NOT_LEADER_OR_FOLLOWER;
            return CompletableFuture.completedFuture(
                    exists ? Errors.REPLICA_NOT_AVAILABLE : Errors.UNKNOWN_TOPIC_OR_PARTITION);
        }
        return CompletableFuture.runAsync(() -> logs.moves().begin(name, path), partition.loop())
                .handle((nothing, failure) -> {
                    if (failure != null) {
                        LOG.warn("{} does not move to {}: {}", name, path, failure.getMessage(), failure);
                    }
                    return failure == null ? Errors.NONE : Errors.KAFKA_STORAGE_ERROR;
                });
    }

    /** Null asks for all. */
    private static Predicate<LogName> wanted(DescribeLogDirsRequestData body) {
        if (body.topics() == null) {
            return log -> true;
        }
        Map<String, Set<Integer>> named = new HashMap<>();
        body.topics()
                .forEach(topic -> named.computeIfAbsent(topic.topic(), name -> new HashSet<>())
                        .addAll(topic.partitions()));
        return log -> named.getOrDefault(log.topic(), Set.of()).contains(log.partition());
    }

    /** From the last measurement, which is made in the background. */
    private void room(Path directory, DescribeLogDirsResult row) {
        DiskSpace.Usage usage = logs.space(directory).usage();
        boolean known = usage.capacityBytes() > 0;
        row.setTotalBytes(known ? usage.capacityBytes() : -1).setUsableBytes(known ? usage.freeBytes() : -1);
    }
}
