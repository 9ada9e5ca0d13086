package io.kagami.protocol.client;

/** The Metadata response for all topics is too large or cannot be decoded. Requests for named topics may still succeed. */
public final class UnusableListing extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    public UnusableListing(String reason) {
        super("the cluster's topics cannot be listed (" + reason + "); use topic names instead of patterns");
    }
}
