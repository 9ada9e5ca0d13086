package io.kagami.raft.store;

import io.kagami.raft.core.Decoder;
import io.kagami.raft.core.Encoder;
import io.kagami.raft.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The files that are written as a whole. Their content stays in memory, so that a damaged one can be rewritten. */
final class SmallFiles {
    private static final String TEMPORARY = "state.tmp";

    private final Disk disk;
    private final Map<String, byte[]> contents = new TreeMap<>();

    SmallFiles(Disk disk) {
        this.disk = disk;
    }

    /** @throws Decoder.Malformed if the file is missing or fails its checksum */
    Decoder read(String name) throws IOException {
        Decoder.require(disk.list().contains(name), "the file is missing");
        byte[] bytes = disk.read(name);
        Decoder in = Decoder.checked(bytes);
        contents.put(name, bytes);
        return in;
    }

    /** Atomic and durable. */
    void replace(String name, Encoder content) throws IOException {
        contents.put(name, content.toArrayWithChecksum());
        rewrite(name);
    }

    /** Neither atomic nor durable. */
    void overwrite(String name, Encoder content) throws IOException {
        contents.put(name, content.toArrayWithChecksum());
        try (Disk.OutFile out = disk.create(name)) {
            out.write(ByteBuffer.wrap(contents.get(name)));
        }
    }

    /** The caller flushes the directory. */
    void delete(String name) throws IOException {
        contents.remove(name);
        disk.delete(name);
    }

    List<StoredFile> files() {
        List<StoredFile> files = new ArrayList<>();
        contents.forEach((name, bytes) -> files.add(new StoredFile(name, found -> Arrays.equals(found, bytes))));
        return files;
    }

    void repair() throws IOException {
        for (StoredFile file : files()) {
            if (!file.isIntactOn(disk)) {
                rewrite(file.name());
            }
        }
    }

    private void rewrite(String name) throws IOException {
        try (Disk.OutFile out = disk.create(TEMPORARY)) {
            out.write(ByteBuffer.wrap(contents.get(name)));
            out.force();
        }
        disk.rename(TEMPORARY, name);
        disk.forceDirectory();
    }
}
