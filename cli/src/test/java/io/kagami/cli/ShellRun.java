package io.kagami.cli;

import io.kagami.cli.view.Keyboard;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.client.ClusterClient;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;

/** Runs a command line against a fake cluster and keeps what came out. */
public final class ShellRun {
    public final FakeCluster cluster = new FakeCluster();
    private final ClusterClient asked;
    private final StringWriter outText = new StringWriter();
    private final StringWriter errText = new StringWriter();

    /** The request timeout of the last command's first client. */
    Duration patience;

    /** Out is a terminal. */
    boolean live;
    /** Null if the input is not a terminal. */
    public Keyboard keyboard;

    public ShellRun() {
        asked = cluster;
    }

    /** @param asked in place of {@link #cluster} */
    public ShellRun(ClusterClient asked) {
        this.asked = asked;
    }

    public int run(String... args) {
        outText.getBuffer().setLength(0);
        errText.getBuffer().setLength(0);
        patience = null;
        Screen screen =
                new Screen(new PrintWriter(outText, true), new PrintWriter(errText, true), live, 80, true, false);
        return Shell.commandLine(
                        screen.with(keyboard),
                        options -> {
                            patience = patience == null ? options.requestTimeout() : patience;
                            return asked;
                        },
                        args)
                .execute(args);
    }

    public String out() {
        return outText.toString();
    }

    public String err() {
        return errText.toString();
    }
}
