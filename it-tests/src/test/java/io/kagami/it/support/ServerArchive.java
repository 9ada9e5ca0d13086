package io.kagami.it.support;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;

/**
 * A class-data archive for the brokers of all test JVMs. The launcher creates its own at a low priority, which on a busy machine takes longer than a
 * test's broker lives.
 */
final class ServerArchive {
    static final String QUIET = "-Xlog:cds*=off";

    private ServerArchive() {}

    /** The JVM options that use the archive. The first call after a build creates it. */
    static synchronized String options() throws IOException {
        Path directory = Checkout.root().resolve("it-tests/target/class-data");
        Path archive = Files.createDirectories(directory).resolve(built().toEpochMilli() + ".jsa");
        try (FileChannel lock = FileChannel.open(directory.resolve("lock"), CREATE, WRITE)) {
            lock.lock();
            if (!Files.exists(archive)) {
                create(archive);
            }
        }
        return "-XX:SharedArchiveFile=" + archive + " " + QUIET;
    }

    /** Maven writes the time into the file, and the launcher later makes it the file's modification time. */
    private static Instant built() throws IOException {
        Path marker = Checkout.distribution().resolve(".built");
        String time = Files.readString(marker).strip();
        return time.isEmpty() ? Files.getLastModifiedTime(marker).toInstant() : Instant.parse(time);
    }

    private static void create(Path archive) throws IOException {
        try (DirectoryStream<Path> outdated = Files.newDirectoryStream(archive.getParent(), "*.jsa")) {
            for (Path file : outdated) {
                Files.delete(file);
            }
        }
        Path partial = archive.resolveSibling("partial");
        try (KagamiProcess kagami = KagamiProcess.stopped("class-data", Map.of())) {
            kagami.archiveClassesTo(partial);
            kagami.start();
        }
        Files.move(partial, archive);
    }
}
