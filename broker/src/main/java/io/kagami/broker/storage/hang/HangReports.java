package io.kagami.broker.storage.hang;

import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import io.kagami.raft.Quorum;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the nodes tell each other of their hung disks. The reports bypass the metadata, which such a node may be unable to write or to apply.
 * A node repeats its report to the voters while the hang lasts, and the quorum's leader forwards it to the nodes that only it knows. A report
 * that is not repeated expires. Thread-safe.
 */
public final class HangReports {
    private static final Logger LOG = LoggerFactory.getLogger(HangReports.class);
    static final long EXPIRY_MS = 4_000;
    private static final int HANGS_MAX = 256;

    private record Key(int node, String directory) {}

    private record Received(DiskHang hang, long atMs) {}

    private final int nodeId;
    private final Supplier<Quorum> quorum;
    private final BiConsumer<String, byte[]> sender;
    private final LongSupplier nowMs;
    private final Map<Key, Received> received = new HashMap<>();

    /**
     * @param sender sends a message to a controller address
     */
    public HangReports(int nodeId, Supplier<Quorum> quorum, BiConsumer<String, byte[]> sender, LongSupplier nowMs) {
        this.nodeId = nodeId;
        this.quorum = quorum;
        this.sender = sender;
        this.nowMs = nowMs;
    }

    /** Called well within the expiry time. */
    void send(List<DiskHang> own) {
        List<DiskHang> all = Stream.concat(own.stream(), ofOthers().stream()).toList();
        if (all.isEmpty()) {
            return;
        }
        Quorum known = quorum.get();
        send(own, known.voters());
        if (known.leading()) {
            send(all, known.observers());
        }
    }

    private void send(List<DiskHang> hangs, List<Quorum.Peer> peers) {
        if (hangs.isEmpty()) {
            return;
        }
        ByteWriter out = new ByteWriter().int32(hangs.size());
        hangs.forEach(hang -> hang.write(out));
        byte[] message = out.toBytes();
        peers.stream()
                .map(Quorum.Peer::node)
                .filter(node -> node.id() != nodeId && !node.address().isEmpty())
                .forEach(node -> sender.accept(node.address(), message));
    }

    public void receive(byte[] message) {
        List<DiskHang> hangs = new ArrayList<>();
        try {
            ByteReader in = new ByteReader(ByteBuffer.wrap(message));
            for (int left = Math.min(HANGS_MAX, in.int32()); left > 0; left--) {
                hangs.add(DiskHang.read(in));
            }
        } catch (BufferUnderflowException | IllegalArgumentException | IllegalStateException e) {
            LOG.warn("Ignoring a report of hung disks that cannot be read: {}", e.toString());
            return;
        }
        hangs.forEach(this::remember);
    }

    private synchronized void remember(DiskHang hang) {
        Key key = new Key(hang.node(), hang.directory());
        if (hang.node() != nodeId && (received.size() < HANGS_MAX || received.containsKey(key))) {
            received.put(key, new Received(hang, nowMs.getAsLong()));
        }
    }

    /** The current hangs of the other nodes, ordered by node. */
    public synchronized List<DiskHang> ofOthers() {
        long now = nowMs.getAsLong();
        received.values().removeIf(each -> now - each.atMs() >= EXPIRY_MS);
        return received.values().stream()
                .map(Received::hang)
                .sorted(Comparator.comparingInt(DiskHang::node))
                .toList();
    }
}
