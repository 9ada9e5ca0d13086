package io.kagami.cli.mirrors.action;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.connection.ConnectionOptions;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Unanswered;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.SuggestedCommand;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A subcommand of {@code kagami mirrors}, with the options that all of them have. {@code MirrorsCommand} lists them. */
@Command(mixinStandardHelpOptions = true)
public abstract class MirrorAction implements Callable<Integer> {
    public static final String MIRROR_LABEL = "NAME";

    private static final Duration LOOK_UP_TIME = Duration.ofSeconds(5);

    @Option(names = "--json", description = "Print JSON.")
    public boolean json;

    @Option(names = "--verbose", description = "In a terminal, print every detail instead of a summary.")
    private boolean verbose;

    @Mixin
    private ConnectionOptions connection;

    @Spec
    public CommandSpec spec;

    public final Screen screen;
    private final Clusters clusters;
    private boolean flagForm;

    protected MirrorAction(Screen screen, Clusters clusters) {
        this.screen = screen.withContext(this::context);
        this.clusters = clusters;
    }

    /** Returns the exit code. */
    protected abstract int run();

    @Override
    public final Integer call() {
        // The parent would swallow a --bootstrap-server or a --dry-run.
        require(
                flagForm
                        || spec.parent()
                                .commandLine()
                                .getParseResult()
                                .matchedOptions()
                                .isEmpty(),
                "options must come after '" + spec.name() + "'");
        require(mirrorName().filter(String::isBlank).isEmpty(), "the mirror name is empty");
        return run();
    }

    private Optional<String> mirrorName() {
        return spec.positionalParameters().stream()
                .filter(parameter -> parameter.paramLabel().equals(MIRROR_LABEL))
                .flatMap(parameter -> parameter.stringValues().stream())
                .findFirst();
    }

    /** Completes the commands in a notice with this command's mirror and connection options. */
    protected final CommandContext context() {
        return connection.context().withMirror(mirrorName().orElse(null));
    }

    public final int callInFlagForm() {
        flagForm = true;
        return call();
    }

    protected final boolean mayPrompt() {
        return !flagForm && screen.keyboard() != null;
    }

    /** Whether a script may be parsing the output of the flag form, whose layout is therefore fixed. */
    protected final boolean hasFixedLayout() {
        return flagForm && (json || !screen.live());
    }

    /** Whether to print an {@link Answer}. Pipes and JSON always get the details. */
    protected final boolean isConcise() {
        return screen.live() && !json && !verbose;
    }

    /** Ends a question with the cluster that the command would change. */
    protected final String onCluster(String question) {
        return question + " on cluster " + target() + "?";
    }

    /**
     * A subcommand of {@code mirrors} with this command's connection options.
     *
     * @param positionals the mirror's name comes first
     * @param options each preceded by a space
     */
    protected final String suggest(String subcommand, List<String> positionals, String options) {
        return connection.suggest(new SuggestedCommand(
                List.of("kagami", "mirrors", subcommand), positionals, ConnectionOptions.words(options)));
    }

    /** Those of these options that the command line has, for {@link #suggest}. */
    protected final String given(String... names) {
        StringBuilder text = new StringBuilder();
        for (String name : names) {
            OptionSpec option = spec.commandLine().getParseResult().matchedOption(name);
            if (option != null && !option.typeInfo().isBoolean()) {
                option.originalStringValues()
                        .forEach(value -> text.append(' ')
                                .append(name)
                                .append(value.startsWith("-") ? '=' : ' ')
                                .append(CommandText.quoted(value)));
            } else if (option != null && Boolean.TRUE.equals(option.getValue())) {
                text.append(' ').append(name);
            }
        }
        return text.toString();
    }

    /** Reads details for an {@link Answer}. Returns empty, and prints the reason, if that fails or takes long. */
    protected final <T> Optional<T> lookUp(Function<Wire, T> request) {
        try (Wire wire = connect(Confirmation.PREVIEW_TIME)) {
            return Optional.of(TimedRead.run(wire, LOOK_UP_TIME, request));
        } catch (Refused e) {
            printNote("Warning: some details are unknown. " + e.getMessage());
            return Optional.empty();
        }
    }

    /** Prints to standard error, wrapped in a terminal. */
    protected final void printNote(String text) {
        screen.fit(text).forEach(screen.err()::println);
    }

    protected final Wire connect() {
        return connection.connect(clusters);
    }

    protected final Wire connect(Duration patience) {
        return connection.connect(clusters, patience);
    }

    /** A {@code kagami} command with this command's connection options. */
    public final String suggest(String arguments) {
        return connection.suggest(arguments);
    }

    /** The address of the cluster, for a prompt. */
    public final String target() {
        return connection.target(clusters);
    }

    protected final void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new ParameterException(spec.commandLine(), otherwise);
        }
    }

    protected final void print(List<String> lines) {
        lines.forEach(screen.out()::println);
        screen.out().flush();
    }

    protected final void printJson(Object value) {
        print(List.of(Json.write(value)));
    }

    /** Sends a change that is not an operation. */
    protected final MirrorResponse change(Wire wire, PrivateApi api, Body request) {
        try {
            return UpgradeWait.send(() -> wire.mirrors(api, request, MirrorResponse.class), screen.err(), () -> true);
        } catch (Unanswered e) {
            throw new Refused(
                    e.getMessage() + " The command may or may not have been applied. It is safe to "
                            + "run it again when the broker is reachable.",
                    e);
        }
    }
}
