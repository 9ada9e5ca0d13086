package io.kagami.log.segment;

import java.io.IOException;
import java.nio.file.Path;

/** A segment was used without a lease after it had left its log. */
public final class SegmentGone extends IOException {
    private static final long serialVersionUID = 1L;

    SegmentGone(Path file) {
        super(file + " is no longer part of its log");
    }
}
