package io.kagami.cli.move;

import io.kagami.cli.file.FileReason;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TerminalSize;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.platform.Tasks;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.ConnectException;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/** Has the process that follows a move run a command, and is that command's terminal. The command ends with this process. */
record FollowerClient(SocketChannel channel) {
    /** The first frame. */
    record Start(
            List<String> arguments,
            boolean live,
            int columns,
            int rows,
            boolean unicode,
            boolean colour,
            boolean keyboard) {}

    /** @param line null at the end of the input */
    record Reply(String line) {}

    /** Empty unless a process follows the move. */
    static Optional<FollowerClient> connect(Path dir) {
        Path socket = Frames.socket(dir);
        try {
            return Files.exists(socket)
                    ? Optional.of(new FollowerClient(Frames.at(socket, SocketChannel::open)))
                    : Optional.empty();
        } catch (ConnectException leftByKilledProcess) {
            return Optional.empty();
        } catch (IOException e) {
            throw new Refused(
                    "Cannot reach the process that follows the move in " + dir + ": " + FileReason.of(e) + ".", e);
        }
    }

    /** Returns the exit code. */
    int run(List<String> arguments, Screen screen) {
        TerminalSize size = screen.size().get();
        IOException failure = null;
        try (Frames frames = new Frames(channel)) {
            frames.send(new Start(
                    arguments,
                    screen.live(),
                    size.columns(),
                    size.rows(),
                    screen.unicode(),
                    screen.colour(),
                    screen.keyboard() != null));
            for (Optional<Map<?, ?>> next = frames.receive(); next.isPresent(); next = frames.receive()) {
                Map<?, ?> frame = next.get();
                if (frame.get("exit") instanceof Long code) {
                    return code.intValue();
                } else if (frame.get("prompt") instanceof String prompt) {
                    Tasks.blocking("move-prompt")
                            .execute(() -> reply(frames, screen.keyboard().readLine(prompt)));
                } else {
                    PrintWriter stream = frame.containsKey("out") ? screen.out() : screen.err();
                    stream.print(frame.values().iterator().next());
                    stream.flush();
                }
            }
        } catch (IOException e) {
            failure = e;
        }
        throw new Refused(
                "The process that follows the move has ended. Start it again, and repeat this command. Start no application before its receipt.",
                failure);
    }

    private static void reply(Frames frames, String line) {
        try {
            frames.send(new Reply(line));
        } catch (IOException e) {
            LoggerFactory.getLogger(FollowerClient.class).debug("The command has ended before the reply", e);
        }
    }
}
