package io.kagami.protocol.status;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A command for an operator, as unquoted words.
 *
 * @param name the program and its subcommands
 * @param operands such as the name of a mirror
 * @param options with their values
 */
public record SuggestedCommand(List<String> name, List<String> operands, List<String> options) {
    private static final String END_OF_OPTIONS = "--";

    /** Takes the words of a command line. Those after {@code --} are operands. */
    public static SuggestedCommand of(List<String> words) {
        int end = words.indexOf(END_OF_OPTIONS);
        return end < 0
                ? new SuggestedCommand(words, List.of(), List.of())
                : new SuggestedCommand(words.subList(0, end), words.subList(end + 1, words.size()), List.of());
    }

    public SuggestedCommand plusOptions(List<String> more) {
        return new SuggestedCommand(
                name, operands, Stream.concat(options.stream(), more.stream()).toList());
    }

    /** The line for a shell. If an operand has a leading hyphen, the operands come last, so that it is not read as an option. */
    public String line() {
        return (operands.stream().anyMatch(operand -> operand.startsWith("-"))
                        ? Stream.of(name, options, List.of(END_OF_OPTIONS), operands)
                        : Stream.of(name, operands, options))
                .flatMap(List::stream)
                .map(SuggestedCommand::quoted)
                .collect(Collectors.joining(" "));
    }

    /** Of {@code key=value}, each side is quoted only if it needs that. */
    private static String quoted(String word) {
        int equals = word.indexOf('=');
        return equals <= 0
                ? CommandText.quoted(word)
                : CommandText.quoted(word.substring(0, equals)) + "=" + CommandText.quoted(word.substring(equals + 1));
    }
}
