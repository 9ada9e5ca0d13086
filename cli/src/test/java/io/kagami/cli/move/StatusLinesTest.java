package io.kagami.cli.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.view.Screen;
import io.kagami.protocol.move.MoveStatus;
import io.kagami.protocol.move.MoveStatus.Cluster;
import io.kagami.protocol.move.MoveStatus.Group;
import io.kagami.protocol.move.MoveStatus.Stage;
import io.kagami.protocol.move.MoveStatus.Topic;
import io.kagami.protocol.move.MoveStatus.Writer;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;

class StatusLinesTest {
    private static final long NOW_MS = 10_000_000;
    private static final Topic ORDERS = new Topic("orders", Stage.COPYING, 31_823, 0, List.of());
    private static final Topic AUDIT = new Topic("audit", Stage.FINISHED, 0, 0, List.of());

    private static StatusLines of(
            boolean followed, List<Topic> topics, List<Group> groups, List<List<String>> together, String... next) {
        PrintWriter nowhere = new PrintWriter(new StringWriter());
        return new StatusLines(
                new Screen(nowhere, nowhere, true, 80, true, false),
                new MoveStatus(followed, null, topics, groups, together, List.of(next)),
                NOW_MS);
    }

    private static Group reader(String name, Cluster cluster, String topic) {
        return new Group(name, cluster, false, List.of(topic), List.of());
    }

    /** The cells of the row that begins with the name. */
    private static List<String> row(List<String> lines, String name) {
        return lines.stream()
                .map(line -> List.of(line.split(" {2,}")))
                .filter(cells -> cells.getFirst().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private static String aboveTheTables(StatusLines status) {
        return String.join(
                " ",
                status.lines("").stream().takeWhile(line -> !line.isEmpty()).toList());
    }

    @Test
    void eachTopicAndGroupHasARowThatFitsTheTerminal() {
        List<Writer> writers = List.of(new Writer("host-7", NOW_MS - 180_000), new Writer(null, NOW_MS + 5_000));
        List<String> lines = of(
                        true,
                        List.of(AUDIT, ORDERS, new Topic("enriched", Stage.COPYING, -1, 0, writers)),
                        List.of(
                                reader("billing", Cluster.BOTH, "audit"),
                                new Group("enricher", Cluster.SOURCE, true, List.of("orders"), List.of("enriched"))),
                        List.of())
                .lines("from old-kafka:9092 to new-kafka:9092");

        assertThat(row(lines, "audit")).containsExactly("audit", "finished");
        assertThat(row(lines, "orders")).containsExactly("orders", "copying", "31,823");
        assertThat(row(lines, "enriched"))
                .containsExactly("enriched", "copying", "?", "host-7 (3 min ago), unnamed (1.0 s ago)");
        assertThat(row(lines, "billing")).containsExactly("billing", "both", "empty", "audit");
        assertThat(row(lines, "enricher")).containsExactly("enricher", "source", "active", "orders", "enriched");
        assertThat(row(lines, "GROUP")).hasSize(5);
        assertThat(lines).allMatch(line -> line.length() <= 80);
    }

    @Test
    void aNameCannotControlTheTerminal() {
        String name = "a\u001b[2J\nb";
        Topic written = new Topic("orders", Stage.COPYING, 0, 0, List.of(new Writer(name, -1)));

        List<String> lines = of(false, List.of(written), List.of(reader(name, Cluster.TARGET, "orders")), List.of())
                .lines("");

        assertThat(lines).noneMatch(line -> line.chars().anyMatch(Character::isISOControl));
        assertThat(row(lines, "GROUP")).hasSize(4);
    }

    @Test
    void withoutAFollowerItNamesTheGroupsThatDependOnTheCopy() {
        List<Group> groups = List.of(
                reader("billing", Cluster.TARGET, "orders"),
                reader("shipping", Cluster.SOURCE, "orders"),
                reader("auditors", Cluster.TARGET, "audit"));

        assertThat(aboveTheTables(of(false, List.of(AUDIT, ORDERS), groups, List.of())))
                .contains("billing")
                .doesNotContain("shipping", "auditors");
        assertThat(aboveTheTables(of(true, List.of(AUDIT, ORDERS), groups, List.of())))
                .doesNotContain("billing");
    }

    @Test
    void itNamesTheTopicsThatMustFinishTogether() {
        assertThat(aboveTheTables(of(true, List.of(ORDERS), List.of(), List.of(List.of("orders", "payments")))))
                .contains("orders + payments");
    }

    @Test
    void theNextCommandIsNeverWrapped() {
        String command = "--topics " + "topic, ".repeat(20).strip();

        assertThat(of(true, List.of(ORDERS), List.of(), List.of(), "--finish")
                        .next(command)
                        .getLast())
                .endsWith(command);
        assertThat(of(false, List.of(ORDERS), List.of(), List.of(), "--follow")
                        .next(command)
                        .getLast())
                .endsWith(command);
    }
}
