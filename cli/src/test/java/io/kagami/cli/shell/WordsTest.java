package io.kagami.cli.shell;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.view.TerminalText;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.NotEmpty;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WordsTest {
    @ParameterizedTest
    @CsvSource(
            delimiterString = "=>",
            quoteCharacter = '`',
            textBlock =
                    """
            a   b                  => [a, b]
            kagami a kagami        => [a, kagami]
            a 'b c' "d e" f\\ g    => [a, b c, d e, f g]
            a '' b                 => [a, , b]
            a 'x\\.y' "x\\.y\\""   => [a, x\\.y, x\\.y"]
            a b#c '#d' # e 'f      => [a, b#c, #d]
            a \\u0041 '\\u0041'    => [a, A, \\u0041]
            a ~/f '~/f' $HOME *    => [a, /h/f, ~/f, $HOME, *]
            """)
    void quotesEscapesAndComments(String line, String expected) {
        assertThat(Words.parse(line).arguments("/h")).hasToString(expected);
        assertThat(Words.parse(line).ending()).isEqualTo(Words.Ending.COMPLETE);
    }

    @Test
    void onlyAnUnquotedBackslashContinuesALine() {
        assertThat(Script.split("a \\\n b\\\nc\nd \\\\\n# e \\\nf"))
                .extracting(line -> line.arguments(null))
                .containsExactly(List.of("a", "bc"), List.of("d", "\\"), List.of(), List.of("f"));
    }

    @Property(seed = "1", tries = 300)
    void anEscapedNameIsPrintableAndParsesAsThatName(@ForAll @NotEmpty String random) {
        for (String name : List.of(random, "#" + random + " '\"\\u0041\n\u001b\u202e", ">" + random)) {
            String escaped = Words.escape(name);
            Words line = Words.parse("groups " + escaped);
            assertThat(TerminalText.escape(escaped)).isEqualTo(escaped);
            assertThat(line.arguments(null)).containsExactly("groups", name);
            assertThat(line.hasOperator()).isFalse();
        }
    }
}
