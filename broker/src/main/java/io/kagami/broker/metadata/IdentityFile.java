package io.kagami.broker.metadata;

import io.kagami.log.disk.CheckedText;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileCheck;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.disk.FileReason;
import io.kagami.raft.StoreFault;
import io.kagami.raft.store.FileRaftStore;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code meta.properties} of the metadata directory, with Kafka's keys: whose directory this is. A broker that is started with the
 * directory of another one or of another cluster refuses before it touches anything.
 */
final class IdentityFile {
    private static final Logger LOG = LoggerFactory.getLogger(IdentityFile.class);
    private static final String NAME = "meta.properties";
    private static final String VERSION = "1";
    private static final String DIRECTORY_ID = "directory.id";

    private IdentityFile() {}

    /** Either part is null if the file lacks it: the directory id is written before the node knows its cluster, and older files have none. */
    record Identity(Uuid directoryId, String clusterId) {
        static final Identity UNKNOWN = new Identity(null, null);
    }

    /** The file is corrupt, and no Raft store replaces it. */
    static final class Corrupt extends StoreFault {
        private static final long serialVersionUID = 1L;

        Corrupt(String message, Throwable cause) {
            super(message, cause);
        }
    }

    /** The node id in the file must be ours. Beside a Raft store, which has the same facts, a corrupt file counts as missing. */
    static Identity read(Path directory, int nodeId) {
        Path file = directory.resolve(NAME);
        if (!Files.exists(file)) {
            return Identity.UNKNOWN;
        }
        try {
            return parse(file, new String(Files.readAllBytes(file), StandardCharsets.UTF_8), nodeId);
        } catch (IOException e) {
            throw new StoreFault("cannot read " + file + ": " + FileReason.of(e), e);
        } catch (IllegalArgumentException e) {
            if (!FileRaftStore.belongsToGroup(directory)) {
                throw new Corrupt(
                        file + " is corrupt: " + e.getMessage()
                                + ". Restore the file, or delete it to have it rewritten.",
                        e);
            }
            LOG.warn("{} is corrupt and will be rewritten: {}", file, e.getMessage());
            return Identity.UNKNOWN;
        }
    }

    private static Identity parse(Path file, String text, int nodeId) throws IOException {
        Properties properties = new Properties();
        properties.load(new StringReader(
                CheckedText.verify(text).orElseThrow(() -> new IllegalArgumentException("its checksum is wrong"))));
        String version = required(properties, "version");
        if (!VERSION.equals(version)) {
            throw new StoreFault(file + " has version " + version + ", this program reads " + VERSION + ".");
        }
        requireOwner(file, required(properties, "node.id"), nodeId);
        if (!properties.containsKey(DIRECTORY_ID)) {
            return new Identity(null, required(properties, "cluster.id"));
        }
        return new Identity(
                Uuid.fromString(required(properties, DIRECTORY_ID)),
                properties.containsKey("cluster.id") ? required(properties, "cluster.id") : null);
    }

    static void requireOwner(Path path, String owner, int nodeId) {
        if (!owner.equals(Integer.toString(nodeId))) {
            throw new StoreFault(path + " belongs to node.id " + owner + ", the configuration says " + nodeId
                    + ". Correct node.id or metadata.log.dir, or mount this node's own volume. If the metadata directory is"
                    + " only a copy of the other node's, empty it: a node of a cluster then rejoins by itself.");
        }
    }

    /** Atomic and durable. */
    static void write(Path directory, int nodeId, Identity identity) {
        Path file = directory.resolve(NAME);
        try {
            Checkpoint.writeText(new FileDisk(), file, CheckedText.of(text(nodeId, identity)));
        } catch (IOException e) {
            throw new StoreFault("cannot write " + file + ": " + FileReason.of(e), e);
        }
    }

    static void scrub(Path directory, int nodeId, Identity identity, FileCheck check) {
        Disk disk = new FileDisk();
        Path file = directory.resolve(NAME);
        String text = text(nodeId, identity);
        check.verify(
                disk,
                file,
                CheckedText.of(text),
                text::equals,
                () -> Checkpoint.writeText(disk, file, CheckedText.of(text)));
    }

    private static String text(int nodeId, Identity identity) {
        return "version=" + VERSION + "\nnode.id=" + nodeId + "\n" + DIRECTORY_ID + "=" + identity.directoryId() + "\n"
                + (identity.clusterId() == null ? "" : "cluster.id=" + identity.clusterId() + "\n");
    }

    private static String required(Properties properties, String key) {
        String value = properties.getProperty(key);
        if (value == null || value.isBlank()) {
            throw new IllegalArgumentException("it has no " + key);
        }
        return value.strip();
    }
}
