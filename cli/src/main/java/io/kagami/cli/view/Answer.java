package io.kagami.cli.view;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** What a command prints in a terminal, on one screen: its verdict, the cost, other findings, a table and the next command. */
public final class Answer {
    /** The rows of the command line and of the next prompt. */
    private static final int PROMPT_ROWS = 2;

    private final Screen screen;
    private final List<String> verdict = new ArrayList<>();
    private final Map<String, Supplier<String>> facts = new LinkedHashMap<>();
    private final Findings findings = new Findings();
    private IntFunction<List<String>> table = rows -> List.of();
    private List<String> next = List.of();

    public Answer(Screen screen) {
        this.screen = screen;
    }

    /** Adds a sentence, which begins a line. */
    public Answer verdict(String sentence) {
        verdict.addAll(screen.fit(sentence));
        return this;
    }

    public Answer fact(String label, String value) {
        return lateFact(label, () -> value);
    }

    /** For a value that depends on findings that may be added later. */
    Answer lateFact(String label, Supplier<String> value) {
        facts.put(label, value);
        return this;
    }

    public Findings findings() {
        return findings;
    }

    /** @param lines for the number of rows that are left; with 0, the shortest form */
    public Answer table(IntFunction<List<String>> lines) {
        table = lines;
        return this;
    }

    public Answer next(String command) {
        return next("Next", command);
    }

    /** The command is never wrapped, so that it can be pasted. */
    public Answer next(String label, String command) {
        next = List.of(TerminalText.escape(label + ": " + command));
        return this;
    }

    /** Adds an alternative to the next command. */
    public Answer orNext(String label, String command) {
        next = Stream.concat(next.stream(), Stream.of(TerminalText.escape(label + ": " + command)))
                .toList();
        return this;
    }

    /** @param reservedRows those that the caller needs for other output */
    public List<String> lines(int reservedRows) {
        List<String> lines = new ArrayList<>();
        verdict.forEach(line -> lines.add(screen.bold(line)));
        int width = facts.keySet().stream().mapToInt(String::length).max().orElse(0);
        facts.forEach((label, value) ->
                lines.addAll(hanging(screen, "  " + label + " ".repeat(width - label.length() + 2), value.get())));
        int rows =
                screen.size().get().rows() - PROMPT_ROWS - reservedRows - lines.size() - height(screen, section(next));
        List<String> found = section(
                findings.lines(screen, rows - 1 - section(table.apply(0)).size()));
        lines.addAll(found);
        lines.addAll(section(table.apply(rows - 1 - height(screen, found))));
        lines.addAll(section(next));
        return lines;
    }

    private static List<String> section(List<String> lines) {
        return lines.isEmpty()
                ? lines
                : Stream.concat(Stream.of(""), lines.stream()).toList();
    }

    /** The rows that the lines take, including those that the terminal wraps. */
    static int height(Screen screen, List<String> lines) {
        int columns = screen.size().get().columns();
        return lines.stream()
                .mapToInt(line -> Math.max(1, (line.length() + columns - 1) / columns))
                .sum();
    }

    /** Wraps the text to the right of the prefix. */
    static List<String> hanging(Screen screen, String prefix, String text) {
        List<String> lines = TextFit.wrapWords(text, screen.size().get().panelColumns() - prefix.length());
        return IntStream.range(0, lines.size())
                .mapToObj(i -> (i == 0 ? prefix : " ".repeat(prefix.length())) + lines.get(i))
                .toList();
    }
}
