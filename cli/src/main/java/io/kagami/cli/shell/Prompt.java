package io.kagami.cli.shell;

import io.kagami.cli.view.Keyboard;
import io.kagami.cli.view.TerminalText;
import io.kagami.protocol.client.blocking.Refused;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jline.reader.Candidate;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.ParsedLine;
import org.jline.reader.UserInterruptException;
import org.jline.reader.impl.LineReaderImpl;
import org.jline.reader.impl.history.DefaultHistory;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jline.terminal.impl.DumbTerminal;
import org.jline.utils.Signals;

/** Reads commands from the terminal, with line editing, history and completion. */
public final class Prompt implements Keyboard, AutoCloseable {
    /** Held in a field because an unreferenced logger loses its level. */
    private static final Logger JLINE_LOG = Logger.getLogger("org.jline");

    private final Terminal terminal;
    private final LineReader reader;
    private final CommandHistory history;
    private final Recall recall = new Recall();

    /** @param onInterrupt called for a Ctrl-C outside the prompt */
    public Prompt(CommandHistory history, Completions completions, Runnable onInterrupt) throws IOException {
        this.history = history;
        // JLine warns if it cannot unpack its native library, although it then works with stty.
        JLINE_LOG.setLevel(Level.SEVERE);
        terminal = TerminalBuilder.builder()
                .system(true)
                .providers("jni,exec")
                .dumb(true)
                .encoding(StandardCharsets.UTF_8)
                // The probe for this mode would discard what the user has typed ahead.
                .graphemeCluster(false)
                .build();
        terminal.handle(Terminal.Signal.INT, signal -> onInterrupt.run());
        if (terminal instanceof DumbTerminal) {
            // Without a handler of the process, which this kind of terminal does not install, Ctrl-C would end the JVM.
            Signals.register("INT", () -> terminal.raise(Terminal.Signal.INT));
        }
        reader = LineReaderBuilder.builder()
                .appName("kagami")
                .terminal(terminal)
                .parser(new WordParser())
                .history(recall)
                .completer((editor, line, candidates) -> complete(completions, editor, line, candidates))
                .variable(LineReader.HISTORY_SIZE, CommandHistory.LINES_MAX)
                .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
                .option(LineReader.Option.HISTORY_REDUCE_BLANKS, false)
                .option(LineReader.Option.INSERT_TAB, false)
                .option(LineReader.Option.LIST_AMBIGUOUS, true)
                .build();
        recall.attach(reader);
        history.load().forEach(recall::remember);
    }

    /** Returns the commands that were entered: several after a paste, none after Ctrl-C, and null after Ctrl-D. */
    public List<Words> read() {
        try {
            String text = reader.readLine("kagami> ") + "\n";
            List<Words> commands = Script.split(text);
            while (!commands.isEmpty() && commands.get(commands.size() - 1).ending() == Words.Ending.CONTINUED) {
                text += reader.readLine("> ") + "\n";
                commands = Script.split(text);
            }
            for (Words command : commands) {
                if (history.add(command)) {
                    recall.remember(command.line());
                }
            }
            return commands;
        } catch (UserInterruptException e) {
            // JLine interrupts the reading thread to deliver Ctrl-C.
            Thread.interrupted();
            return List.of();
        } catch (EndOfFileException e) {
            return null;
        }
    }

    /** Reads a reply, without history or completion. Returns null after Ctrl-C or Ctrl-D. */
    @Override
    public String readLine(String question) {
        return ask(question, null);
    }

    @Override
    public String readPassword(String question) {
        return ask(question, LineReaderImpl.NULL_MASK);
    }

    private String ask(String question, Character mask) {
        try {
            return LineReaderBuilder.builder()
                    .terminal(terminal)
                    .parser(new WordParser())
                    .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
                    .build()
                    // JLine expands % in a prompt.
                    .readLine(question.replace("%", "%%"), mask);
        } catch (UserInterruptException | EndOfFileException e) {
            Thread.interrupted();
            return null;
        }
    }

    private static void complete(
            Completions completions, LineReader editor, ParsedLine line, List<Candidate> candidates) {
        try {
            for (String word : completions.complete(line.words().subList(0, line.wordIndex()), line.word())) {
                candidates.add(
                        new Candidate(word, TerminalText.escape(word), null, null, null, null, !word.endsWith("/")));
            }
        } catch (Refused e) {
            editor.printAbove(TerminalText.escape(e.getMessage()));
        }
    }

    @Override
    public void close() throws IOException {
        terminal.close();
    }

    /** The lines that the arrow keys and Ctrl-R recall. */
    private static final class Recall extends DefaultHistory {
        /** Ignores the lines that JLine offers, because {@link CommandHistory} must see a continued command as a whole. */
        @Override
        public void add(Instant time, String line) {
            moveToEnd();
        }

        void remember(String line) {
            super.add(InstantSource.system().instant(), line);
        }
    }
}
