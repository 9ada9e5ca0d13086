package io.kagami.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class StartedTopicsTest {
    private static final StartedTopics NONE = StartedTopics.parse(null);

    private static List<String> selected(StartedTopics started, String... topics) {
        StartedTopics stored = StartedTopics.parse(started.text().orElseThrow());
        return List.of(topics).stream().filter(stored.compile()).toList();
    }

    @Test
    void aLaterStartOverridesWhatAnEarlierOneLeftOut() {
        StartedTopics first = NONE.withPatterns(List.of("all"), List.of("big.*"));
        StartedTopics second = first.withPatterns(List.of("big1.*"), List.of());

        assertThat(selected(first, "a", "big1", "big2")).containsExactly("a");
        assertThat(selected(second, "a", "big1", "big2")).containsExactly("a", "big1");
        assertThat(second.withPatterns(List.of("all"), List.of()).entries()).containsExactly("all");
    }

    @Test
    void aRepeatedStartAddsNothing() {
        StartedTopics once = NONE.withPatterns(List.of("a.*", "b.*"), List.of("ax"));

        assertThat(once.withPatterns(List.of("a.*", "b.*"), List.of("ax"))).isEqualTo(once);
    }

    @Test
    void aDeletedTopicIsLeftOutByItsExactNameUntilItIsStarted() {
        StartedTopics all = NONE.withPatterns(List.of("all"), List.of());
        StartedTopics after = all.without("a.b").without("all");

        assertThat(selected(after, "a.b", "axb", "all", "c")).containsExactly("axb", "c");
        assertThat(after.withNames(List.of("a.b", "all"))).isEqualTo(all);
        assertThat(NONE.without("a")).isEqualTo(NONE);
    }

    @Test
    void aPatternKeepsItsMeaningInTheList() {
        StartedTopics started = NONE.withPatterns(List.of("a{1,2}", "x,y|b", "!?c"), List.of());

        assertThat(selected(started, "aa", "b", "c", "x", "y")).containsExactly("aa", "b", "c");
    }

    @Test
    void onlyNamesWithThePrefixAreSelected() {
        TopicSelector selector = TopicSelector.of(List.of(), List.of("x"))
                .under(new TopicPrefix("eu."))
                .with(StartedTopics.parse("all"));

        assertThat(List.of("eu.a", "eu.x", "a")).filteredOn(selector::matches).containsExactly("eu.a");
    }

    @Test
    void aListThatNoRequestCouldCarryHasNoText() {
        assertThat(StartedTopics.parse("a".repeat(StartedTopics.CHARACTERS_MAX)).text())
                .isPresent();
        assertThat(StartedTopics.parse("a".repeat(StartedTopics.CHARACTERS_MAX))
                        .without("b")
                        .text())
                .isEmpty();
    }
}
