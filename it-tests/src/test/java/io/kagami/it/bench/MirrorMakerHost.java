package io.kagami.it.bench;

import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs MirrorMaker 2 whenever the file {@link #WANTED} exists beside its configuration. In dedicated mode, it has no API to copy a topic again, and a
 * new JVM would be cold. This class is alone on MirrorMaker's class path, so it can use no other class of the tests.
 */
public final class MirrorMakerHost {
    static final String WANTED = "wanted";
    static final String RUNNING = "running";

    private MirrorMakerHost() {}

    /** The only argument is the configuration file. */
    public static void main(String[] args) throws Exception {
        Path file = Path.of(args[0]);
        Properties config = new Properties();
        try (Reader reader = Files.newBufferedReader(file)) {
            config.load(reader);
        }
        Class<?> type = Class.forName("org.apache.kafka.connect.mirror.MirrorMaker");
        while (true) {
            await(file.resolveSibling(WANTED), true);
            Path running = Files.createFile(file.resolveSibling(RUNNING));
            Object mirrorMaker = type.getConstructor(Map.class).newInstance(config);
            type.getMethod("start").invoke(mirrorMaker);
            await(file.resolveSibling(WANTED), false);
            type.getMethod("stop").invoke(mirrorMaker);
            Files.delete(running);
        }
    }

    private static void await(Path file, boolean exists) {
        while (Files.exists(file) != exists) {
            LockSupport.parkNanos(200_000_000);
        }
    }
}
