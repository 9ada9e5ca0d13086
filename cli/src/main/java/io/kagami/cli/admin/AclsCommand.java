package io.kagami.cli.admin;

import io.kagami.cli.Shell;
import io.kagami.cli.connection.Clusters;
import io.kagami.cli.connection.ConnectionOptions;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.cli.wire.Acls;
import io.kagami.cli.wire.Refused;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.acl.Acl;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code kagami acls}: the options of kafka-acls, and mirrors as a resource type. */
@Command(
        name = "acls",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        abbreviateSynopsis = true,
        description = "List, add and remove ACLs, including those for mirrors.",
        footer = {
            "  kagami acls --list",
            "  kagami acls --add --mirror prod --allow-principal User:ops --operation Alter"
        })
public final class AclsCommand implements Callable<Integer> {
    @Option(names = "--list", description = "List the ACLs, or those that match the options.")
    private boolean list;

    @Option(names = "--add", description = "Add an ACL for each combination of the options.")
    private boolean add;

    @Option(names = "--remove", description = "Remove the ACLs that --add would add.")
    private boolean remove;

    @Mixin
    private AclOptions options;

    @Option(names = "--json", description = "Print JSON.")
    private boolean json;

    @Mixin
    private ConnectionOptions connection;

    @Spec
    private CommandSpec spec;

    private final Screen screen;
    private final Clusters clusters;

    public AclsCommand(Screen screen, Clusters clusters) {
        this.screen = screen;
        this.clusters = clusters;
    }

    @Override
    public Integer call() {
        if (Stream.of(list, add, remove).filter(chosen -> chosen).count() != 1) {
            throw new ParameterException(spec.commandLine(), "Specify exactly one of --list, --add and --remove.");
        }
        Predicate<Acl> filter = options.filter();
        List<Acl> named = list ? List.of() : options.acls();
        try (Wire wire = connection.connect(clusters)) {
            Acls acls = new Acls(wire);
            if (list) {
                print("", acls.list().stream().filter(filter).toList());
            } else if (add) {
                acls.create(named);
                print("Added:", named);
            } else {
                List<Acl> removed = acls.delete(named);
                if (removed.isEmpty()) {
                    throw new Refused(
                            "No ACL was removed, because none has exactly these values. See kagami acls --list.");
                }
                print("Removed:", removed);
            }
        }
        return Shell.DONE;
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
