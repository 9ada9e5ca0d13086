package io.kagami.cli.admin;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.connection.ConnectionOptions;
import io.kagami.cli.view.Screen;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A command of this package, as a subcommand or in the flag form, with the options that all of them have. */
@Command(mixinStandardHelpOptions = true, sortOptions = false, abbreviateSynopsis = true)
abstract class AdminCommand implements Callable<Integer> {
    @Option(names = "--json", description = "Print JSON.")
    boolean json;

    @Mixin
    ConnectionOptions connection;

    @Spec
    CommandSpec spec;

    final Screen screen;
    final Clusters clusters;

    AdminCommand(Screen screen, Clusters clusters) {
        this.screen = screen;
        this.clusters = clusters;
    }

    /** Returns the exit code. */
    abstract int run();

    @Override
    public final Integer call() {
        // The parent would swallow a --bootstrap-server, and the command would reach another cluster.
        require(
                !(spec.parent().userObject() instanceof AdminCommand)
                        || spec.parent()
                                .commandLine()
                                .getParseResult()
                                .matchedOptions()
                                .isEmpty(),
                "options must come after '" + spec.name() + "'");
        return run();
    }

    final void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new ParameterException(spec.commandLine(), otherwise);
        }
    }
}
