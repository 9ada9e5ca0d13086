package io.kagami.cli.shell;

import java.util.ArrayList;
import java.util.List;
import org.jline.reader.CompletingParsedLine;
import org.jline.reader.ParsedLine;
import org.jline.reader.Parser;

/** Gives JLine the syntax of {@link Words}, so that a completed name parses as that name. */
final class WordParser implements Parser {
    @Override
    public ParsedLine parse(String line, int cursor, ParseContext context) {
        Words typed = Words.parse(line.substring(line.lastIndexOf('\n', cursor - 1) + 1, cursor));
        List<Words.Word> all = typed.all();
        boolean inWord =
                !all.isEmpty() && all.get(all.size() - 1).end() == typed.line().length();
        Words.Word current = inWord ? all.get(all.size() - 1) : new Words.Word("", 0, 0);
        List<String> words = new ArrayList<>(typed.arguments(null));
        if (!inWord || words.isEmpty()) {
            words.add(current.text());
        }
        return new UpToCursor(line, cursor, words, current.end() - current.start());
    }

    /** Backslashes reach {@link Words} unchanged. */
    @Override
    public boolean isEscapeChar(char c) {
        return false;
    }

    /** The last word is the one to complete. */
    private record UpToCursor(String line, int cursor, List<String> words, int rawWordLength)
            implements CompletingParsedLine {
        @Override
        public String word() {
            return words.get(wordIndex());
        }

        @Override
        public int wordIndex() {
            return words.size() - 1;
        }

        @Override
        public int wordCursor() {
            return word().length();
        }

        @Override
        public int rawWordCursor() {
            return rawWordLength;
        }

        @Override
        public CharSequence escape(CharSequence candidate, boolean complete) {
            return Words.escape(candidate.toString());
        }
    }
}
