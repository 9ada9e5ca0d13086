package io.kagami.cli.view;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;

/** Reads an operator's reply from the terminal. */
@FunctionalInterface
public interface Keyboard {
    /** Returns null at the end of the input, or after Ctrl-C. */
    String readLine(String prompt);

    /** Reads a line without echoing it. Also returns null if the echo cannot be turned off. */
    @SuppressWarnings("SystemConsoleNull") // only JDK 22 to 24 have a console without a terminal
    default String readPassword(String prompt) {
        char[] typed = System.console() == null ? null : System.console().readPassword("%s", prompt);
        return typed == null ? null : new String(typed);
    }

    /** Reads standard input. Ctrl-C ends the process. */
    static Keyboard ofProcess(PrintWriter terminal) {
        return prompt -> {
            terminal.print(prompt);
            terminal.flush();
            try {
                String line = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
                if (line == null) {
                    terminal.println();
                }
                return line;
            } catch (IOException e) {
                terminal.println("Cannot read the terminal: " + e.getMessage());
                return null;
            }
        };
    }
}
