package io.kagami.broker.tools.adopt;

import io.kagami.broker.metadata.ClusterReader;
import io.kagami.broker.tools.adopt.core.KafkaMetadata;
import io.kagami.broker.tools.adopt.core.SourceCatalog;
import io.kagami.broker.tools.adopt.core.SourceLog;
import io.kagami.log.OffsetTable;
import io.kagami.protocol.kraft.KafkaMetadataReader;
import io.kagami.protocol.kraft.KafkaRecords;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;

/** Reads the directories of a stopped Apache Kafka (KRaft) or Kagami; changes nothing in them. */
final class SourceReader {
    /** Kafka's identity of a directory. */
    static final String IDENTITY = "meta.properties";

    /** Its name once the files have been taken: no Kafka starts on what is left. */
    static final String IDENTITY_OF_ADOPTED = IDENTITY + ".adopted";

    private static final String KAGAMI_METADATA = "cluster_metadata";
    private static final int NODE_UNKNOWN = -1;

    private final List<Path> directories;
    private final Path metadata;

    private SourceReader(List<Path> directories, Path metadata) {
        this.directories = directories;
        this.metadata = metadata;
    }

    /**
     * @param directories log directories, all of them of one cluster
     * @param metadata where the metadata log is, null when it lies in one of the directories
     * @throws AdoptionFailed when one is none, is in use, or they do not belong together
     */
    static Source read(List<Path> directories, Path metadata, DirectoryLocks locks) {
        List<Path> absolute = directories.stream()
                .map(path -> path.toAbsolutePath().normalize())
                .toList();
        for (Path directory : absolute) {
            if (!Files.isDirectory(directory)) {
                throw new AdoptionFailed(directory + " is not a directory");
            }
            locks.take(directory);
        }
        SourceReader reader = new SourceReader(
                absolute, metadata == null ? null : metadata.toAbsolutePath().normalize());
        try {
            return reader.read(locks);
        } catch (IOException e) {
            throw new AdoptionFailed("cannot read the directories of the source broker: " + e, e);
        }
    }

    private Source read(DirectoryLocks locks) throws IOException {
        for (Path place : places()) {
            Path log = place.endsWith(KafkaMetadataReader.DIRECTORY)
                    ? place
                    : place.resolve(KafkaMetadataReader.DIRECTORY);
            if (Files.isDirectory(log)) {
                locks.take(place);
                return kafka(log);
            }
        }
        for (Path place : places()) {
            for (Path log : List.of(place, place.resolve(KAGAMI_METADATA))) {
                if (ClusterReader.isMetadata(log)) {
                    locks.take(log);
                    return new KagamiSourceReader(log).read(directories, clean());
                }
            }
        }
        throw new AdoptionFailed("there is no metadata log in "
                + String.join(", ", places().stream().map(Path::toString).toList())
                + ": neither " + KafkaMetadataReader.DIRECTORY + " of Apache Kafka (KRaft) nor " + KAGAMI_METADATA
                + " of Kagami. It is required for topic configs and partitions. If the broker used a separate"
                + " metadata.log.dir, pass it with --metadata");
    }

    private List<Path> places() {
        return metadata == null ? directories : List.of(metadata);
    }

    private Source kafka(Path metadataLog) throws IOException {
        String cluster = null;
        int node = NODE_UNKNOWN;
        List<SourceLog> logs = new ArrayList<>();
        for (Path directory : directories) {
            Properties identity = identity(directory);
            String named = identity.getProperty("cluster.id");
            if (cluster != null && !cluster.equals(named)) {
                throw new AdoptionFailed(directory + " belongs to the cluster " + named + ", " + directories.get(0)
                        + " to " + cluster + ": adopt them separately");
            }
            cluster = named;
            int owner = Integer.parseInt(identity.getProperty("node.id"));
            node = node == NODE_UNKNOWN ? owner : node;
            logs.addAll(new LogFinder(directory, owner, clean()).find());
        }
        KafkaMetadata replayed = new KafkaMetadata();
        KafkaMetadataReader.Read read;
        SourceCatalog catalog;
        try {
            read = KafkaMetadataReader.read(metadataLog, clean(), value -> replayed.replay(KafkaRecords.decode(value)));
            catalog = replayed.catalog(cluster, node);
        } catch (KafkaMetadataReader.Unreadable e) {
            throw new AdoptionFailed(e.getMessage(), e);
        } catch (IllegalArgumentException e) {
            throw new AdoptionFailed("the metadata log " + metadataLog + " is inconsistent: " + e.getMessage(), e);
        }
        List<String> strays =
                logs.stream().filter(catalog::stray).map(SourceLog::path).toList();
        if (read.torn() != null && !strays.isEmpty()) {
            throw new AdoptionFailed("the metadata log ends with an incomplete write in " + read.torn() + ", and "
                    + strays.size() + " directories belong to unknown topics, such as " + strays.get(0)
                    + ": their metadata may be lost. Start and stop the source broker to recover, or move those"
                    + " directories away to skip them");
        }
        return new Source("Apache Kafka", directories, clean(), catalog, logs);
    }

    private static Properties identity(Path directory) throws IOException {
        Path file = directory.resolve(IDENTITY);
        if (!Files.exists(file) && Files.exists(directory.resolve(IDENTITY_OF_ADOPTED))) {
            throw new AdoptionFailed(directory + " was adopted before. To use it with Kafka again, rename "
                    + IDENTITY_OF_ADOPTED + " in it back to " + IDENTITY);
        }
        if (!Files.exists(file)) {
            throw new AdoptionFailed(directory + " has no " + IDENTITY + ": it is not a Kafka log directory");
        }
        Properties identity = new Properties();
        try (Reader in = Files.newBufferedReader(file)) {
            identity.load(in);
        }
        if (!"1".equals(identity.getProperty("version"))
                || !identity.getProperty("node.id", "").matches("\\d{1,9}")
                || identity.getProperty("cluster.id") == null) {
            throw new AdoptionFailed(
                    file + " is not that of a KRaft broker (version=1, node.id, cluster.id): migrate a ZooKeeper-based"
                            + " cluster to KRaft first");
        }
        return identity;
    }

    private boolean clean() {
        return directories.stream().allMatch(directory -> Files.exists(directory.resolve(OffsetTable.CLEAN_MARK)));
    }
}
