package io.kagami.cli.view;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.kagami.protocol.Printable;
import java.lang.management.ManagementFactory;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TerminalTextTest {
    private static final Pattern UNSAFE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]");

    @Test
    void exactlyTheUnsafeCategoriesAreEscaped() {
        assertThat(IntStream.rangeClosed(0, Character.MAX_CODE_POINT).filter(codePoint -> {
                    String text = Character.toString(codePoint) + "a" + Character.toString(codePoint);
                    return !TerminalText.escape(text)
                            .equals(UNSAFE.matcher(text)
                                    .replaceAll(found -> Matcher.quoteReplacement(Printable.text(found.group()))));
                }))
                .isEmpty();
    }

    @Test
    void linesKeepOnlyTheirLineFeedsAndTabs() {
        assertThat(TerminalText.escapeLines("a\tb\r\n\u001b[0m\\")).isEqualTo("a\tb\\u000d\n\\u001b[0m\\");
    }

    /** Unlike the time, the allocation does not depend on the machine's load. */
    @Test
    void anEscapeAllocatesLittleMoreThanItsText() {
        ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
        String controls = "\0".repeat(100_000);
        long before = threads.getCurrentThreadAllocatedBytes();

        String escaped = TerminalText.escape(controls);

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(20L * escaped.length());
    }
}
