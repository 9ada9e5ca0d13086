package io.kagami.broker;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Ports of 127.0.0.1 for listeners whose address must be known before they start. They are below the ephemeral range, so that no other test gets
 * one by binding port 0 or by connecting.
 */
public final class TestPorts {
    private static final int LOWEST = 15_000;
    private static final int HIGHEST = 15_999;

    /** The UDP port of the same number stays bound until this JVM ends, which keeps other test JVMs from choosing it. */
    private static final List<DatagramSocket> RESERVATIONS = new ArrayList<>();

    private TestPorts() {}

    public static synchronized List<Integer> reserve(int count) throws IOException {
        List<Integer> ports = new ArrayList<>();
        for (int port = LOWEST; ports.size() < count; port++) {
            if (port > HIGHEST) {
                throw new BindException("Fewer than " + count + " ports are free from " + LOWEST + " to " + HIGHEST);
            }
            if (tryReserve(port)) {
                ports.add(port);
            }
        }
        return ports;
    }

    private static boolean tryReserve(int port) throws IOException {
        try {
            RESERVATIONS.add(new DatagramSocket(port, InetAddress.getLoopbackAddress()));
            new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
            return true;
        } catch (BindException taken) {
            return false;
        }
    }
}
