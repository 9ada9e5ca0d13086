package io.kagami.it.twin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.push.MoveRun;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.twin.Twins.Problem;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.api.Test;

/** {@code kagami move} from one broker to three, which have other defaults. */
@FullTier
class TwinMoveIT {
    private static final Set<Ability> ACLS = Set.of(Ability.ACLS);
    private static final Set<Ability> TIERED = Set.of(Ability.TIERED_STORAGE);

    @Test
    void from2To2WithAclsAndShortRetention() throws IOException {
        try (Site source = new KafkaSite("2-2-source", "2.8.2", 1, ACLS, Map.of());
                Site target = new KafkaSite(
                        "2-2-target",
                        "2.8.2",
                        3,
                        ACLS,
                        Map.of("log.retention.ms", "60000", "log.retention.bytes", "10000"))) {
            move("2-2", source, target);
        }
    }

    @Test
    void from4To3WithTieredStorageAndAppendTimes() throws IOException {
        try (Site source = new KafkaSite("4-3-source", "4.4.0", 1, TIERED, Map.of());
                Site target = new KafkaSite(
                        "4-3-target",
                        "3.9.1",
                        3,
                        TIERED,
                        Map.of("log.message.timestamp.type", "LogAppendTime", "log.roll.ms", "3600000"))) {
            move("4-3", source, target);
        }
    }

    @Test
    void from3To4WithCompactionAndNoTieredStorage() throws IOException {
        try (Site source = new KafkaSite("3-4-source", "3.9.1", 1, TIERED, Map.of());
                Site target = new KafkaSite(
                        "3-4-target",
                        "4.4.0",
                        3,
                        Set.of(),
                        Map.of(
                                "log.cleanup.policy",
                                "compact",
                                "log.cleaner.delete.retention.ms",
                                "1000",
                                "compression.type",
                                "lz4"))) {
            move("3-4", source, target);
        }
    }

    @Test
    void from4To4WithShareGroupsAndAQuota() throws IOException {
        try (Site source = new KafkaSite("4-4-source", "4.4.0", 1, ACLS, Map.of());
                Site target = new KafkaSite(
                        "4-4-target",
                        "4.4.0",
                        3,
                        ACLS,
                        Map.of("message.max.bytes", "500000", "min.insync.replicas", "2"))) {
            ClientQuotaEntity everyClient =
                    new ClientQuotaEntity(Collections.singletonMap(ClientQuotaEntity.CLIENT_ID, null));
            Fill.get(target.admin()
                    .alterClientQuotas(List.of(new ClientQuotaAlteration(
                            everyClient, List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1_000_000.0)))))
                    .all());
            move("4-4", source, target);
        }
    }

    /** The two commands of the guide's script. */
    private static void move(String name, Site source, Site target) throws IOException {
        Set<Ability> abilities = EnumSet.copyOf(source.abilities());
        if (!target.abilities().contains(Ability.SHARE_GROUPS)) {
            abilities.remove(Ability.SHARE_GROUPS);
        }
        Twins twins = new Twins("move-" + name, abilities, target);
        List<String> all = twins.names();
        twins.generate(source, 0);
        Users.addToDestination(target, twins.recipes());
        MoveRun move = MoveRun.fresh("twin-" + name);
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

        twins.judge();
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
