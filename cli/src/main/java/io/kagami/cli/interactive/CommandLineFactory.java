package io.kagami.cli.interactive;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.view.Screen;
import picocli.CommandLine;

/** Builds the root command for {@code kagami shell}, which is itself one of its subcommands. */
@FunctionalInterface
public interface CommandLineFactory {
    /** @param arguments those that will be executed; without any, the model has every command */
    CommandLine create(Screen screen, Clusters clusters, String... arguments);
}
