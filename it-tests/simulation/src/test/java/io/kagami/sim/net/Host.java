package io.kagami.sim.net;

import io.kagami.protocol.platform.Platform;
import java.net.InetAddress;

/** A process on the simulated network. */
public interface Host {
    static Host current() {
        return (Host) Platform.current();
    }

    Network network();

    InetAddress address();

    boolean alive();
}
