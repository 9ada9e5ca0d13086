package io.kagami.it.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;

/** One node of Kagami or Kafka whose disk has {@link GeneratedLogs}. It is stopped at first, and its data outlives it. */
final class StoredBroker implements AutoCloseable {
    private static final Duration LOOK = Duration.ofMillis(20);
    private static final Duration FIXED_PATIENCE = Duration.ofMinutes(3);
    private static final int PASSES_MAX = 3;

    interface Launcher {
        /** @param wrapper precedes the server's command */
        Child launch(List<String> wrapper) throws IOException;
    }

    private final GeneratedLogs logs;
    private final int port;
    private final Path data;
    private final Launcher launcher;
    private Child process;

    StoredBroker(GeneratedLogs logs, int port, Path data, Launcher launcher) {
        this.logs = logs;
        this.port = port;
        this.data = data;
        this.launcher = launcher;
    }

    int port() {
        return port;
    }

    String bootstrap() {
        return "127.0.0.1:" + port;
    }

    Path data() {
        return data;
    }

    long pid() {
        return process.pid();
    }

    long logBytes() {
        return Directories.logBytes(data, GeneratedLogs.TOPIC, logs.partitions());
    }

    /** Enough to read all logs several times from a slow disk. */
    Duration patience() {
        return FIXED_PATIENCE.plusSeconds(PASSES_MAX * logs.bytes() / SlowDisk.BYTES_PER_SECOND);
    }

    /** Does not wait. */
    void spawn(List<String> wrapper) throws IOException {
        process = launcher.launch(wrapper);
    }

    /** Starts it at the disk's own speed, and waits until all partitions serve. */
    void start() throws IOException {
        spawn(List.of());
        awaitServing();
    }

    /** Starts it on a slow disk and with none of its files in the page cache. Returns the seconds until all partitions serve. */
    double startCold(SlowDisk disk) throws IOException {
        PageCache.evict(data);
        long began = System.nanoTime();
        spawn(disk.wrapper());
        awaitServing();
        return Wait.secondsSince(began);
    }

    private void awaitServing() {
        await("all partitions serve", () -> Arrays.stream(ends()).allMatch(end -> end >= 0));
    }

    /** Fails at once if the process ends. */
    void await(String what, BooleanSupplier condition) {
        Wait.until(what, patience(), LOOK, () -> {
            process.requireAlive();
            return condition.getAsBoolean();
        });
    }

    /** The high watermarks, with -1 for a partition that does not serve. */
    long[] ends() {
        try (RawClient client = new RawClient(port)) {
            return client.ends(GeneratedLogs.TOPIC, logs.partitions());
        } catch (IOException starting) {
            long[] ends = new long[logs.partitions()];
            Arrays.fill(ends, -1);
            return ends;
        }
    }

    /** Recovers the logs if the last process was killed, so that the next start is a clean one. */
    void recover() throws IOException {
        if (!Files.exists(data.resolve(".kafka_cleanshutdown"))) {
            start();
            stop();
        }
    }

    void kill() {
        process.kill();
    }

    void stop() {
        if (process != null) {
            process.close();
        }
    }

    @Override
    public void close() {
        stop();
    }
}
