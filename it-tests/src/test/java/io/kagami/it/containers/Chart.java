package io.kagami.it.containers;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.protocol.JsonText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Assumptions;

/** Renders the Helm chart as the release dr in the namespace kafka. */
final class Chart {
    static final String DIRECTORY =
            Checkout.root().resolve("docker/helm/kagami").toString();
    static final String PLAINTEXT = "image.repository=kagami,plaintext=true";
    static final String SECURED =
            "image.repository=kagami,tls.secretName=kagami-tls,sasl.secretName=kagami-sasl,mirrorKey.secretName=kagami-mirror-key";

    /** A part of a Kubernetes object. */
    record Json(Object value) {
        /** Follows keys and list indexes. */
        Json at(Object... path) {
            Object found = value;
            for (Object step : path) {
                found = step instanceof Integer index ? ((List<?>) found).get(index) : ((Map<?, ?>) found).get(step);
            }
            return new Json(found);
        }

        String text(Object... path) {
            return String.valueOf(at(path).value);
        }

        List<Json> list(Object... path) {
            return ((List<?>) at(path).value).stream().map(Json::new).toList();
        }

        Json named(String list, String name) {
            return list(list).stream()
                    .filter(each -> each.text("name").equals(name))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private Chart() {}

    /** Skips the calling test unless the programs are on the PATH. */
    static void assumeInstalled(String... programs) {
        for (String program : programs) {
            if (!Cli.works("sh", "-c", "command -v " + program)) {
                String reason = program + " is not installed";
                Announce.skipped("a test of the Helm chart", reason);
                Assumptions.abort(reason);
            }
        }
    }

    static Cli.Result template(String values) {
        return Cli.run("helm", List.of("template", "dr", DIRECTORY, "--namespace", "kafka", "--set", values));
    }

    static List<Json> render(String values) throws IOException {
        return parse(template(values).ok().out());
    }

    /** kubectl converts the YAML, without a server. */
    static List<Json> parse(String yaml) throws IOException {
        Path file = Files.writeString(Files.createTempFile(Checkout.scratch(), "objects", ".yaml"), yaml);
        List<String> args =
                new ArrayList<>(List.of("patch --local --type=merge -p {} -o jsonpath={@}{'\\n'} -f".split(" ")));
        args.add(file.toString());
        String lines = Cli.run("kubectl", args).ok().out();
        Files.delete(file);
        return lines.lines().map(line -> new Json(JsonText.read(line))).toList();
    }

    static Json ofKind(List<Json> objects, String kind) {
        return objects.stream()
                .filter(each -> each.text("kind").equals(kind))
                .findFirst()
                .orElseThrow();
    }
}
