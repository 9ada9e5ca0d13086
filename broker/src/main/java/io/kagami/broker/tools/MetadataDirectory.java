package io.kagami.broker.tools;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.metadata.ClusterReader;
import io.kagami.broker.storage.disk.ReserveFile;
import io.kagami.broker.tools.adopt.Adoption;
import io.kagami.log.LogDirectories;
import io.kagami.log.disk.FileAccess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The checks before a metadata log is opened or created. */
public final class MetadataDirectory {
    private MetadataDirectory() {}

    /** Returns whether the node has logs but no metadata, in which case it may only rejoin its cluster. */
    public static boolean prepare(BrokerConfig config) throws IOException {
        ClusterReader.refuseUnfinishedRecovery(config.metadataDir());
        if (config.logDirs().size() == 1) {
            Files.createDirectories(config.logDirs().get(0));
        }
        ReserveFile.releaseForStart(config.logDirs(), config.metadataDir());
        config.logDirs().forEach(Adoption::refuseUnfinished);
        Adoption.refuseKafkaMetadata(config);
        FileAccess.closeDirectory(config.metadataDir());
        return lostBesideLogs(config);
    }

    /** In a newly founded cluster, a broker would take every log for a stray one. */
    private static boolean lostBesideLogs(BrokerConfig config) throws IOException {
        if (ClusterReader.isMetadata(config.metadataDir())) {
            return false;
        }
        for (Path directory : config.logDirs()) {
            if (!LogDirectories.holdsLogs(directory)) {
                continue;
            }
            if (config.cluster().standalone()) {
                throw new IOException("there are logs in " + directory + ", but the metadata directory "
                        + config.metadataDir()
                        + " is missing or has no metadata log: mount or restore it, or set metadata.log.dir. If this node"
                        + " belongs to a cluster with other voters, name them in controller.quorum.bootstrap.servers, and it"
                        + " rejoins. To import another broker's logs, use kagami storage adopt");
            }
            return true;
        }
        return false;
    }
}
