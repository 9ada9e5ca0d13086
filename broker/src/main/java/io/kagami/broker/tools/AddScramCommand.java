package io.kagami.broker.tools;

import io.kagami.broker.Main;
import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.ClusterReader;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.security.audit.AuditLog;
import io.kagami.broker.security.audit.AuditLoop;
import io.kagami.broker.security.audit.SecurityWriter;
import io.kagami.broker.tools.adopt.AdoptionFailed;
import io.kagami.broker.tools.command.CommandSyntax;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.command.StorageOptions;
import io.kagami.protocol.config.TextFile;
import io.kagami.protocol.security.ScramCredentials;
import io.kagami.raft.StoreFault;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletionException;

/** {@code kagami storage add-scram}: stores a SCRAM credential while the broker is stopped, so that the first admin can log in. */
public final class AddScramCommand {
    private static final String USAGE =
            "usage: kagami storage add-scram --config FILE --user NAME [--mechanism SCRAM-SHA-256|SCRAM-SHA-512] [--password-file FILE]";

    private AddScramCommand() {}

    public static void main(String[] args) {
        System.exit(run(args, System.out, System.err));
    }

    static int run(String[] args, PrintStream out, PrintStream err) {
        try {
            StorageOptions.AddScram options = CommandSyntax.parseNonEmpty(new StorageOptions.AddScram(), args);
            String user = options.user;
            String mechanism = options.mechanism.toUpperCase(Locale.ROOT);
            if (!ScramCredentials.isScram(mechanism)) {
                throw new IllegalArgumentException("--mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512");
            }
            if (user.startsWith("User:")) {
                throw new IllegalArgumentException("--user takes the name without the prefix User:");
            }
            BrokerConfig config = BrokerConfig.load(Path.of(options.config), List.of());
            String password = readPassword(Objects.requireNonNullElse(options.passwordFile, ""));
            store(
                    config,
                    user,
                    mechanism,
                    ScramCredentials.fromPassword(mechanism, password, ScramCredentials.ITERATIONS_MIN));
            out.println("Stored the " + mechanism + " credential of " + Printable.of(user) + ".");
            return Main.OK;
        } catch (IllegalArgumentException e) {
            err.println("kagami storage add-scram: " + e.getMessage() + "\n" + USAGE);
            return Main.USAGE;
        } catch (ConfigFault | StoreFault | AdoptionFailed | CompletionException | IOException e) {
            err.println("kagami: " + Causes.of(e).getMessage());
            return Main.FAILED;
        }
    }

    /** Reads the first line of the file, the terminal or standard input. An argument would show in the process list. */
    @SuppressWarnings("SystemConsoleNull") // only JDK 22 to 24 have a console without a terminal
    private static String readPassword(String file) throws IOException {
        String password;
        if (file.isEmpty() && System.console() != null) {
            char[] typed = System.console().readPassword("Password: ");
            password = typed == null ? "" : new String(typed);
        } else {
            try (InputStream in = file.isEmpty() ? System.in : new FileInputStream(file)) {
                password = TextFile.firstLine(in, file.isEmpty() ? "standard input" : Printable.of(file));
            }
        }
        // The console puts U+FFFD for bytes that the locale does not have.
        if (password.isEmpty() || password.contains("\uFFFD")) {
            throw new IllegalArgumentException(
                    "the password is empty or not UTF-8; pass it as one line on standard input or in --password-file");
        }
        return password;
    }

    private static void store(BrokerConfig config, String user, String mechanism, String credential)
            throws IOException {
        InstantSource clock = InstantSource.system();
        ClusterReader.requireUsableOffline(
                config.metadataDir(), config.cluster().standalone());
        MetadataDirectory.prepare(config);
        try (Cluster cluster = RaftCluster.start(config.metadataDir(), config.nodeId(), config.clusterId(), clock);
                AuditLoop audit = new AuditLoop(config.security().auditLog())) {
            new SecurityWriter(cluster, new AuditLog(audit, clock))
                    .alterCredential(
                            AuditLog.Actor.local("Local:" + System.getProperty("user.name")),
                            user,
                            mechanism,
                            credential)
                    .toCompletableFuture()
                    .join();
        }
    }
}
