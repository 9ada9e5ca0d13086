package io.kagami.protocol.client;

/** A request was not sent, because it has a secret and its connection is neither encrypted nor local. */
public final class SecretInClear extends RuntimeException {
    /** The key of a client file that waives this. */
    public static final String ALLOW_PLAINTEXT = "allow.plaintext";

    private static final long serialVersionUID = 1L;

    public SecretInClear(Node node) {
        super("the connection to " + node + " is not encrypted");
    }
}
