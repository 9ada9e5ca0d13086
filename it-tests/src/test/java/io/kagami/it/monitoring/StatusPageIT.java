package io.kagami.it.monitoring;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.Operator;
import io.kagami.it.support.ScriptedSource;
import io.kagami.protocol.PrivateApi;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The status page of real servers: in a browser, and on the nodes of a cluster that falls apart. */
@FullTier
class StatusPageIT {
    private static final int TOPICS = 1_000;
    private static final String MARKUP = "<img src=x onerror=document.title=1></td><script>document.title=2</script>";
    private static final String TOPIC_ROWS = "document.querySelectorAll('.topics tbody tr:not([hidden])')";

    private static String text(Chromium browser, String selector) {
        return browser.evaluate("document.querySelector('" + selector + "')?.innerText");
    }

    private static void create(ScriptedSource source, String topic, int partitions) {
        source.change(() -> source.create(topic, partitions).logs.forEach(log -> log.append(3)));
    }

    @Test
    void aBrowserShowsAThousandTopicsAndMarkupAsText() throws IOException {
        Chromium.assumeInstalled();
        try (ScriptedSource source = ScriptedSource.start(1);
                KagamiProcess kagami =
                        KagamiProcess.start("page", Map.of("mirror.metadata.refresh.interval.ms", "2000"));
                Chromium browser = Chromium.start("page")) {
            for (int i = 0; i < TOPICS; i++) {
                create(source, "topic-" + i, 1);
            }
            String url = kagami.http("/").uri().toString();
            browser.open(url);
            Eventually.succeeds(SOON, () -> assertThat(text(browser, "h2")).isEqualTo("No mirrors"));
            assertThat(browser.evaluate("getComputedStyle(document.body).maxWidth"))
                    .isEqualTo("1180px");

            // From here on, the page must refresh itself.
            kagami.createMirror("prod", source.bootstrap(), "topics.include=topic-.*");
            Eventually.succeeds(Duration.ofMinutes(4), () -> {
                assertThat(browser.evaluate(TOPIC_ROWS + ".length")).isEqualTo("" + TOPICS);
                assertThat(text(browser, ".title .badge")).isEqualTo("Caught up");
            });
            assertThat(browser.evaluate("document.body.scrollHeight < 1500")).isEqualTo("true");

            try (Operator operator = new Operator(kagami)) {
                operator.done(PrivateApi.PAUSE_MIRROR_TOPICS, "prod", "topic-777");
            }
            assertThat(browser.evaluate("document.getElementById('topics-prod').scrollTop = 900"))
                    .isEqualTo("900");
            Eventually.succeeds(
                    SOON, () -> assertThat(text(browser, ".topics tbody tr")).contains("topic-777", "PAUSED"));
            assertThat(browser.evaluate("document.getElementById('topics-prod').scrollTop"))
                    .isEqualTo("900");

            browser.evaluate("document.getElementById('filter').focus()");
            browser.type("topic-10");
            assertThat(browser.evaluate(TOPIC_ROWS + ".length")).isEqualTo("11");

            source.change(() -> source.clusterId = MARKUP);
            Eventually.succeeds(SOON, () -> assertThat(text(browser, ".failures tbody tr:not([hidden])"))
                    .contains(MARKUP, "kagami mirrors recover prod --topics topic-10"));
            assertThat(browser.evaluate(TOPIC_ROWS + ".length")).isEqualTo("11");
            assertThat(browser.evaluate("document.querySelectorAll('main img, main script').length"))
                    .isEqualTo("0");
            assertThat(browser.evaluate("document.title")).isEqualTo("Kagami node 1");
            assertThat(browser.events("Runtime.exceptionThrown")).isEmpty();
            assertThat(browser.events("Log.entryAdded")).isEmpty();
            assertThat(browser.events("Network.requestWillBeSent")).isNotEmpty().allMatch(request -> Chromium.field(
                            request.substring(request.indexOf("\"request\":")), "url")
                    .equals(url));

            kagami.kill9();
            Eventually.succeeds(SOON, () -> assertThat(text(browser, "#offline:not([hidden])"))
                    .contains("does not respond"));
        }
    }

    /** Fails if the page takes longer than the HTTP client's timeout of 10 seconds. */
    private static void awaitPage(KagamiProcess node, String... texts) {
        Eventually.within(SOON)
                .untilAsserted(() -> assertThat(node.http("/").body()).contains(texts));
    }

    @Test
    void everyNodeShowsTheWholeClusterAndSaysWhatItCannotKnow() {
        try (ScriptedSource source = ScriptedSource.start(1);
                MirroringCluster cluster = new MirroringCluster("page-cluster", KagamiCluster.SHORT_SESSIONS)) {
            create(source, "orders", 6);
            cluster.nodes().awaitBrokers();
            cluster.node(1).createMirror("prod", source.bootstrap(), "topics.include=orders");
            for (int id : List.of(1, 2, 3)) {
                awaitPage(cluster.node(id), ">Caught up<", "<td>6</td><td>0</td>", id + " (this node)", ">leader<");
            }
            // Node 2 is its successor.
            cluster.makeCoordinator("prod", 1);

            cluster.node(1).kill9();
            awaitPage(cluster.node(3), ">Fenced<", ">Caught up<");

            cluster.node(2).kill9();
            awaitPage(cluster.node(3), "no metadata quorum", "coordinator of mirror prod is not available");
            assertThat(cluster.node(3).http("/").body())
                    .contains("<dt>Lag in records</dt><dd>unknown</dd>")
                    .doesNotContain(">Active<", ">Caught up<");
        }
    }
}
