package io.kagami.cli.demo;

import io.kagami.cli.connection.ClientConfig;
import io.kagami.cli.file.FileReason;
import io.kagami.cli.file.StoreUpload;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.security.MirrorLogin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code kagami demo}: prepares a directory, runs the demo, stays up until Ctrl-C. */
@Command(
        name = "demo",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Mirror an Apache Kafka cluster and verify the copy byte for byte.",
            "Starts Apache Kafka and Kagami on 127.0.0.1, produces sample data, mirrors it and "
                    + "compares every record batch. The brokers run until you press Ctrl-C."
        },
        footer = {
            "  kagami demo --once",
            "  kagami demo --nodes 3",
            "  kagami demo --move",
            "  kagami demo --round-trip",
            "  kagami demo --disaster",
            "  kagami demo --undo",
            "  kagami demo --source kafka1:9093 --command-config client.properties"
        })
public final class DemoCommand implements Callable<Integer> {
    private static final int WATCH_EVERY_MS = 500;

    @Option(
            names = "--source",
            paramLabel = "HOST:PORT",
            description = "Use your own cluster as the source. The demo only reads from it. "
                    + "While it runs, every user of this machine can read the copies.")
    private String source;

    @Option(
            names = "--command-config",
            paramLabel = "FILE",
            description = "With --source: Kafka client properties with the TLS and SASL settings of that cluster.")
    private Path commandConfig;

    @Option(
            names = "--nodes",
            paramLabel = "N",
            description = "Kagami nodes: 1 (default) or 3. With 3 and without --source, the demo then kills a node and "
                    + "the source, fails over, and continues a consumer group.")
    private int nodes = 1;

    @Option(
            names = "--round-trip",
            description =
                    "After the comparison, drain to Kagami, produce there, and return to Kafka at identical offsets. No node is killed. Cannot be used with --source.")
    private boolean roundTrip;

    @Option(
            names = "--disaster",
            description =
                    "Instead of the comparison, kill the source under an exactly-once bank, fail over consistently and audit its books. Cannot be used with --source or --round-trip.")
    private boolean disaster;

    @Option(
            names = "--undo",
            description =
                    "After the comparison, spoil a topic on Kafka and bring back its earlier state from a backup. Cannot be used with --source, --round-trip or --disaster.")
    private boolean undo;

    @Option(
            names = "--move",
            description =
                    "Instead of mirroring, move the sample data to a second Kafka with 'kagami move', and roll a topic back. Cannot be used with the options above.")
    private boolean move;

    @Option(names = "--once", description = "Exit after the comparison, with code 0 if all partitions are identical.")
    private boolean once;

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "New or empty directory for data and logs (default: a temporary directory).")
    private Path dir;

    @Option(names = "--keep", description = "Keep data and logs. They are always kept after a failure.")
    private boolean keep;

    @Spec
    private CommandSpec spec;

    private final Screen screen;

    public DemoCommand(Screen screen) {
        this.screen = screen;
    }

    @Override
    public Integer call() {
        if (nodes != 1 && nodes != 3) {
            throw new ParameterException(spec.commandLine(), "--nodes must be 1 or 3, not " + nodes);
        }
        checkSource();
        if (disaster) {
            checkDisaster();
        }
        if (undo && (source != null || roundTrip || disaster)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--undo spoils a topic of its own source, so it cannot be used with --source, --round-trip or --disaster");
        }
        if (move && (source != null || nodes != 1 || roundTrip || disaster || undo)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--move runs two Kafka clusters of its own, so it can only be used with --once, --dir and --keep");
        }
        String home = System.getProperty("kagami.home");
        if (home == null) {
            throw new DemoFailed("Cannot locate the Kagami distribution. Start the demo with bin/kagami demo.");
        }
        MirrorLogin security = new MirrorLogin(StoreUpload.inline(
                ClientConfig.read(commandConfig, screen.err()).values()));
        screen.err().flush();
        Path data = directory();
        String command = System.getProperty("kagami.command", "kagami");
        Demo demo = new Demo(
                new Demo.Plan(
                        source,
                        commandConfig,
                        security,
                        data,
                        Path.of(home),
                        command,
                        nodes,
                        roundTrip,
                        disaster,
                        undo,
                        move,
                        !once),
                screen);
        Ending ending = new Ending(demo, data);
        Runtime.getRuntime().addShutdownHook(new Thread(ending::onSignal, "end-demo"));
        try {
            boolean identical = demo.run();
            if (!once) {
                stay(demo);
            }
            ending.run(identical);
            return identical ? ExitCode.DONE : ExitCode.FAILED;
        } catch (RuntimeException e) {
            if (ending.begun()) {
                // Ctrl-C took the children away under our hands: no failure of the demo
                return ExitCode.FAILED;
            }
            ending.run(false);
            throw e;
        }
    }

    private void stay(Demo demo) {
        String state = move
                ? "Both Kafka clusters keep running."
                : disaster
                        ? "Kagami keeps running."
                        : demo.failedOver() ? "Two Kagami nodes keep running." : "Mirroring continues.";
        screen.out().println(state + " Press Ctrl-C to stop the demo.");
        screen.out().flush();
        CountDownLatch never = new CountDownLatch(1);
        try {
            while (!never.await(WATCH_EVERY_MS, TimeUnit.MILLISECONDS)) {
                if (!demo.healthy()) {
                    throw new DemoFailed("A broker exited unexpectedly. See its log in the demo's directory.");
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void checkDisaster() {
        if (source != null || roundTrip) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--disaster kills its own source, so it cannot be used with --source or --round-trip");
        }
    }

    private void checkSource() {
        if (source == null) {
            if (commandConfig != null) {
                throw new ParameterException(spec.commandLine(), "--command-config requires --source HOST:PORT");
            }
            return;
        }
        if (roundTrip) {
            throw new ParameterException(
                    spec.commandLine(), "--round-trip writes to Kafka, so it cannot be used with --source");
        }
        try {
            Demo.checkAddress(source);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), "--source: " + e.getMessage(), e);
        }
    }

    private Path directory() {
        try {
            return newDirectory();
        } catch (IOException e) {
            String which = dir == null ? "a temporary directory" : "directory " + dir;
            throw new DemoFailed("cannot create " + which + ": " + FileReason.of(e), e);
        }
    }

    private Path newDirectory() throws IOException {
        if (dir == null) {
            return Files.createTempDirectory("kagami-demo-");
        }
        if (Files.exists(dir)) {
            if (!Files.isDirectory(dir)) {
                throw new DemoFailed(dir + " is not a directory");
            }
            try (Stream<Path> files = Files.list(dir)) {
                if (files.findAny().isPresent()) {
                    throw new DemoFailed(dir + " is not empty; specify a new directory with --dir");
                }
            }
        }
        return Files.createDirectories(dir).toAbsolutePath();
    }

    /** Ends the children and removes the data, once, whoever comes first: the command or the signal. */
    private final class Ending {
        private final Demo demo;
        private final Path data;
        private boolean begun;
        private boolean done;

        Ending(Demo demo, Path data) {
            this.demo = demo;
            this.data = data;
        }

        synchronized boolean begun() {
            return begun;
        }

        void onSignal() {
            synchronized (this) {
                if (done) {
                    return;
                }
                begun = true;
            }
            screen.out().println("\nStopping the demo ...");
            screen.out().flush();
            run(true);
        }

        /** @param well data and logs of a demo that failed are kept */
        void run(boolean well) {
            synchronized (this) {
                if (done) {
                    return;
                }
                done = true;
            }
            demo.close();
            try {
                if (keep || !(well || empty(data))) {
                    screen.out().println("Data and logs are in " + data);
                } else {
                    Demo.clean(data);
                }
            } catch (IOException e) {
                screen.err().println("kagami: cannot remove " + data + ": " + FileReason.of(e));
            }
            screen.out().flush();
        }

        /** Whether it failed before there was anything to keep. */
        private static boolean empty(Path data) throws IOException {
            try (Stream<Path> files = Files.list(data)) {
                return files.findAny().isEmpty();
            }
        }
    }
}
