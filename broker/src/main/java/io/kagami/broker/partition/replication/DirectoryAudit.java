package io.kagami.broker.partition.replication;

import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.ReplicationChange.DirectoriesStamped;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.Uuids;
import io.kagami.broker.partition.core.BrokerReports;
import io.kagami.broker.partition.core.DirectoryStamp;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.PartitionLog;
import io.kagami.log.disk.FileCheck;
import io.kagami.log.disk.FileReason;
import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the log directories with their stamps in the metadata. The order of its steps makes it safe against a crash: a loss is in the
 * metadata before the directory gets a current stamp, and a stamp is in the directory before the metadata requires it. Not thread-safe.
 */
final class DirectoryAudit {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryAudit.class);

    private final int self;
    private final long brokerEpoch;
    private final int heapUnits;
    private final LogDirectory logs;
    private final StampFile file;
    private final Supplier<ClusterImage> images;
    private final Consumer<ReplicationChange> commit;
    /** The content of each directory's file when its logs were last found current or reported. */
    private final Map<Path, Optional<DirectoryStamp>> accepted = new HashMap<>();

    private Set<Path> stamped = Set.of();

    /** @param commit blocks until the record is applied */
    DirectoryAudit(
            int self,
            long brokerEpoch,
            int heapUnits,
            LogDirectory logs,
            StampFile file,
            Supplier<ClusterImage> images,
            Consumer<ReplicationChange> commit) {
        this.self = self;
        this.brokerEpoch = brokerEpoch;
        this.heapUnits = heapUnits;
        this.logs = logs;
        this.file = file;
        this.images = images;
        this.commit = commit;
    }

    /**
     * At a start: the hosted replicas without a log. None is known while a directory is offline, because it may have them.
     *
     * @param hadRecords a single node reports only these and those with a backup, so that a crash before a log's creation is not recorded as a loss
     */
    Set<PartitionId> missingLogs(Set<PartitionId> hadRecords) {
        ClusterImage image = images.get();
        Set<PartitionId> missing = new HashSet<>();
        if (logs.incomplete().isPresent()) {
            return missing;
        }
        for (TopicImage topic : image.topics().values()) {
            for (int i = 0; i < topic.partitions(); i++) {
                if (topic.partition(i).hostedBy(self)
                        && logs.get(new LogName(topic.name(), i))
                                .filter(log -> log.offline()
                                        || Uuids.toKafka(log.topicId()).equals(topic.id()))
                                .isEmpty()) {
                    missing.add(new PartitionId(topic.id(), i));
                }
            }
        }
        // A single node has no other copy to prefer, so it reports only a loss that is certain.
        if (image.brokers().singleNode()) {
            missing.removeIf(
                    id -> !hadRecords.contains(id) && image.bucket().head(id).endOffset() == 0);
        }
        return missing;
    }

    /** Whether a directory has come online since the last stamp. */
    boolean stampDue() {
        return !stamped.containsAll(logs.byDirectory().keySet());
    }

    /** Returns the directories whose logs may be used. */
    Set<Path> run(Set<PartitionId> missing, boolean restamp) {
        boolean complete = logs.incomplete().isEmpty();
        Map<Path, Collection<PartitionLog>> open = logs.byDirectory();
        ClusterImage image = images.get();
        BrokerImage broker = image.brokers().node(self).orElseThrow();
        Map<Path, Optional<DirectoryStamp>> found = readStamps(open.keySet());
        Set<PartitionId> lost = new HashSet<>(missing);
        boolean changed = false;
        for (Map.Entry<Path, Optional<DirectoryStamp>> directory : found.entrySet()) {
            if (!directory.getValue().equals(accepted.get(directory.getKey()))) {
                changed = true;
                if (isDoubtful(directory.getValue(), broker, image)) {
                    lost.addAll(replicasIn(directory.getKey(), open.get(directory.getKey()), image));
                }
            }
        }
        BrokerReports.losses(image, self, brokerEpoch, lost).forEach(commit);
        accepted.putAll(found);
        if (restamp || changed || stampDue()) {
            stamp(found, complete && found.size() == open.size() ? Map.of() : broker.stamps(), image.index());
            stamped = Set.copyOf(open.keySet());
        }
        return Set.copyOf(found.keySet());
    }

    /** Rewrites damaged stamps. A directory that may have been exchanged must not get the current stamp, and is left to {@link #run}. */
    void scrub(FileCheck check) {
        for (Path directory : new TreeSet<>(logs.byDirectory().keySet())) {
            Optional<DirectoryStamp> expected = accepted.getOrDefault(directory, Optional.empty());
            Optional<DirectoryStamp> found = file.readIfPossible(directory);
            boolean same = found.isPresent()
                    ? found.equals(expected)
                    : logs.isOpenSinceStart(directory) && !file.isForeign(directory);
            if (same) {
                expected.ifPresent(stamp -> file.scrub(directory, stamp, check));
            }
        }
    }

    private Map<Path, Optional<DirectoryStamp>> readStamps(Set<Path> directories) {
        Map<Path, Optional<DirectoryStamp>> found = new HashMap<>();
        for (Path directory : directories) {
            try {
                if (file.isForeign(directory)) {
                    LOG.error("The log directory {} belongs to another node, so its logs stay offline", directory);
                } else {
                    found.put(directory, file.read(directory));
                }
            } catch (IOException e) {
                LOG.warn("{} in {} cannot be read: {}", StampFile.NAME, directory, FileReason.of(e));
                // At the start its logs are about to be used, so they count as unstamped. Later they stay as they are.
                if (accepted.isEmpty()) {
                    found.put(directory, Optional.empty());
                }
            }
        }
        return found;
    }

    /** A single node has no other copy to prefer, so it reports only a rollback that is certain. */
    private static boolean isDoubtful(Optional<DirectoryStamp> found, BrokerImage broker, ClusterImage image) {
        return image.brokers().singleNode()
                ? found.filter(stamp -> stamp.isOutdated(broker)).isPresent()
                : !DirectoryStamp.isCurrent(found, broker);
    }

    private Set<PartitionId> replicasIn(Path directory, Collection<PartitionLog> found, ClusterImage image) {
        Set<PartitionId> replicas = new HashSet<>();
        for (PartitionLog log : found) {
            TopicImage topic = image.topics().get(log.name().topic());
            if (topic != null) {
                replicas.add(new PartitionId(topic.id(), log.name().partition()));
            }
        }
        if (!replicas.isEmpty()) {
            LOG.warn(
                    "The log directory {} is not the one that this node last used: its {} is outdated or missing."
                            + " Its {} logs are copied again from their leaders, unless no better replica is left",
                    directory,
                    StampFile.NAME,
                    replicas.size());
        }
        return replicas;
    }

    /** @param unseen the stamps to keep for directories that are offline */
    private void stamp(Map<Path, Optional<DirectoryStamp>> directories, Map<Uuid, Long> unseen, long metadataIndex) {
        Map<Uuid, Long> stamps = new HashMap<>();
        directories.forEach((directory, before) -> {
            DirectoryStamp next = before.orElseGet(
                            () -> new DirectoryStamp(Platform.current().randomUuid(), 0))
                    .next(metadataIndex);
            Optional<DirectoryStamp> now = write(directory, next) ? Optional.of(next) : before;
            accepted.put(directory, now);
            // A cloned directory shares its id with the original.
            now.ifPresent(stamp -> stamps.merge(stamp.directoryId(), stamp.value(), Math::min));
        });
        unseen.forEach(stamps::putIfAbsent);
        if (!stamps.isEmpty()) {
            commit.accept(new DirectoriesStamped(self, brokerEpoch, stamps, heapUnits));
        }
    }

    /** A full or failing disk must not block a start or a failover, so its previous stamp stays valid. */
    private boolean write(Path directory, DirectoryStamp stamp) {
        try {
            file.write(directory, stamp);
            return true;
        } catch (IOException e) {
            LOG.warn("{} in {} cannot be written: {}", StampFile.NAME, directory, FileReason.of(e));
            return false;
        }
    }
}
