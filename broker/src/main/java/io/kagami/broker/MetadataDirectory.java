package io.kagami.broker;

import io.kagami.broker.adopt.Adoption;
import io.kagami.broker.disk.ReserveFile;
import io.kagami.log.LogDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The checks before a metadata log is opened or created. */
final class MetadataDirectory {
    private MetadataDirectory() {}

    static void prepare(BrokerConfig config) throws IOException {
        if (config.logDirs().size() == 1) {
            Files.createDirectories(config.logDirs().get(0));
        }
        ReserveFile.releaseForStart(config.logDirs(), config.metadataDir());
        config.logDirs().forEach(Adoption::refuseUnfinished);
        Adoption.refuseKafkaMetadata(config.metadataDir());
        requireMetadataOfLogs(config);
    }

    /** Without its metadata a broker would take every log for a stranger's. */
    private static void requireMetadataOfLogs(BrokerConfig config) throws IOException {
        if (Files.isDirectory(config.metadataDir())) {
            return;
        }
        for (Path directory : config.logDirs()) {
            if (LogDirectories.holdsLogs(directory)) {
                throw new IOException("there are logs in " + directory + ", but the metadata directory "
                        + config.metadataDir()
                        + " is missing: mount or restore it, or set metadata.log.dir. To import another broker's logs,"
                        + " use kagami storage adopt");
            }
        }
    }
}
