package io.kagami.broker.partition.replication;

import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.partition.core.DirectoryStamp;
import io.kagami.log.LogDirectories;
import io.kagami.log.disk.CheckedText;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileCheck;
import io.kagami.log.disk.FileReason;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The file in each log directory that names its node and holds its {@link DirectoryStamp}. It blocks on the disk. */
public final class StampFile {
    public static final String NAME = "kagami.stamp";

    private static final Logger LOG = LoggerFactory.getLogger(StampFile.class);
    private static final Pattern CONTENT = Pattern.compile(
            "version=1\ncluster.id=([\\w-]{1,64})\nnode.id=(\\d{1,10})\ndirectory.id=([\\w-]{22})\nstamp=(\\d{1,18})\n");

    private final Disk disk;
    private final String clusterId;
    private final int nodeId;

    public StampFile(Disk disk, String clusterId, int nodeId) {
        this.disk = disk;
        this.clusterId = clusterId;
        this.nodeId = nodeId;
    }

    /**
     * A node that started with another node's logs would delete those that it does not host, and they may be the only copies.
     *
     * @throws IOException if one of the directories has logs of another node
     */
    public void refuseForeign(List<Path> directories) throws IOException {
        for (Path directory : directories) {
            Optional<String> refusal = foreignOwner(directory);
            if (refusal.isPresent() && LogDirectories.holdsLogs(directory)) {
                throw new IOException(
                        "The log directory " + directory + " belongs to " + refusal.get()
                                + ", not to node " + nodeId + " of cluster " + clusterId
                                + ". Mount this node's own directories, or correct log.dirs. If its logs are not needed, empty it.");
            }
        }
    }

    /**
     * A node that a quorum recovery removed may have the only copy of records that the recovery lost. It hosts nothing any more, so it would
     * delete them. Its metadata directory reveals that, unless it is lost.
     *
     * @throws IOException if one of the directories has logs from before the recovery, and is not a survivor's
     */
    public void refuseRemovedByRecovery(List<Path> directories, ClusterImage image) throws IOException {
        long recoveryIndex = image.incidents().recoveryIndex();
        Optional<BrokerImage> registered = image.brokers().node(nodeId);
        Map<Uuid, Long> known = registered.map(BrokerImage::stamps).orElse(Map.of());
        for (Path directory : directories) {
            if (recoveryIndex == 0 || !LogDirectories.holdsLogs(directory)) {
                continue;
            }
            boolean removed = readIfPossible(directory)
                    .map(stamp -> stamp.value() < recoveryIndex
                            && (registered.isEmpty() || (!known.isEmpty() && !known.containsKey(stamp.directoryId()))))
                    .orElse(registered.isEmpty());
            if (removed) {
                throw new IOException(
                        "The cluster was recovered on another node, without the log directory " + directory
                                + ". It may have records that the recovery lost, so it is left unchanged."
                                + " Move it away, and start this node with an empty one.");
            }
        }
    }

    Optional<DirectoryStamp> readIfPossible(Path directory) {
        try {
            return read(directory);
        } catch (IOException e) {
            LOG.warn("The stamp of {} cannot be read: {}", directory, FileReason.of(e));
            return Optional.empty();
        }
    }

    private Optional<String> foreignOwner(Path directory) {
        try {
            return parse(directory)
                    .filter(content -> !isOwn(content))
                    .map(content -> "node " + content.group(2) + " of cluster " + content.group(1));
        } catch (IOException e) {
            // Opening the directory takes only its own logs offline.
            LOG.warn("The owner of {} cannot be read: {}", directory, FileReason.of(e));
            return Optional.empty();
        }
    }

    /** Empty if the file is missing, corrupt or another node's. */
    public Optional<DirectoryStamp> read(Path directory) throws IOException {
        return parse(directory)
                .filter(this::isOwn)
                .map(content ->
                        new DirectoryStamp(Uuid.fromString(content.group(3)), Long.parseLong(content.group(4))));
    }

    /** Whether the directory now has another node's logs. */
    boolean isForeign(Path directory) {
        return foreignOwner(directory).isPresent() && LogDirectories.holdsLogs(directory);
    }

    /** Atomic and durable. */
    void write(Path directory, DirectoryStamp stamp) throws IOException {
        Checkpoint.writeWithCopy(disk, directory.resolve(NAME), CheckedText.of(text(stamp)));
    }

    void scrub(Path directory, DirectoryStamp stamp, FileCheck check) {
        check.verifyWithCopy(disk, directory.resolve(NAME), CheckedText.of(text(stamp)), text(stamp)::equals);
    }

    /** The caller flushes the directory. */
    public static void delete(Disk disk, Path directory) throws IOException {
        disk.delete(Checkpoint.copyOf(directory.resolve(NAME)));
        disk.delete(directory.resolve(NAME));
    }

    private String text(DirectoryStamp stamp) {
        return "version=1\ncluster.id=" + clusterId + "\nnode.id=" + nodeId + "\ndirectory.id=" + stamp.directoryId()
                + "\nstamp=" + stamp.value() + "\n";
    }

    private Optional<Matcher> parse(Path directory) throws IOException {
        return Checkpoint.read(disk, directory.resolve(NAME), text -> CheckedText.verify(text)
                .map(CONTENT::matcher)
                .filter(Matcher::matches));
    }

    private boolean isOwn(Matcher content) {
        return content.group(1).equals(clusterId) && content.group(2).equals(Integer.toString(nodeId));
    }
}
