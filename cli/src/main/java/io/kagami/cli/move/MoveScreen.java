package io.kagami.cli.move;

import io.kagami.cli.mirrors.action.Confirmation;
import io.kagami.cli.view.Answer;
import io.kagami.cli.view.Bar;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.LivePanel;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.cli.view.TopicNotes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.move.Backlog;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.MoveRequest;
import io.kagami.protocol.move.MoveStatus;
import io.kagami.protocol.move.MoveView;
import io.kagami.protocol.move.MoveView.Event;
import io.kagami.protocol.move.MoveView.Question;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.OutcomeJson;
import io.kagami.protocol.move.PlanSummary;
import io.kagami.protocol.move.Users;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.PushCost;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Everything that a move prints. With {@code --json}, only the result goes to standard output. Thread-safe. */
final class MoveScreen implements MoveView {
    /** The exit code of a move that has caught up. Its applications must not start on the target yet. */
    private static final int AWAITS_FINISH = 3;

    private static final String FINISH = "finish";
    private static final long LINE_EVERY_MS = 5_000;
    static final int ROWS_MAX = 10;
    private static final int BAR_WIDTH = 24;
    private static final long FAR_MS = 10;

    private final Screen result;
    private final Screen screen;
    private final boolean json;
    private final Path dir;
    private final boolean back;
    private final boolean twoWay;
    private final boolean abandons;
    private final String from;
    private final String to;
    private final LivePanel panel;
    private final Consumer<Event> onEvent;
    private String lastStatus = "";
    private long lastLineMs;
    private boolean aborted;
    private boolean followed;
    private volatile boolean misspelled;

    MoveScreen(Screen screen, boolean json, MoveRequest request, Consumer<Event> onEvent) {
        this.onEvent = onEvent;
        this.result = screen;
        this.screen = json ? Screen.plain(screen.err(), screen.err()) : screen;
        this.json = json;
        this.dir = request.dir();
        this.back = request.isBack();
        this.twoWay = request.has(MoveRequest.Option.TWO_WAY);
        this.abandons = request.has(MoveRequest.Option.ABANDON);
        this.from = (back ? request.target() : request.source()).servers();
        this.to = (back ? request.source() : request.target()).servers();
        this.panel = new LivePanel(this.screen);
    }

    /** For a command that runs beside the one with {@code --follow}. */
    static MoveScreen joined(Screen screen, boolean json, MoveRequest request) {
        MoveScreen view = new MoveScreen(screen, json, request, event -> {});
        view.followed = true;
        return view;
    }

    /** A pipe gets no prompt that waits for hours. */
    @Override
    public boolean mayPrompt() {
        return screen.keyboard() != null && screen.live();
    }

    @Override
    public void confirm(Question question, List<String> topics) {
        String named = Numbers.of(topics.size(), "topic") + " (" + TopicNotes.names(topics) + ")";
        switch (question) {
            case COPY -> confirm("Kafka cannot undo the writes to the target", "Copy to " + to + "?");
            case START_OVER ->
                confirm(
                        "The deletion of a topic is permanent",
                        "DELETE " + named + " on the target " + to + ", and copy again?");
            case ABANDON ->
                confirm(
                        back
                                ? "The old cluster gets no further record"
                                : "An abandoned topic can only be copied again from its start",
                        (back ? "End the copy back of " : "Abandon the move of ") + named + "?");
        }
    }

    private void confirm(String consequence, String question) {
        Confirmation.requireTerminal(result, consequence);
        print(List.of(""));
        Confirmation.ask(result, consequence + ". " + question);
    }

    /** Completes with true when the operator has typed the word, and with false at the end of the input. */
    @Override
    public CompletableFuture<Boolean> awaitFinish() {
        return CompletableFuture.supplyAsync(
                () -> {
                    for (String line = screen.keyboard().readLine("");
                            line != null;
                            line = screen.keyboard().readLine("")) {
                        forgetTypedLine();
                        if (line.strip().equalsIgnoreCase(FINISH)) {
                            return true;
                        }
                        misspelled = true;
                    }
                    return false;
                },
                Tasks.blocking("move-prompt"));
    }

    private synchronized void forgetTypedLine() {
        screen.out().print("\u001b[1A");
        panel.erase();
        lastStatus = "";
    }

    @Override
    public void plan(PlanSummary plan, int earlierTopics) {
        PushCost cost = plan.cost();
        int partitions =
                plan.topics().stream().mapToInt(PlanSummary.Topic::partitions).sum();
        Answer answer = new Answer(screen)
                .verdict("Move " + Numbers.of(plan.topics().size(), earlierTopics > 0 ? "more topic" : "topic")
                        + " from " + from + " to " + to)
                .fact("Data", Numbers.bytes(cost.bytes()) + " in " + Numbers.of(partitions, "partition"))
                .fact(
                        "Time",
                        "about " + Times.duration(Math.max(1_000, plan.durationMs())) + " at "
                                + Numbers.rate((double) plan.bytesPerSecond()).replace(".0 ", " ")
                                + (plan.roundTripMs() < FAR_MS
                                        ? ""
                                        : " and " + plan.roundTripMs() + " ms to the target")
                                + ", while the applications run");
        if (PlanSummary.unusedOffsetsMs(cost) >= 1_000 || cost.fillers() > 0) {
            answer.fact(
                    "Gaps",
                    "the target fills " + Numbers.count(cost.leading() + cost.holes() + cost.fillers())
                            + " offsets without a record, which takes about "
                            + Times.duration(Math.max(1_000, PlanSummary.unusedOffsetsMs(cost))) + " of that time and "
                            + Numbers.bytes(cost.writtenBytes() - cost.bytes()));
        }
        if (!plan.directories().isEmpty()) {
            answer.fact(
                    "Split",
                    "this is much for one process. " + plan.directories().size()
                            + " directories can move side by side without splitting an application; --dry-run --json lists their topics");
        }
        if (earlierTopics > 0) {
            answer.fact("Earlier", "the move has " + Numbers.of(earlierTopics, "topic") + " already");
        }
        answer.fact("Groups", plan.groups().isEmpty() ? "none" : Printable.list(plan.groups(), Printable::of, 5));
        if (!plan.acls().isEmpty()) {
            long wide = plan.acls().stream()
                    .filter(acl -> acl.isPrefixed() || acl.isWildcard())
                    .count();
            answer.fact(
                    "ACLs",
                    plan.acls().size() + " are created"
                            + (wide > 0 ? ", " + wide + " of them with a prefix or wildcard" : "")
                            + "; Write only at the finish");
        }
        answer.fact(
                "Way back",
                plan.rollbackNeeds().isEmpty()
                        ? "the source allows the writes of --roll-back"
                        : "--roll-back needs on the source: " + String.join("; ", plan.rollbackNeeds()));
        answer.fact("Target", "keeps all copied records until the finish; nobody else may write to its topics");
        print(answer.lines(0));
        if (!plan.topics().isEmpty()) {
            print(List.of(""));
            print(table(plan));
        }
        List<String> warnings = results().findings("Warning: ", plan.warnings());
        if (!warnings.isEmpty()) {
            print(List.of(""));
            print(warnings);
        }
    }

    /** A terminal gets the largest topics. */
    private List<String> table(PlanSummary plan) {
        List<PlanSummary.Topic> all = plan.topics();
        boolean ordered = !all.stream().allMatch(PlanSummary.Topic::copiedFirst);
        Table table = new Table("TOPIC", "PARTITIONS", "OFFSETS", "SIZE", "NOTE");
        all.stream()
                .sorted(Comparator.comparingLong(topic -> -topic.cost().bytes()))
                .limit(screen.live() ? ROWS_MAX : all.size())
                .sorted(Comparator.comparing(PlanSummary.Topic::name))
                .forEach(topic -> table.row(
                        topic.name(),
                        topic.partitions(),
                        Numbers.count(topic.cost().offsets()),
                        Numbers.bytes(topic.cost().bytes()),
                        Stream.of(
                                        topic.existsOnTarget() ? "exists on the target" : "",
                                        topic.compacted() ? "compacted" : "",
                                        topic.copiedFirst() && ordered ? "first, before it expires" : "")
                                .filter(note -> !note.isEmpty())
                                .collect(Collectors.joining(", "))));
        return withRest(table, all.size());
    }

    static List<String> withRest(Table table, int rows) {
        List<String> lines = new ArrayList<>(table.lines());
        if (rows >= lines.size()) {
            lines.add("and " + (rows - lines.size() + 1) + " more; --json lists all");
        }
        return lines;
    }

    @Override
    public void copying(int topics, Backlog backlog, List<Finding> delays) {
        double done = backlog.bytes() == 0 ? 0 : Math.min(0.99, 1 - (double) backlog.bytesLeft() / backlog.bytes());
        String figures = Numbers.bytes(backlog.bytesLeft()) + " left"
                + (backlog.bytesPerSecond() > 0 ? ", " + Numbers.rate(backlog.bytesPerSecond()) : "")
                + (backlog.remainingMs() > 0 ? ", about " + Times.duration(backlog.remainingMs()) : "");
        List<String> lines = new ArrayList<>(List.of(
                "Copying " + Numbers.of(topics, "topic"),
                "  " + Bar.of(done, BAR_WIDTH, screen.unicode()) + "  " + figures));
        if (backlog.leading() > 0) {
            lines.add("  Filling " + Numbers.count(backlog.leading()) + " offsets below the log start");
        }
        delays.forEach(delay -> lines.addAll(screen.fit("  " + delay.topic() + ": " + delay.text())));
        show("copying", lines, true);
    }

    @Override
    public void caughtUp(int topics, Users users) {
        List<String> lines =
                new ArrayList<>(screen.fit(hasCaughtUp(topics, users) + ", and keeps following the source."));
        // A countdown would erase what the operator is typing.
        lines.addAll(users(users, false));
        lines.addAll(screen.fit("Stop the applications. Then type '" + FINISH + "' and press Enter."));
        if (misspelled) {
            lines.addAll(screen.fit(
                    "Only the word '" + FINISH + "' continues. Ctrl-C ends this command, and keeps the move."));
        }
        show(lines.toString(), lines, false);
    }

    private static String hasCaughtUp(int topics, Users users) {
        return "The target has caught up with " + Numbers.of(topics, "topic")
                + (users.unstable().isEmpty() ? "" : " up to their open transactions");
    }

    @Override
    public void following(MoveStatus status) {
        status("Following the source. The move has " + StatusLines.counts(status) + ".");
    }

    @Override
    public void awaiting(Users users) {
        List<String> lines = new ArrayList<>(List.of(
                users.isEmpty()
                        ? "Caught up. Confirming that the source is idle"
                        : "Caught up. Waiting for the applications to stop"));
        String status = lines.toString() + users(users, false);
        if (!users.isEmpty()) {
            lines.addAll(users(users, true));
        }
        show(status, lines, !users.paused().isEmpty());
    }

    /** @param countsDown whether it shows what is left of a silence, or the whole */
    private List<String> users(Users users, boolean countsDown) {
        if (users.isEmpty()) {
            return screen.fit("  No producer or group is active on the source.");
        }
        List<String> lines = new ArrayList<>();
        if (!users.producers().isEmpty()) {
            lines.addAll(screen.fit("  Producers write to: "
                    + Printable.list(
                            users.producers().entrySet(), MoveScreen::written, screen.live() ? ROWS_MAX : 1_000)));
        }
        if (!users.paused().isEmpty()) {
            lines.addAll(screen.fit("  A producer may be between two writes, so these must stay silent: "
                    + Printable.list(
                            users.paused().entrySet(),
                            topic -> topic.getKey() + " for "
                                    + (countsDown
                                            ? "another "
                                                    + Math.ceilDiv(
                                                            topic.getValue().remainingMs(), 1000)
                                            : topic.getValue().quietSeconds())
                                    + " s",
                            screen.live() ? ROWS_MAX : 1_000)));
        }
        if (!users.unstable().isEmpty()) {
            lines.addAll(screen.fit("  Open transactions hold back the copy of: "
                    + Printable.list(users.unstable().keySet(), Printable::of, screen.live() ? ROWS_MAX : 1_000)));
        }
        if (!users.groups().isEmpty()) {
            lines.addAll(screen.fit("  Active groups: "
                    + Printable.list(users.groups(), Printable::of, screen.live() ? ROWS_MAX : 1_000)));
        }
        return lines;
    }

    private static String written(Map.Entry<String, List<String>> topic) {
        return topic.getKey()
                + (topic.getValue().isEmpty() ? "" : " (" + Printable.list(topic.getValue(), Printable::text, 3) + ")");
    }

    @Override
    public void tell(Event event, List<String> topics) {
        onEvent.accept(event);
        String names = TopicNotes.names(topics);
        switch (event) {
            case CONTINUING -> say("Continuing the move from " + from + " to " + to + ".");
            case PLANNING -> status("Planning the move of " + Numbers.of(topics.size(), "topic"));
            case PREPARING -> status("Preparing the target");
            case DELETING -> status("Deleting the target's copy of " + names);
            case JOINED -> say("New on " + (back ? from : "the source") + ", and now part of the move: " + names);
            case HANDING_OVER -> status("Comparing the rest, and setting the group offsets and configs");
            case REOPENED ->
                say("The source has received further records for " + names
                        + ", which are copied now. Do not start the applications on the target yet.");
            case ABANDONING -> status("Restoring the target's configs");
            case FOLLOWING ->
                say("This process keeps copying, and runs the other commands for this directory, such as: "
                        + results().command("--status"));
        }
    }

    @Override
    public void retrying(String reason) {
        status("Retrying: " + reason);
    }

    @Override
    public void waitingFor(String servers) {
        status(
                servers == null
                        ? "Waiting for the process that follows the move, which is busy"
                        : "Waiting for a response from " + servers);
    }

    private void status(String text) {
        show(text, screen.fit(text), false);
    }

    /**
     * A terminal redraws what has changed, and keeps what the operator is typing. A pipe gets each new status, and the progress now and then.
     *
     * @param progresses whether the lines have figures that change while the status stays
     */
    private synchronized void show(String status, List<String> lines, boolean progresses) {
        boolean due = progresses && (screen.live() || Platform.nanoTime() / 1_000_000 - lastLineMs >= LINE_EVERY_MS);
        if (aborted || (status.equals(lastStatus) && !due)) {
            return;
        }
        if (screen.live()) {
            panel.draw(lines);
        } else {
            print(lines);
        }
        lastStatus = status;
        lastLineMs = Platform.nanoTime() / 1_000_000;
    }

    void say(String text) {
        print(screen.fit(text));
    }

    @Override
    public synchronized void warn(List<Finding> warnings) {
        printErrors(results().findings("Warning: ", warnings));
    }

    /** Prints the result, and returns the exit code. */
    synchronized int end(Outcome outcome) {
        if (outcome.route() == null) {
            panel.erase();
            return aborted ? ExitCode.FAILED : fail(result, json, outcome);
        }
        List<String> topics = outcome.topics();
        switch (outcome.state()) {
            case PLANNED -> print(List.of("", "This was a dry run; nothing was changed."));
            case STATUS -> status(outcome);
            case REFUSED, FAILED -> printProblems(outcome);
            case CAUGHT_UP -> {
                print(List.of(
                        "", screen.bold(hasCaughtUp(topics.size(), outcome.users()) + ". The move has not finished.")));
                print(users(outcome.users(), true));
                print(List.of(
                        "", "Next, stop the applications and run: " + results().command("--finish")));
            }
            case FINISHED -> print(results().receipt(outcome));
            case ABANDONED -> print(results().abandoned(topics));
        }
        if (json && !aborted) {
            result.out().println(Json.write(OutcomeJson.of(outcome)));
        }
        return switch (outcome.state()) {
            case PLANNED, FINISHED, ABANDONED -> ExitCode.DONE;
            case CAUGHT_UP -> AWAITS_FINISH;
            case STATUS -> outcome.errors().isEmpty() ? ExitCode.DONE : ExitCode.FAILED;
            case REFUSED, FAILED -> ExitCode.FAILED;
        };
    }

    private ResultLines results() {
        return new ResultLines(screen, dir, from, to, back, twoWay, followed);
    }

    private void status(Outcome outcome) {
        MoveStatus status = outcome.status();
        if (json) {
            return;
        }
        StatusLines lines =
                new StatusLines(screen, status, Platform.current().wallClock().millis());
        print(lines.lines("from " + from + " to " + to));
        if (!outcome.errors().isEmpty()) {
            printFailure("These problems need your attention:", outcome);
        } else if (!status.next().isEmpty()) {
            print(lines.next(results().command(status.next().toArray(String[]::new))));
        }
    }

    private void printProblems(Outcome outcome) {
        String subject = back ? "The rollback" : "The move";
        String target = back ? to : "the target";
        if (abandons && back) {
            printFailure("The copy back to " + to + " has not ended.", outcome);
        } else if (outcome.state() == Outcome.State.REFUSED) {
            printFailure(subject + " is refused, and nothing was written to " + target + ".", outcome);
        } else if (!outcome.receipts().isEmpty() || !outcome.groups().isEmpty()) {
            print(results().receipt(outcome));
            printFailure("These other topics need your attention:", outcome);
        } else if (outcome.concernsOnlySwitched()) {
            printFailure("These topics have moved earlier, and need your attention:", outcome);
        } else {
            printFailure(subject + " has not finished. Do not start the applications on " + target + ".", outcome);
        }
    }

    private void printFailure(String verdict, Outcome outcome) {
        List<String> lines = new ArrayList<>(List.of(""));
        lines.addAll(screen.fit(verdict));
        lines.addAll(results().findings("- ", outcome.errors()));
        if (!outcome.users().isEmpty()) {
            lines.addAll(users(outcome.users(), true));
        }
        printErrors(lines);
    }

    /** Prints the failure of a command that has not reached the copy, and returns the exit code. */
    static int fail(Screen screen, boolean json, Outcome outcome) {
        screen.printError("kagami: " + outcome.errors().getFirst().text());
        if (json) {
            screen.out().println(Json.write(OutcomeJson.of(outcome)));
        }
        return ExitCode.FAILED;
    }

    @Override
    public void crash(String message) {
        abort(message);
        Runtime.getRuntime().halt(ExitCode.FAILED);
    }

    synchronized boolean isAborted() {
        return aborted;
    }

    /** The last words before the process ends. What its other threads make of that is not printed. */
    synchronized void abort(String text) {
        printErrors(List.of("", text));
        aborted = true;
    }

    private synchronized void print(List<String> lines) {
        write(screen.out(), lines);
    }

    private synchronized void printErrors(List<String> lines) {
        write(screen.err(), lines);
    }

    private void write(PrintWriter out, List<String> lines) {
        if (!aborted && !lines.isEmpty()) {
            panel.erase();
            lastStatus = screen.live() ? "" : lastStatus;
            lines.forEach(out::println);
            out.flush();
        }
    }
}
