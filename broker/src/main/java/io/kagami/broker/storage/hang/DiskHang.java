package io.kagami.broker.storage.hang;

import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;

/**
 * A disk call that has not returned.
 *
 * @param directory an entry of {@code log.dirs}, or the metadata directory
 */
public record DiskHang(int node, String directory, String operation, String file, long ageMs) {
    /** A list of hangs names at most this many. */
    public static final int NAMED_MAX = 5;

    public Notice notice() {
        return StatusCode.DISK_HUNG.of(
                "directory", directory, "nodeId", node, "operation", operation, "file", file, "seconds", ageMs / 1000);
    }

    /** The cause and the remedy. */
    public String text() {
        return Printable.text(notice().text());
    }

    /** One line for each hang, up to a bound. */
    public static List<String> lines(List<DiskHang> hangs) {
        List<String> lines = new ArrayList<>(
                hangs.stream().limit(NAMED_MAX).map(DiskHang::text).toList());
        if (hangs.size() > NAMED_MAX) {
            lines.add(hangs.size() - NAMED_MAX + " more disks hang");
        }
        return lines;
    }

    void write(ByteWriter out) {
        out.int32(node).string(directory).string(operation).string(file).int64(ageMs);
    }

    static DiskHang read(ByteReader in) {
        return new DiskHang(in.int32(), in.string(), in.string(), in.string(), in.int64());
    }
}
