package io.kagami.cli.view;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;

/**
 * Where the CLI prints.
 *
 * @param out what was asked for
 * @param err everything else
 * @param live out is a terminal that understands cursor movement
 * @param size the current size of that terminal
 * @param unicode block characters may be used
 * @param colour colours may be used
 */
public record Screen(
        PrintWriter out, PrintWriter err, boolean live, Supplier<TerminalSize> size, boolean unicode, boolean colour) {
    /** A screen of a fixed width and the standard height. */
    public Screen(PrintWriter out, PrintWriter err, boolean live, int columns, boolean unicode, boolean colour) {
        this(out, err, live, () -> new TerminalSize(columns, TerminalSize.STANDARD.rows()), unicode, colour);
    }

    /** The process's own streams; what the start script found out about the terminal comes as system properties. */
    public static Screen ofProcess() {
        boolean live = Boolean.getBoolean("kagami.terminal");
        Supplier<TerminalSize> size = live ? new SttySize() : () -> TerminalSize.STANDARD;
        boolean unicode = Boolean.parseBoolean(System.getProperty("kagami.unicode", "true"));
        boolean colour = live && System.getenv("NO_COLOR") == null;
        return new Screen(writer(FileDescriptor.out), writer(FileDescriptor.err), live, size, unicode, colour);
    }

    /** Plain text into given writers. */
    public static Screen plain(PrintWriter out, PrintWriter err) {
        return new Screen(out, err, false, 80, true, false);
    }

    /** Text in bold where colours are allowed. */
    public String bold(String text) {
        return colour ? "\u001b[1m" + text + "\u001b[0m" : text;
    }

    public String green(String text) {
        return colour ? "\u001b[32m" + text + "\u001b[0m" : text;
    }

    public String red(String text) {
        return colour ? "\u001b[31m" + text + "\u001b[0m" : text;
    }

    public String dim(String text) {
        return colour ? "\u001b[2m" + text + "\u001b[0m" : text;
    }

    private static PrintWriter writer(FileDescriptor descriptor) {
        PrintStream stream = new PrintStream(new FileOutputStream(descriptor), false, StandardCharsets.UTF_8);
        return new PrintWriter(stream, true, StandardCharsets.UTF_8);
    }
}
