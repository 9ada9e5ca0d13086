package io.kagami.cli;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code kagami version}: the same as {@code kagami --version}. */
@Command(
        name = "version",
        mixinStandardHelpOptions = true,
        description = "Print the version.",
        footer = {"  kagami version"})
final class VersionCommand implements Runnable {
    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        spec.commandLine().printVersionHelp(spec.commandLine().getOut());
    }
}
