package io.kagami.cli.move;

import io.kagami.cli.file.FileReason;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TerminalSize;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.move.MoveView;
import io.kagami.protocol.platform.Tasks;
import java.io.CharArrayWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.StandardProtocolFamily;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the commands that {@link FollowerClient} sends, each on a thread and a screen of its own. */
final class FollowerServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FollowerServer.class);

    interface Commands {
        /** Returns the exit code. */
        int run(List<String> arguments, Screen screen, BooleanSupplier cancelled);
    }

    private final Path socket;
    private final Commands commands;
    private final Set<Frames> connections = ConcurrentHashMap.newKeySet();

    /** False if the process has ended first. */
    private final CompletableFuture<Boolean> following = new CompletableFuture<>();

    /** Null until it listens. */
    private volatile ServerSocketChannel listener;

    FollowerServer(Path dir, Commands commands) {
        this.socket = Frames.socket(dir);
        this.commands = commands;
    }

    /** From its first event on, the move has the directory's lock. A command that comes while it starts waits for it. */
    void onEvent(MoveView.Event event) {
        if (listener == null) {
            listen();
        }
        if (event == MoveView.Event.FOLLOWING) {
            following.complete(true);
        }
    }

    private void listen() {
        try {
            Files.createDirectories(socket.getParent());
            Files.setPosixFilePermissions(socket.getParent(), PosixFilePermissions.fromString("rwx------"));
            Files.deleteIfExists(socket);
            listener = Frames.at(socket, ServerSocketChannel.open(StandardProtocolFamily.UNIX)::bind);
        } catch (IOException e) {
            throw new Refused(
                    "Cannot create the socket " + socket + ": " + FileReason.of(e)
                            + ". --follow needs a directory on a local disk.",
                    e);
        }
        Tasks.blocking("move-commands").execute(this::accept);
    }

    private void accept() {
        while (true) {
            try {
                Frames frames = new Frames(listener.accept());
                connections.add(frames);
                Tasks.blocking("move-command").execute(new Session(frames)::serve);
            } catch (ClosedChannelException closed) {
                return;
            } catch (IOException e) {
                LOG.warn("No command was accepted", e);
                LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
            }
        }
    }

    /** Cancels the running commands, whose clients then report the end. The file stays, because a successor may have replaced it already. */
    @Override
    public void close() {
        following.complete(false);
        try {
            if (listener != null) {
                listener.close();
            }
            for (Frames frames : connections) {
                frames.close();
            }
        } catch (IOException e) {
            LOG.warn("The socket {} cannot be closed", socket, e);
        }
    }

    private final class Session {
        /** A command whose terminal reads nothing must not hold back the others, and ends when this much is unsent. */
        private static final int UNSENT_CHARACTERS_MAX = 64 << 20;

        private final Frames frames;
        private final ExecutorService sender =
                Executors.newSingleThreadExecutor(Thread.ofVirtual().factory());
        private final AtomicLong unsent = new AtomicLong();
        private final BlockingQueue<Optional<String>> replies = new LinkedBlockingQueue<>();
        private volatile boolean cancelled;

        Session(Frames frames) {
            this.frames = frames;
        }

        void serve() {
            try (frames;
                    sender) {
                Optional<Map<?, ?>> start = frames.receive();
                if (start.isPresent()) {
                    Tasks.blocking("move-replies").execute(this::receiveReplies);
                    Screen screen = screen(start.get());
                    List<String> arguments = ((List<?>) start.get().get("arguments"))
                            .stream().map(String::valueOf).toList();
                    if (!following.isDone()) {
                        screen.err().println("Waiting for the process that follows the move, which is starting");
                    }
                    if (!following.join() || cancelled) {
                        return;
                    }
                    int code = commands.run(arguments, screen, () -> cancelled);
                    screen.out().flush();
                    screen.err().flush();
                    send("exit", code, 0);
                }
            } catch (IOException e) {
                LOG.info("A command has lost its connection", e);
            } finally {
                connections.remove(frames);
            }
        }

        private Screen screen(Map<?, ?> start) {
            Screen screen = new Screen(
                    stream("out"),
                    stream("err"),
                    (Boolean) start.get("live"),
                    () -> new TerminalSize(
                            ((Long) start.get("columns")).intValue(), ((Long) start.get("rows")).intValue()),
                    (Boolean) start.get("unicode"),
                    (Boolean) start.get("colour"));
            return (Boolean) start.get("keyboard") ? screen.with(this::ask) : screen;
        }

        private PrintWriter stream(String name) {
            return new PrintWriter(
                    new CharArrayWriter() {
                        @Override
                        public void flush() {
                            if (size() > 0) {
                                send(name, toString(), size());
                                reset();
                            }
                        }
                    },
                    true);
        }

        private void send(String name, Object value, int characters) {
            if (unsent.addAndGet(characters) > UNSENT_CHARACTERS_MAX) {
                cancelled = true;
            } else if (!sender.isShutdown()) {
                sender.execute(() -> {
                    try {
                        frames.send(Map.of(name, value));
                    } catch (IOException e) {
                        cancelled = true;
                    }
                    unsent.addAndGet(-characters);
                });
            }
        }

        private String ask(String prompt) {
            send("prompt", prompt, 0);
            try {
                return cancelled ? null : replies.take().orElse(null);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return null;
            }
        }

        private void receiveReplies() {
            try {
                for (Optional<Map<?, ?>> next = frames.receive(); next.isPresent(); next = frames.receive()) {
                    replies.add(Optional.ofNullable((String) next.get().get("line")));
                }
            } catch (IOException e) {
                LOG.debug("The connection of a command has closed", e);
            }
            cancelled = true;
            replies.add(Optional.empty());
        }
    }
}
