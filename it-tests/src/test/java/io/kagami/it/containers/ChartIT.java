package io.kagami.it.containers;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.it.containers.Chart.Json;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.protocol.JsonText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The Helm chart against Helm and a real API server. {@link ChartClusterIT} runs what it renders. */
@FullTier
class ChartIT {
    private static final String BUCKET =
            ",bucket.url=s3://backups/dr,bucket.endpoint=https://s3.example.com,bucket.region=eu-1";
    private static final String EVERYTHING =
            Chart.SECURED + BUCKET + ",bucket.secretName=keys,serviceAccountAnnotations.a=b"
                    + ",serviceMonitor.enabled=true,alerts.enabled=true,alerts.labels.release=prometheus"
                    + ",tls.combinedPem=tls-combined.pem,extraEnv[0].name=A,extraEnv[0].value=b,podAnnotations.a=b,external.type=NodePort"
                    + ",external.addresses[0].host=a.example.com,external.addresses[0].port=30000,external.addresses[0].annotations.a=b"
                    + ",external.addresses[1].host=b.example.com,external.addresses[1].port=30001"
                    + ",external.addresses[2].host=c.example.com,external.addresses[2].port=30002";

    @BeforeEach
    void tools() {
        Chart.assumeInstalled("helm", "kubectl");
    }

    @ParameterizedTest
    @ValueSource(strings = {Chart.PLAINTEXT, Chart.SECURED, EVERYTHING})
    void theChartPassesLint(String values) {
        assertThat(Cli.run("helm", List.of("lint", "--strict", Chart.DIRECTORY, "--set", values))
                        .ok()
                        .out())
                .isNotEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "image.repository= | image.repository",
                "tls.secretName= | tls.secretName",
                "sasl.secretName= | sasl.secretName",
                "mirrorKey.secretName= | mirrorKey.secretName",
                "plaintext=true | plaintext",
                "bucket.url=s3://backups | bucket.secretName",
                "bucket.secretName=keys | bucket.url",
                "bucket.url=s3://id:key@backups,bucket.secretName=keys | bucket.url",
                "bucket.url=s3://backups,bucket.claimName=nfs | bucket.claimName",
                "recovery.enabled=true | bucket.url",
                "recovery.enabled=true,bucket.claimName=nfs,recovery.options={--dry-run} | recovery.options",
                "replicas=2 | replicas",
                "replica=3 | replica",
                "ports.broker=9092 | ports",
                "config.node\\.id=7 | node.id",
                "external.addresses[0].host=a,external.addresses[0].port=1 | external.addresses"
            })
    void wrongValuesAreRefusedByName(String change, String name) {
        Cli.Result result = Chart.template(Chart.SECURED + "," + change);
        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.err()).contains(name);
    }

    @Test
    void aBucketIsConfiguredAndItsKeysOrClaimAreMounted() {
        assertThat(Chart.template(EVERYTHING).ok().out())
                .contains("bucket.url=s3://backups/dr", "bucket.endpoint=https://s3.example.com", "bucket.region=eu-1")
                .contains(
                        "bucket.credentials=/run/kagami/bucket/credentials",
                        "mountPath: /run/kagami/bucket,",
                        "\"keys\", optional: true");
        assertThat(Chart.template(Chart.PLAINTEXT + BUCKET + ",bucket.credentialsChain=true")
                        .ok()
                        .out())
                .contains("bucket.credentials=chain");
        assertThat(Chart.template(Chart.PLAINTEXT + ",bucket.claimName=nfs")
                        .ok()
                        .out())
                .contains("bucket.url=file:/backup", "mountPath: /backup", "claimName: \"nfs\"");
        assertThat(Chart.template(Chart.PLAINTEXT + ",bucket=null").ok().out()).doesNotContain("bucket.url");
    }

    @Test
    void aRecoveryStartsNoNodeAndHasTheNodesSettingsAndSecrets() throws IOException {
        List<Json> objects = Chart.render(Chart.SECURED + BUCKET
                + ",bucket.secretName=keys,config.bucket\\.path\\.style=true,extraEnv[0].name=A,mirrors.file=text"
                + ",recovery.enabled=true,recovery.options={--at,2h ago}");
        assertThat(objects)
                .map(each -> each.text("kind"))
                .doesNotContain("StatefulSet")
                .containsOnlyOnce("Job");
        assertThat(Chart.ofKind(objects, "ConfigMap").text("data", "recovery.properties"))
                .contains("bucket.url=s3://backups/dr", "bucket.path.style=true", "mirror.secrets.key.file")
                .doesNotContain("controller.quorum.voters", "process.roles");
        Json pod = Chart.ofKind(objects, "Job").at("spec", "template", "spec");
        assertThat(pod.named("volumes", "bucket").text("secret", "secretName")).isEqualTo("keys");
        assertThat(pod.text("containers", 0, "env", 0, "name")).isEqualTo("A");
        assertThat(pod.list("containers", 0, "args")).map(Json::text).endsWith("--at", "2h ago");
    }

    /** An upgrade with --reuse-values from an earlier chart lacks them. */
    @Test
    void theNewerValuesHaveDefaults() throws IOException {
        assertThat(Chart.ofKind(Chart.render(Chart.SECURED + ",recovery=null,minReadySeconds=null"), "StatefulSet"))
                .isEqualTo(Chart.ofKind(Chart.render(Chart.SECURED), "StatefulSet"));
    }

    @Test
    void onlyNodePortsMustDiffer() {
        String values = EVERYTHING + ",external.addresses[2].port=30000";
        assertThat(Chart.template(values).err()).contains("external.addresses");
        Chart.template(values + ",external.type=LoadBalancer").ok();
    }

    @ParameterizedTest
    @CsvSource({
        "ssl.key.password, %s",
        "listener.name.client.plain.sasl.jaas.config, a.B required user_app=\"%s\";",
        "sasl.jaas.config, a.B required password=\"%s\" username=\"u\";"
    })
    void aSecretInConfigMustBeAReference(String key, String value) {
        String values = Chart.SECURED + ",config." + key.replace(".", "\\.") + "=" + value;
        assertThat(Chart.template(values.formatted("canary")).err())
                .contains(key)
                .doesNotContain("canary");
        assertThat(Chart.template(values.formatted("${env:P}")).ok().out()).contains(value.formatted("${env:P}"));
    }

    @Test
    void aNumberThatHelmWouldRoundNeedsQuotes(@TempDir Path dir) throws IOException {
        Path file = dir.resolve("values.yaml");
        List<String> render =
                List.of("template", Chart.DIRECTORY, "--set", Chart.PLAINTEXT, "--values", file.toString());
        Files.writeString(file, "config: {log.retention.ms: " + Long.MAX_VALUE + "}");
        assertThat(Cli.run("helm", render).err()).contains("log.retention.ms");
        Files.writeString(file, "config: {log.retention.ms: '" + Long.MAX_VALUE + "'}");
        assertThat(Cli.run("helm", render).ok().out()).contains("log.retention.ms=" + Long.MAX_VALUE);
    }

    @Test
    void aFourthNodeJoinsAsABrokerAndRestartsNoOther(@TempDir Path dir) throws IOException {
        String values = Chart.PLAINTEXT + ",zones.rack=false";
        List<Json> four = Chart.render(values + ",replicas=4");
        assertThat(Chart.ofKind(four, "StatefulSet").at("spec", "template"))
                .isEqualTo(Chart.ofKind(Chart.render(values), "StatefulSet").at("spec", "template"));

        // The voters' names become loopback addresses, so that no name server is asked.
        String file = Chart.ofKind(four, "ConfigMap")
                .text("data", "dr-kagami-3.properties")
                .replaceAll("dr-kagami-(\\d)[-.\\w]+", "127.0.1.1$1")
                .replace("0.0.0.0", "127.0.1.13");
        BrokerConfig config = BrokerConfig.load(Files.writeString(dir.resolve("node"), file), List.of());
        assertThat(config.nodeId()).isEqualTo(3);
        assertThat(config.cluster().controller()).isFalse();
        assertThat(config.cluster().bootstrapServers()).hasSize(3);
    }

    @Test
    void theAlertRulesAreThoseOfTheComposeSetup() throws IOException {
        String rules = Checkout.read(Checkout.root().resolve("docker/alerts.yml"));
        Json expected = Chart.parse("apiVersion: test/v1\nkind: Rules\nmetadata: {name: a}\n" + rules)
                .get(0);
        assertThat(Chart.ofKind(Chart.render(EVERYTHING), "PrometheusRule").list("spec", "groups"))
                .isNotEmpty()
                .isEqualTo(expected.list("groups"));
    }

    @Test
    void theChartInstallsAndUpgradesOnAnApiServer() throws Exception {
        Chart.assumeInstalled("etcd", "kube-apiserver", "curl");
        try (ApiServer api = new ApiServer()) {
            api.start();
            api.create("""
                    apiVersion: v1
                    kind: Namespace
                    metadata: {name: kafka, labels: {pod-security.kubernetes.io/enforce: restricted}}
                    """);
            defineResource(api, "ServiceMonitor");
            defineResource(api, "PrometheusRule");
            api.run("helm", "install", "dr", Chart.DIRECTORY, "--set", Chart.SECURED);
            api.run("helm", "upgrade", "dr", Chart.DIRECTORY, "--set", EVERYTHING);
            assertThat(api.run(
                                    "kubectl",
                                    "get",
                                    "services,poddisruptionbudgets,servicemonitors,prometheusrules",
                                    "-o",
                                    "name")
                            .lines())
                    .hasSize(5 + 3);

            Json pod = new Json(JsonText.read(api.run("kubectl", "get", "statefulset/dr-kagami", "-o", "json")))
                    .at("spec", "template", "spec");
            admitAsRestrictedPod(api, pod);
            readZones(api, pod);

            admitMirrorsJob(api);
            api.run("helm", "uninstall", "dr");
            api.run(
                    "helm",
                    "install",
                    "dr",
                    Chart.DIRECTORY,
                    "--set",
                    Chart.PLAINTEXT + ",zones.rack=false,storage.className=fast");
        }
    }

    /** Helm would wait for the hook, which cannot run without a kubelet. */
    private static void admitMirrorsJob(ApiServer api) throws IOException {
        List<Json> objects =
                Chart.render(Chart.SECURED + ",mirrors.file=text,mirrors.secretName=sources,mirrors.env[0].name=A");
        assertThat(Chart.ofKind(objects, "StatefulSet"))
                .isEqualTo(Chart.ofKind(Chart.render(Chart.SECURED), "StatefulSet"));
        Json secret = Chart.ofKind(objects, "Secret");
        assertThat(secret.text("data", "mirrors.yaml"))
                .asBase64Decoded()
                .asString()
                .isEqualTo("text");
        Json job = Chart.ofKind(objects, "Job");
        Json pod = job.at("spec", "template");
        assertThat(pod.text("metadata", "labels", "app.kubernetes.io/name"))
                .isNotEqualTo(Chart.ofKind(objects, "Service").text("spec", "selector", "app.kubernetes.io/name"));
        api.create(JsonText.write(secret.value()));
        api.create(JsonText.write(job.value()));
        api.run("kubectl", "create", "serviceaccount", "default");
        api.create(JsonText.write(Map.of(
                "apiVersion",
                "v1",
                "kind",
                "Pod",
                "metadata",
                Map.of("name", "job"),
                "spec",
                pod.at("spec").value())));
    }

    /** Stands in for the Prometheus Operator's definition, and has no schema. */
    private static void defineResource(ApiServer api, String kind) throws IOException {
        String plural = kind.toLowerCase(Locale.ROOT) + "s";
        api.create("""
                apiVersion: apiextensions.k8s.io/v1
                kind: CustomResourceDefinition
                metadata: {name: %s.monitoring.coreos.com}
                spec:
                  group: monitoring.coreos.com
                  scope: Namespaced
                  names: {kind: %s, plural: %s}
                  versions:
                    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
                """.formatted(plural, kind, plural));
        Eventually.succeeds(KagamiCluster.SOON, () -> api.run("kubectl", "get", plural));
    }

    /** The API server checks the mounts and the security level only in a pod. Its controller would add the data volume. */
    private static void admitAsRestrictedPod(ApiServer api, Json pod) throws IOException {
        String spec = JsonText.write(pod.value())
                .replace(
                        "\"volumes\":[",
                        "\"volumes\":[{\"name\":\"data\",\"persistentVolumeClaim\":{\"claimName\":\"data\"}},");
        api.create("{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"dr-kagami-0\"},\"spec\":" + spec
                + "}");
    }

    /** Runs the init container's script with a token of the pod's service account. */
    private static void readZones(ApiServer api, Json pod) throws IOException {
        String label = pod.at("initContainers", 0).named("env", "ZONE_LABEL").text("value");
        api.create("apiVersion: v1\nkind: Node\nmetadata: {name: zoned, labels: {a: b, " + label + ": west-2, z: b}}");
        api.create("apiVersion: v1\nkind: Node\nmetadata: {name: plain, annotations: {" + label + ": west-2}}");
        Files.writeString(
                api.dir.resolve("token"), api.run("kubectl", "create", "token", pod.text("serviceAccountName")));
        String script = api.run("kubectl", "get", "configmap/dr-kagami", "-o", "jsonpath={.data.read-zone\\.sh}");
        Path zone = api.dir.resolve("zone");
        Map.of("zoned", "west-2\n", "plain", "\n", "missing", "").forEach((node, expected) -> {
            Cli.Result result = Cli.run(
                    "bash",
                    List.of("-c", script, "read-zone.sh", api.dir.toString(), zone.toString()),
                    Map.of(
                            "KUBERNETES_SERVICE_HOST",
                            "127.0.0.1",
                            "KUBERNETES_SERVICE_PORT",
                            String.valueOf(api.port),
                            "NODE_NAME",
                            node,
                            "ZONE_LABEL",
                            label),
                    60);
            assertThat(result.exitCode()).as("%s", result).isEqualTo(expected.isEmpty() ? 1 : 0);
            if (!expected.isEmpty()) {
                assertThat(Checkout.read(zone)).isEqualTo(expected);
            }
        });
    }
}
