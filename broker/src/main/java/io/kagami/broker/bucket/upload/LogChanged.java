package io.kagami.broker.bucket.upload;

import java.io.IOException;

/** A log no longer has what an upload was planned for. The next round plans again. */
final class LogChanged extends IOException {
    private static final long serialVersionUID = 1L;

    LogChanged(String how) {
        super(how);
    }
}
