package io.kagami.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.LoopRules.View;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LoopRulesTest {
    private static List<String> ids(String path) {
        return path == null ? List.of() : List.of(path.split(" "));
    }

    /** We are "me" and mirror topic t from "src". */
    @ParameterizedTest
    @CsvSource({
        // the source's own source, desired state there, path told, what the failure names
        "me, MIRRORING, me, reverse mirror",
        "me, MIRRORING, , reverse mirror",
        "me, PAUSED, me, reverse mirror",
        "me, STOPPED, me, reverse mirror", // not stopped on every partition yet
        "me, STOPPED, , ",
        "x, MIRRORING, x, ",
        "x, MIRRORING, me x, me -> x -> src -> me",
        "x, MIRRORING, w me x, me -> x -> src -> me",
        "x, PAUSED, me w x, me -> w -> x -> src -> me",
        "x, STOPPED, , ",
        "x, MIRRORING, w x, ",
        ", MIRRORING, , ",
    })
    void aTopicThatComesFromHereIsALoop(String from, String desired, String path, String names) {
        Optional<Failure> loop = LoopRules.judge("t", "me", "src", new View("m", from, desired, ids(path)));
        assertThat(loop.isPresent()).isEqualTo(names != null);
        loop.ifPresent(failure -> {
            assertThat(failure.permanent()).isTrue();
            assertThat(failure.cause())
                    .isEqualTo(
                            names.equals("reverse mirror")
                                    ? StatusCode.REVERSE_MIRROR.of(
                                            "topic", "t", "mirror", "m", "path", "me -> src -> me")
                                    : StatusCode.MIRROR_LOOP.of("topic", "t", "path", names));
        });
    }

    @Test
    void aTopicThatTheSourceDoesNotMirrorIsNoLoop() {
        assertThat(LoopRules.judge("t", "me", "src", null)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        // the source's own source, desired state there, path told, our path
        "x, MIRRORING, w x, w x src",
        "x, MIRRORING, , x src",
        "x, STOPPED, , src",
        ", MIRRORING, , src",
        "x, MIRRORING, w me x, x src",
        "me, MIRRORING, x me, src",
    })
    void thePathIsTheSourcesAndTheSource(String from, String desired, String path, String expected) {
        assertThat(LoopRules.path("me", "src", new View("m", from, desired, ids(path))))
                .isEqualTo(ids(expected));
    }

    @Test
    void thePathOfATopicThatTheSourceDoesNotMirrorIsTheSource() {
        assertThat(LoopRules.path("me", "src", null)).containsExactly("src");
    }

    /** Whatever the others know already: when every cluster asks once more per hop, each finds its own id, and no path grows. */
    @Test
    void everyClusterOfALoopFindsItInAsManyRoundsAsThereAreHops() {
        for (int size = 2; size <= 6; size++) {
            List<List<String>> paths = new ArrayList<>(Collections.nCopies(size, null));
            for (int round = 0; round < 3 * size; round++) {
                for (int i = 0; i < size; i++) {
                    int from = (i + 1) % size;
                    List<String> told = paths.get(from) == null ? List.of() : paths.get(from);
                    View view = new View("m", "c" + (from + 1) % size, "MIRRORING", told);
                    paths.set(i, LoopRules.path("c" + i, "c" + from, view));
                    assertThat(paths.get(i)).hasSizeLessThan(size).doesNotContain("c" + i);
                    if (round >= size) {
                        assertThat(LoopRules.judge("t", "c" + i, "c" + from, view))
                                .isPresent();
                    }
                }
            }
        }
    }

    @Test
    void anEndlessPathIsCutAtItsOldEnd() {
        List<String> told = new ArrayList<>();
        for (int i = 0; i < 10_000; i++) {
            told.add("c" + i);
        }
        assertThat(LoopRules.path("me", "src", new View("m", "c9999", "MIRRORING", told)))
                .hasSize(LoopRules.HOPS_MAX)
                .endsWith("c9999", "src");
    }
}
