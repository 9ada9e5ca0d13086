package io.kagami.cli.admin;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Confirmation;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.admin.SecurityCalls;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.config.TextFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kagami users}: the SCRAM credentials of a running cluster. A password is never an argument, which the process list would show. */
@Command(
        name = "users",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND",
        description = "List, create, delete and import SCRAM users.",
        footer = {"  kagami users list", "  kagami users create app"})
final class UsersCommand implements Runnable {
    private enum Mechanism {
        SCRAM_SHA_256,
        SCRAM_SHA_512;

        @Override
        public String toString() {
            return name().replace('_', '-');
        }
    }

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command: list, create, delete, import or export.");
    }

    /** The mechanisms of each user. */
    private static Map<String, List<String>> users(Wire wire) {
        return new TreeMap<>(wire.value(wire.callAny(SecurityCalls.scramUsers()), "Cannot list the users"));
    }

    record UserJson(String user, List<String> mechanisms) {}

    @Command(name = "list", description = "List the users and their mechanisms.", footer = "  kagami users list")
    static final class Listing extends AdminCommand {
        Listing(Screen screen, Clusters clusters) {
            super(screen, clusters);
        }

        @Override
        int run() {
            Map<String, List<String>> users;
            try (Wire wire = connection.connect(clusters)) {
                users = users(wire);
            }
            if (json) {
                screen.out()
                        .println(Json.write(users.entrySet().stream()
                                .map(user -> new UserJson(user.getKey(), user.getValue()))
                                .toList()));
            } else if (users.isEmpty()) {
                screen.err().println("No users.");
            } else {
                Table table = new Table("USER", "MECHANISMS");
                users.forEach((user, mechanisms) -> table.row(Printable.shorten(user), String.join(",", mechanisms)));
                table.lines().forEach(screen.out()::println);
            }
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "create",
            description = "Create a user, or replace the password of an existing one.",
            footer = {
                "  kagami users create app",
                "  kagami users create app --mechanism SCRAM-SHA-256 --password-file app.txt"
            })
    static final class Create extends AdminCommand {
        @Parameters(paramLabel = "NAME", description = "User name, without the prefix User:.")
        private String user;

        @Option(
                names = "--mechanism",
                paramLabel = "NAME",
                description =
                        "Only SCRAM-SHA-256 or SCRAM-SHA-512 (default: the user's mechanisms, or SCRAM-SHA-512 for a new user).")
        private Mechanism mechanism;

        @Option(
                names = "--password-file",
                paramLabel = "FILE",
                description =
                        "Read the password from the first line of this file, or from a pipe with /dev/stdin. Required without a terminal.")
        private Path passwordFile;

        Create(Screen screen, Clusters clusters) {
            super(screen, clusters);
        }

        @Override
        int run() {
            require(!user.isBlank(), "the user name is empty");
            require(!user.startsWith("User:"), "specify the name without the prefix User:");
            require(
                    passwordFile != null || screen.keyboard() != null,
                    "--password-file is required without a terminal");
            try (Wire wire = connection.connect(clusters)) {
                List<String> existing = users(wire).getOrDefault(user, List.of());
                String password = passwordFile == null
                        ? askPassword(!existing.isEmpty())
                        : TextFile.read(passwordFile).lines().findFirst().orElse("");
                if (password.isEmpty()) {
                    throw new Refused("The password is empty. Nothing was changed.");
                }
                store(wire, existing, password);
            }
            return ExitCode.DONE;
        }

        private void store(Wire wire, List<String> existing, String password) {
            List<String> mechanisms = mechanism == null && !existing.isEmpty()
                    ? existing
                    : List.of(Objects.requireNonNullElse(mechanism, Mechanism.SCRAM_SHA_512)
                            .toString());
            for (String name : mechanisms) {
                wire.value(
                        wire.callAny(SecurityCalls.upsertScramCredential(user, name, password)),
                        "Cannot store the " + name + " credential of " + Printable.of(user));
                if (!json) {
                    screen.out()
                            .println((existing.contains(name) ? "Replaced" : "Created") + " the " + name
                                    + " credential of " + Printable.of(user) + ".");
                }
            }
            if (json) {
                screen.out().println(Json.write(new UserJson(user, mechanisms)));
            }
            existing.stream()
                    .filter(name -> !mechanisms.contains(name))
                    .forEach(name -> screen.err()
                            .println("Warning: the " + name
                                    + " credential keeps its password. Omit --mechanism to replace both."));
        }

        private String askPassword(boolean exists) {
            String password = readPassword((exists ? "New password for the existing user " : "Password for ")
                    + Printable.of(user) + " on " + Printable.of(connection.target(clusters)) + ": ");
            if (!password.equals(readPassword("Repeat the password: "))) {
                throw new Refused("The passwords differ. Nothing was changed.");
            }
            if (password.indexOf('\uFFFD') >= 0) {
                throw new Refused(
                        "The locale cannot represent the password. Use --password-file. Nothing was changed.");
            }
            return password;
        }

        private String readPassword(String prompt) {
            String password = screen.keyboard().readPassword(prompt);
            if (password == null) {
                throw new Refused(
                        "No password was read. Nothing was changed. If the output is redirected, use --password-file.");
            }
            return password;
        }
    }

    @Command(
            name = "delete",
            description = "Delete the credentials of a user. Its ACLs are kept.",
            footer = "  kagami users delete app")
    static final class Delete extends AdminCommand {
        @Parameters(paramLabel = "NAME", description = "User name, without the prefix User:.")
        private String user;

        @Option(
                names = "--mechanism",
                paramLabel = "NAME",
                description = "Only SCRAM-SHA-256 or SCRAM-SHA-512 (default: both).")
        private Mechanism mechanism;

        @Option(names = "--yes", description = "Skip the prompt in a terminal.")
        private boolean yes;

        Delete(Screen screen, Clusters clusters) {
            super(screen, clusters);
        }

        @Override
        int run() {
            try (Wire wire = connection.connect(clusters)) {
                List<String> mechanisms = users(wire).getOrDefault(user, List.of()).stream()
                        .filter(name -> mechanism == null || name.equals(mechanism.toString()))
                        .toList();
                if (mechanisms.isEmpty()) {
                    throw new Refused("There is no " + (mechanism == null ? "SCRAM" : mechanism) + " user "
                            + Printable.of(user) + " at " + wire.address());
                }
                if (!yes && screen.keyboard() != null) {
                    Confirmation.ask(
                            screen,
                            "Clients will not be able to log in as " + Printable.of(user) + " with "
                                    + String.join(" or ", mechanisms) + ".",
                            "Delete the user on " + connection.target(clusters) + "?");
                }
                // A request can alter only one credential of a user.
                for (String name : mechanisms) {
                    wire.value(
                            wire.callAny(SecurityCalls.deleteScramCredential(user, name)),
                            "Cannot delete the " + name + " credential");
                    if (!json) {
                        screen.out().println("Deleted the " + name + " credential of " + Printable.of(user) + ".");
                    }
                }
                if (json) {
                    screen.out().println(Json.write(new UserJson(user, mechanisms)));
                }
            }
            return ExitCode.DONE;
        }
    }
}
