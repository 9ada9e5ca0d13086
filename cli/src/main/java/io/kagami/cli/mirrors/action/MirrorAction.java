package io.kagami.cli.mirrors.action;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.connection.ConnectionOptions;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.Refused;
import io.kagami.cli.wire.Unanswered;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.PrivateApi;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A subcommand of {@code kagami mirrors}, with the options that all of them have. {@code MirrorsCommand} lists them. */
@Command(mixinStandardHelpOptions = true)
public abstract class MirrorAction implements Callable<Integer> {
    public static final String MIRROR_LABEL = "NAME";

    @Option(names = "--json", description = "Print JSON.")
    public boolean json;

    @Mixin
    private ConnectionOptions connection;

    @Spec
    public CommandSpec spec;

    public final Screen screen;
    private final Clusters clusters;
    private boolean flagForm;

    protected MirrorAction(Screen screen, Clusters clusters) {
        this.screen = screen;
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
        spec.positionalParameters().stream()
                .filter(parameter -> parameter.paramLabel().equals(MIRROR_LABEL))
                .forEach(name ->
                        require(name.stringValues().stream().noneMatch(String::isBlank), "the mirror name is empty"));
        return run();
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
