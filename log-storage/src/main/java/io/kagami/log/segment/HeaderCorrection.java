package io.kagami.log.segment;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.HeaderDigest;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The original base offset and leader epoch of the one batch in which they have changed. The segment's digest yields it without another copy. */
public record HeaderCorrection(long position, ByteBuffer header) {
    private static final Logger LOG = LoggerFactory.getLogger(HeaderCorrection.class);

    /** Follows only the length fields, because the damaged header may be invalid. */
    public static Optional<HeaderCorrection> find(BatchScan.Source file, HeaderDigest expected) throws IOException {
        ByteBuffer header = ByteBuffer.allocate(BatchHeader.V2_HEADER);
        HeaderDigest.Builder builder = new HeaderDigest.Builder();
        for (long at = 0; at < expected.bytes() && read(file, at, header); at += BatchHeader.sizeInBytes(header, 0)) {
            builder.add(header, 0, at);
        }
        HeaderDigest actual = builder.build();
        if (actual.headers() == expected.headers() || actual.bytes() != expected.bytes()) {
            return Optional.empty();
        }
        HeaderDigest difference = expected.minus(actual);
        for (long at = 0; at < expected.bytes() && read(file, at, header); at += BatchHeader.sizeInBytes(header, 0)) {
            if (difference.correct(header, at)) {
                return Optional.of(new HeaderCorrection(at, header.slice(0, BatchHeader.MAGIC_END)));
            }
        }
        return Optional.empty();
    }

    private static boolean read(BatchScan.Source file, long position, ByteBuffer header) throws IOException {
        file.fill(header.clear(), position);
        return header.position() >= BatchHeader.V0_MIN && BatchHeader.sizeInBytes(header, 0) >= BatchHeader.V0_MIN;
    }

    /** Durable on return. A torn write leaves a header that can be corrected again. */
    public void apply(Disk disk, Path segment) throws IOException {
        try (DiskFile file = disk.open(segment)) {
            file.write(header.duplicate(), position);
            file.force();
        }
        LOG.atWarn()
                .addKeyValue("segment", segment)
                .addKeyValue("offset", BatchHeader.baseOffset(header, 0))
                .log("Corrected a damaged batch header");
    }
}
