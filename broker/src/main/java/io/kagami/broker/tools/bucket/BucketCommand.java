package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.bucket.store.ObjectStores;
import io.kagami.broker.config.BucketConfig;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.tools.command.CommandSyntax;
import io.kagami.broker.tools.command.StorageTool;
import io.kagami.log.StorageFault;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.disk.FileReason;
import io.kagami.protocol.Printable;
import io.kagami.protocol.command.BucketOptions;
import io.kagami.raft.StoreFault;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.util.Arrays;

/** Runs a subcommand of {@code kagami bucket}. The CLI has their help pages. Exit codes: 0 done, 1 refused or failed, 2 wrong usage. */
public final class BucketCommand {
    /** It extends its options in {@link BucketOptions}. */
    interface Subcommand {
        /** Returns the exit code. */
        int run(BucketSession session) throws IOException;
    }

    /** Lets a test supply the bucket. */
    public interface Stores {
        ObjectStore open(BucketConfig config, boolean oldestVersions) throws IOException;
    }

    private BucketCommand() {}

    public static void main(String[] args) {
        System.exit(run(args, System.out, System.err));
    }

    public static int run(String[] args, PrintStream out, PrintStream err) {
        return run(args, out, err, new FileDisk());
    }

    /** @param disk that of the log directories */
    public static int run(String[] args, PrintStream out, PrintStream err, Disk disk) {
        return run(
                args,
                out,
                err,
                (config, oldest) -> oldest ? ObjectStores.openOldestVersions(config) : ObjectStores.open(config),
                disk);
    }

    public static int run(String[] args, PrintStream out, PrintStream err, Stores stores) {
        return run(args, out, err, stores, new FileDisk());
    }

    /** @param args begin with the subcommand's name */
    private static int run(String[] args, PrintStream out, PrintStream err, Stores stores, Disk disk) {
        String name = args.length == 0 ? "" : args[0];
        try {
            Subcommand command = named(name);
            BucketOptions options = parse(command, args);
            try (BucketSession session = new BucketSession(options, stores, disk, out, err)) {
                return command.run(session);
            } catch (BucketException e) {
                throw new CommandRefused(new NamedBucket(options).config().url() + ": "
                        + e.notice().text());
            }
        } catch (CommandRefused e) {
            err.println("kagami: " + e.getMessage());
            if (e.exitCode() == StorageTool.USAGE) {
                err.println("Try 'kagami help bucket " + Printable.of(name) + "'.");
            }
            return e.exitCode();
        } catch (FileSystemException e) {
            err.println("kagami: " + e.getFile() + " cannot be used: " + FileReason.of(e));
        } catch (ConfigFault | StoreFault | StorageFault | IOException | UncheckedIOException e) {
            err.println("kagami: " + e.getMessage());
        }
        return StorageTool.FAILED;
    }

    private static BucketOptions parse(Subcommand command, String[] args) {
        BucketOptions options = (BucketOptions) command;
        try {
            CommandSyntax.parse(options, Arrays.copyOfRange(args, 1, args.length));
        } catch (IllegalArgumentException e) {
            throw CommandRefused.usage(e.getMessage());
        }
        return options;
    }

    private static Subcommand named(String name) {
        return switch (name) {
            case "list" -> new ListCommand();
            case "verify" -> new VerifyCommand();
            case "pin" -> new PinCommand();
            case "delete" -> new DeleteCommand();
            case "recover" -> new RecoverBucket();
            default -> throw CommandRefused.usage("unknown subcommand " + Printable.of(name));
        };
    }
}
