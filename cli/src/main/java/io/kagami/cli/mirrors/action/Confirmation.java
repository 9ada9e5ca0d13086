package io.kagami.cli.mirrors.action;

import io.kagami.cli.view.ExitHint;
import io.kagami.cli.view.LivePanel;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TerminalText;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import picocli.CommandLine.Option;

/** Shows what a command would do, and asks the operator before it runs. */
public final class Confirmation {
    /** No other request has this timeout, so in the shell a preview has its own connection and cannot delay the command. */
    public static final Duration PREVIEW_TIME = Duration.ofSeconds(140);

    /** The help of {@code --yes} in a command that calls {@link #requireTerminal}. */
    public static final String REQUIRED_YES = "Do not ask. Required without a terminal.";

    private static final String DECLINED = "Not confirmed. Nothing was changed.";

    @Option(names = "--yes", description = "Skip the preview and the prompt in a terminal.")
    private boolean yes;

    public boolean isNeeded(MirrorAction action) {
        return !yes && action.mayPrompt();
    }

    /** Runs a preview. Returns empty, and prints the reason, if it fails or exceeds the limit. */
    public static <T> Optional<T> preview(MirrorAction action, Duration limit, Function<Wire, T> request) {
        Screen terminal = action.screen.terminal();
        LivePanel panel = new LivePanel(terminal);
        String reason;
        Wire wire = action.connect(PREVIEW_TIME);
        try (wire) {
            panel.draw(List.of("Preparing the preview, for up to " + limit.toSeconds() + " s. --yes skips it."));
            return Optional.of(TimedRead.run(wire, limit, request));
        } catch (Refused e) {
            if (Thread.currentThread().isInterrupted()) {
                throw new Refused("Interrupted. Nothing was changed.", e);
            }
            if (Wire.isUnsupported(e)) {
                throw e;
            }
            reason = e.getMessage();
        } finally {
            panel.erase();
        }
        terminal.fit("No preview is available. " + reason).forEach(terminal.out()::println);
        return Optional.empty();
    }

    /** @throws Refused unless the operator agrees */
    public static void ask(Screen screen, String consequence, String question) {
        PrintWriter terminal = screen.terminal().out();
        terminal.println();
        screen.fit(consequence).forEach(terminal::println);
        ask(screen, question);
    }

    /** For a command that never acts unconfirmed. Call it unless the command has {@code --yes}. */
    public static void requireTerminal(Screen screen, String consequence) {
        if (screen.keyboard() == null) {
            throw new Refused("Nothing was changed. " + consequence + "; to confirm it, add --yes.");
        }
    }

    /** For a preview that has stated the consequence. */
    public static void ask(Screen screen, String question) {
        PrintWriter terminal = screen.terminal().out();
        ExitHint.set(() -> terminal.println("\n" + DECLINED));
        String reply = screen.keyboard().readLine(TerminalText.escape(question) + " [y/N] ");
        ExitHint.clear();
        if (reply == null
                || !reply.strip().matches("(?i)y|yes")
                || Thread.currentThread().isInterrupted()) {
            throw new Refused(DECLINED);
        }
    }
}
