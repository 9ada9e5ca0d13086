package io.kagami.it.docs;

import io.kagami.cli.shell.Words;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A {@code kagami} command in a page or a message.
 *
 * @param words those after {@code kagami}; in prose they run to the next punctuation, so they may go on after the command
 */
record Suggestion(Form form, List<String> words) {
    enum Form {
        /** A line of a script or of a help page's examples. */
        LINE,
        /** Inline code of a page. */
        SPAN,
        PROSE
    }

    private static final String VALUE = "{value}";

    /** Not the value of an option, as in {@code --entity-name kagami}. */
    private static final Pattern COMMAND = Pattern.compile(
            "(?<!\\s-[\\w-]{0,30}\\w )(?<=^|[\\s`'\"(>]|bin/)kagami +(?!kagami )(?=[a-z][a-z-]*+(?![/=\\w])|--[a-z])");

    private static final Pattern BLOCK_OR_SPAN = Pattern.compile("(?s)```(\\w*)\\n(.*?)```|`([^`\\n]+)`");
    private static final Pattern SHELL_OPERATOR = Pattern.compile("[|&;]+|\\d?[<>].*");
    private static final Pattern PUNCTUATION = Pattern.compile("[.,;:)'\"]+$");
    private static final Pattern JAVA_TOKEN = Pattern.compile(
            "(?s)//[^\\n]*|/\\*.*?\\*/|'(?:[^'\\\\]|\\\\.)++'|\"\"\"(.*?)\"\"\"|\"((?:[^\"\\\\]|\\\\.)*+)\"");

    /** The code between two literals of one text. It may first end a call that fills in the left one. */
    private static final Pattern CONCATENATION =
            Pattern.compile("(?:,[^;+]*\\))?\\s*\\+\\s*(?:([^;]*?)(\\+\\s*)?|([^;]*);.*)", Pattern.DOTALL);

    private static final Pattern SUGGEST_CALL =
            Pattern.compile("\\bsuggest(\\.apply)?\\(\\s*(CommandText\\.of\\(\\s*)?$");

    static List<Suggestion> inMarkdown(String page) {
        List<Suggestion> found = new ArrayList<>();
        for (MatchResult code : BLOCK_OR_SPAN.matcher(page).results().toList()) {
            if (code.group(3) != null) {
                found.addAll(inShell(Form.SPAN, code.group(3).replace("\\|", "|")));
            } else if (code.group(1).matches("text|mermaid")) {
                found.addAll(inProse(code.group(2)));
            } else {
                for (String line : code.group(2).replace("\\\n", " ").lines().toList()) {
                    found.addAll(line.strip().startsWith("#") ? inProse(line) : inShell(Form.LINE, line));
                }
            }
        }
        return found;
    }

    static List<Suggestion> inJava(String source) {
        return texts(source).stream()
                .flatMap(text -> (text.matches("  kagami .*") ? inShell(Form.LINE, text) : inProse(text)).stream())
                .toList();
    }

    /** Joins concatenated string literals, with a placeholder for each expression between them. */
    private static List<String> texts(String java) {
        String source = java.replaceAll("String\\.join\\(\"[^\"]*\",", "join(");
        List<String> texts = new ArrayList<>();
        StringBuilder text = new StringBuilder();
        int end = 0;
        for (MatchResult token : JAVA_TOKEN.matcher(source + "\"\"").results().toList()) {
            String literal = token.group(1) != null ? token.group(1) : token.group(2);
            if (literal == null) {
                continue;
            }
            String between = source.substring(end, token.start());
            Matcher joint = CONCATENATION.matcher(between);
            boolean concatenated = joint.matches();
            boolean direct = concatenated && "".equals(joint.group(1));
            text.append(concatenated && !direct ? VALUE : "");
            if (!direct && !(concatenated && joint.group(2) != null)) {
                texts.add(text.toString());
                text.setLength(0);
            }
            if (between.contains("suggest") && SUGGEST_CALL.matcher(between).find() && !literal.startsWith("kagami")) {
                // One word before further arguments is a subcommand of mirrors.
                boolean subcommand = literal.matches("[a-z]+") && source.startsWith(",", token.end());
                text.append(subcommand ? "kagami mirrors " : "kagami ");
            }
            text.append(literal.replace("\\n", "\n").replace("\\\"", "\""));
            end = token.end();
        }
        return texts;
    }

    static List<Suggestion> inShell(Form form, String line) {
        return tails(line)
                .map(tail -> new Suggestion(
                        form,
                        Words.parse(tail).all().stream()
                                .map(Words.Word::text)
                                .takeWhile(word -> !SHELL_OPERATOR.matcher(word).matches())
                                .toList()))
                .toList();
    }

    static List<Suggestion> inProse(String text) {
        String plain = text.replaceAll("\\{\\{.*?}}", VALUE)
                .replaceAll("<( [^<>]*\\{\\w+}[^<>]*)>", "$1")
                .replaceAll("</\\w+>", "`");
        return tails(plain)
                .map(tail -> new Suggestion(Form.PROSE, clause(tail)))
                .toList();
    }

    private static List<String> clause(String text) {
        List<String> words = new ArrayList<>();
        for (String word : text.split("[`\\n]", 2)[0].split(" +", -1)) {
            String unquoted = word.replaceFirst("^'(.*)'", "$1");
            String bare = PUNCTUATION.matcher(unquoted).replaceFirst("");
            if (!bare.isEmpty()) {
                words.add(bare);
            }
            if (!bare.equals(unquoted)) {
                break;
            }
        }
        return words;
    }

    /** The text after each {@code kagami}, without the notation of a synopsis and the end of a command substitution. */
    private static Stream<String> tails(String text) {
        if (!text.contains("kagami ")) {
            return Stream.empty();
        }
        return COMMAND.matcher(text).results().map(command -> {
            String tail = text.substring(command.end());
            boolean substituted = command.start() > 0 && text.charAt(command.start() - 1) == '(';
            return (substituted ? tail.split("\\)", 2)[0] : tail)
                    .replaceAll("\\[OPTIONS]|[\\[\\]]|(?<=\\S)\\.\\.\\.", "");
        });
    }

    @Override
    public String toString() {
        return "kagami " + String.join(" ", words);
    }
}
