package io.kagami.cli;

import io.kagami.cli.view.Screen;
import io.kagami.protocol.config.ConfigText;
import io.kagami.protocol.config.Spelling;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StatusHelp;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kagami help}. Unlike picocli's own help command it reaches nested commands, and explains status codes. */
@Command(
        name = "help",
        mixinStandardHelpOptions = true,
        description = "Show help for a command, or explain a status code.",
        footer = {"  kagami help storage adopt", "  kagami help LOGS_DIVERGE", "  kagami help codes"})
final class HelpCommand implements Runnable {
    private static final int SUGGESTIONS_MAX = 5;
    private static final String KINDS =
            " The kinds of findings are in docs/reference/cli.md, and those of ledger entries in docs/reference/ledger.md.";

    private final Screen screen;

    @Parameters(
            paramLabel = "SUBJECT",
            description = "A command, a status code in any letter case, or 'codes' to list them.")
    private List<String> names = List.of();

    @Spec
    private CommandSpec spec;

    HelpCommand(Screen screen) {
        this.screen = screen;
    }

    @Override
    public void run() {
        String typed = comparable(String.join(" ", names));
        if (typed.equals("codes")) {
            Stream.of(StatusCode.values()).map(Enum::name).sorted().forEach(screen.out()::println);
            return;
        }
        Optional<StatusCode> code = Stream.of(StatusCode.values())
                .filter(each -> comparable(each.name()).equals(typed))
                .findFirst();
        if (code.isPresent()) {
            explain(code.get());
            return;
        }
        CommandLine command = spec.commandLine().getParent();
        for (String name : names) {
            if (!command.getSubcommands().containsKey(name)) {
                String subject = command.getParent() == null ? "command or status code" : "command";
                throw new ParameterException(
                        command,
                        "Unknown " + subject + " '" + ConfigText.escape(name) + "'."
                                + (name.matches("[A-Z_]+") ? KINDS : "") + suggestions(typed));
            }
            command = command.getSubcommands().get(name);
        }
        command.usage(command.getOut());
    }

    private void explain(StatusCode code) {
        String message = StatusHelp.message(code);
        String remedy = StatusHelp.remedy(code);
        screen.out().println(screen.bold(code.name()));
        print("Message", message);
        print("Consequence", StatusHelp.consequence(code));
        print("Remedy", remedy);
        print("Note", StatusHelp.note(code));
        if ((message + remedy).indexOf('{') >= 0) {
            screen.out().println(screen.dim("{name} is a value of the status, and a part in [brackets] is optional."));
        }
    }

    private void print(String label, String text) {
        if (!text.isEmpty()) {
            screen.fit("  " + label + ": " + text).forEach(screen.out()::println);
        }
    }

    /** The closest spelling, and then the commands and codes that contain the text; empty if there are none. */
    private String suggestions(String typed) {
        Map<String, String> known = new LinkedHashMap<>();
        Stream.concat(
                        paths(spec.commandLine().getParent()),
                        Stream.of(StatusCode.values()).map(Enum::name))
                .forEach(name -> known.put(comparable(name), name));
        List<String> near = Stream.concat(
                        Spelling.closest(typed, known.keySet()).stream(),
                        known.keySet().stream().filter(name -> name.contains(typed)))
                .distinct()
                .limit(SUGGESTIONS_MAX)
                .map(known::get)
                .toList();
        return near.isEmpty() ? "" : "\nDid you mean: " + String.join(", ", near) + "?";
    }

    private static Stream<String> paths(CommandLine command) {
        return command.getSubcommands().entrySet().stream()
                .flatMap(child -> Stream.concat(
                        Stream.of(child.getKey()), paths(child.getValue()).map(rest -> child.getKey() + " " + rest)));
    }

    /** The form in which {@link Spelling} compares names. */
    private static String comparable(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[ _-]", ".");
    }
}
