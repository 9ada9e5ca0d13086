package io.kagami.mirror.loop;

import io.kagami.protocol.status.Notice;

/** Ends a {@link Flow} with a cause that no retry removes. */
public class Halt extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private final transient Notice notice;

    public Halt(Notice notice) {
        super(notice.text(), null, false, false);
        this.notice = notice;
    }

    public Notice notice() {
        return notice;
    }
}
