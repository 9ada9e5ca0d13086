package io.kagami.protocol.status;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names the offsets [fromOffset, toOffset) of a kept range. A range can grow, so a command that is given this ID acts on no later record.
 *
 * @param range twelve hexadecimal digits
 */
public record KeptId(String range, long fromOffset, long toOffset) {
    private static final Pattern TEXT = Pattern.compile("kept-([0-9a-f]{12})-(\\d{1,18})-(\\d{1,18})");

    public static Optional<KeptId> parse(String text) {
        return Optional.of(TEXT.matcher(text))
                .filter(Matcher::matches)
                .map(id -> new KeptId(id.group(1), Long.parseLong(id.group(2)), Long.parseLong(id.group(3))));
    }

    @Override
    public String toString() {
        return "kept-" + range + "-" + fromOffset + "-" + toOffset;
    }
}
