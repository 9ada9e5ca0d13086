package io.kagami.raft;

/** The store cannot be read or written. Names the file, the position where that helps, and what to do. */
public class StoreFault extends RuntimeException {
    /** For damaged or missing files. Files from different times do not fit together, so restoring only some of them is no remedy. */
    public static final String REMEDY =
            "If a majority of the voters is intact, empty this node's metadata directory and start it: it rejoins by itself."
                    + " If it is one of two voters, run kagami storage recover on the other one."
                    + " If this node is the only voter, restore the whole metadata directory from a backup.";

    private static final long serialVersionUID = 1L;

    public StoreFault(String message) {
        super(message);
    }

    public StoreFault(String message, Throwable cause) {
        super(message, cause);
    }
}
