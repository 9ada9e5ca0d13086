package io.kagami.it.containers;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Ports;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.KeyMaterial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** A Kubernetes API server with RBAC, and its etcd, on 127.0.0.1. It validates and stores objects, but nothing runs them. */
final class ApiServer implements AutoCloseable {
    final Path dir = TestDirs.fresh("api-server");
    final int port = Ports.free();

    private final List<Process> processes = new ArrayList<>();

    void start() throws IOException, GeneralSecurityException {
        CertificateAuthority ca = new CertificateAuthority(dir, "kubernetes");
        KeyMaterial server = ca.issue("api", "127.0.0.1");
        String token = UUID.randomUUID().toString();
        Files.writeString(dir.resolve("ca.crt"), ca.root().certificatePem());
        Files.writeString(dir.resolve("api.crt"), server.certificatePem());
        Files.writeString(dir.resolve("api.key"), server.keyPem());
        Files.writeString(dir.resolve("tokens.csv"), token + ",admin,1,system:masters\n");
        Files.writeString(
                dir.resolve("kubeconfig"),
                """
                apiVersion: v1
                kind: Config
                current-context: test
                clusters: [{name: test, cluster: {server: "https://127.0.0.1:%d", certificate-authority: ca.crt}}]
                users: [{name: test, user: {token: "%s"}}]
                contexts: [{name: test, context: {cluster: test, user: test, namespace: kafka}}]
                """
                        .formatted(port, token));
        String etcd = "http://127.0.0.1:" + Ports.free();
        spawn("etcd --unsafe-no-fsync --listen-client-urls " + etcd + " --advertise-client-urls " + etcd
                + " --listen-peer-urls http://127.0.0.1:" + Ports.free());
        spawn("kube-apiserver --etcd-servers " + etcd + " --secure-port " + port
                + " --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none"
                + " --tls-cert-file api.crt --tls-private-key-file api.key --token-auth-file tokens.csv --authorization-mode RBAC"
                + " --service-account-key-file api.crt --service-account-signing-key-file api.key"
                + " --service-account-issuer https://127.0.0.1 --service-cluster-ip-range 10.0.0.0/24");
        Eventually.succeeds(Duration.ofMinutes(3), () -> run("kubectl", "get", "--raw", "/readyz"));
    }

    private void spawn(String line) throws IOException {
        List<String> command = List.of(line.split(" "));
        processes.add(new ProcessBuilder(command)
                .directory(dir.toFile())
                .redirectErrorStream(true)
                .redirectOutput(dir.resolve(command.get(0) + ".log").toFile())
                .start());
    }

    /** Runs helm or kubectl as an administrator, and returns its output. */
    String run(String program, String... args) {
        List<String> all = new ArrayList<>(
                List.of("--kubeconfig", dir.resolve("kubeconfig").toString()));
        all.addAll(List.of(args));
        return Cli.run(program, all, Map.of("KUBECACHEDIR", dir.resolve("cache").toString()), 120)
                .ok()
                .out();
    }

    void create(String manifest) throws IOException {
        run(
                "kubectl",
                "create",
                "-f",
                Files.writeString(dir.resolve("manifest"), manifest).toString());
    }

    @Override
    public void close() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }
}
