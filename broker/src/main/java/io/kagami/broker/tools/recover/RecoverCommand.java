package io.kagami.broker.tools.recover;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.metadata.MetadataRecovery;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.Recovery;
import io.kagami.broker.metadata.core.Recovery.Copy;
import io.kagami.broker.network.peer.NodeProbe;
import io.kagami.broker.network.peer.NodeProbe.Outcome;
import io.kagami.broker.network.peer.PeerConfig;
import io.kagami.broker.partition.core.DirectoryStamp;
import io.kagami.broker.partition.replication.StampFile;
import io.kagami.broker.tools.command.CommandSyntax;
import io.kagami.broker.tools.command.StorageTool;
import io.kagami.log.disk.FileDisk;
import io.kagami.protocol.command.StorageOptions;
import io.kagami.protocol.platform.Platform;
import io.kagami.raft.StoreFault;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * {@code kagami storage recover}: makes a stopped voter the only one after the majority is lost. Exit codes: 0 for a plan, a recovery or a node
 * that needs none, 1 if it is refused or fails, 2 for wrong usage.
 */
public final class RecoverCommand {
    private static final StorageTool TOOL = new StorageTool("recover", "--config FILE [--survivors ID,...] [--yes]");

    private record Arguments(Path config, Set<Integer> survivors, boolean yes) {}

    private final Arguments arguments;
    private final BrokerConfig config;
    private final MetadataRecovery metadata;
    private final PrintStream out;

    private RecoverCommand(Arguments arguments, BrokerConfig config, MetadataRecovery metadata, PrintStream out) {
        this.arguments = arguments;
        this.config = config;
        this.metadata = metadata;
        this.out = out;
    }

    public static void main(String[] args) {
        System.exit(run(args, System.out, System.err));
    }

    static int run(String[] args, PrintStream out, PrintStream err) {
        return TOOL.run(() -> parse(args), arguments -> run(arguments, out), err);
    }

    private static void run(Arguments arguments, PrintStream out) throws IOException {
        BrokerConfig config = BrokerConfig.load(arguments.config(), List.of());
        try (MetadataRecovery metadata =
                MetadataRecovery.open(config.metadataDir(), config.nodeId(), config.clusterId())) {
            new RecoverCommand(arguments, config, metadata, out).recover();
        }
    }

    private static Arguments parse(String[] args) {
        StorageOptions.Recover options = CommandSyntax.parseNonEmpty(new StorageOptions.Recover(), args);
        try {
            return new Arguments(
                    Platform.current().path(options.config),
                    options.survivors.stream()
                            .flatMap(ids -> Arrays.stream(ids.split(",", -1)))
                            .map(id -> Integer.valueOf(id.strip()))
                            .collect(Collectors.toSet()),
                    options.yes);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("--survivors takes node ids, separated by commas", e);
        }
    }

    private void recover() throws IOException {
        String start = "kagami server --config " + arguments.config();
        Set<Integer> others = new TreeSet<>(arguments.survivors());
        others.remove(config.nodeId());
        if (metadata.log().soleVoter()) {
            requireStillRegistered(others);
            out.println("Node " + config.nodeId() + " is already the only voter, so there is nothing to recover."
                    + " Start it with: " + start);
            return;
        }
        Membership founders = metadata.founders(others);
        SortedSet<Integer> survivors = MetadataRecovery.survivors(founders);
        ClusterState state = metadata.state();
        Map<Path, Copy> directories = inspectDirectories(state);
        Recovery recovery = new Recovery(state, config.nodeId(), survivors, id -> onDisk(directories, state, id));
        if (recovery.brokers().isEmpty()) {
            throw new StoreFault("Node " + config.nodeId() + " is not registered as a broker, so it cannot host the"
                    + " partitions. Name the surviving brokers with --survivors.");
        }
        RecoveryReport report = new RecoveryReport(out);
        if (metadata.log().unfinished()) {
            out.println("Found an interrupted recovery with the survivors " + survivors + ". It can only be finished.");
        } else {
            report.probes(requireOldQuorumSilent());
        }
        report.plan(config.nodeId(), metadata.log(), state, recovery);
        if (!arguments.yes()) {
            out.println("Nothing has been changed. To recover, run the command again with --yes.");
            return;
        }
        metadata.commit(founders, recovery, Platform.current().wallClock().millis());
        out.println("Recovered. Start this node with: " + start);
        if (survivors.size() > 1) {
            out.println("Then start the other survivors. A partition has no leader until its replicas have started.");
        }
    }

    /** A repeated command must not seem to have kept a node that the first one removed. */
    private void requireStillRegistered(Set<Integer> others) {
        List<Integer> gone = others.stream()
                .filter(id -> metadata.state().brokers().node(id).isEmpty())
                .toList();
        if (!gone.isEmpty()) {
            throw new StoreFault("Node " + config.nodeId() + " is already the only voter, and the nodes " + gone
                    + " are not part of its cluster. They can join only with empty directories.");
        }
    }

    /** The metadata can call a replica in sync although its directory is an older copy. */
    private Map<Path, Copy> inspectDirectories(ClusterState state) throws IOException {
        StampFile stamps = new StampFile(new FileDisk(), state.clusterId(), config.nodeId());
        stamps.refuseForeign(config.logDirs());
        Optional<BrokerImage> self = state.brokers().node(config.nodeId());
        Map<Path, Copy> directories = new HashMap<>();
        for (Path directory : config.logDirs()) {
            boolean current = self.isEmpty() || DirectoryStamp.isCurrent(stamps.read(directory), self.get());
            directories.put(directory, current ? Copy.COMPLETE : Copy.INCOMPLETE);
        }
        return directories;
    }

    private static Copy onDisk(Map<Path, Copy> directories, ClusterState state, PartitionId id) {
        String name = state.topic(id.topicId()).orElseThrow().name() + "-" + id.partition();
        return directories.entrySet().stream()
                .filter(directory -> Files.isDirectory(directory.getKey().resolve(name)))
                .map(Map.Entry::getValue)
                .max(Comparator.naturalOrder())
                .orElse(Copy.NONE);
    }

    /** One running node is enough to refuse: this node's list of voters may be out of date, or the other one may be recovered already. */
    private List<NodeProbe.Result> requireOldQuorumSilent() {
        Set<String> addresses = new TreeSet<>(config.cluster().bootstrapServers());
        addresses.addAll(config.cluster().voters().values());
        metadata.log()
                .membership()
                .members()
                .map(Member::node)
                .filter(node -> !config.cluster().voters().containsKey(node.id()))
                .forEach(node -> addresses.add(node.address()));
        addresses.remove("");
        List<NodeProbe.Result> results =
                NodeProbe.run(PeerConfig.of(config), metadata.state().clusterId(), addresses);
        for (NodeProbe.Result result : results) {
            if (result.outcome() == Outcome.MEMBER) {
                throw new StoreFault("A node of this cluster responds at " + result.address() + ". If a majority of the"
                        + " voters still has its metadata, start them: they need no recovery. Otherwise stop all"
                        + " remaining nodes, and run the command again.");
            }
        }
        for (NodeProbe.Result result : results) {
            if (result.outcome() == Outcome.REJECTED) {
                throw new StoreFault("The old quorum may still be running: a process listens at " + result.address()
                        + ", but this node cannot log in to it (" + result.detail() + "). Correct the security settings"
                        + " in " + arguments.config() + ", or stop that process.");
            }
        }
        return results.stream()
                .filter(result -> !result.address().equals(config.cluster().controllerAddress()))
                .toList();
    }
}
