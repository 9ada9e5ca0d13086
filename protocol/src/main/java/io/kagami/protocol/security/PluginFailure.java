package io.kagami.protocol.security;

import io.kagami.protocol.Causes;
import java.util.stream.Collectors;

/** A login plug-in has failed. It has no cause, because a plug-in's messages may quote a password or a token. */
public final class PluginFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    PluginFailure(Class<?> plugin, String problem) {
        super("the plug-in " + plugin.getSimpleName() + " " + problem);
    }

    PluginFailure(Class<?> plugin, Throwable thrown) {
        this(
                plugin,
                "threw "
                        + Causes.chain(thrown).stream()
                                .map(PluginFailure::describe)
                                .collect(Collectors.joining(", caused by ")));
    }

    private static String describe(Throwable thrown) {
        return thrown instanceof LinkageError
                ? thrown.toString()
                : thrown.getClass().getSimpleName();
    }
}
