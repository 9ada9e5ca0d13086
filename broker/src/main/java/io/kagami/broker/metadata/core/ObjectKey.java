package io.kagami.broker.metadata.core;

import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names an object with batches or an index page. It is written once.
 *
 * @param prefix that of the cluster which wrote it
 * @param round the metadata index of the round in which its upload began
 * @param nonce random
 */
public record ObjectKey(String prefix, long round, long nonce) {
    private static final Pattern PATH = Pattern.compile("([^/]+)/data/([0-7][0-9a-f]{15})-([0-9a-f]{16})");

    public ObjectKey {
        prefix = prefix.intern();
    }

    /** What the paths of a cluster's objects begin with. They are listed in the order of their rounds. */
    public static String directory(String prefix) {
        return prefix + "/data/";
    }

    /** Empty for an object that Kagami did not write. */
    public static Optional<ObjectKey> parse(String path) {
        Matcher match = PATH.matcher(path);
        return match.matches()
                ? Optional.of(new ObjectKey(
                        match.group(1),
                        HexFormat.fromHexDigitsToLong(match.group(2)),
                        HexFormat.fromHexDigitsToLong(match.group(3))))
                : Optional.empty();
    }

    public String path() {
        return directory(prefix) + HexFormat.of().toHexDigits(round) + "-"
                + HexFormat.of().toHexDigits(nonce);
    }

    public void write(ByteWriter out) {
        out.string(prefix).int64(round).int64(nonce);
    }

    public static ObjectKey read(ByteReader in) {
        return new ObjectKey(in.string(), in.int64(), in.int64());
    }
}
