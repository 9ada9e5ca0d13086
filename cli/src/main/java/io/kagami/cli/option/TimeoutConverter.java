package io.kagami.cli.option;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads a timeout such as 90, 90s, 5m or 2h. */
public final class TimeoutConverter implements ITypeConverter<Duration> {
    private static final Pattern FORM = Pattern.compile("([1-9]\\d{0,8})([smh]?)");

    @Override
    public Duration convert(String text) {
        Matcher form = FORM.matcher(text);
        if (form.matches()) {
            Duration timeout = Duration.parse("PT" + text + (form.group(2).isEmpty() ? "s" : ""));
            if (timeout.compareTo(Duration.ofDays(1)) <= 0) {
                return timeout;
            }
        }
        throw new TypeConversionException("expected 1 second to 24 hours, such as 90, 90s, 5m or 2h");
    }
}
