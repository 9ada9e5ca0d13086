package io.kagami.it.support.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Tracks the secrets that tests create, so that any text can be searched for them. */
public final class Canary {
    private static final String MARKER = "canary7Qx2vK9";
    private static final int SAMPLE_BYTES = 24;
    private static final Set<String> NEEDLES = ConcurrentHashMap.newKeySet();

    static {
        track(MARKER.getBytes(UTF_8));
    }

    private Canary() {}

    /** Returns a tracked password, which is the same for the same name. */
    public static String password(String name) {
        return MARKER + "-" + name;
    }

    /** Tracks the end of a key or token: as raw bytes, in hexadecimal, and in Base64 at each of the three alignments. */
    static void track(byte[] secret) {
        byte[] sample = Arrays.copyOfRange(secret, Math.max(0, secret.length - SAMPLE_BYTES), secret.length);
        NEEDLES.add(new String(sample, ISO_8859_1));
        NEEDLES.add(HexFormat.of().formatHex(sample));
        for (int skip = 0; skip < 3; skip++) {
            int length = (sample.length - skip) / 3 * 3;
            NEEDLES.add(Base64.getEncoder().encodeToString(Arrays.copyOfRange(sample, skip, skip + length)));
        }
    }

    /** Returns each tracked secret that occurs in the text, with the characters that precede it. */
    public static List<String> findIn(String text) {
        List<String> found = new ArrayList<>();
        // PEM wraps Base64 into lines.
        for (String variant : List.of(text, text.replace("\n", ""))) {
            for (String needle : NEEDLES) {
                int at = variant.indexOf(needle);
                if (at >= 0) {
                    found.add(variant.substring(Math.max(0, at - 200), at + needle.length()));
                }
            }
        }
        return found;
    }

    public static List<String> findIn(Path file) throws IOException {
        return findIn(Files.readString(file, ISO_8859_1));
    }
}
