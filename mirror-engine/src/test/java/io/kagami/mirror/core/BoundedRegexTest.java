package io.kagami.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.kagami.mirror.config.MirrorConfig;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class BoundedRegexTest {
    static Stream<String> harmful() {
        return Stream.of(
                "a?".repeat(8_000),
                "^".repeat(8_000),
                "(?:a?|b?){1000}(?:^){1000}",
                "(?i)\\x{1c80}",
                "(?i:\u1c88)",
                "(?si)\\Qa\u1c81\\E",
                "(?i)\\\u1c80",
                "(?i)[\\x{80}-\\x{ffff}]+",
                "(?i)[]-\\x{00000000001c80}]",
                "[+-[:alpha:]((a{1000}){1000}){1000}]",
                "(?:a" + "{01}".repeat(5_000) + "){1000}",
                "\\pL|".repeat(3_000),
                ".*" + "(.....)".repeat(1_500),
                "(".repeat(10_000),
                "a".repeat(40_000));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("harmful")
    void aHarmfulPatternIsRefusedAndAStoredOneLoads(String pattern) {
        assertThatThrownBy(() -> BoundedRegex.compile(pattern, false)).isInstanceOf(BoundedRegex.Invalid.class);
        assertThat(MirrorConfig.stored(Map.of("bootstrap.servers", "a:1", "groups.include", pattern))
                        .problems())
                .hasSize(1);
    }

    @Test
    void largeRealisticPatternsAndTheDeepestOnesWork() {
        for (String form : List.of("%d-orders\\.eu\\.v1", "(%d-orders.*)", "(?i:^%d-ORDERS[\\w.]{1,6})")) {
            BoundedRegex names = BoundedRegex.compile(
                    IntStream.range(0, 400).mapToObj(form::formatted).collect(Collectors.joining("|")), false);
            assertThat(Stream.of("399-orders.eu.v1", "400-orders.eu.v1").map(names::matches))
                    .containsExactly(true, false);
        }
        assertThat(BoundedRegex.compile("a?".repeat(3_200), false).matches("a".repeat(249)))
                .isTrue();
        assertThat(BoundedRegex.compile(".{0,1000}".repeat(3), false).matches("a"))
                .isTrue();
    }

    /** Would hang if the JDK had further letters whose cases form no cycle. */
    @Test
    void everyOtherLetterCanBeFolded() {
        assertThat(BoundedRegex.compile("(?i)[\\x00-\\x{1c7f}\\x{1c89}-\\x{10ffff}]Ü", false)
                        .matches("aü"))
                .isTrue();
        assertThat(BoundedRegex.compile("(?i)k", false).matches("\u1c80")).isFalse();
    }

    @Test
    void theEstimateCoversTheProgramAndTheMatchesAreThoseOfRe2() {
        String[] tokens =
                "a b . * + ? ( ) (?: | [ ] ^ - \\ {9} {0,9} {9,} {0} {09} [:word:] \\d \\pL \\x41 \\Q \\E (?i) (a|) [+-"
                        .split(" ");
        Random random = new Random(1);
        int valid = 0;
        for (int i = 0; i < 40_000; i++) {
            String text = random.ints(1 + random.nextInt(8), 0, tokens.length)
                    .mapToObj(token -> tokens[token])
                    .collect(Collectors.joining());
            Pattern reference;
            try {
                reference = Pattern.compile(text);
            } catch (PatternSyntaxException e) {
                assertThatThrownBy(() -> BoundedRegex.compile(text, false)).isInstanceOf(BoundedRegex.Invalid.class);
                continue;
            }
            valid++;
            // Every program has one instruction that fails and one that matches.
            assertThat(RegexShape.cost(text).size() + 2).as(text).isGreaterThanOrEqualTo(reference.programSize());
            BoundedRegex regex = BoundedRegex.compile(text, false);
            assertThat(List.of("", "a", "ab", "a\n", "a\ud83d\ude00"))
                    .as(text)
                    .allMatch(name -> regex.matches(name) == reference.matches(name));
        }
        assertThat(valid).isGreaterThan(5_000);
    }

    @Test
    void anExpensiveListIsRefusedUnlessItIsStored() {
        List<String> list = Collections.nCopies(20, "(?:x?){1000}");
        assertThatThrownBy(() -> TopicSelector.admit(list)).isInstanceOf(IllegalArgumentException.class);
        TopicSelector stored = TopicSelector.of(list, List.of());
        assertThat(Stream.of("x", "y", "y".repeat(30_000)).map(stored::mayMatch))
                .containsExactly(true, false, true);
        assertThat(TopicSelector.of(List.of("x.*"), List.of()).mayMatch("y".repeat(30_000)))
                .isFalse();
        assertThat(TopicSelector.admit(Collections.nCopies(5_000, "orders-.*"))).hasSize(5_000);
    }

    @Test
    void aclRulesShareOneLimit() {
        assertThat(MirrorConfig.read(Map.of(
                                "bootstrap.servers", "a:1", "acls.include", "topic;(?:a{1000}){7}||".repeat(1_000)))
                        .problems())
                .hasSize(1);
    }
}
