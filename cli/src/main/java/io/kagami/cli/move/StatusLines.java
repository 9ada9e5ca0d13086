package io.kagami.cli.move;

import io.kagami.cli.view.Answer;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.protocol.Printable;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.move.MoveStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The screen of {@code --status}, without its problems. */
record StatusLines(Screen screen, MoveStatus status, long nowMs) {
    private static final int NAMES_MAX = 3;

    /** @param route its two addresses, in words */
    List<String> lines(String route) {
        Answer answer = new Answer(screen)
                .verdict("The move " + route + " has " + counts(status) + ".")
                .fact("Copy", status.followed() ? "follows the source" : "runs only while a command does");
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

    static String counts(MoveStatus status) {
        long finished = status.topics().stream()
                .filter(topic -> topic.stage() == MoveStatus.Stage.FINISHED || topic.stage() == MoveStatus.Stage.TWO_WAY)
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
        Table table = new Table("GROUP", "CLUSTER", "STATE", "READS", "WRITES");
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
