package io.kagami.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.protocol.codec.ByteBufReadable;
import io.kagami.protocol.codec.MalformedFrame;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class LongNamesTest {
    private static final String LONG = "x".repeat(Short.MAX_VALUE - 1);

    @Test
    void longNamesThatDifferAtTheirEndStayDistinct() {
        assertThat(Printable.shorten(LONG + "a")).hasSize(291).isNotEqualTo(Printable.shorten(LONG + "b"));
        assertThat(Printable.of(LONG + "a")).isEqualTo(Printable.shorten(LONG + "a"));
        assertThat(Printable.shorten("x".repeat(256))).isEqualTo("x".repeat(256));
    }

    @Test
    void theSuffixIsTheStartOfTheSha256() {
        assertThat(Printable.shorten("abc", 2)).isEqualTo("ab...ba7816bf8f01cfea414140de5dae2223");
    }

    @Test
    void aNameCannotImitateAShortenedOne() {
        String shortened = Printable.shorten(LONG);
        assertThat(Printable.shorten(shortened)).isNotEqualTo(shortened);
    }

    @Test
    void aSurrogatePairIsNotSplit() {
        assertThat(Printable.shorten("a\ud83d\ude00", 2)).startsWith("a...");
    }

    @Test
    void equalLongNamesShareOneInstance() {
        assertThat(LongNames.share(LONG.concat("a"))).isSameAs(LongNames.share(LONG.concat("a")));
    }

    @Test
    void aStringThatCouldNotBeEncodedAgainIsMalformed() {
        String longest = "\u93e1".repeat(Short.MAX_VALUE / 3) + "x";
        assertThat(read(longest.getBytes(StandardCharsets.UTF_8))).isEqualTo(longest);
        byte[] invalid = new byte[Short.MAX_VALUE / 3 + 1];
        Arrays.fill(invalid, (byte) 0xff);
        assertThat(read(Arrays.copyOf(invalid, invalid.length - 1))).hasSize(invalid.length - 1);
        assertThatThrownBy(() -> read(invalid)).isInstanceOf(MalformedFrame.class);
    }

    private static String read(byte[] bytes) {
        return new ByteBufReadable(Unpooled.wrappedBuffer(bytes)).readString(bytes.length);
    }
}
