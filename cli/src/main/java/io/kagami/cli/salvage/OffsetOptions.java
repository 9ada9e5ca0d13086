package io.kagami.cli.salvage;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Selects a range of the offsets in a kept range or a salvage file. */
final class OffsetOptions {
    @Option(
            names = "--from-offset",
            paramLabel = "OFFSET",
            description = "The first offset to use. Requires a single ID or FILE.")
    private long fromOffset;

    @Option(
            names = "--to-offset",
            paramLabel = "OFFSET",
            description = "The offset after the last one to use. Requires a single ID or FILE.")
    private long toOffset = Long.MAX_VALUE;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    void validate(int files) {
        if (files > 1 && isLimited()) {
            throw new ParameterException(
                    spec.commandLine(),
                    (fromOffset > 0 ? "--from-offset" : "--to-offset") + " requires a single ID or file");
        }
        if (toOffset <= fromOffset) {
            throw new ParameterException(
                    spec.commandLine(), "--to-offset must be greater than the first offset, which is " + fromOffset);
        }
    }

    boolean isLimited() {
        return fromOffset > 0 || toOffset < Long.MAX_VALUE;
    }

    boolean includes(long offset) {
        return !isLimited() || (fromOffset <= offset && offset < toOffset);
    }

    long fromOffset() {
        return fromOffset;
    }

    /** Exclusive. */
    long toOffset() {
        return toOffset;
    }
}
