package io.kagami.cli.admin;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.client.blocking.Acls;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kagami acls}: the options of kafka-acls, and mirrors as a resource type. */
abstract class AclsCommand extends AdminCommand {
    enum Action {
        LIST,
        ADD,
        REMOVE
    }

    @Command(
            name = "acls",
            description = "List, add and remove ACLs, including those for mirrors.",
            customSynopsis = "kagami acls COMMAND [OPTIONS]",
            footer = {
                "  kagami acls list",
                "  kagami acls add --mirror prod --allow-principal User:ops --operation Alter"
            })
    static final class Flags extends AclsCommand {
        @Option(names = "--list", description = "The flag form of list.")
        private boolean list;

        @Option(names = "--add", description = "The flag form of add.")
        private boolean add;

        @Option(names = "--remove", description = "The flag form of remove.")
        private boolean remove;

        Flags(Screen screen, Clusters clusters) {
            super(screen, clusters);
        }

        @Override
        Action action() {
            require(
                    Stream.of(list, add, remove).filter(chosen -> chosen).count() == 1,
                    "Specify exactly one of list, add and remove.");
            return list ? Action.LIST : add ? Action.ADD : Action.REMOVE;
        }
    }

    @Command(
            name = "list",
            description = "List the ACLs, or those that match the options.",
            footer = "  kagami acls list --topic orders")
    static final class Listing extends AclsCommand {
        Listing(Screen screen, Clusters clusters) {
            super(screen, clusters);
        }

        @Override
        Action action() {
            return Action.LIST;
        }
    }

    @Command(
            name = "add",
            description = "Add an ACL for each combination of the options.",
            footer = "  kagami acls add --topic orders --allow-principal User:app --operation Read")
    static final class Add extends AclsCommand {
        Add(Screen screen, Clusters clusters) {
            super(screen, clusters);
        }

        @Override
        Action action() {
            return Action.ADD;
        }
    }

    @Command(
            name = "remove",
            description = "Remove the ACLs that add would add.",
            footer = "  kagami acls remove --topic orders --allow-principal User:app --operation Read")
    static final class Remove extends AclsCommand {
        Remove(Screen screen, Clusters clusters) {
            super(screen, clusters);
        }

        @Override
        Action action() {
            return Action.REMOVE;
        }
    }

    @Mixin
    private AclOptions options;

    AclsCommand(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    abstract Action action();

    @Override
    final int run() {
        Action action = action();
        Predicate<Acl> filter = options.filter();
        List<Acl> named = action == Action.LIST ? List.of() : options.acls();
        try (Wire wire = connection.connect(clusters)) {
            Acls acls = new Acls(wire);
            if (action == Action.LIST) {
                print("", acls.list().stream().filter(filter).toList());
            } else if (action == Action.ADD) {
                acls.create(named);
                print("Added:", named);
            } else {
                List<Acl> removed = acls.delete(named);
                if (removed.isEmpty()) {
                    throw new Refused("No ACL was removed, because none has exactly these values. See: "
                            + connection.suggest("acls list"));
                }
                print("Removed:", removed);
            }
        }
        return ExitCode.DONE;
    }

    private void print(String heading, List<Acl> acls) {
        if (json) {
            screen.out().println(Json.write(acls.stream().map(Acl::fields).toList()));
        } else if (acls.isEmpty()) {
            screen.err().println("No ACLs found.");
        } else {
            heading.lines().forEach(screen.out()::println);
            Table table = new Table("TYPE", "NAME", "PATTERN", "PRINCIPAL", "HOST", "OPERATION", "PERMISSION");
            acls.forEach(acl -> table.row(acl.fields().values().toArray()));
            table.lines().forEach(screen.out()::println);
        }
    }
}
