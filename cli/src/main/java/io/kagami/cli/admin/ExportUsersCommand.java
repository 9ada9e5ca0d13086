package io.kagami.cli.admin;

import io.kagami.cli.users.InputOptions;
import io.kagami.cli.users.UsersFile;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.security.SourceUsers;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kagami users export}, which connects to no cluster. */
@Command(
        name = "export",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        abbreviateSynopsis = true,
        description =
                "Write the SCRAM hashes of another cluster to a file for an import, so that its metadata need not leave its site.",
        footer = "  kagami users export --kafka-metadata /var/lib/kafka --output users.json")
final class ExportUsersCommand implements Runnable {
    @Mixin
    private InputOptions inputs;

    @Option(
            names = "--output",
            paramLabel = "FILE",
            required = true,
            description = "The file to write or replace, with mode 0600.")
    private Path output;

    @Option(names = "--json", description = "Print JSON.")
    private boolean json;

    private final Screen screen;

    ExportUsersCommand(Screen screen) {
        this.screen = screen;
    }

    @Override
    public void run() {
        SourceUsers input = inputs.read(screen.err()::println);
        UsersFile.write(input, output);
        if (json) {
            List<UsersCommand.UserJson> users = input.users().stream()
                    .map(user -> new UsersCommand.UserJson(
                            user.name(), List.copyOf(user.credentials().keySet())))
                    .toList();
            screen.out().println(Json.write(new ExportJson(input.asOfMs(), input.source(), users)));
        } else {
            screen.out()
                    .println("Wrote " + ImportUsersCommand.summary(input)
                            + ". Keep the file secret: its hashes allow password guessing.");
        }
    }

    private record ExportJson(long asOfMs, String source, List<UsersCommand.UserJson> users) {}
}
