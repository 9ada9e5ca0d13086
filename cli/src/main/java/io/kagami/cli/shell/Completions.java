package io.kagami.cli.shell;

import io.kagami.protocol.status.StatusCode;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Finds the words that can continue a command line. Commands and options come from the parser's model. */
public final class Completions {
    /** The names that a cluster is asked for. */
    public enum Resource {
        MIRRORS,
        TOPICS,
        GROUPS
    }

    private final CommandSpec root;
    private final Set<String> commands;
    private final Function<Resource, List<String>> names;
    private final String home;

    /**
     * @param commands the words that can start a line
     * @param home null if the user has no home directory
     */
    public Completions(CommandSpec root, Set<String> commands, Function<Resource, List<String>> names, String home) {
        this.root = root;
        this.commands = commands;
        this.names = names;
        this.home = home;
    }

    /** Returns the sorted, unescaped replacements for the word that starts with {@code prefix} and follows {@code before}. */
    public List<String> complete(List<String> before, String prefix) {
        return candidates(before, prefix)
                .filter(word -> word.startsWith(prefix))
                .distinct()
                .sorted()
                .toList();
    }

    private Stream<String> candidates(List<String> before, String prefix) {
        if (before.isEmpty()) {
            return commands.stream();
        }
        boolean help = before.get(0).equals("help");
        if (!commands.contains(before.get(0)) || !root.subcommands().containsKey(before.get(0))) {
            return Stream.empty();
        }
        CommandSpec command = root;
        for (String word : before.subList(help ? 1 : 0, before.size())) {
            if (!command.subcommands().containsKey(word)) {
                break;
            }
            command = command.subcommands().get(word).getCommandSpec();
        }
        if (help && before.size() == 1 && prefix.matches("[A-Z].*")) {
            return Stream.of(StatusCode.values()).map(Enum::name);
        }
        boolean afterCommand = before.get(before.size() - 1).equals(command.name());
        if (help || (afterCommand && !command.subcommands().isEmpty() && !prefix.startsWith("-"))) {
            return command.subcommands().keySet().stream();
        }
        OptionSpec previous = command.optionsMap().get(before.get(before.size() - 1));
        if (previous != null && previous.arity().min() > 0) {
            return values(previous, before, prefix);
        }
        int equals = prefix.indexOf('=');
        OptionSpec attached = equals < 0 ? null : command.optionsMap().get(prefix.substring(0, equals));
        if (attached != null) {
            return values(attached, before, prefix.substring(equals + 1)).map(prefix.substring(0, equals + 1)::concat);
        }
        if (!prefix.startsWith("-") && !command.positionalParameters().isEmpty()) {
            ArgSpec first = command.positionalParameters().get(0);
            if (afterCommand || !isMirror(first)) {
                return values(first, before, prefix);
            }
        }
        return options(command, before);
    }

    /** Leaves out options that cannot be repeated, and other actions once one is given. */
    private static Stream<String> options(CommandSpec command, List<String> before) {
        List<OptionSpec> given = command.options().stream()
                .filter(option -> Stream.of(option.names()).anyMatch(before::contains))
                .toList();
        return command.options().stream()
                .filter(option -> !option.hidden() && (option.isMultiValue() || !given.contains(option)))
                .filter(option -> option.group() == null
                        || !option.group().exclusive()
                        || given.stream().map(OptionSpec::group).noneMatch(option.group()::equals))
                .map(OptionSpec::longestName);
    }

    private Stream<String> values(ArgSpec argument, List<String> before, String prefix) {
        if (argument.completionCandidates() != null) {
            List<String> choices = new ArrayList<>();
            argument.completionCandidates().forEach(choices::add);
            return choices.stream();
        }
        if (isPath(argument)) {
            return files(prefix);
        }
        boolean otherCluster = before.stream()
                .anyMatch(word -> word.startsWith("--bootstrap-server") || word.startsWith("--command-config"));
        if (otherCluster) {
            return Stream.empty();
        }
        if (!(argument instanceof OptionSpec option)) {
            return isMirror(argument) ? names.apply(Resource.MIRRORS).stream() : Stream.empty();
        }
        Stream<String> all = resources(option, before);
        int comma = option.isMultiValue() ? prefix.lastIndexOf(',') : -1;
        // A group id may itself contain a comma.
        return comma < 0 ? all : all.flatMap(name -> Stream.of(name, prefix.substring(0, comma + 1) + name));
    }

    private static boolean isMirror(ArgSpec parameter) {
        return parameter.paramLabel().equals("NAME")
                && parameter.command().parent().name().equals("mirrors");
    }

    static boolean isPath(ArgSpec argument) {
        return List.of(argument.auxiliaryTypes()).contains(Path.class)
                || List.of("FILE", "DIR").contains(argument.paramLabel());
    }

    private Stream<String> resources(OptionSpec option, List<String> before) {
        return switch (option.longestName()) {
            case "--mirror", "--cluster-mirror" -> names.apply(Resource.MIRRORS).stream();
            case "--topic", "--exclude" -> names.apply(Resource.TOPICS).stream();
            case "--topics" -> Stream.concat(names.apply(Resource.TOPICS).stream(), Stream.of("all"));
            case "--group" -> names.apply(Resource.GROUPS).stream();
            case "--entity-name" -> entities(before);
            default -> Stream.empty();
        };
    }

    private Stream<String> entities(List<String> before) {
        if (before.contains("cluster-mirrors") || before.contains("--entity-type=cluster-mirrors")) {
            return names.apply(Resource.MIRRORS).stream();
        }
        return before.contains("topics") || before.contains("--entity-type=topics")
                ? names.apply(Resource.TOPICS).stream()
                : Stream.empty();
    }

    /** Directories end with a slash. Hidden files need a prefix that starts with a dot. */
    private Stream<String> files(String prefix) {
        String typed = prefix.substring(0, prefix.lastIndexOf('/') + 1);
        String directory = home != null && typed.startsWith("~/") ? home + typed.substring(1) : typed;
        File[] files = new File(directory.isEmpty() ? "." : directory).listFiles();
        return files == null
                ? Stream.empty()
                : Stream.of(files)
                        .filter(file -> !file.isHidden() || prefix.length() > typed.length())
                        .map(file -> typed + file.getName() + (file.isDirectory() ? "/" : ""));
    }
}
