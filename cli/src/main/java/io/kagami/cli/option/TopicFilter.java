package io.kagami.cli.option;

import io.kagami.protocol.PatternList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.PatternSyntaxException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/** Which topics an operator wants to see of those that the broker has sent: names as they are, anything else as a pattern for the whole name. */
public final class TopicFilter {
    private TopicFilter() {}

    /** The entries of a repeatable, comma-separated option. A trailing comma adds none. */
    public static List<String> split(List<String> arguments) {
        return arguments.stream()
                .flatMap(argument -> PatternList.split(argument.replaceAll(",+$", "")).stream())
                .toList();
    }

    /** @throws ParameterException when one of them is no pattern */
    public static Predicate<String> anyOf(List<String> words, CommandSpec spec) {
        try {
            return PatternList.anyOf(words);
        } catch (PatternSyntaxException e) {
            throw new ParameterException(
                    spec.commandLine(), "\"" + e.getPattern() + "\" is not a valid regex: " + e.getDescription(), e);
        }
    }
}
