package io.kagami.it.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Cli;
import io.kagami.it.support.TestDirs;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Assumptions;

/** One tab of the headless Chromium on the PATH, driven over a pipe with the DevTools protocol. One thread at a time. */
final class Chromium implements AutoCloseable {
    private static final long LIFETIME_MINUTES = 10;

    private final Process process;
    private final List<String> events = new ArrayList<>();
    private String session = "";
    private int lastId;

    private Chromium(Path dir) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "sh",
                "-c",
                "exec chromium \"$@\" 3<&0 4>&1 </dev/null >&2",
                "sh",
                "--headless",
                "--remote-debugging-pipe",
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--user-data-dir=" + dir.resolve("profile")));
        if (System.getProperty("user.name").equals("root")) {
            command.add("--no-sandbox");
        }
        command.add("about:blank");
        process = new ProcessBuilder(command)
                .redirectError(dir.resolve("chromium.log").toFile())
                .start();
        // A read from the pipe has no timeout of its own.
        process.onExit().orTimeout(LIFETIME_MINUTES, TimeUnit.MINUTES).whenComplete((ended, timeout) -> kill());
    }

    /** Skips the calling test if there is no Chromium. */
    static void assumeInstalled() {
        if (!Cli.works("chromium", "--version")) {
            Announce.skipped("the status page in a browser", "chromium is not on the PATH");
            Assumptions.abort("chromium is not on the PATH");
        }
    }

    static Chromium start(String name) throws IOException {
        return new Chromium(TestDirs.fresh("chromium-" + name));
    }

    void open(String url) {
        String target = field(call("Target.createTarget", "{\"url\":\"about:blank\"}"), "targetId");
        String attached = call("Target.attachToTarget", "{\"flatten\":true,\"targetId\":\"" + target + "\"}");
        session = ",\"sessionId\":\"" + field(attached, "sessionId") + "\"";
        for (String domain : List.of("Log", "Runtime", "Network")) {
            call(domain + ".enable", "{}");
        }
        call("Page.navigate", "{\"url\":\"" + url + "\"}");
    }

    /** @param expression on one line, without double quotes or backslashes */
    String evaluate(String expression) {
        String response = call("Runtime.evaluate", "{\"expression\":\"encodeURIComponent(" + expression + ")\"}");
        assertThat(response).doesNotContain("exceptionDetails");
        return URLDecoder.decode(field(response, "value"), StandardCharsets.UTF_8);
    }

    /** Types into the focused element. */
    void type(String text) {
        call("Input.insertText", "{\"text\":\"" + text + "\"}");
    }

    /** The events of that kind up to the last call, as JSON. */
    List<String> events(String method) {
        return events.stream()
                .filter(event -> event.startsWith("{\"method\":\"" + method + "\""))
                .toList();
    }

    static String field(String json, String name) {
        Matcher value = Pattern.compile("\"" + name + "\":\"([^\"]*)\"").matcher(json);
        assertThat(value.find()).as("%s in %s", name, json).isTrue();
        return value.group(1);
    }

    private String call(String method, String params) {
        String start = "{\"id\":" + ++lastId + ",";
        String request = start + "\"method\":\"" + method + "\",\"params\":" + params + session + "}\0";
        try {
            process.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
            process.getOutputStream().flush();
            String message = read();
            while (!message.startsWith(start)) {
                events.add(message);
                message = read();
            }
            return message;
        } catch (IOException e) {
            throw new UncheckedIOException("Chromium did not respond to " + method, e);
        }
    }

    private String read() throws IOException {
        ByteArrayOutputStream message = new ByteArrayOutputStream();
        for (int next = process.getInputStream().read();
                next != 0;
                next = process.getInputStream().read()) {
            if (next < 0) {
                throw new EOFException("Chromium has exited; see its log");
            }
            message.write(next);
        }
        return message.toString(StandardCharsets.UTF_8);
    }

    private void kill() {
        if (process.isAlive()) {
            List<ProcessHandle> children = process.descendants().toList();
            process.destroyForcibly();
            children.forEach(ProcessHandle::destroyForcibly);
        }
    }

    @Override
    public void close() {
        kill();
        process.onExit().join();
    }
}
