package io.kagami.it.support;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.utils.internals.Exit;

/** Main class of the JVM behind {@link KafkaTools}: knows the JDK and Kafka's jars only. Ends with its input. */
final class KafkaToolsHost {
    /** Thrown where a tool wanted to end the JVM. */
    private static final class Ended extends Error {
        private static final long serialVersionUID = 1L;

        Ended(int status) {
            super("exit " + status, null, false, false);
        }
    }

    private static final PrintStream ERR = System.err;
    private static final ByteArrayOutputStream OUT_OF_TOOL = new ByteArrayOutputStream();
    private static final ByteArrayOutputStream ERR_OF_TOOL = new ByteArrayOutputStream();

    /** What a tool wants to do at the end of its JVM: the console producer sends the last records there. */
    private static final List<Runnable> AT_EXIT = new ArrayList<>();

    private static int exitCode;
    private static boolean ended;

    private KafkaToolsHost() {}

    public static void main(String[] none) throws IOException, ReflectiveOperationException {
        DataInputStream from = new DataInputStream(System.in);
        DataOutputStream to = new DataOutputStream(System.out);
        Exit.setExitProcedure((status, message) -> end(status));
        Exit.setHaltProcedure((status, message) -> end(status));
        Exit.setShutdownHookAdder((name, hook) -> AT_EXIT.add(hook));
        while (true) {
            String mainClass;
            try {
                mainClass = text(from);
            } catch (EOFException over) {
                return;
            }
            String[] args = new String[from.readInt()];
            for (int i = 0; i < args.length; i++) {
                args[i] = text(from);
            }
            run(mainClass, args, new ByteArrayInputStream(text(from).getBytes(StandardCharsets.UTF_8)));
            to.writeInt(exitCode);
            for (ByteArrayOutputStream printed : List.of(OUT_OF_TOOL, ERR_OF_TOOL)) {
                to.writeInt(printed.size());
                printed.writeTo(to);
                printed.reset();
            }
            to.flush();
        }
    }

    /** A tool that had a JVM of its own would do nothing after this. */
    private static void end(int status) {
        if (!ended) {
            ended = true;
            exitCode = status;
            AT_EXIT.forEach(Runnable::run);
            System.setOut(new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8));
            System.setErr(new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8));
        }
        throw new Ended(status);
    }

    private static void run(String mainClass, String[] args, InputStream in) throws ReflectiveOperationException {
        exitCode = 0;
        ended = false;
        AT_EXIT.clear();
        System.setIn(in);
        System.setOut(new PrintStream(OUT_OF_TOOL, true, StandardCharsets.UTF_8));
        System.setErr(new PrintStream(ERR_OF_TOOL, true, StandardCharsets.UTF_8));
        try {
            Class.forName(mainClass).getMethod("main", String[].class).invoke(null, (Object) args);
            AT_EXIT.forEach(Runnable::run);
        } catch (InvocationTargetException e) {
            if (!ended) {
                exitCode = 1;
                e.getCause().printStackTrace();
            }
        } finally {
            System.setErr(ERR);
        }
    }

    /** A length in bytes, and that much UTF-8. */
    static String text(DataInputStream from) throws IOException {
        return new String(from.readNBytes(from.readInt()), StandardCharsets.UTF_8);
    }
}
