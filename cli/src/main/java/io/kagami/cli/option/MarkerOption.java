package io.kagami.cli.option;

import java.util.List;
import picocli.CommandLine.Option;

/** The option of each command that writes a whole topic to Kafka. */
public final class MarkerOption {
    @Option(names = "--accept-markers", description = "Let a compacted topic's gaps become transaction markers.")
    private boolean accepted;

    public boolean isAccepted() {
        return accepted;
    }

    /** For the request. */
    public List<String> options() {
        return accepted ? List.of("accept-markers") : List.of();
    }
}
