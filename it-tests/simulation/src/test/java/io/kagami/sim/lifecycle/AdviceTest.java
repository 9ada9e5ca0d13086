package io.kagami.sim.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.CatalogueAccess;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Remedy;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** New advice that removes or appends records fails here until the swarm's operator takes it. */
class AdviceTest {
    private static final Pattern CHANGES_RECORDS = Pattern.compile(
            "--(truncate-local|from-scratch|recopy|recreate|accept-config)|mirrors (restore|salvage|accept|undo)|salvage produce");

    /** They remove only group offsets or credentials. */
    private static final Set<Remedy> WITHOUT_RECORDS = Set.of(
            Remedy.UNBLOCK_GROUPS,
            Remedy.EXCLUDE_OR_DELETE_GROUP,
            Remedy.FREE_GROUP_IDS,
            Remedy.FREE_COORDINATOR,
            Remedy.FEWER_IDS,
            Remedy.DELETE_TRIAL_COMMITS,
            Remedy.CHOOSE_CREDENTIALS);

    /** They need a frozen cluster or a corrupt source, which these seeds do not have. */
    private static final Set<Remedy> OUT_OF_REACH = Set.of(Remedy.USE_FROZEN, Remedy.TAKE_OVER, Remedy.QUARANTINE);

    /** They print no command, and leave it to the operator which copy to give up. */
    private static final Set<Remedy> WITHOUT_COMMAND = Set.of(
            Remedy.CHOOSE_WRITER,
            Remedy.NAME_TO_RECOVER,
            Remedy.REVIEW_OR_FORCE_TAIL,
            Remedy.EXCLUDE_OTHER_TOPIC,
            Remedy.RELAY_ANEW);

    private static Notice notice(StatusCode code) {
        return new Notice(code.name(), Map.of());
    }

    @Test
    void theOperatorKnowsEveryDestructiveRemedy() {
        assertThat(Stream.of(StatusCode.values())
                        .map(AdviceTest::notice)
                        .filter(notice -> Advice.offered(notice).isEmpty())
                        .flatMap(notice -> notice.remedy().stream())
                        .filter(CatalogueAccess::hasDestructiveStep)
                        .distinct())
                .containsExactlyInAnyOrderElementsOf(Stream.of(WITHOUT_RECORDS, OUT_OF_REACH, WITHOUT_COMMAND)
                        .flatMap(Set::stream)
                        .toList());
    }

    @Test
    void theOperatorRunsEveryCommandThatChangesRecords() {
        assertThat(StatusCode.values())
                .filteredOn(code ->
                        notice(code).remedy().filter(WITHOUT_COMMAND::contains).isEmpty())
                .allSatisfy(code -> assertThat(CHANGES_RECORDS
                                .matcher(CatalogueAccess.templates(code))
                                .results()
                                .map(MatchResult::group))
                        .as("the commands of %s", code)
                        .allMatch(words -> Advice.offered(notice(code)).stream()
                                .anyMatch(step -> wordsOf(step).contains(words))));
    }

    private static List<String> wordsOf(Advice step) {
        return switch (step) {
            case RESTORE -> List.of("mirrors restore");
            case ACCEPT -> List.of("mirrors accept");
            case UNDO -> List.of("mirrors undo");
            case SALVAGE -> List.of("mirrors salvage", "salvage produce");
            default ->
                Stream.of(step.option, step.command == null ? null : step.command.option)
                        .filter(Objects::nonNull)
                        .map(option -> "--" + option)
                        .toList();
        };
    }
}
