package io.kagami.mirror.credentials;

import io.kagami.protocol.security.SecurityFault;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.regex.Pattern;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The file {@code mirror.secrets.key.file}: one Base64 AES-256 key per line. It is read at each use, so a restored file needs no restart. */
final class KeyFile {
    private static final Logger LOG = LoggerFactory.getLogger(KeyFile.class);
    private static final int KEY_BYTES = 32;
    private static final int REMEMBERED_KEYS_MAX = 64;
    private static final Pattern KEY = Pattern.compile("[A-Za-z0-9+/]{43}=");

    private final Path path;
    private final MirrorCredentials.Membership membership;

    /** The keys that the file has had, least recently read first. Guarded by itself. */
    private final Set<SecretKey> remembered = new LinkedHashSet<>();

    KeyFile(Path path, MirrorCredentials.Membership membership) {
        this.path = path.toAbsolutePath();
        this.membership = membership;
    }

    /** All keys; never empty. */
    List<SecretKey> keys() {
        List<String> lines;
        try {
            lines = Files.readAllLines(path, StandardCharsets.ISO_8859_1).stream()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty())
                    .toList();
        } catch (NoSuchFileException e) {
            throw fault(
                    inCluster()
                            ? "is missing; copy it from another node, because all nodes need the same file"
                            : "is missing; restore it, or set this mirror's secrets again");
        } catch (IOException e) {
            throw fault("cannot be read (" + e + "); check its owner and permissions");
        }
        if (lines.isEmpty() || !lines.stream().allMatch(KEY.asMatchPredicate())) {
            throw fault("is damaged: each line must be " + KEY_BYTES + " bytes in Base64; restore it");
        }
        List<SecretKey> keys = lines.stream()
                .<SecretKey>map(line -> new SecretKeySpec(Base64.getDecoder().decode(line), "AES"))
                .toList();
        synchronized (remembered) {
            keys.forEach(remembered::remove);
            remembered.addAll(keys);
            while (remembered.size() > REMEMBERED_KEYS_MAX) {
                remembered.remove(remembered.iterator().next());
            }
        }
        return keys;
    }

    /** Empty if the file is missing or damaged. */
    List<SecretKey> keysIfReadable() {
        try {
            return keys();
        } catch (SecurityFault e) {
            LOG.debug("No key is available: {}", e.getMessage());
            return List.of();
        }
    }

    List<SecretKey> remembered() {
        synchronized (remembered) {
            return List.copyOf(remembered);
        }
    }

    Path path() {
        return path;
    }

    /** Atomically puts these keys before the lines that are still keys. A flipped key, which no other node has, then encrypts nothing. */
    synchronized void restore(Collection<SecretKey> keys) throws IOException {
        Set<String> lines = new LinkedHashSet<>();
        keys.forEach(key -> lines.add(Base64.getEncoder().encodeToString(key.getEncoded())));
        if (Files.exists(path)) {
            Files.readAllLines(path, StandardCharsets.ISO_8859_1).stream()
                    .map(String::strip)
                    .filter(KEY.asMatchPredicate())
                    .forEach(lines::add);
        }
        Path temporary = createTemporary();
        try {
            Files.write(temporary, lines, StandardOpenOption.WRITE, StandardOpenOption.SYNC);
            Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } finally {
            Files.deleteIfExists(temporary);
        }
        flushDirectory();
    }

    /** Refuses a missing file on a cluster: the other nodes could not decrypt with a key that this node creates. */
    void requireOnCluster() {
        if (inCluster() && !Files.exists(path)) {
            throw fault("is missing, and a node of a cluster does not create it, because all nodes need the same key. "
                    + "If another node has the file, copy it. Otherwise create it with "
                    + "(umask 077; openssl rand -base64 " + KEY_BYTES + " > " + path + ") "
                    + "and copy it to every node. No restart is needed");
        }
    }

    /** The key for new secrets. A single node creates a missing file, which is durable when this returns. */
    synchronized SecretKey encryptionKey() {
        requireOnCluster();
        if (!inCluster() && !Files.exists(path)) {
            try {
                create();
            } catch (IOException | UnsupportedOperationException e) {
                throw fault("cannot be created (" + e + "); choose a path that the broker can write");
            }
        }
        return keys().get(0);
    }

    private void create() throws IOException {
        byte[] key = new byte[KEY_BYTES];
        new SecureRandom().nextBytes(key);
        Path directory = path.getParent();
        if (!Files.isDirectory(directory)) {
            Files.createDirectories(directory);
        }
        Path temporary = createTemporary();
        try {
            Files.writeString(
                    temporary,
                    Base64.getEncoder().encodeToString(key) + "\n",
                    StandardOpenOption.WRITE,
                    StandardOpenOption.SYNC);
            // Unlike a rename, a link never replaces a key that another node has just created.
            Files.createLink(path, temporary);
            LOG.atInfo().addKeyValue("file", path).log("Created the key that encrypts mirror credentials; back it up");
        } catch (FileAlreadyExistsException e) {
            LOG.atInfo().addKeyValue("file", path).log("Another process has created the key file");
        } finally {
            Files.delete(temporary);
        }
        flushDirectory();
    }

    private Path createTemporary() throws IOException {
        return Files.createTempFile(
                path.getParent(),
                path.getFileName().toString(),
                ".tmp",
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    }

    private void flushDirectory() throws IOException {
        try (FileChannel channel = FileChannel.open(path.getParent())) {
            channel.force(true);
        }
    }

    SecurityFault lacksKeyOf(String config) {
        return fault("does not have the key of the stored " + config
                + (inCluster()
                        ? "; all nodes need the same file, so add the keys of the other nodes to it as further lines"
                        : "; add the original key to it as a further line, or set this mirror's secrets again"));
    }

    private boolean inCluster() {
        return membership.clusterNodeId().isPresent();
    }

    private SecurityFault fault(String text) {
        OptionalInt node = membership.clusterNodeId();
        return new SecurityFault("the key file " + path + " (mirror.secrets.key.file) "
                + (node.isPresent() ? "of node " + node.getAsInt() + " " : "") + text);
    }
}
