package io.kagami.mirror.core.cut;

import io.kagami.log.core.ControlRecord;
import java.nio.ByteBuffer;

/** Takes the batches of a log in order, without their records. */
public interface HeaderReader {
    /**
     * Returns whether to continue.
     *
     * @param control {@link ControlRecord#NONE} unless it is a control batch
     */
    boolean read(ByteBuffer header, int at, ControlRecord control);
}
