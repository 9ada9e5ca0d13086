package io.kagami.cli.mirrors.action;

import io.kagami.cli.mirrors.report.MirrorRows;
import io.kagami.cli.option.TopicOptions;
import io.kagami.protocol.client.blocking.Wire;
import java.util.List;
import java.util.function.Predicate;
import picocli.CommandLine.Option;

/** The option {@code --watch}. */
public final class WatchOption {
    @Option(
            names = "--watch",
            paramLabel = "SECONDS",
            arity = "0..1",
            fallbackValue = "1",
            description = "Refresh the progress until Ctrl-C (default: 1 s).")
    private Integer seconds;

    public boolean isSet() {
        return seconds != null;
    }

    /** Validates the option, and returns the watch to run. It does nothing if the option is not set. */
    public Runnable prepare(MirrorAction action, List<String> mirrors, TopicOptions selection, boolean failedOnly) {
        if (!isSet()) {
            return () -> {};
        }
        action.require(seconds > 0, "--watch: " + seconds + " is not a positive number of seconds");
        action.require(!action.json, "--watch and --json cannot be used together; poll --json instead");
        Predicate<String> shown = selection.filter();
        return () -> {
            try (Wire wire = action.connect()) {
                new Watch(action.screen, mirrors, all -> MirrorRows.only(all, shown, failedOnly)).run(wire, seconds);
            }
        };
    }
}
