package io.kagami.it.docs;

import io.kagami.cli.Shell;
import io.kagami.cli.connection.Clusters;
import io.kagami.cli.view.Screen;
import io.kagami.it.docs.Suggestion.Form;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/**
 * Parses suggestions with the model of the CLI, and runs none. A line, or a command with arguments, must be complete. A mention must name an
 * existing command and its options.
 */
final class SuggestionParser {
    /** The words that may follow a command with subcommands in a sentence. Any other is taken for a wrong subcommand. */
    private static final Set<String> ENGLISH = Set.of("and", "command", "does", "for", "in", "on", "or", "to", "with");

    private static final Pattern PLACEHOLDER = Pattern.compile("\\$?\\{\\w*}|\\$\\w+|[A-Z][A-Z_]*(:PORT)?");
    private static final Pattern ANY_COMMAND = Pattern.compile("COMMAND|ACTION|\\{\\w*}|\\.\\.\\.");

    private final CommandLine root;

    SuggestionParser() {
        PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
        Clusters none = options -> {
            throw new AssertionError("Parsing must not connect.");
        };
        root = Shell.commandLine(Screen.plain(nowhere, nowhere), none).setExpandAtFiles(false);
    }

    CommandLine root() {
        return root;
    }

    Optional<String> problem(Suggestion suggestion) {
        return problem(root, 0, suggestion);
    }

    private Optional<String> problem(CommandLine command, int depth, Suggestion suggestion) {
        List<String> rest = suggestion.words().subList(depth, suggestion.words().size());
        String next = rest.isEmpty() ? "" : rest.get(0);
        if (ANY_COMMAND.matcher(next).matches()
                && command.getCommandSpec().positionalParameters().isEmpty()) {
            return Optional.empty();
        }
        if (!command.getSubcommands().isEmpty() && !next.isEmpty() && !next.startsWith("-")) {
            if (suggestion.form() == Form.PROSE && ENGLISH.contains(next)) {
                return Optional.empty();
            }
            return Stream.of(next.split("\\|"))
                    .map(name -> command.getSubcommands().containsKey(name)
                            ? problem(command.getSubcommands().get(name), depth + 1, suggestion)
                            : Optional.of("there is no command " + name))
                    .flatMap(Optional::stream)
                    .findFirst();
        }
        List<String> arguments = suggestion.form() == Form.PROSE ? argumentsInProse(command, rest) : rest;
        boolean mention = arguments.contains("...")
                || (suggestion.form() != Form.LINE && arguments.stream().allMatch(word -> word.startsWith("-")));
        Optional<String> unparsed = mention
                ? unknownOption(command, arguments)
                : parse(command, suggestion.words().subList(0, depth), arguments);
        // As in "kagami mirrors push with --off --force".
        List<String> after = rest.subList(arguments.size(), rest.size());
        return unparsed.or(() -> unknownOption(
                command,
                after.stream().takeWhile(word -> word.matches("with|and|--.+")).toList()));
    }

    private static List<String> argumentsInProse(CommandLine command, List<String> words) {
        int count = 0;
        while (count < words.size()) {
            String word = words.get(count);
            OptionSpec before = count == 0 ? null : option(command, words.get(count - 1));
            boolean value = before != null && before.arity().min() > 0;
            boolean name = count == 0 && words.size() > 1 && words.get(1).startsWith("--");
            if (ENGLISH.contains(word)
                    || !(value
                            || name
                            || word.startsWith("-")
                            || PLACEHOLDER.matcher(word).lookingAt())) {
                break;
            }
            count++;
        }
        return words.subList(0, count);
    }

    private static OptionSpec option(CommandLine command, String name) {
        return command.getCommandSpec().optionsMap().get(name);
    }

    private static Optional<String> unknownOption(CommandLine command, List<String> words) {
        return words.stream()
                .filter(word -> word.matches("--?\\w.*") && option(command, word.split("=", 2)[0]) == null)
                .findFirst()
                .map(word -> "there is no option " + word);
    }

    private Optional<String> parse(CommandLine command, List<String> path, List<String> arguments) {
        List<String> line = new ArrayList<>(path);
        OptionSpec before = null;
        for (String word : arguments) {
            line.add(filled(word, before));
            before = option(command, word);
        }
        try {
            root.parseArgs(line.toArray(String[]::new));
            return Optional.empty();
        } catch (ParameterException e) {
            return Optional.of(e.getMessage());
        }
    }

    /** A number suits every type but an enum. Of alternatives, the first is taken. */
    private static String filled(String word, OptionSpec option) {
        if (!PLACEHOLDER.matcher(word).matches()) {
            return word.replaceAll("\\{\\w*}", "1").replaceFirst("^([\\w-]+)\\|[\\w|-]+$", "$1");
        }
        Iterable<String> candidates = option == null ? null : option.completionCandidates();
        return candidates == null ? "1" : candidates.iterator().next();
    }
}
