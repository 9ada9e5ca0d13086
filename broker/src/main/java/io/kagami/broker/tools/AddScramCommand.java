package io.kagami.broker.tools;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kagami.broker.BrokerConfig;
import io.kagami.broker.ConfigFault;
import io.kagami.broker.Main;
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
import io.kagami.protocol.security.ScramCredentials;
import io.kagami.raft.StoreFault;
import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code kagami storage add-scram}: stores a SCRAM credential while the broker is stopped, so that the first admin can log in. */
public final class AddScramCommand {
    private static final String USAGE =
            "usage: kagami storage add-scram --config FILE --user NAME [--mechanism SCRAM-SHA-256|SCRAM-SHA-512] [--password-file FILE]";

    private AddScramCommand() {}

    public static void main(String[] args) {
        System.exit(run(args, System.out, System.err));
    }

    static int run(String[] args, PrintStream out, PrintStream err) {
        CommandSpec command = CommandSpec.create();
        Stream.of("--config", "--user", "--mechanism", "--password-file")
                .forEach(name ->
                        command.addOption(CommandSyntax.valueOption(name).build()));
        try {
            ParseResult options = CommandSyntax.parse(command, args);
            String user = required(options, "--user");
            String mechanism =
                    options.matchedOptionValue("--mechanism", "SCRAM-SHA-512").toUpperCase(Locale.ROOT);
            if (!ScramCredentials.isScram(mechanism)) {
                throw new IllegalArgumentException("--mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512");
            }
            if (user.startsWith("User:")) {
                throw new IllegalArgumentException("--user takes the name without the prefix User:");
            }
            BrokerConfig config = BrokerConfig.load(Path.of(required(options, "--config")), List.of());
            String password = readPassword(options.matchedOptionValue("--password-file", ""));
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

    private static String required(ParseResult options, String name) {
        if (!options.hasMatchedOption(name)) {
            throw new IllegalArgumentException(name + " is required");
        }
        return options.matchedOptionValue(name, "");
    }

    /** Reads the first line of the file, the terminal or standard input. An argument would show in the process list. */
    @SuppressWarnings("SystemConsoleNull") // null without a terminal on JDK 17
    private static String readPassword(String file) throws IOException {
        String password;
        if (file.isEmpty() && System.console() != null) {
            char[] typed = System.console().readPassword("Password: ");
            password = typed == null ? null : new String(typed);
        } else {
            try (BufferedReader in = new BufferedReader(
                    new InputStreamReader(file.isEmpty() ? System.in : new FileInputStream(file), UTF_8))) {
                password = in.readLine();
            }
        }
        password = password == null ? "" : password.replaceFirst("^\uFEFF", "");
        if (password.isEmpty() || password.contains("\uFFFD") || password.contains("\0")) {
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
