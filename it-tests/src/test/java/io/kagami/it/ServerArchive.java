package io.kagami.it;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A class-data archive for the brokers of all test JVMs. The launcher creates its own at a low priority, which on a busy machine takes longer than a
 * test's broker lives.
 */
final class ServerArchive {
    private ServerArchive() {}

    /** The JVM options that use the archive. The first call after a build creates it. */
    static synchronized String options() throws IOException {
        long builtMs = Files.getLastModifiedTime(Checkout.distribution().resolve(".built"))
                .toMillis();
        Path directory = Checkout.root().resolve("it-tests/target/class-data");
        Path archive = Files.createDirectories(directory).resolve(builtMs + ".jsa");
        try (FileChannel lock = FileChannel.open(directory.resolve("lock"), CREATE, WRITE)) {
            lock.lock();
            if (!Files.exists(archive)) {
                create(archive);
            }
        }
        return "-XX:SharedArchiveFile=" + archive + " -Xlog:cds*=off";
    }

    private static void create(Path archive) throws IOException {
        try (DirectoryStream<Path> outdated = Files.newDirectoryStream(archive.getParent(), "*.jsa")) {
            for (Path file : outdated) {
                Files.delete(file);
            }
        }
        Path partial = archive.resolveSibling("partial");
        try (KagamiProcess kagami = KagamiProcess.stopped("class-data", Map.of())) {
            kagami.jvmOptions(List.of("-XX:ArchiveClassesAtExit=" + partial, "-Xlog:cds*=off"));
            kagami.start();
        }
        Files.move(partial, archive);
    }
}
