package io.kagami.cli.users;

import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.security.SourceUsers;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options that select the input of an import or an export. */
public final class InputOptions {
    @Option(
            names = "--kafka-metadata",
            paramLabel = "DIR",
            description = "The metadata log directory of a KRaft node, which may be running.")
    private Path metadata;

    @Option(
            names = "--zookeeper-export",
            paramLabel = "FILE",
            description = "The user configs as the tools of a ZooKeeper cluster print them.")
    private Path zooKeeper;

    @Option(
            names = "--secrets",
            paramLabel = "FILE",
            description = "Strimzi's KafkaUser secrets in JSON or YAML; /dev/stdin reads a pipe.")
    private Path secrets;

    @Option(names = "--file", paramLabel = "FILE", description = "A file that users export has written.")
    private Path exported;

    @Option(
            names = "--source",
            paramLabel = "NAME",
            description = "The owner of the users. Default: the cluster ID, or Strimzi's NAMESPACE/CLUSTER.")
    private String source;

    @Option(
            names = "--force",
            description =
                    "Accept an input that is empty, stale, possibly truncated or from an unmirrored cluster. Do not use it in a scheduled job.")
    private boolean force;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    private boolean whole;

    public boolean force() {
        return force;
    }

    /** Whether the owner of the users is the ID in a cluster's own files. */
    public boolean hasClusterId() {
        return source == null && (metadata != null || zooKeeper != null);
    }

    /** Whether the input that {@link #read} has returned proves that its source has no other users. */
    public boolean isWhole() {
        return whole;
    }

    /** Returns valid users, and passes a sentence about anything that it has ignored to the notes. */
    public SourceUsers read(Consumer<String> notes) {
        if (Stream.of(metadata, zooKeeper, secrets, exported)
                        .filter(Objects::nonNull)
                        .count()
                != 1) {
            throw new ParameterException(
                    spec.commandLine(), "specify one of --kafka-metadata, --zookeeper-export, --secrets and --file");
        }
        SourceUsers found = readInput(notes);
        if (found.users().isEmpty() && !force) {
            throw new Refused(
                    "The input has no SCRAM users. Check the command that has produced it, or add --force if the source has none left. Nothing was changed.");
        }
        SourceUsers input = source == null
                ? found
                : new SourceUsers(source, found.asOfMs(), found.position(), found.extent(), found.users());
        if (source == null && found.source().isEmpty()) {
            throw new Refused(
                    "The input lacks its cluster's identity: meta.properties, /cluster/id or the label strimzi.io/cluster. Add that, or always pass --source NAME. Nothing was changed.");
        }
        // Under another cluster's name, the input may be only one of several that fill that source.
        whole = found.extent() == SourceUsers.Extent.ALL
                && !force
                && (found.source().isEmpty() || found.source().equals(input.source()));
        Optional<String> problem = input.problem();
        if (problem.isPresent()) {
            throw new Refused(problem.get() + " Nothing was changed.");
        }
        return input;
    }

    private SourceUsers readInput(Consumer<String> notes) {
        if (metadata != null) {
            return KraftUsers.read(metadata, force);
        }
        if (zooKeeper != null) {
            return ZooKeeperUsers.read(InputFile.read(zooKeeper));
        }
        return secrets != null
                ? StrimziUsers.read(InputFile.read(secrets), notes)
                : UsersFile.read(InputFile.read(exported));
    }
}
