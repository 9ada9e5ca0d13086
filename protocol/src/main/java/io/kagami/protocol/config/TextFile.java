package io.kagami.protocol.config;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import org.yaml.snakeyaml.reader.UnicodeReader;

/** Reads a user's small text file: UTF-8, or UTF-16 with a byte order mark. Every failure is an {@link InvalidConfig}. */
public final class TextFile {
    private static final int BYTES_MAX = 4 << 20;
    private static final String REMEDY = "; save it as UTF-8 text";

    private interface Reading {
        String from(BufferedReader in) throws IOException;
    }

    private TextFile() {}

    public static String read(Path file) {
        return read(file, "configuration file " + ConfigText.escape(file.toString()), BYTES_MAX);
    }

    /** @param subject how errors name the file */
    public static String read(Path file, String subject, int bytesMax) {
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            bytes = in.readNBytes(bytesMax + 1);
        } catch (IOException e) {
            throw unreadable(subject, e);
        }
        if (bytes.length > bytesMax) {
            throw new InvalidConfig(
                    subject + " is larger than " + (bytesMax >> 20) + " MiB; check that it is the right file");
        }
        return decode(new ByteArrayInputStream(bytes), subject, BufferedReader::readAllAsString);
    }

    /** Does not wait for the stream to end. Empty if it has no line. */
    public static String firstLine(InputStream in, String subject) {
        return decode(in, subject, reader -> Objects.requireNonNullElse(reader.readLine(), ""));
    }

    private static String decode(InputStream in, String subject, Reading reading) {
        String text;
        try {
            text = reading.from(new BufferedReader(new UnicodeReader(in)));
        } catch (IOException e) {
            throw unreadable(subject, e);
        }
        // Both are valid Unicode, and would become an invisible part of a key or a password.
        if (text.indexOf(0) >= 0) {
            throw new InvalidConfig(subject
                    + " has NUL bytes, as a binary file, UTF-32 or UTF-16 without a byte order mark has" + REMEDY);
        }
        int mark = text.indexOf('\ufeff');
        if (mark >= 0) {
            throw new InvalidConfig(subject + " has a stray byte order mark in line "
                    + text.substring(0, mark + 1).lines().count() + ", as joined files do; remove it");
        }
        return text;
    }

    private static InvalidConfig unreadable(String subject, IOException failure) {
        String cause = switch (failure) {
            case NoSuchFileException _ -> " does not exist (no such file)";
            case AccessDeniedException _ -> " cannot be read: permission denied";
            case CharacterCodingException _ ->
                " is binary, or has another encoding than UTF-8, such as Latin-1" + REMEDY;
            default -> " cannot be read: " + ConfigText.escape(String.valueOf(failure.getMessage()));
        };
        return new InvalidConfig(subject + cause, failure);
    }
}
