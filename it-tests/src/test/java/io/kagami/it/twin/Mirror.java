package io.kagami.it.twin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Operator;
import io.kagami.it.twin.Twins.Problem;
import io.kagami.protocol.JsonText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The commands of {@code kagami mirrors} for one mirror of Kafka. */
record Mirror(Site kagami, Site kafka) {
    static final String NAME = "prod";

    private static final Duration COMMAND_TIME = Duration.ofMinutes(5);

    static Mirror create(Site kagami, Site kafka) {
        try (Operator operator = new Operator(kagami.bootstrap().split(",")[0])) {
            operator.create(NAME, kafka.bootstrap());
        }
        return new Mirror(kagami, kafka);
    }

    /** The first cause of each topic that the command has refused or failed. */
    List<Problem> run(String command, List<String> topics, String... options) {
        Cli.Result result = cli(command, topics, options);
        assertThat(result.out()).as("%s", result).startsWith("{");
        List<Problem> problems = new ArrayList<>();
        for (Object row : (List<?>) ((Map<?, ?>) JsonText.read(result.out())).get("topics")) {
            Map<?, ?> topic = (Map<?, ?>) row;
            if (topic.get("error") != null) {
                Object code = topic.get("causes") instanceof List<?> causes
                        ? ((Map<?, ?>) causes.get(0)).get("code")
                        : topic.get("error");
                problems.add(
                        new Problem((String) topic.get("topic"), (String) code, (String) topic.get("errorMessage")));
            }
        }
        assertThat(result.exitCode() == 0).as("%s", result).isEqualTo(problems.isEmpty());
        return problems;
    }

    Cli.Result cli(String command, List<String> topics, String... options) {
        List<String> arguments = new ArrayList<>(List.of(
                "mirrors",
                command,
                NAME,
                "--bootstrap-server",
                kagami.bootstrap(),
                "--topics",
                String.join(",", topics),
                "--json"));
        arguments.addAll(List.of(options));
        return Cli.run(
                Checkout.distribution().resolve("bin/kagami").toString(),
                arguments,
                Map.of(),
                COMMAND_TIME.toSeconds());
    }

    void awaitCopy(List<String> topics) {
        Eventually.mirrored(Site.PATIENCE, kafka.bootstrap(), kagami.bootstrap(), topics);
    }
}
