package io.kagami.broker.tools.bucket;

import io.kagami.broker.tools.command.StorageTool;

/** Ends a subcommand with a message that has the cause and the remedy. */
final class CommandRefused extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int exitCode;

    CommandRefused(String message) {
        this(message, StorageTool.FAILED);
    }

    private CommandRefused(String message, int exitCode) {
        super(message);
        this.exitCode = exitCode;
    }

    static CommandRefused usage(String message) {
        return new CommandRefused(message, StorageTool.USAGE);
    }

    int exitCode() {
        return exitCode;
    }
}
