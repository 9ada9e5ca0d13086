package io.kagami.cli.shell;

import java.io.BufferedReader;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** Turns lines into commands. A line that ends with a backslash continues on the next. */
public final class Script {
    private final Iterator<String> lines;
    private int lineNumber;

    /** Reads no further than the current command, so a program can send one command at a time. */
    public Script(BufferedReader input) {
        this(input.lines().iterator());
    }

    private Script(Iterator<String> lines) {
        this.lines = lines;
    }

    static List<Words> split(String text) {
        Script script = new Script(text.lines().iterator());
        List<Words> commands = new ArrayList<>();
        for (Words command = script.next(); command != null; command = script.next()) {
            commands.add(command);
        }
        return commands;
    }

    /** Returns null at the end of the input. */
    public Words next() {
        Words command = null;
        while ((command == null || command.ending() == Words.Ending.CONTINUED) && lines.hasNext()) {
            String start = command == null
                    ? ""
                    : command.line().substring(0, command.line().length() - 1);
            command = Words.parse(start + lines.next());
            lineNumber++;
        }
        return command;
    }

    /** The number of the last line that was read. */
    public int lineNumber() {
        return lineNumber;
    }
}
