package io.kagami.broker.network.rpc;

import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Splits a large frame, so that no request nears {@code socket.request.max.bytes}, and joins the parts that arrive. Thread-safe. */
final class FrameParts {
    static final int PART_BYTES = 1 << 20;

    private record Incomplete(long id, List<ByteBuffer> parts) {}

    /** A sender's parts are consecutive, so it has at most one incomplete frame. */
    private final Map<Integer, Incomplete> bySender = new HashMap<>();

    /** @param header begins a part */
    static List<byte[]> split(byte[] frame, Supplier<ByteWriter> header) {
        if (frame.length <= PART_BYTES) {
            return List.of(frame);
        }
        List<byte[]> parts = new ArrayList<>();
        int count = (frame.length - 1) / PART_BYTES + 1;
        for (int i = 0; i < count; i++) {
            ByteBuffer bytes =
                    ByteBuffer.wrap(frame, i * PART_BYTES, Math.min(PART_BYTES, frame.length - i * PART_BYTES));
            parts.add(header.get().int32(i).int32(count).bytes(bytes).toBytes());
        }
        return parts;
    }

    /** Returns the frame with its last part. If a part is lost, so is the frame, and its call fails or times out. */
    synchronized Optional<ByteBuffer> add(int sender, long id, ByteReader in) {
        int number = in.int32();
        int count = in.int32();
        if (number == 0) {
            bySender.put(sender, new Incomplete(id, new ArrayList<>()));
        }
        Incomplete frame = bySender.remove(sender);
        if (frame == null || frame.id() != id || frame.parts().size() != number) {
            return Optional.empty();
        }
        frame.parts().add(in.bytes());
        if (number + 1 < count) {
            bySender.put(sender, frame);
            return Optional.empty();
        }
        ByteBuffer whole = ByteBuffer.allocate(
                frame.parts().stream().mapToInt(ByteBuffer::remaining).sum());
        frame.parts().forEach(whole::put);
        return Optional.of(whole.flip());
    }

    synchronized void forget(int sender) {
        bySender.remove(sender);
    }
}
