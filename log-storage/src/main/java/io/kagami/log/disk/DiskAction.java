package io.kagami.log.disk;

import java.io.IOException;

/** File I/O without a result. */
public interface DiskAction {
    void run() throws IOException;
}
