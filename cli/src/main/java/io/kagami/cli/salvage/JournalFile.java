package io.kagami.cli.salvage;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.kagami.cli.file.FileReason;
import io.kagami.protocol.client.blocking.Refused;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** A journal in a local file, which is locked while it is open. */
record JournalFile(Path file, FileChannel channel) implements JournalBytes {
    static JournalFile open(Path file, boolean writable) {
        JournalFile journal = new JournalFile(file, openChannel(file, writable));
        try {
            if (journal.channel.tryLock(0, Long.MAX_VALUE, !writable) != null) {
                return journal;
            }
        } catch (IOException e) {
            journal.close();
            throw failed(file, e);
        }
        journal.close();
        throw new Refused(
                "Another command is producing these records, and has locked " + file + ". Wait until it ends.");
    }

    private static FileChannel openChannel(Path file, boolean writable) {
        try {
            if (writable && !Files.isDirectory(file.getParent())) {
                Files.createDirectories(file.getParent());
            }
            return writable ? FileChannel.open(file, CREATE, READ, WRITE) : FileChannel.open(file);
        } catch (IOException e) {
            String problem = "the journal " + file + " cannot be opened: " + FileReason.of(e);
            throw new Refused(
                    Files.exists(file)
                            ? "An earlier run has produced records, but " + problem
                                    + ". Run the command as that file's owner."
                            : "A repeat would produce the records again, because " + problem
                                    + ". Resolve that, or copy the files to a writable directory.",
                    e);
        }
    }

    /** The directory's files with these names. It need not exist. */
    static List<Path> list(Path directory, Predicate<String> names) {
        List<Path> found = new ArrayList<>();
        if (Files.isDirectory(directory)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(
                    directory, file -> names.test(file.getFileName().toString()))) {
                files.forEach(found::add);
            } catch (IOException e) {
                throw failed(directory, e);
            }
        }
        return found;
    }

    @Override
    public long size() {
        try {
            return channel.size();
        } catch (IOException e) {
            throw failed(file, e);
        }
    }

    @Override
    public ByteBuffer read(long position, int bytes) {
        try {
            return SalvagedBatches.bytes(channel, position, bytes);
        } catch (IOException e) {
            throw failed(file, e);
        }
    }

    @Override
    public void write(long position, ByteBuffer bytes, boolean flush) {
        try {
            channel.truncate(position);
            for (long at = position; bytes.hasRemaining(); ) {
                at += channel.write(bytes, at);
            }
            if (flush) {
                channel.force(true);
            }
        } catch (IOException e) {
            throw failed(file, e);
        }
    }

    /** The lock shows that no other command runs. */
    @Override
    public Duration writeTimeLeft() {
        return Duration.ZERO;
    }

    @Override
    public String remedy() {
        return "Check which records the topic has, move the journal away, and resume with --from-offset.";
    }

    private static Refused failed(Path file, IOException e) {
        return new Refused(
                "Cannot use the journal " + file + ": " + FileReason.of(e)
                        + ". Repeat the command when that is resolved.",
                e);
    }

    @Override
    public void close() {
        try {
            channel.close();
        } catch (IOException e) {
            throw failed(file, e);
        }
    }

    @Override
    public String toString() {
        return file.toString();
    }
}
