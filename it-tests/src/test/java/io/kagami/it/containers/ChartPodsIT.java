package io.kagami.it.containers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kagami.cli.demo.KafkaJars;
import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Runs each scenario on a real Kubernetes cluster. Its network is private, so the scenario has its own JVM in there. */
@FullTier
class ChartPodsIT {
    private static final String IMAGES =
            Checkout.root().resolve("it-tests/target/pod-images").toString();

    @Test
    void theGuideWorksInRealPods() throws Exception {
        run(KubernetesGuideScenario.class, "pods");
    }

    @Test
    void aMoveSurvivesTheEvictionOfItsPod() throws Exception {
        run(MovePodScenario.class, "move-pod");
    }

    private static void run(Class<?> scenario, String name) throws Exception {
        Chart.assumeInstalled("helm", "kubectl", "etcd", "coredns", "kubelet", "kube-proxy", "kube-apiserver");
        Chart.assumeInstalled("kube-controller-manager", "kube-scheduler", "containerd", "runc", "catatonit");
        Chart.assumeInstalled("buildah", "debootstrap", "iptables", "ip", "sysctl", "openssl", "curl", "script");
        assumeTrue(Files.isExecutable(Path.of("/usr/lib/cni/bridge")), "the CNI plugins are not installed");
        assumeTrue(Files.isWritable(Path.of("/sys/fs/cgroup/memory/cgroup.procs")), "pods need root and cgroup v1");
        assumeTrue(
                Cli.works("unshare", "--mount", "--net", "test", "-d", "/proc/sys/net/bridge"),
                "pods need the right to create namespaces, and the kernel module br_netfilter");

        // The scenario cannot download anything.
        KafkaJars.classPath(Sources.NEWEST, Announce::say);
        Cli.run(script("build-image"), List.of(IMAGES, "--prebuilt"), Map.of(), 1800)
                .ok();
        List<String> command = new ArrayList<>(List.of(
                script("with-kubernetes"),
                IMAGES,
                TestDirs.fresh(name + "-host").toString()));
        command.addAll(KubernetesGuideScenario.java(scenario));
        Path log = Checkout.scratch().resolve(name + "-scenario.log");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        boolean ended = process.waitFor(40, TimeUnit.MINUTES);
        process.destroy();
        Announce.say(Checkout.read(log));

        assertThat(ended).as("the scenario ends; see %s", log).isTrue();
        assertThat(process.exitValue()).as("exit code; see %s", log).isZero();
    }

    private static String script(String name) {
        return Checkout.root().resolve("it-tests").resolve(name).toString();
    }
}
