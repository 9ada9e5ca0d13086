package io.kagami.protocol.client.blocking;

/** The server has the request and gave no answer: it may have done what was asked. */
public final class Unanswered extends Refused {
    private static final long serialVersionUID = 1L;

    public Unanswered(String message, Throwable cause) {
        super(message, cause);
    }
}
