package io.kagami.cli.view;

import io.kagami.protocol.status.CommandContext;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Where the CLI prints.
 *
 * @param out what was asked for
 * @param err everything else
 * @param live out is a terminal that understands cursor movement
 * @param size the current size of that terminal
 * @param unicode block characters may be used
 * @param colour colours may be used
 * @param keyboard null unless an operator can reply to a prompt
 * @param context what the running command knows for the commands in notices
 */
public record Screen(
        PrintWriter out,
        PrintWriter err,
        boolean live,
        Supplier<TerminalSize> size,
        boolean unicode,
        boolean colour,
        Keyboard keyboard,
        Supplier<CommandContext> context) {
    /** A screen without a keyboard. */
    public Screen(
            PrintWriter out,
            PrintWriter err,
            boolean live,
            Supplier<TerminalSize> size,
            boolean unicode,
            boolean colour) {
        this(out, err, live, size, unicode, colour, null, () -> CommandContext.NONE);
    }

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
        Screen screen = new Screen(writer(FileDescriptor.out), writer(FileDescriptor.err), live, size, unicode, colour);
        return Boolean.getBoolean("kagami.interactive")
                ? screen.with(Keyboard.ofProcess(screen.terminal().out()))
                : screen;
    }

    public Screen with(Keyboard other) {
        return new Screen(out, err, live, size, unicode, colour, other, context);
    }

    public Screen withContext(Supplier<CommandContext> other) {
        return new Screen(out, err, live, size, unicode, colour, keyboard, other);
    }

    /** The screen for a dialogue, which must stay out of redirected output. */
    public Screen terminal() {
        return live ? this : plain(err, err);
    }

    /** Escapes text, and on a terminal wraps it at spaces and keeps its indent. A command in backticks stays whole, so that it can be pasted. */
    public List<String> fit(String text) {
        if (!live) {
            return List.of(TerminalText.escape(text));
        }
        String body = text.stripLeading();
        String indent = " ".repeat(text.length() - body.length());
        int width = Math.max(1, size.get().panelColumns() - 2 * indent.length());
        List<String> lines = body.indexOf('`') >= 0
                ? TextFit.wrapWords(body, width)
                : TextFit.wrap(body, width, Integer.MAX_VALUE, unicode);
        return IntStream.range(0, lines.size())
                .mapToObj(i -> indent.repeat(i == 0 ? 1 : 2) + lines.get(i))
                .toList();
    }

    /**
     * Prints an error or a warning to standard error. In a terminal, long lines are wrapped at spaces. An indented line stays whole, and so does a
     * command that follows a colon, so that they can be pasted.
     */
    public void printError(String text) {
        String escaped = TerminalText.escapeLines(text);
        if (!live) {
            err.println(escaped);
            return;
        }
        int width = size.get().panelColumns();
        for (String line : escaped.lines().toList()) {
            if (line.length() <= width || Character.isWhitespace(line.charAt(0))) {
                err.println(line);
                continue;
            }
            String[] parts = line.split("(?<=:) (?=kagami )", 2);
            TextFit.wrapWords(parts[0], width).forEach(err::println);
            if (parts.length > 1) {
                err.println("  " + parts[1]);
            }
        }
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
