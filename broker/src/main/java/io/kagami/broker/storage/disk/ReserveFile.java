package io.kagami.broker.storage.disk;

import io.kagami.log.disk.DiskSpace;
import io.kagami.log.disk.DiskSpace.Measurement;
import io.kagami.log.disk.SpaceFloor.Writer;
import io.kagami.log.segment.FileNames;
import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file in each log directory that is deleted when another program has used up the space below the floor. Its bytes let the node start, fail
 * over and delete records.
 */
public final class ReserveFile {
    static final String NAME = ".reserve";

    private static final Logger LOG = LoggerFactory.getLogger(ReserveFile.class);
    private static final String METADATA_RESERVE = "reserve";
    private static final long BYTES_MAX = 4 << 20;
    private static final long RELEASE_BELOW_BYTES = 512 << 10;

    private ReserveFile() {}

    /** Makes room for the files that a start writes. The metadata log releases its own reserve only for its own writes. */
    public static void releaseForStart(List<Path> logDirs, Path metadataDir) {
        Stream.concat(
                        logDirs.stream().map(each -> each.resolve(NAME)),
                        Stream.of(metadataDir.resolve(METADATA_RESERVE)))
                .filter(file -> isUsedUp(Measurement.of(file.getParent())))
                .forEach(ReserveFile::release);
        logDirs.stream().filter(each -> isUsedUp(Measurement.of(each))).forEach(ReserveFile::removeDeletedSegments);
        if (isUsedUp(Measurement.of(metadataDir))) {
            LOG.error(
                    "No space left in {}, and no reserve. If the start fails, enlarge the disk,"
                            + " or delete old records with kagami storage free, which keeps no copy of them",
                    metadataDir);
        }
    }

    /** Log recovery would remove them too, but only after the metadata log has been written. */
    private static void removeDeletedSegments(Path logDir) {
        try (Stream<Path> files = Files.find(
                logDir,
                2,
                (file, attributes) ->
                        attributes.isRegularFile() && file.toString().endsWith(FileNames.DELETED))) {
            for (Path file : files.toList()) {
                Files.deleteIfExists(file);
            }
        } catch (IOException | UncheckedIOException e) {
            LOG.warn("Cannot remove the deleted segments in {}: {}", logDir, e.toString());
        }
    }

    private static boolean isUsedUp(Measurement space) {
        return space.capacityBytes() > 0 && space.freeBytes() < RELEASE_BELOW_BYTES;
    }

    /** Releases or restores the reserve of a directory that is online. */
    static void maintain(DiskSpace.Usage usage) {
        Path file = usage.directory().resolve(NAME);
        long bytes = Math.min(BYTES_MAX, usage.floorBytes() / 4);
        if (usage.floorBytes() > 0 && usage.freeBytes() < RELEASE_BELOW_BYTES) {
            release(file);
        } else if (usage.freeBytes() - bytes > Writer.REWRITE.limitBytes(usage.floorBytes()) + RELEASE_BELOW_BYTES
                && file.toFile().length() < bytes) {
            create(file, (int) bytes);
        }
    }

    private static void release(Path file) {
        try {
            if (Files.deleteIfExists(file)) {
                LOG.warn("Released the reserve {}, because its disk has no space left", file);
            }
        } catch (IOException e) {
            LOG.warn("Cannot release the reserve {}: {}", file, e.toString());
        }
    }

    /** The content is random, because a file system may compress zeros. */
    private static void create(Path file, int bytes) {
        byte[] content = new byte[bytes];
        new SplittableRandom(Platform.current().newRandom().nextLong()).nextBytes(content);
        try {
            Files.write(file, content);
        } catch (IOException e) {
            // This is retried at every tick, and the logs report a directory that cannot be written.
            LOG.debug("Cannot create the reserve {}", file, e);
        }
    }
}
