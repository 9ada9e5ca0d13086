package io.kagami.it.support;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Network partitions without root. Every node advertises relays on 127.0.0.1, which recognize a calling node by its client id. A link that
 * is cut holds its bytes until it heals, as TCP does when packets are dropped. Clients reach all nodes throughout.
 */
public final class ClusterLinks implements AutoCloseable {
    private static final Pattern NODE = Pattern.compile("kagami-(?:node|broker)-(\\d+)");
    private static final int CLIENT = -1;
    private static final int CLIENT_ID_AT = 8;

    private record Link(int from, int to) {}

    private final Set<Link> cut = ConcurrentHashMap.newKeySet();
    private final List<ServerSocket> servers = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    /** Reconfigures the founders of a cluster that has not started. */
    public ClusterLinks(KagamiCluster cluster) {
        List<String> voters = new ArrayList<>();
        for (int id : cluster.ids()) {
            String controller =
                    relay(id, Integer.parseInt(cluster.controllerAddress(id).replaceFirst(".*:", "")));
            cluster.node(id)
                    .configure(
                            "advertised.listeners",
                            "PLAINTEXT://" + relay(id, cluster.node(id).port()) + ",CONTROLLER://" + controller);
            voters.add(id + "@" + controller);
        }
        cluster.ids().forEach(id -> cluster.node(id).configure("controller.quorum.voters", String.join(",", voters)));
    }

    /** Holds the connections that one node opens to another. */
    public void cut(int from, int to) {
        cut.add(new Link(from, to));
    }

    public void heal() {
        cut.clear();
    }

    private String relay(int node, int port) {
        try {
            ServerSocket server = new ServerSocket(Ports.free(), 50, InetAddress.getLoopbackAddress());
            servers.add(server);
            threads.submit(() -> {
                while (!server.isClosed()) {
                    Socket caller = server.accept();
                    threads.submit(() -> forward(caller, node, port));
                }
                return null;
            });
            return "127.0.0.1:" + server.getLocalPort();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** An I/O error reaches both sides as a closed connection. */
    private Void forward(Socket caller, int node, int port) throws IOException {
        try (caller;
                Socket target = new Socket(InetAddress.getLoopbackAddress(), port)) {
            DataInputStream in = new DataInputStream(caller.getInputStream());
            byte[] first = in.readNBytes(in.readInt());
            int length = Math.max(0, ByteBuffer.wrap(first).getShort(CLIENT_ID_AT));
            Matcher peer = NODE.matcher(new String(first, CLIENT_ID_AT + Short.BYTES, length, StandardCharsets.UTF_8));
            Link link = new Link(peer.matches() ? Integer.parseInt(peer.group(1)) : CLIENT, node);
            DataOutputStream out = new DataOutputStream(target.getOutputStream());
            out.writeInt(first.length);
            out.write(first);
            threads.submit(() -> copy(target, caller, link));
            return copy(caller, target, link);
        }
    }

    private Void copy(Socket from, Socket to, Link link) throws IOException {
        try (from;
                to) {
            to.setTcpNoDelay(true);
            byte[] buffer = new byte[16 << 10];
            int read;
            do {
                read = from.getInputStream().read(buffer);
                while (cut.contains(link)) {
                    LockSupport.parkNanos(20_000_000);
                }
                to.getOutputStream().write(buffer, 0, Math.max(0, read));
            } while (read >= 0);
            return null;
        }
    }

    @Override
    public void close() throws IOException {
        heal();
        for (ServerSocket server : servers) {
            server.close();
        }
        threads.shutdown();
    }
}
