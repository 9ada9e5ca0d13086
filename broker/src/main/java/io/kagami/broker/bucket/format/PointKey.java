package io.kagami.broker.bucket.format;

import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names a point. A listing thus tells what a choice by time needs, in the order of the rounds.
 *
 * @param timeMs the point has nothing that arrived later
 * @param nonce tells the points of a cloned cluster from the original's
 * @param complete whether no partition is behind
 */
public record PointKey(String prefix, long round, long timeMs, long nonce, boolean complete) {
    private static final Pattern PATH =
            Pattern.compile("([^/]+)/points/([0-7][0-9a-f]{15})-(\\d{1,18})-([0-9a-f]{16})(-partial)?");

    public static String directory(String prefix) {
        return prefix + "/points/";
    }

    /** Empty for an object that is no point. */
    public static Optional<PointKey> parse(String path) {
        Matcher match = PATH.matcher(path);
        return match.matches()
                ? Optional.of(new PointKey(
                        match.group(1),
                        HexFormat.fromHexDigitsToLong(match.group(2)),
                        Long.parseLong(match.group(3)),
                        HexFormat.fromHexDigitsToLong(match.group(4)),
                        match.group(5) == null))
                : Optional.empty();
    }

    public String path() {
        return directory(prefix) + HexFormat.of().toHexDigits(round) + "-" + timeMs + "-"
                + HexFormat.of().toHexDigits(nonce) + (complete ? "" : "-partial");
    }
}
