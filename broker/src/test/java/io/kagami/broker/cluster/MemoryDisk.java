package io.kagami.broker.cluster;

import io.kagami.raft.disk.Disk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A metadata directory that keeps every write. The simulation of raft-lite covers power loss inside the store. */
final class MemoryDisk implements Disk {
    private final Map<String, List<byte[]>> files = new TreeMap<>();

    @Override
    public List<String> list() {
        return List.copyOf(files.keySet());
    }

    @Override
    public byte[] read(String name) {
        List<byte[]> writes = files.get(name);
        ByteBuffer all = ByteBuffer.allocate(
                writes.stream().mapToInt(bytes -> bytes.length).sum());
        writes.forEach(all::put);
        return all.array();
    }

    @Override
    public OutFile create(String name) {
        List<byte[]> writes = new ArrayList<>();
        files.put(name, writes);
        return new OutFile() {
            @Override
            public void write(ByteBuffer bytes) {
                byte[] copy = new byte[bytes.remaining()];
                bytes.get(copy);
                writes.add(copy);
            }

            @Override
            public void force() {}

            @Override
            public void close() {}
        };
    }

    @Override
    public OutFile append(String name, long size) {
        byte[] kept = Arrays.copyOf(read(name), Math.toIntExact(size));
        OutFile out = create(name);
        files.get(name).add(kept);
        return out;
    }

    @Override
    public void rename(String from, String to) {
        files.put(to, files.remove(from));
    }

    @Override
    public void delete(String name) {
        files.remove(name);
    }

    @Override
    public void forceDirectory() {}

    @Override
    public String describe(String name) {
        return name;
    }

    @Override
    public void close() {}
}
