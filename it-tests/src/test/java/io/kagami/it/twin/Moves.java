package io.kagami.it.twin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.push.MoveRun;
import io.kagami.it.twin.Twins.Problem;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The commands of {@code kagami move} on one directory. */
final class Moves {
    private final Site source;
    private final Site target;
    private final MoveRun move;

    Moves(String name, Site source, Site target) {
        this.source = source;
        this.target = target;
        move = MoveRun.fresh("twin-" + name);
    }

    /** Those that the source's topics may use. */
    static Set<Ability> abilities(Site source, Site target) {
        Set<Ability> abilities = EnumSet.copyOf(source.abilities());
        if (!target.abilities().contains(Ability.SHARE_GROUPS)) {
            abilities.remove(Ability.SHARE_GROUPS);
        }
        return abilities;
    }

    /** The two commands of the guide's script. */
    void finish(Twins twins) {
        List<String> all = twins.names();
        Users.addToDestination(target, twins.recipes());
        Deque<MoveRun.Report> copies = new ArrayDeque<>();
        Deque<MoveRun.Report> finishes = new ArrayDeque<>();

        twins.admit(topics -> {
            List<String> options = new ArrayList<>(List.of(Twins.TIMEOUT));
            all.stream().filter(topic -> !topics.contains(topic)).forEach(topic -> options.add("--exclude=" + topic));
            MoveRun.Report report =
                    move.begin(source.bootstrap(), target.bootstrap(), "all", options.toArray(String[]::new));
            if (report.json().get("state").equals("REFUSED")) {
                return problems(report);
            }
            copies.add(report);
            return List.of();
        });
        copies.forEach(report -> twins.fail(problems(report)));
        twins.complete(topics -> {
            finishes.add(move.begin(
                    source.bootstrap(), target.bootstrap(), String.join(",", topics), "--finish", Twins.TIMEOUT));
            return problems(finishes.getLast());
        });
        twins.add(new WarningsProbe(copies.peekLast(), finishes.peekLast()));
    }

    /** One command plans, copies and finishes, so each problem that remains is judged as a refusal. */
    void rollBack(Twins twins, ShorterRetention shorter) {
        twins.admit(topics -> {
            String[] command = {"--roll-back", "--topics", String.join(",", topics), Twins.TIMEOUT};
            List<Problem> problems = problems(move.run(command));
            while (shorter.suspend(problems)) {
                problems = problems(move.run(command));
            }
            return problems;
        });
    }

    private static List<Problem> problems(MoveRun.Report report) {
        List<Problem> problems = ((List<?>) report.json().get("errors"))
                .stream()
                        .map(error -> (Map<?, ?>) error)
                        .map(error -> new Problem(
                                (String) error.get("topic"), (String) error.get("code"), (String) error.get("text")))
                        .toList();
        assertThat(report.exitCode() == 1).as("%s", report).isEqualTo(!problems.isEmpty());
        return problems;
    }
}
