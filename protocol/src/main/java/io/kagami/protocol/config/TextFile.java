package io.kagami.protocol.config;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;

/** Reads a small text file in UTF-8, UTF-16 or Latin-1. */
public final class TextFile {
    private static final int BYTES_MAX = 4 << 20;
    private static final String UTF8_BOM_AS_LATIN1 = "\u00ef\u00bb\u00bf";

    private TextFile() {}

    public static String read(Path file) {
        return read(file, "configuration file " + ConfigText.escape(file.toString()), BYTES_MAX);
    }

    /** @param subject how errors name the file */
    public static String read(Path file, String subject, int bytesMax) {
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            bytes = in.readNBytes(bytesMax + 1);
        } catch (NoSuchFileException e) {
            throw new InvalidConfig(subject + " does not exist (no such file)", e);
        } catch (AccessDeniedException e) {
            throw new InvalidConfig(subject + " cannot be read: permission denied", e);
        } catch (IOException e) {
            throw new InvalidConfig(
                    subject + " cannot be read: " + ConfigText.escape(String.valueOf(e.getMessage())), e);
        }
        if (bytes.length > bytesMax) {
            throw new InvalidConfig(
                    subject + " is larger than " + (bytesMax >> 20) + " MiB; check that it is the right file");
        }
        String text = new String(bytes, charset(bytes));
        if (text.indexOf(0) >= 0) {
            throw new InvalidConfig(subject + " is binary or mixes encodings; save it as UTF-8 text");
        }
        // Concatenated files have a byte order mark at the start of each part.
        return text.replaceAll("(?m)^(\ufeff|" + UTF8_BOM_AS_LATIN1 + ")", "");
    }

    private static Charset charset(byte[] bytes) {
        if (bytes.length >= 2) {
            if ((bytes[0] == (byte) 0xff && bytes[1] == (byte) 0xfe) || bytes[1] == 0) {
                return StandardCharsets.UTF_16LE;
            }
            if ((bytes[0] == (byte) 0xfe && bytes[1] == (byte) 0xff) || bytes[0] == 0) {
                return StandardCharsets.UTF_16BE;
            }
        }
        byte[] roundTrip = new String(bytes, StandardCharsets.UTF_8).getBytes(StandardCharsets.UTF_8);
        return Arrays.equals(bytes, roundTrip) ? StandardCharsets.UTF_8 : StandardCharsets.ISO_8859_1;
    }
}
