package io.kagami.it.bench;

import io.kagami.cli.Shell;
import io.kagami.cli.connection.Clusters;
import io.kagami.cli.view.Screen;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.locks.LockSupport;

/** Repeats one command in the same JVM. This class is alone on the distribution's class path, so it can use no other class of the tests. */
public final class MoveHost {
    private MoveHost() {}

    /** Runs the other arguments whenever the file that the first names exists, and then deletes it. A failed command ends the process. */
    public static void main(String[] args) throws IOException {
        Path wanted = Path.of(args[0]);
        String[] command = Arrays.copyOfRange(args, 1, args.length);
        Clusters clusters = Clusters.overNetty();
        while (true) {
            while (!Files.exists(wanted)) {
                LockSupport.parkNanos(200_000_000);
            }
            int code = Shell.commandLine(Screen.ofProcess(), clusters, command).execute(command);
            if (code != 0) {
                System.exit(code);
            }
            Files.delete(wanted);
        }
    }
}
