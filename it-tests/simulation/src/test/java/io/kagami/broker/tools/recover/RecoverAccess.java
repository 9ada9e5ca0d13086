package io.kagami.broker.tools.recover;

import java.io.PrintStream;

/** Gives the simulation {@code kagami storage recover} without its exit. */
public final class RecoverAccess {
    private RecoverAccess() {}

    public static int run(PrintStream out, String... args) {
        return RecoverCommand.run(args, out, out);
    }
}
