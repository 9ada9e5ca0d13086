package io.kagami.cli.move;

import io.kagami.protocol.JsonText;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/** One end of the connection between a command and the process that follows its move. Each frame is a line of JSON. */
final class Frames implements AutoCloseable {
    /** The address of a socket has room for little more. */
    private static final int ADDRESS_BYTES_MAX = 100;

    private final SocketChannel channel;
    private final BufferedReader in;

    Frames(SocketChannel channel) {
        this.channel = channel;
        this.in = new BufferedReader(Channels.newReader(channel, StandardCharsets.UTF_8));
    }

    interface SocketCall<T> {
        T apply(UnixDomainSocketAddress address) throws IOException;
    }

    /** Only the directory's owner can enter it, because whoever reaches the socket acts with the move's credentials. */
    static Path socket(Path dir) {
        return dir.toAbsolutePath().resolve("control").resolve("socket");
    }

    /** A long path is reached through a temporary link. */
    static <T> T at(Path socket, SocketCall<T> call) throws IOException {
        if (socket.toString().getBytes(StandardCharsets.UTF_8).length <= ADDRESS_BYTES_MAX) {
            return call.apply(UnixDomainSocketAddress.of(socket));
        }
        Path scratch = Files.createTempDirectory("kagami-");
        Path link = scratch.resolve("link");
        try {
            Files.createSymbolicLink(link, socket.getParent());
            return call.apply(UnixDomainSocketAddress.of(link.resolve(socket.getFileName())));
        } finally {
            Files.deleteIfExists(link);
            Files.delete(scratch);
        }
    }

    synchronized void send(Object frame) throws IOException {
        ByteBuffer bytes = StandardCharsets.UTF_8.encode(JsonText.write(frame) + "\n");
        while (bytes.hasRemaining()) {
            channel.write(bytes);
        }
    }

    /** Empty when the other end has closed. */
    Optional<Map<?, ?>> receive() throws IOException {
        try {
            return Optional.ofNullable(in.readLine()).map(line -> (Map<?, ?>) JsonText.read(line));
        } catch (IllegalArgumentException e) {
            throw new IOException("The other process has ended within a frame", e);
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
