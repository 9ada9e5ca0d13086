package io.kagami.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.protocol.JsonText.IfSet;
import io.kagami.protocol.JsonText.Inline;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class JsonTextTest {
    @Property(tries = 500, seed = "1")
    void anyTextAndNumberComesBack(@ForAll String text, @ForAll long number) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put(text, Arrays.asList(text, number, true, null, List.of(), Map.of("x", number)));
        String json = JsonText.write(map);
        assertThat(json).isPrintable().doesNotContain("\n");
        assertThat(JsonText.read(json)).isEqualTo(map);
    }

    private record Part(int size) {}

    private record Whole(
            String name,
            @IfSet String note,
            @IfSet int count,
            @IfSet Long ageMs,
            @IfSet boolean flag,
            @IfSet List<Part> parts,
            @Inline Part part) {}

    @Test
    void aRecordHasItsComponentsInOrderExceptTheUnsetOnes() {
        assertThat(JsonText.write(new Whole(null, null, 0, null, false, List.of(), null)))
                .isEqualTo("{\"name\":null}");
        assertThat(JsonText.write(new Whole("a", "", 1, 0L, true, List.of(new Part(2)), new Part(0)))
                        .replace('"', '\''))
                .isEqualTo("{'name':'a','note':'','count':1,'ageMs':0,'flag':true,'parts':[{'size':2}],'size':0}");
    }

    @Test
    void whatOthersWriteIsRead() {
        assertThat(JsonText.read(" { \"a\" : [ 1 , -2.5e1, \"\\u00fc\\/\\n\" ] } "))
                .isEqualTo(Map.of("a", List.of(1L, -25.0, "\u00fc/\n")));
    }

    @Test
    void whatIsNoJsonIsRefusedWithItsPosition() {
        for (String bad : List.of(
                "",
                "{",
                "[1,",
                "{\"a\"}",
                "{\"a\":}",
                "nul",
                "1 2",
                "\"\\x\"",
                "\"\\u00g0\"",
                "[1}",
                "99999999999999999999",
                "[".repeat(100))) {
            assertThatThrownBy(() -> JsonText.read(bad))
                    .as(bad)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("position");
        }
    }

    @Test
    void escapesInStoredLedgersAreRead() {
        String value = "\n\177\u00fc\ud800\"\\";
        assertThat(JsonText.read("\"\\u000a\\u007f\\u00fc\\ud800\\\"\\\\\"")).isEqualTo(value);
        assertThat(JsonText.write(value)).isEqualTo("\"\\n\\u007f\\u00fc\\ud800\\\"\\\\\"");
    }
}
