package io.kagami.log.segment;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Executor;

/** A segment's bytes in the page cache. Only {@link #isCached} and {@link #load} may wait for the disk. Any thread. */
public interface SegmentPages {
    /** Where a search for the offset may begin, if all bytes from there on are cached. */
    Optional<ScanStart> cachedFrom(long offset);

    /** Asks the kernel, which can take a lookup of the file's name. */
    boolean isCached(int position, int bytes);

    /** Brings the bytes into the page cache. Needs a lease. */
    void load(int position, int bytes) throws IOException;

    /** Returns a lease. Closing a deleted file frees its blocks, so that is left to the executor. */
    void releaseOn(Executor closer);

    /** Whether leases have used up the descriptors. */
    boolean lacksDescriptors();
}
