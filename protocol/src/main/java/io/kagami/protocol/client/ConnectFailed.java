package io.kagami.protocol.client;

/** A connection attempt has failed. It keeps its parts, so that the failures of several brokers can be reported together. */
final class ConnectFailed extends ConnectionClosed {
    private static final long serialVersionUID = 1L;

    final String address;
    final String reason;

    /** A sentence, or null. */
    final String remedy;

    ConnectFailed(Node node, ConnectionFaults.Fault fault, Throwable cause) {
        super("no connection to " + node + ": " + fault.text(), cause);
        this.address = node.toString();
        this.reason = fault.reason();
        this.remedy = fault.remedy();
    }
}
