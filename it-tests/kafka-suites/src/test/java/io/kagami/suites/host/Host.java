package io.kagami.suites.host;

import java.io.BufferedReader;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import javax.security.auth.login.Configuration;

/**
 * A JVM with one broker's class path, in which all nodes of a runner's tests run. A process for each node would cost several times as much. It reads
 * the commands of {@link Nodes}, answers each with its ticket and any failure, and ends with its input.
 */
public final class Host {
    /** The system properties that the tests set for their brokers too. */
    static final List<String> LOGIN_FILES = List.of("java.security.auth.login.config", "java.security.krb5.conf");

    /** Blocks until the node serves. */
    public interface Starter {
        AutoCloseable start(Path file) throws Exception;
    }

    private final Map<String, FutureTask<AutoCloseable>> nodes = new ConcurrentHashMap<>();
    private final PrintStream answers = System.out;
    private final Starter starter;

    private Host(Starter starter) {
        this.starter = starter;
    }

    public static void serve(String log, Starter starter) throws IOException {
        Host host = new Host(starter);
        System.setOut(new PrintStream(new FileOutputStream(log, true), true, StandardCharsets.UTF_8));
        System.setErr(System.out);
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
                .lines()
                .map(line -> line.split("\t", -1))
                .forEach(words -> Thread.ofPlatform().start(() -> host.obey(words)));
        Runtime.getRuntime().halt(0);
    }

    private void obey(String[] words) {
        String failure = "";
        try {
            if (words[1].equals("start")) {
                useLogins(List.of(words).subList(3, words.length));
                start(words[2], () -> starter.start(Path.of(words[2])));
            } else {
                stop(words[2]);
            }
        } catch (Exception e) {
            e.printStackTrace();
            failure = String.valueOf(e instanceof ExecutionException ? e.getCause() : e);
        }
        answers.println(words[0] + "\t" + failure.replaceAll("\\s+", " "));
    }

    /** As in the test's JVM, which runs one test at a time. */
    private static synchronized void useLogins(List<String> files) throws ReflectiveOperationException {
        for (int i = 0; i < files.size(); i++) {
            if (files.get(i).isEmpty()) {
                System.clearProperty(LOGIN_FILES.get(i));
            } else {
                System.setProperty(LOGIN_FILES.get(i), files.get(i));
            }
        }
        Configuration.setConfiguration(null);
        // Each test has a Kerberos server of its own, and the JDK has no public way to read that file again.
        Class.forName("sun.security.krb5.Config").getMethod("refresh").invoke(null);
    }

    private void start(String file, Callable<AutoCloseable> node) throws InterruptedException, ExecutionException {
        FutureTask<AutoCloseable> task = new FutureTask<>(node);
        nodes.put(file, task);
        task.run();
        task.get();
    }

    private void stop(String file) throws Exception {
        FutureTask<AutoCloseable> task = nodes.remove(file);
        if (task != null && !task.cancel(true) && task.state() == FutureTask.State.SUCCESS) {
            task.get().close();
        }
    }
}
