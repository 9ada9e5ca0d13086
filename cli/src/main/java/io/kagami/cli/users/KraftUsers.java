package io.kagami.cli.users;

import io.kagami.cli.file.FileReason;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.config.TextFile;
import io.kagami.protocol.kraft.KafkaMetadataReader;
import io.kagami.protocol.kraft.KafkaRecord.CredentialSet;
import io.kagami.protocol.kraft.KafkaRecords;
import io.kagami.protocol.kraft.MetadataTransactions;
import io.kagami.protocol.security.SourceUsers;
import io.kagami.protocol.security.SourceUsers.Extent;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads the users in a KRaft metadata directory, which Kafka may be writing. It takes no lock. */
final class KraftUsers {
    /** A running Kafka completes its last batch, or has deleted an old segment, by the next attempt. */
    private static final int ATTEMPTS = 3;

    private static final Pattern SEGMENT_FILE = Pattern.compile("(0\\d{19})\\.(log|index|timeindex)");

    private KraftUsers() {}

    static SourceUsers read(Path directory, boolean acceptTorn) {
        Path nested = directory.resolve(KafkaMetadataReader.DIRECTORY);
        for (int attempt = 1; ; attempt++) {
            try {
                return readOnce((Files.isDirectory(nested) ? nested : directory).toRealPath(), acceptTorn);
            } catch (IOException e) {
                throw new Refused(
                        "Cannot read the directory " + Printable.text(directory + ": " + FileReason.of(e)), e);
            } catch (KafkaMetadataReader.Unreadable | IllegalArgumentException e) {
                if (attempt == ATTEMPTS) {
                    throw new Refused(
                            "Cannot read the users: " + Printable.text(e.getMessage())
                                    + ". Pass a KRaft node's metadata.log.dir, or a whole copy of its meta.properties and "
                                    + KafkaMetadataReader.DIRECTORY + ". Nothing was changed.",
                            e);
                }
            }
        }
    }

    private static SourceUsers readOnce(Path log, boolean acceptTorn) throws IOException {
        long lastSegment = lastSegment(log);
        Map<String, Map<String, String>> users = new HashMap<>();
        MetadataTransactions transactions = new MetadataTransactions(record -> {
            if (record instanceof CredentialSet set) {
                users.computeIfAbsent(set.user(), user -> new TreeMap<>())
                        .compute(set.mechanism(), (mechanism, old) -> set.credential());
            }
        });
        KafkaMetadataReader.Read read = KafkaMetadataReader.read(
                log, false, value -> transactions.replay(KafkaRecords.decodeCredentials(value)));
        if (read.endOffset() < lastSegment) {
            throw new IllegalArgumentException(
                    log + " lacks the offsets from " + read.endOffset() + " to " + lastSegment);
        }
        if (read.torn() != null && !acceptTorn) {
            throw new IllegalArgumentException("the last batch is torn in " + read.torn()
                    + " (--force reads the log up to it, as Kafka does after a crash)");
        }
        return new SourceUsers(
                clusterId(log), read.timestamp(), read.endOffset(), Extent.ALL, SourceUsers.listOf(users));
    }

    /** The base offset of the last segment. A snapshot alone would lack the latest changes, and an index reveals a missing segment. */
    private static long lastSegment(Path log) throws IOException {
        if (!Files.isDirectory(log)) {
            throw new IllegalArgumentException(log + " is not a directory");
        }
        try (Stream<Path> files = Files.list(log)) {
            String base = files.map(
                            file -> SEGMENT_FILE.matcher(file.getFileName().toString()))
                    .filter(Matcher::matches)
                    .map(name -> name.group(1))
                    .max(Comparator.naturalOrder())
                    .orElseThrow(() -> new IllegalArgumentException(log + " has no segment of a metadata log"));
            if (!Files.exists(log.resolve(base + ".log"))) {
                throw new IllegalArgumentException(log + " lacks the segment " + base + ".log");
            }
            return Long.parseLong(base);
        }
    }

    /** Empty if it is unknown. */
    private static String clusterId(Path log) throws IOException {
        Path file = log.resolveSibling("meta.properties");
        Properties identity = new Properties();
        if (Files.exists(file)) {
            identity.load(new StringReader(TextFile.read(file)));
        }
        return identity.getProperty("cluster.id", "").strip();
    }
}
