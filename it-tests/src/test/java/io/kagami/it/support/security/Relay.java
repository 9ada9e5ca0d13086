package io.kagami.it.support.security;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/** A TCP port on 127.0.0.1 that is silent until {@link #forwardTo} connects it to another local port. */
public final class Relay implements AutoCloseable {
    private final ServerSocket server;
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    public Relay(int port) throws IOException {
        server = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
    }

    public void forwardTo(int port) {
        forwardTo(() -> new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    }

    /** Asks for the address at each connection. A refusal reaches the client as a closed connection. */
    public void forwardTo(Supplier<InetSocketAddress> address) {
        threads.submit(() -> {
            while (!server.isClosed()) {
                Socket client = server.accept();
                sockets.add(client);
                Socket target = new Socket();
                sockets.add(target);
                try {
                    target.connect(address.get());
                } catch (ConnectException refused) {
                    client.close();
                    continue;
                }
                threads.submit(() -> copy(client, target));
                threads.submit(() -> copy(target, client));
            }
            return null;
        });
    }

    /** An I/O error reaches both peers as a closed connection. */
    private static long copy(Socket from, Socket to) throws IOException {
        try (from;
                to) {
            return from.getInputStream().transferTo(to.getOutputStream());
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        threads.shutdownNow();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
