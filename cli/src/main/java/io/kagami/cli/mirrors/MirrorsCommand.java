package io.kagami.cli.mirrors;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.ledger.ReceiptAction;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.mirrors.inspect.CheckAction;
import io.kagami.cli.mirrors.inspect.DescribeAction;
import io.kagami.cli.mirrors.inspect.ListAction;
import io.kagami.cli.mirrors.inspect.PlanAction;
import io.kagami.cli.mirrors.inspect.VerifyAction;
import io.kagami.cli.mirrors.kept.AcceptAction;
import io.kagami.cli.mirrors.kept.KeptAction;
import io.kagami.cli.mirrors.manage.ApplyAction;
import io.kagami.cli.mirrors.manage.CreateAction;
import io.kagami.cli.mirrors.manage.DeleteAction;
import io.kagami.cli.mirrors.manage.OperationsAction;
import io.kagami.cli.mirrors.manage.WaitAction;
import io.kagami.cli.mirrors.role.DrainAction;
import io.kagami.cli.mirrors.role.FailoverAction;
import io.kagami.cli.mirrors.role.ForwardAction;
import io.kagami.cli.mirrors.role.HandoverAction;
import io.kagami.cli.mirrors.role.PauseAction;
import io.kagami.cli.mirrors.role.PushAction;
import io.kagami.cli.mirrors.role.RecoverAction;
import io.kagami.cli.mirrors.role.RestoreAction;
import io.kagami.cli.mirrors.role.ResumeAction;
import io.kagami.cli.mirrors.role.StartAction;
import io.kagami.cli.mirrors.role.UndoAction;
import io.kagami.cli.salvage.SalvageAction;
import io.kagami.cli.view.Screen;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.BiFunction;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/** {@code kagami mirrors}: the table of its subcommands. Without one, the arguments are in the {@link MirrorFlags flag form}. */
@Command(
        name = "mirrors",
        mixinStandardHelpOptions = true,
        description = "Mirror topics from a source cluster, monitor lag and perform failover.",
        customSynopsis = "kagami mirrors COMMAND [NAME] [OPTIONS]",
        footer = "  kagami mirrors create prod --source kafka1:9092")
public final class MirrorsCommand implements Callable<Integer> {
    /** The subcommands by task, in the order of the help page. A heading has at most six characters, so that each subcommand fits a line. */
    private static final List<Map.Entry<String, List<String>>> TASKS = List.of(
            Map.entry("Set up", List.of("plan", "create", "apply", "start")),
            Map.entry("Watch", List.of("list", "describe", "check", "verify")),
            Map.entry("Switch", List.of("forward", "drain", "failover", "receipt")),
            Map.entry("Return", List.of("salvage", "restore", "push", "handover")),
            Map.entry("Repair", List.of("kept", "undo", "accept", "recover")),
            Map.entry("Manage", List.of("pause", "resume", "operations", "wait", "delete")));

    /** For the subcommands that share a line. */
    private static final Map<String, String> SHORT_SUMMARIES = Map.of(
            "create",
            "Create a mirror",
            "apply",
            "Configure mirrors from YAML",
            "undo",
            "Reverse a mistake",
            "accept",
            "Finish an intended change",
            "operations",
            "List recent operations",
            "wait",
            "Wait for an operation");

    /** The words that other tools use for a subcommand. */
    private static final Map<String, String> SYNONYMS = Map.of("stop", "failover", "status", "describe");

    private static final Map<String, BiFunction<Screen, Clusters, MirrorAction>> ACTIONS = new LinkedHashMap<>();

    static {
        ACTIONS.put("list", ListAction::new);
        ACTIONS.put("plan", PlanAction::new);
        ACTIONS.put("create", CreateAction::new);
        ACTIONS.put("apply", ApplyAction::new);
        ACTIONS.put("start", StartAction::new);
        ACTIONS.put("pause", PauseAction::new);
        ACTIONS.put("resume", ResumeAction::new);
        ACTIONS.put("describe", DescribeAction::new);
        ACTIONS.put("check", CheckAction::new);
        ACTIONS.put("verify", VerifyAction::new);
        ACTIONS.put("forward", ForwardAction::new);
        ACTIONS.put("drain", DrainAction::new);
        ACTIONS.put("failover", FailoverAction::new);
        ACTIONS.put("receipt", ReceiptAction::new);
        ACTIONS.put("recover", RecoverAction::new);
        ACTIONS.put("salvage", SalvageAction::new);
        ACTIONS.put("restore", RestoreAction::new);
        ACTIONS.put("push", PushAction::new);
        ACTIONS.put("handover", HandoverAction::new);
        ACTIONS.put("kept", KeptAction::new);
        ACTIONS.put("undo", UndoAction::new);
        ACTIONS.put("accept", AcceptAction::new);
        ACTIONS.put("delete", DeleteAction::new);
        ACTIONS.put("operations", OperationsAction::new);
        ACTIONS.put("wait", WaitAction::new);
    }

    @Spec
    private CommandSpec spec;

    private final Screen screen;
    private final Clusters clusters;
    private final boolean flagForm;

    private MirrorsCommand(Screen screen, Clusters clusters, boolean flagForm) {
        this.screen = screen;
        this.clusters = clusters;
        this.flagForm = flagForm;
    }

    /**
     * Picocli inspects a subcommand when it is added, which delays the start. So only those that the arguments can reach are added.
     *
     * @param arguments of {@code kagami}; empty for all subcommands
     */
    public static CommandLine commandLine(Screen screen, Clusters clusters, List<String> arguments) {
        // kafka-cluster-mirrors.sh sets the property.
        boolean flagForm =
                Boolean.getBoolean("kagami.mirrors.flags") || arguments.stream().anyMatch(MirrorFlags::isAction);
        MirrorsCommand mirrors = new MirrorsCommand(screen, clusters, flagForm);
        CommandLine line = new CommandLine(mirrors).setAllowSubcommandsAsOptionParameters(true);
        MirrorFlags.declare(line.getCommandSpec());
        reachable(arguments).forEach(name -> line.addSubcommand(mirrors.action(name)));
        return line;
    }

    private static Collection<String> reachable(List<String> arguments) {
        if (arguments.isEmpty() || arguments.get(0).matches("help|completion|@.*")) {
            return ACTIONS.keySet();
        }
        if (!arguments.contains("mirrors")) {
            return List.of();
        }
        if (arguments.size() > 1 && ACTIONS.containsKey(arguments.get(1))) {
            return List.of(arguments.get(1));
        }
        boolean help = arguments.contains("--help") || arguments.contains("-h");
        return !help && arguments.stream().anyMatch(MirrorFlags::isAction) ? List.of() : ACTIONS.keySet();
    }

    private CommandLine action(String name) {
        return new CommandLine(ACTIONS.get(name).apply(screen, clusters));
    }

    /** Whether the help page should describe the flag form. */
    public boolean isFlagForm() {
        return flagForm;
    }

    public String flagHelp() {
        return new MirrorFlags(spec.commandLine(), this::action).help();
    }

    /** One line for each subcommand, with its task in the first column. Some share a line, so that the page fits a terminal. */
    public static String commandsByTask(CommandSpec mirrors) {
        StringBuilder text = new StringBuilder();
        for (Map.Entry<String, List<String>> task : TASKS) {
            String heading = task.getKey();
            for (String name : task.getValue()) {
                CommandLine subcommand = mirrors.subcommands().get(name);
                if (subcommand != null) {
                    String summary = SHORT_SUMMARIES.getOrDefault(
                            name, subcommand.getCommandSpec().usageMessage().description()[0]);
                    String layout =
                            switch (name) {
                                case "pause", "create", "undo", "operations" -> "%-8s%-11s%s";
                                case "resume", "apply", "accept", "wait" -> "%s  |  %s  %s%n";
                                default -> "%-8s%-11s%s%n";
                            };
                    text.append(layout.formatted(heading, name, summary.replaceFirst("\\.$", "")));
                    heading = "";
                }
            }
        }
        return text.toString();
    }

    /** What an unknown argument such as {@code --failover}, {@code stop} or {@code --all} stands for. */
    public static Optional<String> suggestion(ParameterException error, List<String> arguments) {
        if (arguments.contains("--all")
                && error.getCommandLine().getCommandSpec().findOption("--topics") != null) {
            return Optional.of("Did you mean: --topics all");
        }
        if (!(error instanceof UnmatchedArgumentException unknown)
                || !(error.getCommandLine().getCommand() instanceof MirrorsCommand mirrors)) {
            return Optional.empty();
        }
        return unknown.getUnmatched().stream()
                .map(word -> word.replaceFirst("^--", ""))
                .map(word -> SYNONYMS.getOrDefault(word, word))
                .filter(ACTIONS::containsKey)
                .findFirst()
                .map(name -> "Did you mean: "
                        + mirrors.action(name).getCommandSpec().usageMessage().customSynopsis()[0]);
    }

    @Override
    public Integer call() {
        return new MirrorFlags(spec.commandLine(), this::action).run();
    }
}
