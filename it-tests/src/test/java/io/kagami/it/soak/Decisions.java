package io.kagami.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.soak.Findings.Kind;
import io.kagami.it.soak.Mistake.Change;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;

/** The episodes of {@code docs/mirror/undo.md}. Each makes {@linkplain Mistake mistakes} beside production, and deletes their topics in the end. */
final class Decisions {
    /** With one more, so many topics would be affected that nothing expires. */
    private static final int MISTAKES = 2;

    private static final long KEPT_RETENTION_MS = 20_000;
    private static final String ALTER_MIRROR =
            "configs alter --entity-type cluster-mirrors --entity-name " + Commands.MIRROR;

    private final Sites sites;
    private final Commands commands;
    private final Faults faults;
    private final Random random;
    private final Findings findings;
    private int topics;

    Decisions(Sites sites, Commands commands, Faults faults, Random random, Findings findings) {
        this.sites = sites;
        this.commands = commands;
        this.faults = faults;
        this.random = random;
        this.findings = findings;
    }

    void undo() {
        List<Mistake> mistakes = make("undo");
        // The command refuses to begin without the node that has a salvage file.
        faults.strikeAfter(random.nextInt(15_000, 40_000));
        commands.mirrors("undo", "--topics", names(mistakes), "--yes", "--consumers-stopped");
        faults.heal();
        awaitReady(mistakes);
        mistakes.forEach(Mistake::checkBoth);
        Commands.await(() -> assertThat(kept(mistakes))
                .as("what is kept after the undo")
                .noneMatch(item -> item.get("undoable").value().equals(true)));
        cleanUp(mistakes);
    }

    void accept() {
        List<Mistake> mistakes = make("accept");
        commands.mirrors("accept", "--topics", names(mistakes), "--yes");
        faults.strikeAfter(0);
        checkAccepted(mistakes);
    }

    void expire() {
        List<Mistake> mistakes = make("expire");
        long startMs = System.currentTimeMillis();
        commands.run(ALTER_MIRROR, "--add-config", "kept.retention.ms=" + KEPT_RETENTION_MS);
        faults.strikeAfter(random.nextInt((int) KEPT_RETENTION_MS));
        awaitNothingKept(mistakes);
        faults.heal();
        commands.run(ALTER_MIRROR, "--delete-config", "kept.retention.ms");
        acceptances(mistakes).stream()
                .filter(entry -> entry.number("timeMs") < startMs + KEPT_RETENTION_MS)
                .forEach(entry -> findings.add(Kind.LOST, "Records have expired early: " + entry.value()));
        checkAccepted(mistakes);
    }

    private List<Mistake> make(String decision) {
        List<Change> changes = new ArrayList<>(List.of(Change.values()));
        Collections.shuffle(changes, random);
        List<Mistake> mistakes = new ArrayList<>();
        for (Change change : changes.subList(0, MISTAKES)) {
            findings.count("mistakes." + decision + "." + change, 1);
            mistakes.add(new Mistake("drafts-" + ++topics, change, sites, findings));
        }
        // This saves the wait for a refresh. It is refused for a topic that the mirror has just found by itself.
        commands.attempt("mirrors start", Commands.MIRROR, "--topics", names(mistakes));
        mistakes.forEach(Mistake::awaitMirrored);
        awaitReady(mistakes);

        faults.strikeAfter(0);
        Faults.pass(random.nextInt(2_000));
        mistakes.forEach(Mistake::make);
        faults.heal();
        mistakes.forEach(Mistake::checkKept);
        mistakes.forEach(mistake -> awaitKept(mistake, mistake.change));
        return mistakes;
    }

    private void checkAccepted(List<Mistake> mistakes) {
        faults.heal();
        mistakes.forEach(Mistake::checkAccepted);
        awaitNothingKept(mistakes);
        assertThat(acceptances(mistakes).stream().map(entry -> entry.text("topic")))
                .as("the topics whose removal the ledger reports")
                .containsAll(mistakes.stream().map(mistake -> mistake.topic).toList());
        awaitNoRanges();
        cleanUp(mistakes.stream()
                .filter(mistake -> mistake.change != Change.DELETE_TOPIC)
                .toList());
    }

    private void cleanUp(List<Mistake> mistakes) {
        mistakes.forEach(mistake -> Topics.delete(sites.kafka.admin(), mistake.topic));
        mistakes.forEach(mistake -> awaitKept(mistake, Change.DELETE_TOPIC));
        commands.mirrors("accept", "--topics", names(mistakes), "--yes");
        mistakes.forEach(Mistake::awaitGone);
        awaitNothingKept(mistakes);
        awaitNoRanges();
    }

    private void awaitNothingKept(List<Mistake> mistakes) {
        Commands.await(() -> assertThat(kept(mistakes)).as("what is kept").isEmpty());
    }

    private void awaitNoRanges() {
        List<String> ids = commands.reviewLedger(Change.DELETE_RECORDS.cause);
        Commands.await(() -> assertThat(ids)
                .allMatch(id -> commands.attempt("salvage read", id).exitCode() == 1));
    }

    private void awaitReady(List<Mistake> mistakes) {
        Commands.await(() -> commands.mirrors("check", "--topics", names(mistakes)));
    }

    private void awaitKept(Mistake mistake, Change change) {
        Commands.await(() -> assertThat(kept(List.of(mistake)))
                .anyMatch(item -> item.text("cause").equals(change.cause) && !item.has("obstacle")));
    }

    private List<Json> kept(List<Mistake> mistakes) {
        return of(mistakes, commands.mirrors("kept").items("items"));
    }

    private List<Json> acceptances(List<Mistake> mistakes) {
        return of(mistakes, commands.json("ledger").items()).stream()
                .filter(entry -> entry.text("kind").equals("ACCEPTED"))
                .toList();
    }

    private static List<Json> of(List<Mistake> mistakes, List<Json> items) {
        return items.stream()
                .filter(item -> mistakes.stream().anyMatch(mistake -> mistake.topic.equals(item.text("topic"))))
                .toList();
    }

    private static String names(List<Mistake> mistakes) {
        return mistakes.stream().map(mistake -> mistake.topic).collect(Collectors.joining(","));
    }
}
