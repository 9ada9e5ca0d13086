package io.kagami.cli.users;

import static io.kagami.cli.users.InputFile.at;
import static io.kagami.cli.users.InputFile.textAt;

import io.kagami.cli.file.FileReason;
import io.kagami.cli.view.Json;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.security.SourceUsers;
import io.kagami.protocol.security.SourceUsers.Extent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The JSON file of {@code kagami users export}. It keeps the time of its input, so a copy does not look newer. */
public final class UsersFile {
    private static final String FORMAT = "kagami-users-1";

    private UsersFile() {}

    /** Replaces the file atomically with one that only its owner can read. */
    public static void write(SourceUsers input, Path file) {
        Map<String, Map<String, String>> users = new TreeMap<>();
        input.users().forEach(user -> users.put(user.name(), user.credentials()));
        String json = Json.write(
                new FileJson(input.asOfMs(), input.extent(), FORMAT, input.position(), input.source(), users));
        String failure = "Cannot write " + Printable.text(file.toString()) + ": ";
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS) && !Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
            throw new Refused(failure + "it is a directory, link or device. Name a regular file.");
        }
        try {
            Path temporary = Files.createTempFile(
                    file.toAbsolutePath().getParent(),
                    ".users",
                    ".tmp",
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            try {
                Files.writeString(temporary, json + "\n");
                Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
            } finally {
                Files.deleteIfExists(temporary);
            }
        } catch (IOException e) {
            throw new Refused(failure + FileReason.of(e), e);
        }
    }

    static SourceUsers read(InputFile file) {
        Object root = file.text().stripLeading().startsWith("{") ? file.json(file.text(), "") : null;
        if (!textAt(root, "format").equals(FORMAT)
                || !(at(root, "asOfMs") instanceof Long asOfMs)
                || !(at(root, "position") instanceof Long position)
                || !(at(root, "users") instanceof Map<?, ?> entries)) {
            throw file.refused(
                    "is not an export file of this release. Other files need --secrets or --zookeeper-export.");
        }
        List<SourceUsers.User> users = new ArrayList<>();
        entries.forEach((name, value) -> users.add(new SourceUsers.User(
                name.toString(), value instanceof Map<?, ?> map ? InputFile.credentialsIn(map) : Map.of())));
        Extent extent = Stream.of(Extent.values())
                .filter(each -> each.name().equals(textAt(root, "extent")))
                .findAny()
                .orElse(Extent.UNKNOWN);
        return new SourceUsers(textAt(root, "source"), asOfMs, position, extent, users);
    }

    private record FileJson(
            long asOfMs,
            Extent extent,
            String format,
            long position,
            String source,
            Map<String, Map<String, String>> users) {}
}
