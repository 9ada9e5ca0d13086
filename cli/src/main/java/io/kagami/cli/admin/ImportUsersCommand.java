package io.kagami.cli.admin;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.users.InputOptions;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.NoticeJson;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.ImportUsersRequest;
import io.kagami.protocol.MirrorMessages.ImportUsersResponse;
import io.kagami.protocol.MirrorMessages.ImportedUser;
import io.kagami.protocol.MirrorMessages.ImportedUser.Outcome;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Unanswered;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.security.SourceUsers;
import io.kagami.protocol.security.SourceUsers.Extent;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kagami users import}. */
@Command(
        name = "import",
        description = "Import the SCRAM users of another cluster, so that their passwords work on Kagami.",
        footer = {
            "  kagami users import --kafka-metadata /var/lib/kafka --dry-run",
            "  kagami users import --secrets secrets.json --prune"
        })
final class ImportUsersCommand extends AdminCommand {
    private static final int NAMES_SHOWN = 50;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @Mixin
    private InputOptions inputs;

    @Option(
            names = "--prune",
            description =
                    "Delete the users that came from this source and that it no longer has. Default for a whole KRaft or ZooKeeper cluster.")
    private boolean prune;

    @Option(names = "--no-prune", description = "Keep those users.")
    private boolean noPrune;

    @Option(
            names = "--replace",
            paramLabel = "NAME",
            split = ",",
            description = "Import these users although they are local, node or super users, or from another source.")
    private List<String> replace = new ArrayList<>();

    @Option(names = "--dry-run", description = "Show the changes without making them.")
    private boolean dryRun;

    ImportUsersCommand(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    int run() {
        require(!prune || !noPrune, "specify only one of --prune and --no-prune");
        SourceUsers input = inputs.read(screen.err()::println);
        ImportUsersResponse response;
        try (Wire wire = connection.connect(clusters, PATIENCE)) {
            // An empty dry run lets the broker refuse an unencrypted connection before any credential has crossed it.
            send(
                    wire,
                    new ImportUsersRequest(
                            new SourceUsers(input.source(), 0, -1, Extent.UNKNOWN, List.of()),
                            List.of(),
                            false,
                            true,
                            true,
                            false));
            boolean prunes = prune || (!noPrune && inputs.isWhole() && !locksOutMovedApplications(wire, input));
            response = send(wire, request(input, prunes, dryRun));
        }
        Set<String> unmatched = new TreeSet<>(replace);
        response.users().forEach(user -> unmatched.remove(user.name()));
        if (!unmatched.isEmpty()) {
            screen.err()
                    .println("Warning: --replace names users that the source lacks: "
                            + Printable.list(unmatched, Printable::of, NAMES_SHOWN));
        }
        if (json) {
            printJson(input, response);
        } else {
            print(input, response.users());
        }
        response.notices().forEach(notice -> screen.printError("Warning: " + Printable.text(notice.text())));
        return ExitCode.DONE;
    }

    private ImportUsersRequest request(SourceUsers input, boolean prunes, boolean preview) {
        return new ImportUsersRequest(input, replace, prunes, inputs.force(), preview, inputs.hasClusterId());
    }

    /** After applications have moved here, operators delete their users on the source to keep them from returning. */
    private boolean locksOutMovedApplications(Wire wire, SourceUsers input) {
        return send(wire, request(input, true, true)).notices().stream()
                .anyMatch(notice -> notice.is(StatusCode.USER_IMPORT_REVOKES));
    }

    private static ImportUsersResponse send(Wire wire, ImportUsersRequest request) {
        ImportUsersResponse response;
        try {
            response = wire.mirrors(PrivateApi.IMPORT_USERS, request, ImportUsersResponse.class);
        } catch (Unanswered e) {
            throw new Unanswered(
                    e.getMessage()
                            + (request.dryRun()
                                    ? " Nothing was changed."
                                    : " The import may be partly applied; it is safe to repeat."),
                    e);
        }
        wire.check(response.errorCode(), response.errorMessage(), "Cannot import the users");
        return response;
    }

    private void printJson(SourceUsers input, ImportUsersResponse response) {
        screen.out()
                .println(Json.write(new ImportJson(
                        input.source(),
                        input.asOfMs(),
                        dryRun,
                        response.users().stream()
                                .map(user -> new UserJson(user.outcome().name(), user.name()))
                                .toList(),
                        response.notices().stream().map(Notice::text).toList(),
                        NoticeJson.of(response.notices()))));
    }

    private record UserJson(String outcome, String user) {}

    private record ImportJson(
            String source,
            long asOfMs,
            boolean dryRun,
            List<UserJson> users,
            List<String> warnings,
            List<NoticeJson> notices) {}

    private void print(SourceUsers input, List<ImportedUser> users) {
        Map<Outcome, List<String>> byOutcome = new EnumMap<>(Outcome.class);
        users.forEach(user -> byOutcome
                .computeIfAbsent(user.outcome(), outcome -> new ArrayList<>())
                .add(user.name()));
        screen.out().println((dryRun ? "Dry run: nothing was changed. Read " : "Read ") + summary(input) + ".");
        byOutcome.forEach((outcome, names) -> screen.out()
                .println("  " + names.size() + " " + label(outcome)
                        + (outcome == Outcome.UNCHANGED
                                ? ""
                                : ": " + Printable.list(names, Printable::of, NAMES_SHOWN))));
        if (!Collections.disjoint(
                byOutcome.keySet(),
                Set.of(Outcome.SKIPPED_LOCAL, Outcome.SKIPPED_RESERVED, Outcome.SKIPPED_OTHER_SOURCE))) {
            screen.out().println("To import a skipped user, add --replace NAME.");
        }
    }

    static String summary(SourceUsers input) {
        return Numbers.of(input.users().size(), "user") + " of " + Printable.of(input.source()) + ", as of "
                + Instant.ofEpochSecond(input.asOfMs() / 1000);
    }

    private String label(Outcome outcome) {
        return switch (outcome) {
            case CREATED -> dryRun ? "to create" : "created";
            case UPDATED -> dryRun ? "to update" : "updated";
            case DELETED -> dryRun ? "to delete" : "deleted";
            case UNCHANGED -> "unchanged";
            case LEFT_OVER -> "no longer in the input, but able to log in until you add --prune";
            case SKIPPED_LOCAL -> "skipped (created, changed or deleted on this cluster)";
            case SKIPPED_RESERVED -> "skipped (super user or node user)";
            case SKIPPED_OTHER_SOURCE -> "skipped (imported from another source)";
            case UNKNOWN -> "with a result that needs a newer CLI";
        };
    }
}
