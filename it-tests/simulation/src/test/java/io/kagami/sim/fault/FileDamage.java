package io.kagami.sim.fault;

import io.kagami.sim.disk.Decay;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.NodeFiles;
import io.kagami.sim.world.NodeFiles.Located;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Chooses a file of a node, and flips a bit in it, shortens it or removes it. */
final class FileDamage {
    private static final String SEGMENT = ".log";
    private static final String SEAT = "seat.raft";
    private static final Set<String> RAFT_STORE = Set.of("state.raft", "group.raft", "log-.raft", "snapshot-.raft");
    private static final Set<String> INDEXES = Set.of(".index", ".timeindex");

    private final Faults faults;
    private final Node node;
    private final Map<String, byte[]> aged;
    private final Set<String> damagedKinds;

    /**
     * @param aged the {@link #segments} before the node's last scrub
     * @param damagedKinds since the node was last intact; each strike adds to them
     */
    FileDamage(Faults faults, Node node, Map<String, byte[]> aged, Set<String> damagedKinds) {
        this.damagedKinds = damagedKinds;
        this.faults = faults;
        this.node = node;
        this.aged = aged;
    }

    static Map<String, byte[]> segments(Node node) {
        return NodeFiles.all(node).stream()
                .filter(file -> NodeFiles.kind(file).equals(SEGMENT))
                .collect(Collectors.toMap(Path::toString, NodeFiles::read));
    }

    /** Half of the choices are segments. The other kinds of file share the rest equally, so that the rare ones are hit too. */
    void strike() {
        Map<String, List<Path>> byKind = NodeFiles.all(node).stream()
                .collect(Collectors.groupingBy(NodeFiles::kind, TreeMap::new, Collectors.toList()));
        // Without its seat, a node with a damaged store cannot know that others can replace it, and refuses to start.
        if (damagedKinds.contains(SEAT)) {
            byKind.keySet().removeAll(RAFT_STORE);
        } else if (!Collections.disjoint(damagedKinds, RAFT_STORE)) {
            byKind.remove(SEAT);
        }
        if (byKind.isEmpty()) {
            return;
        }
        String kind = byKind.containsKey(SEGMENT) && faults.random.nextBoolean()
                ? SEGMENT
                : faults.pick(List.copyOf(byKind.keySet()));
        damagedKinds.add(kind);
        Path file = faults.pick(byKind.get(kind));
        if (node.running() && file.toString().endsWith(".tmp")) {
            return; // It is being written, so its loss would be a failed write and no decay.
        }
        long size = INDEXES.contains(kind) ? withoutPadding(file) : NodeFiles.size(file);
        List<Located> batches = kind.equals(SEGMENT) ? NodeFiles.batches(file) : List.of();
        List<Located> copied = copied(file, batches);
        boolean onlyFlips =
                copied.size() < batches.size() || (kind.equals(SEGMENT) && hidesNewestBatches(file, batches));
        int way = onlyFlips ? 2 : faults.random.nextInt(4);
        if (way == 0 || size < 2) {
            faults.note(node + " loses " + file);
            Decay.remove(file);
        } else if (way == 1) {
            // An access to a mapped page that is wholly gone raises SIGBUS, which is not simulated.
            long least = INDEXES.contains(kind) && node.running() ? 1 : 0;
            long kept = !batches.isEmpty() && faults.random.nextBoolean()
                    ? faults.pick(batches).position()
                    : faults.random.nextLong(least, size);
            faults.note(node + " keeps " + kept + " of " + size + " bytes of " + file);
            noteIfFresh(file, size);
            Decay.shorten(file, kept);
        } else if (!copied.isEmpty()) {
            flipIn(faults.pick(copied));
        } else if (!kind.equals(SEGMENT)) {
            flip(file, faults.random.nextLong(size), "");
        }
    }

    /** A batch that no follower has fetched yet has no other copy, so its loss exceeds the budget. */
    private List<Located> copied(Path segment, List<Located> batches) {
        long copiedEnd = faults.world.nodes().stream()
                .filter(other -> other != node && !batches.isEmpty())
                .flatMap(other -> NodeFiles.below(other, segment.getParent().toString()).stream())
                .filter(file -> NodeFiles.kind(file).equals(SEGMENT))
                .flatMap(file -> NodeFiles.batches(file).stream())
                .mapToLong(located -> located.batch().nextOffset())
                .max()
                .orElse(0);
        return batches.stream()
                .filter(located -> located.batch().nextOffset() <= copiedEnd)
                .toList();
    }

    /** Earlier damage can hide batches that no other node has. */
    private boolean hidesNewestBatches(Path segment, List<Located> batches) {
        long readable = batches.isEmpty() ? 0 : batches.get(batches.size() - 1).endPosition();
        return readable < NodeFiles.size(segment)
                && NodeFiles.below(node, segment.getParent().toString()).stream()
                        .noneMatch(file -> NodeFiles.kind(file).equals(SEGMENT) && file.compareTo(segment) > 0);
    }

    private static long withoutPadding(Path index) {
        byte[] bytes = NodeFiles.read(index);
        int size = bytes.length;
        while (size > 0 && bytes[size - 1] == 0) {
            size--;
        }
        return size;
    }

    /** Until a checkpoint has stored their checksum, nothing on the disk covers a base offset and an epoch. */
    private void flipIn(Located located) {
        boolean fresh = noteIfFresh(located.file(), located.endPosition());
        int position =
                switch (faults.random.nextInt(fresh ? 4 : 8)) {
                    case 0 ->
                        faults.random.nextInt(
                                NodeFiles.MAGIC_POSITION, located.batch().sizeInBytes());
                    case 1 -> faults.random.nextInt(NodeFiles.MAGIC_POSITION, NodeFiles.HEADER_BYTES);
                    case 2 -> NodeFiles.MAGIC_POSITION;
                    case 3 -> inField(NodeFiles.LENGTH_POSITION, NodeFiles.EPOCH_POSITION);
                    case 4, 5 -> inField(NodeFiles.EPOCH_POSITION, NodeFiles.MAGIC_POSITION);
                    default -> inField(0, NodeFiles.LENGTH_POSITION);
                };
        flip(
                located.file(),
                located.position() + position,
                ", byte " + position + " of the " + (fresh ? "fresh" : "aged") + " batch at "
                        + located.batch().baseOffset());
    }

    /** Prefers the lowest byte, which leaves the value plausible. */
    private int inField(int start, int end) {
        return faults.random.nextBoolean() ? end - 1 : faults.random.nextInt(start, end);
    }

    private void flip(Path file, long position, String detail) {
        int bit = faults.random.nextInt(Byte.SIZE);
        faults.note(node + " has bit " + bit + " flipped at " + position + " of " + file + detail);
        Decay.flip(file, position, bit);
    }

    private boolean noteIfFresh(Path file, long endPosition) {
        if (!NodeFiles.kind(file).equals(SEGMENT)) {
            return false;
        }
        int changed = Arrays.mismatch(aged.getOrDefault(file.toString(), new byte[0]), NodeFiles.read(file));
        boolean fresh = changed >= 0 && changed < endPosition;
        node.setFreshDamage(fresh || node.hasFreshDamage());
        return fresh;
    }
}
