package io.kagami.cli.move;

import io.kagami.cli.view.Answer;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.protocol.Printable;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.move.MoveStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/** The screen of {@code --status}, without its problems. */
record StatusLines(Screen screen, MoveStatus status, long nowMs) {
    private static final int NAMES_MAX = 3;

    /** @param route its two addresses, in words */
    List<String> lines(String route) {
        Answer answer = new Answer(screen)
                .verdict("The move " + route + " has " + counts(status) + ".")
                .fact("Copy", copy());
        if (!status.together().isEmpty()) {
            answer.fact(
                    "Together",
                    "transactions or Kafka Streams join "
                            + Printable.list(
                                    status.together(),
                                    set -> String.join(" + ", set),
                                    screen.live() ? NAMES_MAX : 1_000));
        }
        List<String> lines = new ArrayList<>(answer.lines(0));
        lines.add("");
        lines.addAll(topics().lines());
        if (!status.groups().isEmpty()) {
            lines.add("");
            lines.addAll(groups().lines());
        }
        lines.add("");
        lines.addAll(screen.fit(
                "There may be more applications. Kafka shows no consumer that commits nothing, no producer that has long been"
                        + " silent, and not which group writes to a topic without transactions."));
        return lines;
    }

    private String copy() {
        Set<String> copying = status.topics().stream()
                .filter(topic -> topic.stage() == MoveStatus.Stage.COPYING)
                .map(MoveStatus.Topic::topic)
                .collect(Collectors.toSet());
        if (status.topics().stream().noneMatch(topic -> topic.stage().isCopied())) {
            return "has ended" + (status.followed() ? ", and its process still watches the source" : "");
        } else if (status.followed()) {
            return "runs"
                    + (status.bytesPerSecond() == null
                            ? ""
                            : " at up to " + Numbers.rate((double) status.bytesPerSecond()));
        }
        List<String> starving = status.groups().stream()
                .filter(group -> group.cluster() != MoveStatus.Cluster.SOURCE)
                .filter(group -> !Collections.disjoint(group.topics(), copying))
                .map(MoveStatus.Group::group)
                .toList();
        return "runs only while a command does"
                + (starving.isEmpty()
                        ? ""
                        : "; otherwise the target has no new records for "
                                + Printable.list(starving, Printable::of, NAMES_MAX));
    }

    /** A finish first waits for the copy, which can take hours, so the application must not stop before it. */
    List<String> next(String command) {
        if (!status.next().contains("--finish")) {
            return List.of("", "Next: " + command);
        }
        List<String> lines = new ArrayList<>(List.of(""));
        lines.addAll(screen.fit("Next, run this, and stop "
                + (status.next().contains("--topics") ? "the applications" : "the group's consumers")
                + " when it waits for them:"));
        lines.add("  " + command);
        return List.copyOf(lines);
    }

    static String counts(MoveStatus status) {
        long finished = status.topics().stream()
                .filter(topic ->
                        topic.stage() == MoveStatus.Stage.FINISHED || topic.stage() == MoveStatus.Stage.TWO_WAY)
                .count();
        long moved = status.groups().stream()
                .filter(group -> group.cluster() == MoveStatus.Cluster.TARGET)
                .count();
        return "finished " + finished + " of " + Numbers.of(status.topics().size(), "topic") + ", and moved " + moved
                + " of " + Numbers.of(status.groups().size(), "group");
    }

    private Table topics() {
        Table table = new Table("TOPIC", "STAGE", "LAG", "WRITERS");
        for (MoveStatus.Topic topic : status.topics()) {
            table.row(
                    topic.topic(),
                    word(topic.stage()),
                    topic.stage().isCopied() ? Numbers.count(topic.lag()) : "",
                    Printable.list(topic.writers(), this::writer, NAMES_MAX));
        }
        return table;
    }

    private String writer(MoveStatus.Writer writer) {
        return (writer.name() == null ? "unnamed" : Printable.text(writer.name()))
                + (writer.lastWriteMs() < 0
                        ? ""
                        : " (" + Times.duration(Math.max(1_000, nowMs - writer.lastWriteMs())) + " ago)");
    }

    private Table groups() {
        boolean writes =
                status.groups().stream().anyMatch(group -> !group.writes().isEmpty());
        Table table = new Table("GROUP", "CLUSTER", "STATE", "READS", writes ? "WRITES" : "");
        for (MoveStatus.Group group : status.groups()) {
            table.row(
                    Printable.of(group.group()),
                    word(group.cluster()),
                    group.active() ? "active" : "empty",
                    Printable.list(group.topics(), Printable::of, NAMES_MAX),
                    Printable.list(group.writes(), Printable::of, NAMES_MAX));
        }
        return table;
    }

    private static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
