package io.kagami.cli.mirrors.action;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** The options that allow a mirror to truncate destination logs. */
public final class TruncationOptions {
    @Option(
            names = "--truncate-local",
            description =
                    "Truncate destination records that the source lacks. They are saved by default; see 'kagami salvage'.")
    private boolean truncateLocal;

    @Option(
            names = "--from-scratch",
            description = "Truncate and copy again if no common offset is found. Removes what the source lacks.")
    private boolean fromScratch;

    @Option(
            names = "--recopy",
            description = "Truncate and copy again, even without divergence. Removes what the source lacks.")
    private boolean recopy;

    /** As a request names them. The list is the caller's. */
    public List<String> options() {
        List<String> options = new ArrayList<>();
        if (truncateLocal) {
            options.add("truncate-local");
        }
        if (fromScratch) {
            options.add("from-scratch");
        }
        if (recopy) {
            options.add("recopy");
        }
        return options;
    }
}
