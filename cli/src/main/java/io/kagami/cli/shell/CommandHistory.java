package io.kagami.cli.shell;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** Decides which lines enter the history, and stores them in a file that only its owner can read. Concurrent sessions append to the same file. */
public final class CommandHistory {
    static final int LINES_MAX = 1_000;
    private static final Set<PosixFilePermission> OWNER_ONLY = PosixFilePermissions.fromString("rw-------");

    private final Set<String> commands;
    private final Consumer<IOException> onFailure;
    private Path file;
    private String last;

    /**
     * @param file null for no file
     * @param commands a line that starts with any other word is left out, because it may be a password that was pasted by mistake
     * @param onFailure called at most once; the file is not used after that
     */
    public CommandHistory(Path file, Set<String> commands, Consumer<IOException> onFailure) {
        this.file = file;
        this.commands = commands;
        this.onFailure = onFailure;
    }

    /** Returns the most recent lines, oldest first. Trims the file once it holds twice as many. */
    List<String> load() {
        Deque<String> lines = new ArrayDeque<>();
        if (file == null) {
            return List.of();
        }
        try {
            protect();
            long count = 0;
            try (BufferedReader reader =
                    new BufferedReader(new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8))) {
                for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                    lines.addLast(line);
                    if (++count > LINES_MAX) {
                        lines.removeFirst();
                    }
                }
            }
            if (count >= 2 * LINES_MAX) {
                Files.write(file, lines, StandardOpenOption.TRUNCATE_EXISTING);
            }
        } catch (IOException e) {
            fail(e);
        }
        last = lines.peekLast();
        return List.copyOf(lines);
    }

    /** Returns whether the line belongs in the history. */
    boolean add(Words words) {
        String line = words.line();
        if (line.startsWith(" ")
                || line.equals(last)
                || words.command().isEmpty()
                || !commands.contains(words.command().get(0).text())
                || SecretFilter.mayContainSecret(words)) {
            return false;
        }
        last = line;
        if (file != null) {
            try {
                protect();
                Files.write(file, (line + "\n").getBytes(StandardCharsets.UTF_8), StandardOpenOption.APPEND);
            } catch (IOException e) {
                fail(e);
            }
        }
        return true;
    }

    private void protect() throws IOException {
        if (!Files.exists(file)) {
            Files.newByteChannel(
                            file,
                            Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                            PosixFilePermissions.asFileAttribute(OWNER_ONLY))
                    .close();
        }
        if (!Files.isRegularFile(file)) {
            throw new FileSystemException(file.toString(), null, "not a regular file");
        }
        if (!Files.getPosixFilePermissions(file).equals(OWNER_ONLY)) {
            Files.setPosixFilePermissions(file, OWNER_ONLY);
        }
    }

    private void fail(IOException failure) {
        file = null;
        onFailure.accept(failure);
    }
}
