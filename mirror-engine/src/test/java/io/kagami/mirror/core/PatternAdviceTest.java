package io.kagami.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PatternAdviceTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "\"pii-.*\"",
                "pii-.* # personal data",
                "orders keep",
                "a|b # note",
                "a;b",
                "/a.*/",
                "a\\s+",
                "[ ]",
                "(x y){2}",
                "a{250}",
                "a{,3}",
                "\\Qa b\\E",
                "zürich"
            })
    void aPatternThatNoTopicNameCanMatchIsAnError(String pattern) {
        assertThat(PatternAdvice.topicError(pattern)).get().asString().contains("no topic name has");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                ".*",
                "^orders$",
                "(?i)Orders",
                "[^ ]+",
                "a\\s*",
                "(a| )b",
                "[[:alpha:]]{1,249}",
                "\\Qa.b\\E",
                "\\p{L}\\x41\\d",
                "(?P<n>a)(?:b)",
                "[]a]",
                "pay\\.eu"
            })
    void aPatternThatCanMatchIsAccepted(String pattern) {
        assertThat(PatternAdvice.topicError(pattern)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "pii-*, pii-.*",
        "orders*, orders.*",
        "*-eu, .*-eu",
        "a\\.*, a\\..*",
        "a.*,",
        "a\\d*,",
        "[a-z]*,",
        "(ab)*,"
    })
    void aGlobGetsItsRegularExpression(String pattern, String meant) {
        assertThat(PatternAdvice.globAsRegex(pattern)).isEqualTo(Optional.ofNullable(meant));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "((a{1000}){1000}){1000}",
                "((a{0,999}){999,}){999}",
                "a{1000}(?i){1000}\\Q\\E{1000}",
                "(((){1000}){1000}){1000}"
            })
    void nestedRepeatsAreRefusedBeforeTheyAreExpanded(String pattern) {
        assertThatThrownBy(() -> TopicSelector.of(List.of(pattern), List.of())).hasMessageContaining("too large");
    }

    @Test
    void aRandomPatternThatMatchesANameIsNeverCalledImpossible() {
        List<String> tokens = List.of(
                "a", "b", " ", ".", "*", "+", "?", "(", ")", "[", "]", "^", "$", "\\", "{2}", "{0,1}", "{", "-",
                "(a| )", "\\Q", "\\E", "(?i)");
        Random random = new Random(1);
        int matching = 0;
        for (int i = 0; i < 30_000; i++) {
            String pattern = random.ints(1 + random.nextInt(6), 0, tokens.size())
                    .mapToObj(tokens::get)
                    .collect(Collectors.joining());
            BoundedRegex compiled;
            try {
                compiled = BoundedRegex.compile(pattern, false);
            } catch (BoundedRegex.Invalid invalid) {
                continue;
            }
            Optional<String> error = PatternAdvice.topicError(pattern);
            if (!pattern.contains("\\(")
                    && Stream.of("a", "b", "aa", "ab", "a-").anyMatch(compiled::matches)) {
                matching++;
                assertThat(error).as(pattern).isEmpty();
            }
        }
        assertThat(matching).isGreaterThan(1000);
    }
}
