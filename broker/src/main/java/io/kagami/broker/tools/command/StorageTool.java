package io.kagami.broker.tools.command;

import io.kagami.broker.config.ConfigFault;
import io.kagami.raft.StoreFault;
import java.io.IOException;
import java.io.PrintStream;
import java.util.function.Supplier;

/**
 * Runs a subcommand of {@code kagami storage}, and turns its errors into messages and exit codes.
 *
 * @param synopsis the options, as the usage line shows them
 */
public record StorageTool(String name, String synopsis) {
    public static final int OK = 0;
    public static final int FAILED = 1;
    public static final int USAGE = 2;

    /** What the subcommand does with its parsed arguments. */
    public interface Action<A> {
        void run(A arguments) throws IOException;
    }

    /** @param parser throws IllegalArgumentException on a usage error */
    public <A> int run(Supplier<A> parser, Action<A> action, PrintStream err) {
        A arguments;
        try {
            arguments = parser.get();
        } catch (IllegalArgumentException e) {
            String command = "kagami storage " + name;
            err.println(command + ": " + e.getMessage());
            err.println("usage: " + command + " " + synopsis);
            err.println("Try '" + command + " --help'.");
            return USAGE;
        }
        try {
            action.run(arguments);
            return OK;
        } catch (ConfigFault | StoreFault | IOException e) {
            err.println("kagami: " + e.getMessage());
            return FAILED;
        }
    }
}
